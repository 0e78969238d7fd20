/** The REST API of monitor nodes, as the command line uses it. */
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { noneReachable, requestEach } from './many-nodes.ts';
import { webhookShape } from './node-api.ts';

const phaseMs = z.number().nullable();
const timings = z.looseObject({ dns: phaseMs, connect: phaseMs, tls: phaseMs, first_byte: phaseMs, transfer: phaseMs, total: z.number() });
const resultShape = z.looseObject({
  ok: z.boolean(),
  error: z.string().nullable(),
  warning: z.string().nullable(),
  http_status: z.number().nullable(),
  address: z.string().nullable(),
  timings,
  certificate_expires_at: z.string().nullable(),
});
export type ShownResult = z.output<typeof resultShape>;

const recordedShape = resultShape.extend({ scheduled_at: z.string(), started_at: z.string() });

const pauseShape = z.looseObject({ reason: z.string(), until: z.string(), by: z.string().nullable() }).nullable();

const monitorShape = z.looseObject({
  id: z.string(),
  name: z.string(),
  url: z.string(),
  status: z.string(),
  since: z.string(),
  reason: z.string(),
  /** Missing in earlier releases. */
  failing: z.boolean().optional(),
  maintenance: z.boolean(),
  pause: pauseShape.optional(),
  last: recordedShape.nullable(),
  missed_checks: z.number(),
});
export type ShownMonitor = z.output<typeof monitorShape>;

const monitorsShape = z.looseObject({
  monitors: z.array(monitorShape),
  lease: z.looseObject({ state: z.string(), holder: z.string().optional() }),
  webhooks: z.array(webhookShape),
});
export type ShownMonitors = z.output<typeof monitorsShape>;

const resultsShape = z.looseObject({
  results: z.array(recordedShape),
  missed: z.array(z.looseObject({ from: z.string(), to: z.string(), checks: z.number(), reason: z.string() })),
  next: z.number().nullable(),
});
type ResultsPage = z.output<typeof resultsShape>;
export type RecordedResults = { readonly [K in 'results' | 'missed']: ResultsPage[K] };

const pathOf = (id: string) => `/monitors/${encodeURIComponent(id)}`;

export const listMonitors = (client: NodeClient) => client.request({ path: '/monitors', shape: monitorsShape });

/** `word`: an id, or a name that only one monitor has. Any other is returned unchanged, and the node rejects it. */
export function idOf(word: string, { monitors }: Pick<ShownMonitors, 'monitors'>): string {
  const [named, another] = monitors.filter(({ name }) => name === word);
  return named === undefined || another !== undefined || monitors.some(({ id }) => id === word) ? word : named.id;
}

export const monitorOf = (client: NodeClient, id: string) => client.request({ path: pathOf(id), shape: monitorShape });

export const runMonitor = (client: NodeClient, id: string) =>
  client.request({ method: 'POST', path: `${pathOf(id)}/run`, shape: resultShape });

const pausedShape = z.looseObject({ id: z.string(), pause: pauseShape });

/** Without a body: resumes the monitor. */
export const setPause = (client: NodeClient, id: string, body?: { readonly reason: string; readonly duration: string }) =>
  client.request({ method: 'POST', path: `${pathOf(id)}/${body ? 'pause' : 'resume'}`, ...(body && { body }), shape: pausedShape });

const testedShape = z.looseObject({ accepted: z.boolean(), error: z.string().nullable() });

export const testWebhook = (client: NodeClient, name: string) =>
  client.request({ method: 'POST', path: `/webhooks/${encodeURIComponent(name)}/test`, shape: testedShape });

/** All results since a time, page by page. */
export async function resultsOf(client: NodeClient, id: string, from: string): Promise<RecordedResults> {
  const all: RecordedResults = { results: [], missed: [] };
  let after: number | undefined;
  for (;;) {
    const page: ResultsPage = await client.request({
      path: `${pathOf(id)}/results`,
      query: { from, after, limit: 1_000 },
      shape: resultsShape,
    });
    all.results.push(...page.results);
    all.missed.push(...page.missed);
    if (page.next === null) return all;
    after = page.next;
  }
}

const activeStates = ['holder', 'unconfirmed'];

/** The monitors of the node that runs them; of another one if none does. */
export async function activeMonitors(
  clients: readonly NodeClient[],
): Promise<{ readonly client: NodeClient; readonly shown: ShownMonitors }> {
  const outcomes = await requestEach(clients, listMonitors);
  const answered = outcomes.flatMap((outcome, index) =>
    outcome.ok ? [{ client: clients[index] as NodeClient, shown: outcome.value }] : [],
  );
  const found = answered.find(({ shown }) => activeStates.includes(shown.lease.state)) ?? answered[0];
  if (found === undefined) throw noneReachable(outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])));
  return found;
}
