/** The REST API of monitor nodes, as the command line uses it. */

import { listMonitorResults, listMonitors, type runMonitor } from '../../api/operations/monitors/monitors.ts';
import type { Answer, NodeClient } from './client.ts';
import { noneReachable, requestEach } from './many-nodes.ts';

export type ShownResult = Answer<typeof runMonitor>;
export type ShownMonitors = Answer<typeof listMonitors>;
export type ShownMonitor = Answer<typeof listMonitors>['monitors'][number];
type ResultsPage = Answer<typeof listMonitorResults>;
export type RecordedResults = { readonly [K in 'results' | 'missed']: ResultsPage[K] };

/** `word`: an id, or a name that only one monitor has. Any other is returned unchanged, and the node rejects it. */
export function idOf(word: string, { monitors }: Pick<ShownMonitors, 'monitors'>): string {
  const [named, another] = monitors.filter(({ name }) => name === word);
  return named === undefined || another !== undefined || monitors.some(({ id }) => id === word) ? word : named.id;
}

/** All results since a time, page by page. */
export async function fetchResults(client: NodeClient, id: string, from: string): Promise<RecordedResults> {
  const all: RecordedResults = { results: [], missed: [] };
  let after: number | undefined;
  for (;;) {
    const page: ResultsPage = await client.call(listMonitorResults, { params: { id }, query: { from, after, limit: 1_000 } });
    all.results.push(...page.results);
    all.missed.push(...page.missed);
    if (page.next === null) return all;
    after = page.next;
  }
}

/** The monitors of the node that runs them; of another one if none does. */
export async function activeMonitors(
  clients: readonly NodeClient[],
): Promise<{ readonly client: NodeClient; readonly shown: ShownMonitors }> {
  const outcomes = await requestEach(clients, (client) => client.call(listMonitors));
  const answered = outcomes.flatMap((outcome, index) =>
    outcome.ok ? [{ client: clients[index] as NodeClient, shown: outcome.value }] : [],
  );
  const withLease = (state: string) => answered.find(({ shown }) => shown.lease.state === state);
  const found = withLease('holder') ?? withLease('unconfirmed') ?? answered[0];
  if (found === undefined) throw noneReachable(outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])));
  return found;
}
