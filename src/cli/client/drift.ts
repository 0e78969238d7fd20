/** Reads what overwatches report about their peers, and finds the items in which their sections differ. */
import { z } from 'zod';
import { durationText } from '../../events/values/duration.ts';
import type { NodeClient } from './client.ts';
import { type Difference, differing } from './differences.ts';
import { requestEach } from './many-nodes.ts';
import { NodeError } from './node-error.ts';

const driftShape = z.looseObject({
  peers: z.array(
    z.looseObject({
      name: z.string(),
      connection: z.string(),
      error: z.string().nullable(),
      removed_this_node: z.boolean().optional(),
      wrong_clock_ms: z.number().nullable(),
      differing: z.array(z.string()).nullable(),
    }),
  ),
  suspended: z.array(z.looseObject({ section: z.string(), name: z.string(), reason: z.string() })),
  suspended_count: z.number(),
  identity_problem: z.string().nullish(),
  emptied: z.array(z.looseObject({ service: z.string(), changes: z.array(z.looseObject({ id: z.string(), node: z.string() })) })),
});
export type ShownDrift = z.output<typeof driftShape>;

const sectionsShape = z.looseObject({
  sections: z.array(z.looseObject({ section: z.string(), digest: z.number(), count: z.number(), buckets: z.array(z.number()) })),
});
export type ShownSection = z.output<typeof sectionsShape>['sections'][number];

const value = z.union([z.string(), z.record(z.string(), z.string())]).nullable();
const itemsShape = z.looseObject({ items: z.array(z.looseObject({ name: z.string(), value, file: value })), omitted: z.number() });
type ShownItem = z.output<typeof itemsShape>['items'][number];

/** Undefined: the node has an earlier release. */
function unlessUnknown<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error) => (error instanceof NodeError && error.reason === 'unknown-route' ? undefined : Promise.reject(error)));
}

export const driftOf = (client: NodeClient) => unlessUnknown(client.request({ path: '/drift', shape: driftShape }));

export const sectionsOf = async (client: NodeClient) =>
  (await unlessUnknown(client.request({ path: '/drift/sections', shape: sectionsShape })))?.sections;

export const emptiedWarning = ({ service, changes }: ShownDrift['emptied'][number]) => ({
  subject: service,
  text: `changes on several overwatches together left no healthy server: ${changes.map(({ id, node }) => `${id} on ${node}`).join(', ')}`,
  command: `opengslb undo ${changes[0]?.id}`,
});

/** Whatever keeps a node from following the others, apart from its connections. */
export function driftWarnings({ peers, suspended, suspended_count: count, emptied, identity_problem: copied }: ShownDrift) {
  const unlisted = count - suspended.length;
  return [
    ...(copied ? [{ severity: 'critical', subject: 'identity', text: copied, command: undefined } as const] : []),
    ...emptied.map(emptiedWarning),
    ...suspended.map(({ section, name, reason }) => ({
      subject: `${section} ${name}`,
      text: `its change is suspended: ${reason}`,
      command: 'opengslb changes',
    })),
    ...(unlisted === 0 ? [] : [{ subject: 'changes', text: `${unlisted} more are suspended`, command: 'opengslb changes' }]),
    ...peers.flatMap(({ name, wrong_clock_ms: ms }) => {
      if (ms === null) return [];
      const offset = `${durationText(Math.round(Math.abs(ms) / 60_000) * 60_000)} ${ms > 0 ? 'ahead' : 'behind'}`;
      return [{ subject: `peer ${name}`, text: `its clock is ${offset}; synchronize the clocks`, command: undefined }];
    }),
  ];
}

interface NodeSections {
  readonly client: NodeClient;
  readonly sections: readonly ShownSection[];
}

/** The sections that all of these nodes have. */
export function commonSections(nodes: readonly NodeSections[]): readonly string[] {
  const names = nodes[0]?.sections.map(({ section }) => section) ?? [];
  return names.filter((name) => nodes.every(({ sections }) => sections.some(({ section }) => section === name)));
}

/** About as many items of a section are read from each node. */
const itemsMax = 10_000;

export async function sectionDifferences(nodes: readonly NodeSections[]): Promise<readonly Difference[]> {
  const differences: (readonly Difference[])[] = [];
  for (const kind of commonSections(nodes)) {
    const all = nodes.map(({ sections }) => sections.find(({ section }) => section === kind) as ShownSection);
    const { buckets } = all[0] as ShownSection;
    const unequal = [...buckets.keys()].filter((bucket) => all.some((each) => each.buckets[bucket] !== buckets[bucket]));
    if (unequal.length === 0) continue;
    const wanted = unequal.slice(0, Math.ceil((buckets.length * itemsMax) / Math.max(...all.map(({ count }) => count))));
    const outcomes = await requestEach(
      nodes.map(({ client }) => client),
      (client) => client.request({ path: `/drift/sections/${kind}`, query: { buckets: wanted.join(',') }, shape: itemsShape }),
    );
    const lists = outcomes.flatMap((each) => (each.ok && each.value.omitted === 0 ? [{ endpoint: each.endpoint, ...each.value }] : []));
    differences.push(itemDifferences(kind, lists));
    if (wanted.length === unequal.length && lists.length === nodes.length) continue;
    const totals = all.map(({ count, digest }, index) => ({
      endpoint: nodes[index]?.client.endpoint ?? '',
      values: new Map([['(more than is listed)', `${count} items, digest ${digest.toString(16)}`]]),
    }));
    differences.push(differing(kind, totals, ({ values }) => values, ''));
  }
  return differences.flat();
}

/** An item that all nodes have is compared by setting. The cause is a file if the files alone differ in the same place. */
function itemDifferences(
  kind: string,
  nodes: readonly { readonly endpoint: string; readonly items: readonly ShownItem[] }[],
): readonly Difference[] {
  const holders = new Map<string, number>();
  for (const { name, value: found } of nodes.flatMap(({ items }) => items))
    holders.set(name, (holders.get(name) ?? 0) + Number(found !== null));
  const differencesIn = (field: 'value' | 'file') => {
    const textsOf = (item: ShownItem) => itemTexts(item.name, item[field], holders.get(item.name) === nodes.length);
    return differing(kind, nodes, ({ items }) => new Map(items.flatMap(textsOf)), 'none');
  };
  const ofFiles = new Set(differencesIn('file').map(({ subject }) => subject));
  return differencesIn('value').map((difference) => ({ ...difference, cause: ofFiles.has(difference.subject) ? 'file' : 'run-time' }));
}

function itemTexts(name: string, found: ShownItem['value'], isBySetting: boolean): readonly (readonly [string, string])[] {
  if (found === null) return [];
  if (typeof found === 'string') return [[name, found]];
  const settings = Object.entries(found);
  if (isBySetting) return settings.map(([setting, text]) => [`${name} ${setting}`, text]);
  return [[name, settings.map(([setting, text]) => `${setting}: ${text}`).join(', ')]];
}
