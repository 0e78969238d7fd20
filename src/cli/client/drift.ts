/** Reads what overwatches report about their peers, and finds the items in which their sections differ. */

import { type getDrift, listSectionItems, listSections } from '../../api/operations/peers/drift.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { compareSections, type Difference } from '../../history/node-differences.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import type { Answer, NodeClient } from './client.ts';
import { requestEach } from './many-nodes.ts';

export type ShownDrift = Answer<typeof getDrift>;
type ShownSection = Answer<typeof listSections>['sections'][number];

export const fetchSections = async (client: NodeClient): Promise<ShownSection[]> => (await client.call(listSections)).sections;

export const emptiedWarning = ({ service, changes }: ShownDrift['emptied'][number]) => ({
  subject: service,
  text: `changes on several overwatches together left no healthy server: ${changes.map(({ id, node }) => `${id} on ${node}`).join(', ')}`,
  command: shellCommand`opengslb undo ${changes[0]?.id ?? 'ID'}`,
});

/** The shared changes that cannot apply on a node, which is why it may differ from the others. */
export function suspendedNotes({
  suspended,
  suspended_count: count,
}: ShownDrift): readonly Record<'subject' | 'text' | 'command', string>[] {
  const unlisted = count - suspended.length;
  const notes = suspended.map(({ section, name, reason }) => ({
    subject: subjectLabel({ section, name }),
    text: `its change is suspended: ${reason}`,
  }));
  if (unlisted > 0) notes.push({ subject: 'changes', text: `${unlisted} more are suspended` });
  return notes.map((note) => ({ ...note, command: 'opengslb changes' }));
}

export function sectionDifferences(
  nodes: readonly { readonly client: NodeClient; readonly version: string; readonly sections: readonly ShownSection[] }[],
): Promise<readonly Difference[]> {
  const itemsOf = (client: NodeClient) => async (section: string, buckets: string) => {
    const [outcome] = await requestEach([client], () => client.call(listSectionItems, { params: { section }, query: { buckets } }));
    return outcome?.ok ? outcome.value : undefined;
  };
  return compareSections(
    nodes.map(({ client, version, sections }) => ({ endpoint: client.endpoint, version, sections, items: itemsOf(client) })),
  );
}
