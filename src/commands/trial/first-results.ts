/**
 * New servers begin with the results of their trial, so that the first answer of a name is not that of whichever check ends first.
 *
 *     the trial of a new server                                    recorded with the change
 *     failed                                                       yes: it ranks below unchecked servers (`decision/ranks.ts`)
 *     passed, and all new servers of its name have a result        yes: it is healthy
 *     passed, and others have none                                 no: the few that were tried would get all clients
 *     passed, and the change applies a file                        no: programs read the tier `unknown` in the response
 *     failed, and passed for the peer on its host                  yes, and under the same conditions the report of that peer
 *     failed on the peer that sends the change                     yes
 *     passed on that peer                                          no: whether it has ever passed here decides about reports on its host
 *
 * The first scheduled checks decide about the other servers together: `inputs/health/servers/first-round.ts`.
 */
import type { DataOf, NewEvent } from '../../events/event.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import type { Command } from '../command.ts';
import type { Trial, Untried } from './trial.ts';

type Result = DataOf<'validation.recorded'>;

/** Thousands of names can share one check, and the results must not make a change too large for the log. */
export const firstResultsMax = 1_000;

/** The results are no request of the sender of the change. */
const actor = { kind: 'system', name: 'trial' } as const;

export function withTrialResults({ kind }: Command, { facts, plan }: Untried, { measured }: Trial): readonly NewEvent[] {
  const failed: Result[] = [];
  const passed: Result[] = [];
  const reports: DataOf<'outside.reported'>[] = [];
  for (const { checks } of plan.names) {
    const added = checks.filter(({ before }) => before === 'new');
    const inside: typeof reports = [];
    const results = added.flatMap(({ server: { service, address, port }, request }) => {
      const measurement = measured.get(request);
      if (measurement === undefined) return [];
      const { insidePeer, ...result } = measurement;
      if (insidePeer !== undefined) inside.push({ service, address, port, kind: 'inside', peers: [insidePeer] });
      return { service, address, port, ...result };
    });
    failed.push(...results.filter(({ ok }) => !ok));
    if (kind === 'applyFile') continue;
    if (results.length < added.length || passed.length + reports.length + results.length > firstResultsMax) continue;
    passed.push(...results.filter(({ ok }) => ok));
    reports.push(...inside);
  }
  return withResults(facts, [...failed.slice(0, firstResultsMax), ...passed], reports);
}

/** Adds the results of the servers that the events register. The event that shares a change stays the last one. */
export function withResults(
  events: readonly NewEvent[],
  results: readonly Result[],
  reports: readonly DataOf<'outside.reported'>[] = [],
): readonly NewEvent[] {
  if (results.length === 0) return events;
  const added = new Set(events.flatMap(({ type, data }) => (type === 'server.registered' ? backendKey(data) : [])));
  const { request } = events.at(-1) ?? {};
  const recorded = [
    ...results.map((data) => ({ type: 'validation.recorded', data }) as const),
    ...reports.map((data) => ({ type: 'outside.reported', data }) as const),
  ]
    .filter(({ data }) => added.has(backendKey(data)))
    .map((event): NewEvent => ({ ...event, actor, ...(request && { request }) }));
  const end = events.findLastIndex(({ type }) => !type.startsWith('intent.')) + 1;
  return [...events.slice(0, end), ...recorded, ...events.slice(end)];
}
