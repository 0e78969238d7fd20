/** The problems of the monitor nodes of a context. */
import type { NodeClient } from '../client.ts';
import { type NodeOutcome, requestEach } from '../many-nodes.ts';
import { fetchSeparateProblems, type NodeProblems, problemsOfNodes, type SeenProblem } from './problems.ts';

type Lists = readonly NodeOutcome<Pick<NodeProblems, 'problems'>>[];

export function fetchMonitorProblems(nodes: readonly NodeClient[]): Promise<Lists> {
  return requestEach(nodes, fetchSeparateProblems);
}

/** Leaves out what `readiness` tells: that a node is unreachable or not ready. A list that fails on another node is a warning. */
export function problemsOfMonitors(lists: Lists, readiness: readonly NodeOutcome<unknown>[]): readonly SeenProblem[] {
  const responding = new Set(readiness.flatMap(({ ok, endpoint }) => (ok ? endpoint : [])));
  const known = lists.flatMap((outcome): Lists => {
    if (outcome.ok) return [outcome];
    const { endpoint, error } = outcome;
    const problem = { severity: 'warning', subject: endpoint, text: `its problems are unknown: ${error.message}` } as const;
    return responding.has(endpoint) ? [{ endpoint, ok: true, value: { problems: [problem] } }] : [];
  });
  return problemsOfNodes(known).filter(({ code }) => code !== 'node-not-ready');
}
