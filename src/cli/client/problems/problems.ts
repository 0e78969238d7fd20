/**
 * The problems that the nodes of a context list, as one list, most severe first. The same problem on several nodes is one, because
 * overwatches check the same servers. The command line adds only what no node can report: that it is unreachable.
 */

import { listProblems } from '../../../api/operations/problems.ts';
import { getOrCreate } from '../../../base/maps.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { isBeyondRelease, upgradeRemedy } from '../../../history/node-differences.ts';
import type { ListedProblem, ProblemList } from '../../../history/problems/problem-shapes.ts';
import { explainedBy, worstFirst } from '../../../projections/problems/headline.ts';
import { type Severity, severities } from '../../../projections/problems/severities.ts';
import { thisNode } from '../../../projections/problems/words.ts';
import type { NodeClient } from '../client.ts';
import type { NodeOutcome } from '../many-nodes.ts';
import type { NodeError } from '../node-error.ts';

/** The problem of an unreachable node lacks the optional fields. */
export interface Problem
  extends Pick<ListedProblem, 'severity' | 'subject' | 'text' | 'command' | 'service'>,
    Partial<Pick<ListedProblem, 'code' | 'since' | 'remedy' | 'runbook'>> {
  /** Whether the subject is a service whose answers are affected. */
  readonly isService?: true;
}

export interface SeenProblem extends Problem {
  /** Endpoints of the nodes that report it. */
  readonly nodes: readonly string[];
}

export interface ShownCause extends Pick<ListedProblem, 'code' | 'remedy' | 'runbook'> {
  readonly key: string;
  readonly kind: string;
  readonly severity: Severity;
  readonly text: string;
  readonly counts: { readonly names: number };
  readonly names: readonly string[];
  readonly drained?: boolean | undefined;
  readonly explains?: readonly string[] | undefined;
}

type Counts = Readonly<Record<Severity, number>>;

export interface NodeProblems {
  readonly endpoint: string;
  /** Without the causes. */
  readonly problems: readonly Problem[];
  readonly causes: readonly ShownCause[];
  /** What the banner of its dashboard shows. */
  readonly worst?: ListedProblem | undefined;
  readonly visitors?: string | undefined;
  /** By what their visitors get. A frozen name may have failed without a critical problem. */
  readonly failedServices?: number | undefined;
  /** The number of all services, and of those with a problem, listed or not. */
  readonly services: number;
  readonly serviceCounts: Counts;
  /** The number of services with the critical problem `service-overloaded` or `records-outdated`. */
  readonly overloaded: number;
  /** The node has not read the zone at its provider. */
  readonly isUnread?: true;
  /** Problems that are not listed, and neither services nor causes. */
  readonly unlistedCounts: Counts;
  /** Whatever is not listed and would have a line of its own, and the warnings and critical problems among that. */
  readonly unlistedLines: number;
  readonly unlistedWarnings: number;
  readonly unlistedCritical: number;
}

/** Of services, and of causes. The worst come first, so these are enough for a screen. */
const listedMax = 200;

/** The problems that `status --all` has among its notes. */
export const noteCodes = { copied: 'node-copied', clock: 'peer-clock-wrong' } as const;

const countsBy = (count: (severity: Severity) => number): Counts => ({
  critical: count('critical'),
  warning: count('warning'),
  notice: count('notice'),
});

export const rankOf = ({ severity }: { readonly severity: Severity }): number => severities.indexOf(severity);

export function noProblems(endpoint: string): NodeProblems {
  const none = countsBy(() => 0);
  return {
    endpoint,
    problems: [],
    causes: [],
    services: 0,
    serviceCounts: none,
    overloaded: 0,
    unlistedCounts: none,
    unlistedLines: 0,
    unlistedWarnings: 0,
    unlistedCritical: 0,
  };
}

export async function fetchSeparateProblems(client: NodeClient): Promise<NodeProblems> {
  const list = await client.call(listProblems, { query: { limit: listedMax, compare_peers: true } });
  return readProblemList(client.endpoint, list as ProblemList);
}

const shortcomingCodes = ['node-not-ready', 'log-not-writable', 'geo-database-unusable'];

/** Of an overwatch. What makes it unready or degraded is one problem, because scripts rely on that line of `status`. */
export async function fetchListedProblems(client: NodeClient): Promise<NodeProblems> {
  const listed = await fetchSeparateProblems(client);
  const shortcomings = listed.problems.filter(({ code = '' }) => shortcomingCodes.includes(code));
  const [worst, ...lesser] = shortcomings;
  const text = shortcomings.map((problem) => problem.text).join(', and ');
  const kept = listed.problems.filter((problem) => !lesser.includes(problem));
  return { ...listed, problems: kept.map((problem) => (problem === worst ? { ...problem, text } : problem)) };
}

const serviceCodes = ['service-affected', 'service-impaired', 'service-drained'];
const causeCodes = ['servers-failed', 'shift-rolled-back'];
/** Their cause or drain has a line. */
const codesWithoutLine = ['service-affected', 'service-drained'];

export function readProblemList(endpoint: string, list: ProblemList & { readonly records_unknown?: true }): NodeProblems {
  const services = list.problems
    .filter(({ service }) => service !== undefined)
    .sort(serviceOrder)
    .slice(0, listedMax);
  const causes = list.problems
    .filter(({ cause }) => cause !== undefined)
    .sort(causeOrder)
    .slice(0, listedMax);
  // The services of all codes are one list, in the place that they have among the other problems.
  const remaining = services.values();
  const others = list.problems.filter(({ cause }) => cause === undefined);
  const problems = others.flatMap((problem) => (problem.service === undefined ? problem : (remaining.next().value ?? [])));
  const listed = [...problems, ...causes];
  const unlisted = list.counts.map(({ code, severity, count }) => {
    return { code, severity, count: count - listed.filter((each) => each.code === code && each.severity === severity).length };
  });
  const lines = unlisted.filter(({ code }) => !codesWithoutLine.includes(code));
  const isExplained = explainedBy(causes.map(({ cause }) => cause));
  const entries = list.problems.filter((each) => each.severity !== 'notice' && each.code !== 'service-affected' && !isExplained(each));
  return {
    endpoint,
    problems: problems.map((problem) => shownProblem(endpoint, problem)),
    causes: causes.flatMap(({ cause, code, remedy, runbook }) => (cause === undefined ? [] : { ...cause, code, remedy, runbook })),
    worst: entries.sort(worstFirst)[0],
    visitors: list.visitors,
    failedServices: list.failed_services,
    services: list.services,
    ...(list.records_unknown && { isUnread: true }),
    serviceCounts: sums(list.counts.filter(({ code }) => serviceCodes.includes(code))),
    overloaded: sums(list.counts.filter(({ code }) => code === 'service-overloaded' || code === 'records-outdated')).critical,
    unlistedCounts: sums(unlisted.filter(({ code }) => !serviceCodes.includes(code) && !causeCodes.includes(code))),
    unlistedLines: lines.reduce((sum, { count }) => sum + count, 0),
    unlistedWarnings: sums(lines).warning,
    unlistedCritical: sums(lines).critical,
  };
}

function sums(counts: ProblemList['counts']): Counts {
  return countsBy((wanted) => counts.reduce((sum, { severity, count }) => (severity === wanted ? sum + count : sum), 0));
}

function serviceOrder(a: ListedProblem, b: ListedProblem): number {
  return rankOf(a) - rankOf(b) || Number(a.service?.only_drained) - Number(b.service?.only_drained) || (a.subject < b.subject ? -1 : 1);
}

/** Those that are worth a notification first, then those of the most names. */
function causeOrder(a: ListedProblem, b: ListedProblem): number {
  const isMinor = ({ cause }: ListedProblem) => Number(cause?.event === null);
  const names = ({ cause }: ListedProblem) => cause?.counts.names ?? 0;
  return rankOf(a) - rankOf(b) || isMinor(a) - isMinor(b) || names(b) - names(a) || (`${a.cause?.key}` < `${b.cause?.key}` ? -1 : 1);
}

function shownProblem(endpoint: string, { title, cause, ...problem }: ListedProblem): Problem {
  const { code, subject, text, service } = problem;
  return {
    ...problem,
    subject: subject === thisNode ? endpoint : subject,
    text: code === 'lease-work-failed' ? text.replace(thisNode, () => endpoint) : text,
    ...(service !== undefined && { isService: true }),
    // The node itself advises correcting its file.
    ...(isBeyondRelease(text) && { remedy: upgradeRemedy(endpoint) }),
  };
}

/** Their texts have numbers of checks, which differ between nodes. */
const countingCodes = ['service-overloaded', 'server-outlier', 'server-errors', 'standby-worse', 'server-flapping'];
const times = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g;
/** Each node has its own copy of the expiry of a shared entry. */
const sameTimeMs = 5_000;

/**
 * Returns a function whose keys are equal for the same problem on several nodes. The reasons of a service differ between nodes, because
 * they check at different times.
 */
export function createProblemKeys(): (problem: Problem) => string {
  const known = new Map<string, (readonly number[])[]>();
  return ({ code = '', severity, subject, text, command, isService }) => {
    if (isService) return subject;
    if (countingCodes.includes(code)) return `${code} ${subject}`;
    const key = JSON.stringify([severity, subject, text.replace(times, ''), command]);
    const own = Array.from(text.match(times) ?? [], Date.parse);
    const variants = getOrCreate(known, key, () => []);
    const index = variants.findIndex((other) => other.every((time, place) => Math.abs(time - (own[place] ?? 0)) <= sameTimeMs));
    return `${key} ${index === -1 ? variants.push(own) - 1 : index}`;
  };
}

/** These commands read only the first node that responds, and each node has its own result. */
const oneNodeCommands = ['opengslb geo advice', 'opengslb peers list'];

/** Directs the command of a problem of the node itself to that node. A peer that is read through another node has a name, but no URL. */
export function withOwnCommand(problem: Problem, endpoint: string, isFirst: boolean): Problem {
  const { subject, command = '' } = problem;
  if (isFirst || subject !== endpoint || !oneNodeCommands.includes(command)) return problem;
  const api = /^https?:\/\//.test(endpoint) ? shellCommand`--api ${endpoint}` : `--api URL  ${shellCommand`# the API of ${endpoint}`}`;
  return { ...problem, command: `${command} ${api}` };
}

const runbookOfFailure = ({ kind }: NodeError): string => (kind === 'rejected' ? 'docs/errors.md' : 'docs/runbooks/node-down.md');

/** A service has one problem, the worst. */
export function problemsOfNodes(outcomes: readonly NodeOutcome<Pick<NodeProblems, 'problems'>>[]): readonly SeenProblem[] {
  const seen = new Map<string, SeenProblem>();
  const keyOf = createProblemKeys();
  const first = outcomes.find(({ ok }) => ok);
  for (const outcome of outcomes) {
    const { endpoint } = outcome;
    const problems: readonly Problem[] = outcome.ok
      ? outcome.value.problems.map((problem) => withOwnCommand(problem, endpoint, outcome === first))
      : [{ severity: 'critical', subject: endpoint, text: outcome.error.message, runbook: runbookOfFailure(outcome.error) }];
    for (const problem of problems) {
      const key = keyOf(problem);
      const known = seen.get(key);
      if (known === undefined || rankOf(problem) < rankOf(known)) seen.set(key, { ...problem, nodes: [endpoint] });
      else if (rankOf(problem) === rankOf(known)) seen.set(key, { ...known, nodes: [...known.nodes, endpoint] });
    }
  }
  return [...seen.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

/** Problems by severity, with those that no list contains: a node returns only the first. */
export function countProblems(problems: readonly SeenProblem[], nodes: readonly NodeProblems[]): Counts {
  return countsBy((severity) => {
    const found = problems.filter((problem) => problem.severity === severity);
    const listed = found.filter(({ isService }) => isService).length;
    const services = Math.max(listed, ...nodes.map(({ serviceCounts }) => serviceCounts[severity]));
    return found.length - listed + services + Math.max(0, ...nodes.map(({ unlistedCounts }) => unlistedCounts[severity]));
  });
}
