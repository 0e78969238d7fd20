/** The causes of all nodes of a context, and the lines of `status` in which they replace the problems of their services. */
import { shellCommand } from '../../../base/shell-command.ts';
import { explainedBy } from '../../../projections/problems/headline.ts';
import { createProblemKeys, type NodeProblems, rankOf, type SeenProblem, type ShownCause, withOwnCommand } from './problems.ts';

export type SeenCause = ShownCause & Pick<SeenProblem, 'nodes'>;

/** Each as the node with the worst view of it reports it. */
export function causesOfNodes(nodes: readonly NodeProblems[]): readonly SeenCause[] {
  const seen = new Map<string, SeenCause>();
  for (const { endpoint, causes } of nodes) {
    for (const cause of causes) {
      const known = seen.get(cause.key);
      const worst = known === undefined || rankOf(cause) < rankOf(known) ? cause : known;
      seen.set(cause.key, { ...worst, nodes: [...(known?.nodes ?? []), endpoint] });
    }
  }
  return [...seen.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

/** The subject of a cause is empty: its text names it. */
export interface Line extends SeenProblem {
  readonly causeKey?: string;
}

export interface Lines {
  readonly lines: readonly Line[];
  /** Further causes and problems, which the nodes did not list. */
  readonly unlisted: number;
}

/** Without services that have no problem but the drain of a region, on all nodes: the drain has its own line. */
export function withoutDrained(problems: readonly SeenProblem[], nodes: readonly NodeProblems[]): readonly SeenProblem[] {
  const drained = nodes.map((node) => new Set(node.problems.flatMap(({ subject, service }) => (service?.only_drained ? subject : []))));
  return problems.filter(({ subject, isService }) => !isService || !drained.every((names) => names.has(subject)));
}

/**
 *     the cause has    a service of it                                  line of
 *     several names    has a worse problem, or one with its own remedy  both
 *     several names    otherwise                                        the cause
 *     drained servers  any: its problems name only the drain            as for several names
 *     a view, a hold   any: its problems do not tell the evidence       as for several names
 *     a lost node      any: its problems do not name the node           as for several names
 *     one name         is listed                                        the service, which has more details
 *     one name         is not                                           the cause
 */
export function linesOf(problems: readonly SeenProblem[], nodes: readonly NodeProblems[]): Lines {
  const services = nodes.flatMap((node) => node.problems.flatMap(({ subject, service }) => (service ? { name: subject, ...service } : [])));
  const listedKeys = new Set(services.flatMap(({ causes }) => causes));
  const all = causesOfNodes(nodes);
  const shown = all.filter(
    (cause) => cause.counts.names > 1 || cause.drained || cause.explains || hasEvidence(cause) || !listedKeys.has(cause.key),
  );
  const ranks = new Map(shown.map((cause) => [cause.key, rankOf(cause)]));
  const isReplaced = (problem: SeenProblem) =>
    services.some(
      ({ name, causes, has_solution: hasSolution }) =>
        name === problem.subject &&
        !hasSolution &&
        causes.every((key) => ranks.has(key)) &&
        causes.some((key) => (ranks.get(key) as number) <= rankOf(problem)),
    );
  const isExplained = explainedBy(shown);
  const kept = withoutDrained(problems, nodes).filter((problem) => (problem.isService ? !isReplaced(problem) : !isExplained(problem)));
  const lines = [...shown.map(lineOf), ...kept.map((problem) => withRunbookOfCause(problem, all))];
  lines.sort((a, b) => rankOf(a) - rankOf(b) || Number(isNoticeOfService(a)) - Number(isNoticeOfService(b)));
  return { lines, unlisted: Math.max(0, ...nodes.map(({ unlistedLines }) => unlistedLines)) };
}

/** The drain of one address can give hundreds of services a notice. These lines come last, so that they hide no other notice. */
const isNoticeOfService = ({ severity, isService }: SeenProblem): boolean => severity === 'notice' && isService === true;

/** An affected service that still has a healthy server needs the runbook of its cause, which may have no line of its own. */
function withRunbookOfCause(problem: SeenProblem, causes: readonly ShownCause[]): SeenProblem {
  if (problem.code !== 'service-affected' || problem.severity === 'critical') return problem;
  const runbook = causes.find(({ key }) => problem.service?.causes.includes(key))?.runbook;
  return runbook === undefined ? problem : { ...problem, runbook };
}

/** The first lines that each node has by itself, so that the worse problems of one node hide nothing of another. */
export function linesOfEach(nodes: readonly NodeProblems[], firstMax: number): Lines {
  const seen = new Map<string, Line>();
  const first = new Set<string>();
  const keyOf = createProblemKeys();
  for (const node of nodes) {
    const own = node.problems.map((problem) => ({ ...withOwnCommand(problem, node.endpoint, node === nodes[0]), nodes: [node.endpoint] }));
    for (const [index, line] of linesOf(own, [node]).lines.entries()) {
      const key = `${line.severity} ${line.causeKey ?? keyOf(line)}`;
      seen.set(key, { ...(seen.get(key) ?? line), nodes: [...(seen.get(key)?.nodes ?? []), node.endpoint] });
      if (index < firstMax) first.add(key);
    }
  }
  const lines = [...first].map((key) => seen.get(key) as Line).sort((a, b) => rankOf(a) - rankOf(b));
  return { lines, unlisted: seen.size - first.size + Math.max(0, ...nodes.map(({ unlistedLines }) => unlistedLines)) };
}

/** The lines that are warnings, and those that no node lists. */
export function warningCount(lines: readonly SeenProblem[], nodes: readonly NodeProblems[]): number {
  return (
    lines.filter(({ severity }) => severity === 'warning').length + Math.max(0, ...nodes.map(({ unlistedWarnings }) => unlistedWarnings))
  );
}

/** The same for critical lines. A cause is one, however many services it stands for. */
export function criticalCount(lines: readonly SeenProblem[], nodes: readonly NodeProblems[]): number {
  return (
    lines.filter(({ severity }) => severity === 'critical').length + Math.max(0, ...nodes.map(({ unlistedCritical }) => unlistedCritical))
  );
}

/** Whether it rests on what peers or agents report. Its remedy is then not the obvious one. */
const hasEvidence = ({ kind }: ShownCause): boolean => kind === 'view' || kind === 'held';

function lineOf({ key, severity, text, names, nodes, runbook }: SeenCause): Line {
  return {
    severity,
    subject: '',
    text,
    command: shellCommand`opengslb explain ${names[0] ?? 'NAME'}`,
    nodes,
    causeKey: key,
    runbook,
  };
}
