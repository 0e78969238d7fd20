/** The causes of all nodes of a context, and the lines of `status` in which they replace the problems of their services. */
import { onlyRepeatDrains, type Severity, severities } from '../../projections/problems/severities.ts';
import type { NodeView, SeenProblem, ShownCause } from './problems.ts';

export type SeenCause = ShownCause & Pick<SeenProblem, 'nodes'>;

const rank = ({ severity }: { readonly severity: Severity }) => severities.indexOf(severity);

/** Each as the node with the worst view of it reports it. */
export function causesOfNodes(nodes: readonly NodeView[]): readonly SeenCause[] {
  const seen = new Map<string, SeenCause>();
  for (const { status, overview } of nodes) {
    for (const cause of overview.causes ?? []) {
      const known = seen.get(cause.key);
      const worst = known === undefined || rank(cause) < rank(known) ? cause : known;
      seen.set(cause.key, { ...worst, nodes: [...(known?.nodes ?? []), status.endpoint] });
    }
  }
  return [...seen.values()].sort((a, b) => rank(a) - rank(b));
}

export interface Lines {
  /** The subject of a cause is empty: its text names it. */
  readonly lines: readonly SeenProblem[];
  /** Further causes and problems, which the nodes did not list. */
  readonly unlisted: number;
}

/** Without services that have no problem but the drain of a region, on all nodes: the drain has its own line. */
export function withoutDrained(problems: readonly SeenProblem[], nodes: readonly NodeView[]): readonly SeenProblem[] {
  const drained = nodes.map(
    ({ overview }) => new Set(overview.services.flatMap((each) => (onlyRepeatDrains(each.problems) ? each.name : []))),
  );
  return problems.filter(({ subject, isService }) => !isService || !drained.every((names) => names.has(subject)));
}

/**
 *     the cause has    a service of it                                  line of
 *     several names    has a worse problem, or one with its own remedy  both
 *     several names    otherwise                                        the cause
 *     drained servers  any: its problems name only the drain            as for several names
 *     one name         is listed                                        the service, which has more details
 *     one name         is not                                           the cause
 */
export function linesOf(problems: readonly SeenProblem[], nodes: readonly NodeView[]): Lines {
  const causes = causesOfNodes(nodes);
  const services = nodes.flatMap(({ overview }) => overview.services);
  const listedKeys = new Set(services.flatMap((service) => service.causes ?? []));
  const shown = causes.filter(({ key, counts, drained }) => counts.names > 1 || drained || !listedKeys.has(key));
  const ranks = new Map(shown.map((cause) => [cause.key, rank(cause)]));
  const isReplaced = (problem: SeenProblem) =>
    services.some(
      ({ name, causes: keys, problems: [worst] }) =>
        name === problem.subject &&
        worst?.command === undefined &&
        keys?.every((key) => ranks.has(key)) &&
        keys.some((key) => (ranks.get(key) as number) <= rank(problem)),
    );
  const unlisted = nodes.map(
    ({ overview: { totals, cause_totals: caused = { causes: 0, services: 0 }, only_drained: drained = 0, ...lists } }) => {
      const withProblems = totals === undefined ? 0 : totals.critical + totals.warning + totals.notice;
      const listed = lists.services.filter(
        (service) => service.problems.some((problem) => !problem.of_drain) && service.causes === undefined,
      ).length;
      return Math.max(0, withProblems - caused.services - drained - listed) + caused.causes - (lists.causes?.length ?? 0);
    },
  );
  const lines = [...shown.map(lineOf), ...withoutDrained(problems, nodes).filter((problem) => !problem.isService || !isReplaced(problem))];
  return { lines: lines.sort((a, b) => rank(a) - rank(b)), unlisted: Math.max(0, ...unlisted) };
}

/** The lines that are warnings, and those of services that no node lists and no cause covers. */
export function warningCount(lines: readonly SeenProblem[], nodes: readonly NodeView[]): number {
  const unlisted = nodes.map(({ overview: { totals, cause_totals: caused, services } }) => {
    if (totals === undefined) return 0;
    const serious = services.filter(({ problems: [worst] }) => worst !== undefined && worst.severity !== 'notice');
    const uncovered =
      totals.critical + totals.warning - (caused?.services ?? 0) - serious.filter(({ causes }) => causes === undefined).length;
    return Math.min(uncovered, totals.warning - serious.filter(({ problems: [worst] }) => worst?.severity === 'warning').length);
  });
  return lines.filter(({ severity }) => severity === 'warning').length + Math.max(0, ...unlisted);
}

function lineOf({ severity, text, counts, names, nodes }: SeenCause): SeenProblem {
  const examples = counts.names > 1 ? `: ${names.slice(0, 3).join(', ')}${counts.names > 3 ? ', ...' : ''}` : '';
  return { severity, subject: '', text: `${text}${examples}`, command: `opengslb explain ${names[0]}`, nodes };
}
