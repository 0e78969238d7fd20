/** Reads what overwatches report about their peers, and finds the items in which their sections differ. */
import { z } from 'zod';
import { compareSections, type Difference } from '../../history/node-differences.ts';
import { type NodeClient, unlessUnknown } from './client.ts';
import { requestEach } from './many-nodes.ts';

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
type ShownSection = z.output<typeof sectionsShape>['sections'][number];

const value = z.union([z.string(), z.record(z.string(), z.string())]).nullable();
const itemsShape = z.looseObject({ items: z.array(z.looseObject({ name: z.string(), value, file: value })), omitted: z.number() });

export const driftOf = (client: NodeClient) => unlessUnknown(client.request({ path: '/drift', shape: driftShape }));

export const sectionsOf = async (client: NodeClient) =>
  (await unlessUnknown(client.request({ path: '/drift/sections', shape: sectionsShape })))?.sections;

export const emptiedWarning = ({ service, changes }: ShownDrift['emptied'][number]) => ({
  subject: service,
  text: `changes on several overwatches together left no healthy server: ${changes.map(({ id, node }) => `${id} on ${node}`).join(', ')}`,
  command: `opengslb undo ${changes[0]?.id}`,
});

/** The shared changes that cannot apply on a node, which is why it may differ from the others. */
export function suspendedNotes({
  suspended,
  suspended_count: count,
}: ShownDrift): readonly Record<'subject' | 'text' | 'command', string>[] {
  const unlisted = count - suspended.length;
  const notes = suspended.map(({ section, name, reason }) => ({
    subject: `${section} ${name}`,
    text: `its change is suspended: ${reason}`,
  }));
  if (unlisted > 0) notes.push({ subject: 'changes', text: `${unlisted} more are suspended` });
  return notes.map((note) => ({ ...note, command: 'opengslb changes' }));
}

export function sectionDifferences(
  nodes: readonly { readonly client: NodeClient; readonly sections: readonly ShownSection[] }[],
): Promise<readonly Difference[]> {
  const itemsOf = (client: NodeClient) => async (section: string, buckets: string) => {
    const [outcome] = await requestEach([client], () =>
      client.request({ path: `/drift/sections/${section}`, query: { buckets }, shape: itemsShape }),
    );
    return outcome?.ok ? outcome.value : undefined;
  };
  return compareSections(nodes.map(({ client, sections }) => ({ endpoint: client.endpoint, sections, items: itemsOf(client) })));
}
