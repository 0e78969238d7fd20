/**
 * The problems that the nodes of a context list, as one list, most severe first. The same problem on several nodes is one, because
 * overwatches check the same servers. The command line adds only what no node can report: that it is unreachable.
 */

import { listProblems } from '../../../api/operations/problems.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { ListedProblem, ProblemList } from '../../../history/problems/problem-shapes.ts';
import { type Severity, severities } from '../../../projections/problems/severities.ts';
import { thisNode } from '../../../projections/problems/words.ts';
import type { NodeClient } from '../client.ts';
import type { NodeError } from '../node-error.ts';

/** The problem of an unreachable node lacks the optional fields. */
export type Problem = Pick<ListedProblem, 'severity' | 'subject' | 'text'> & Partial<ListedProblem>;

export interface SeenProblem extends Problem {
  /** Endpoints of the nodes that report it. */
  readonly nodes: readonly string[];
}

export type NodeProblems = ProblemList & { readonly endpoint: string };

/** The problems of one node, or only some of them. */
export interface Listing {
  readonly endpoint: string;
  readonly problems: readonly Problem[];
}

export const rankOf = ({ severity }: { readonly severity: Severity }): number => severities.indexOf(severity);

export async function fetchProblems(client: NodeClient): Promise<NodeProblems> {
  const { endpoint } = client;
  const list = (await client.call(listProblems, { query: { limit: 200, compare_peers: true } })) as ProblemList;
  return { ...list, endpoint, problems: list.problems.map((each) => (each.subject === thisNode ? { ...each, subject: endpoint } : each)) };
}

export function unreachable({ endpoint, kind, message }: NodeError): Listing {
  const runbook = kind === 'rejected' ? 'docs/errors.md' : 'docs/runbooks/node-down.md';
  return { endpoint, problems: [{ severity: 'critical', subject: endpoint, text: message, runbook }] };
}

/** Equal for the same problem on several nodes, whose texts differ because they check at different times. A service has one problem. */
export const keyOf = ({ code, subject, cause, service }: Problem): string => cause?.key ?? (service ? subject : `${code} ${subject}`);

/** Each of the `isWanted` problems as the node with the worst view of it reports it. */
export function problemsOfNodes(nodes: readonly Listing[], isWanted = (_problem: Problem) => true): readonly SeenProblem[] {
  const seen = new Map<string, SeenProblem>();
  for (const { endpoint, problems } of nodes) {
    const repetitions = new Map<string, number>();
    for (const own of problems.filter(isWanted)) {
      // A rule may find several faults of one subject.
      const repetition = repetitions.get(keyOf(own)) ?? 0;
      repetitions.set(keyOf(own), repetition + 1);
      const key = `${keyOf(own)} ${repetition}`;
      const [problem, known] = [endpoint === nodes[0]?.endpoint ? own : withOwnCommand(own, endpoint), seen.get(key)];
      if (known === undefined || rankOf(problem) < rankOf(known)) seen.set(key, { ...problem, nodes: [endpoint] });
      else if (rankOf(problem) === rankOf(known)) seen.set(key, { ...known, nodes: [...known.nodes, endpoint] });
    }
  }
  return [...seen.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

/** `peers list` reads only the first node that responds. A peer that is read through another node has a name, but no URL. */
function withOwnCommand(problem: Problem, endpoint: string): Problem {
  const { subject, command } = problem;
  if (subject !== endpoint || command !== 'opengslb peers list') return problem;
  const api = /^https?:\/\//.test(endpoint) ? shellCommand`--api ${endpoint}` : `--api URL  ${shellCommand`# the API of ${endpoint}`}`;
  return { ...problem, command: `${command} ${api}` };
}

/** Whether `status` has a line for it. */
export const isLine = ({ redundant }: Problem): boolean => redundant !== true;

/** The lines of these severities, and those that a node has left out. */
export function countLines(lines: readonly Problem[], nodes: readonly NodeProblems[], ...wanted: readonly Severity[]): number {
  const unlisted = nodes.map((node) => wanted.reduce((sum, severity) => sum + (node.unlisted?.[severity] ?? 0), 0));
  return lines.filter(({ severity }) => wanted.includes(severity)).length + Math.max(0, ...unlisted);
}

export const problemJson = ({ title: _title, ...problem }: SeenProblem) => ({ ...problem, ...(problem.service && { isService: true }) });

/** The fields of `status --json`, where the causes are a list of their own. A node lists only the first problems, but counts all. */
export function problemFields(all: readonly SeenProblem[], nodes: readonly NodeProblems[]) {
  const problems = all.filter(({ cause }) => cause === undefined);
  const causeCodes = new Set(all.flatMap(({ cause, code }) => (cause ? code : [])));
  const counted = nodes.flatMap(({ counts }) => counts.filter(({ code }) => !causeCodes.has(code)));
  const counts = { critical: 0, warning: 0, notice: 0 };
  for (const { severity } of problems) counts[severity] += 1;
  for (const same of Map.groupBy(counted, ({ code, severity }) => `${code} ${severity}`).values()) {
    const [{ code, severity }] = same as [(typeof same)[number]];
    const listed = problems.filter((problem) => problem.code === code && (problem.severity === severity || problem.service === undefined));
    counts[severity] += Math.max(0, ...same.map(({ count }) => count - listed.length));
  }
  return {
    problems: problems.map(problemJson),
    problem_counts: counts,
    causes: all.flatMap(({ cause, text, code, remedy, runbook, nodes }) => (cause ? { ...cause, text, code, remedy, runbook, nodes } : [])),
  };
}
