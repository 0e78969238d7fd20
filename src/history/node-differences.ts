/** Finds the items in which overwatches differ, from their digests, and the remedy. For the command line and the dashboard. */

import { comparableSections } from '../projections/drift/comparable-sections.ts';
import type { ListedItem, SectionDigest } from '../projections/drift/digests.ts';

export interface Difference {
  /** `answer`, `settings` (algorithm and TTL), `agent`, or a section of `projections/drift/sections.ts`. */
  readonly kind: string;
  /** Such as a service, a record set, or a domain with one of its settings. */
  readonly subject: string;
  /** All values with the nodes that returned them, most common value first. */
  readonly versions: readonly { readonly value: string; readonly nodes: readonly string[] }[];
  /** Whether the configuration files differ, or what was changed at run time. `cluster`: it is a name of a Kubernetes cluster. Omitted: unknown. */
  readonly cause?: 'file' | 'run-time' | 'cluster';
}

export interface Section extends SectionDigest {
  readonly section: string;
}

export interface ItemList {
  readonly items: readonly ListedItem[];
  readonly omitted: number;
}

export interface NodeSections {
  readonly endpoint: string;
  readonly version: string;
  readonly sections: readonly Section[];
  /** `buckets`: separated by commas. Undefined: the request failed. */
  readonly items: (section: string, buckets: string) => Promise<ItemList | undefined>;
}

export function differing<Node extends { readonly endpoint: string }>(
  kind: Difference['kind'],
  nodes: readonly Node[],
  valuesOf: (node: Node) => ReadonlyMap<string, string>,
  absent: string,
  exemptOf: (node: Node) => readonly string[] = () => [],
): readonly Difference[] {
  const all = nodes.map((node) => ({ endpoint: node.endpoint, values: valuesOf(node), exempt: new Set(exemptOf(node)) }));
  const subjects = [...new Set(all.flatMap(({ values }) => [...values.keys()]))].sort();
  return subjects.flatMap((subject) => {
    const versions = new Map<string, string[]>();
    for (const { endpoint, values, exempt } of all) {
      if (exempt.has(subject)) continue;
      const value = values.get(subject) ?? absent;
      versions.set(value, [...(versions.get(value) ?? []), endpoint]);
    }
    if (versions.size < 2) return [];
    const inOrder = [...versions].sort(([, a], [, b]) => b.length - a.length);
    return [{ kind, subject, versions: inOrder.map(([value, endpoints]) => ({ value, nodes: endpoints })) }];
  });
}

/** The sections that all of these nodes have, and that can be compared among them. */
export function commonSections(nodes: readonly Pick<NodeSections, 'version' | 'sections'>[]): readonly string[] {
  const versions = nodes.map(({ version }) => version);
  const names = comparableSections(nodes[0]?.sections.map(({ section }) => section) ?? [], versions);
  return names.filter((name) => nodes.every(({ sections }) => sections.some(({ section }) => section === name)));
}

/** Of a difference that stands for the items that were not read. */
export const unlistedSubject = '(more than is listed)';

/** About as many items of a section are read from each node. */
const itemsMax = 10_000;

export async function compareSections(nodes: readonly NodeSections[]): Promise<readonly Difference[]> {
  const differences: (readonly Difference[])[] = [];
  for (const kind of commonSections(nodes)) {
    const all = nodes.map(({ sections }) => sections.find(({ section }) => section === kind) as Section);
    const { buckets } = all[0] as Section;
    const unequal = [...buckets.keys()].filter((bucket) => all.some((each) => each.buckets[bucket] !== buckets[bucket]));
    if (unequal.length === 0) continue;
    const wanted = unequal.slice(0, Math.ceil((buckets.length * itemsMax) / Math.max(...all.map(({ count }) => count))));
    const read = await Promise.all(nodes.map(async ({ endpoint, items }) => ({ endpoint, list: await items(kind, wanted.join(',')) })));
    const lists = read.flatMap(({ endpoint, list }) => (list?.omitted === 0 ? [{ endpoint, items: list.items }] : []));
    differences.push(itemDifferences(kind, lists));
    if (wanted.length === unequal.length && lists.length === nodes.length) continue;
    const totals = all.map(({ count, digest }, index) => ({
      endpoint: nodes[index]?.endpoint ?? '',
      values: new Map([[unlistedSubject, `${count} items, digest ${digest.toString(16)}`]]),
    }));
    differences.push(differing(kind, totals, ({ values }) => values, ''));
  }
  return differences.flat();
}

/** An item that all nodes have is compared by setting. The cause is a file if the files alone differ in the same place. */
function itemDifferences(
  kind: string,
  nodes: readonly { readonly endpoint: string; readonly items: readonly ListedItem[] }[],
): readonly Difference[] {
  const holders = new Map<string, number>();
  for (const { name, value: found } of nodes.flatMap(({ items }) => items))
    holders.set(name, (holders.get(name) ?? 0) + Number(found !== null));
  const differencesIn = (field: 'value' | 'file') => {
    const textsOf = (item: ListedItem) => itemTexts(item.name, item[field], holders.get(item.name) === nodes.length);
    return differing(kind, nodes, ({ items }) => new Map(items.flatMap(textsOf)), 'none');
  };
  const ofFiles = new Set(differencesIn('file').map(({ subject }) => subject));
  return differencesIn('value').map((difference) => ({ ...difference, cause: ofFiles.has(difference.subject) ? 'file' : 'run-time' }));
}

function itemTexts(name: string, found: ListedItem['value'], isBySetting: boolean): readonly (readonly [string, string])[] {
  if (found === null) return [];
  if (typeof found === 'string') return [[name, found]];
  const settings = Object.entries(found);
  if (isBySetting) return settings.map(([setting, text]) => [`${name} ${setting}`, text]);
  return [[name, settings.map(([setting, text]) => `${setting}: ${text}`).join(', ')]];
}

const remedies = {
  key: 'let the overwatches share their keys: configure overwatch.peers, and check "opengslb dnssec status"',
  copying:
    'the peers are still copying DNSSEC keys, which takes longer after many new names. If the number of differences does not fall, check "opengslb peers list", and run "opengslb dnssec sync" on the node that lacks keys. If they have different keys for a zone, follow docs/runbooks/key-rejected.md',
  file: 'the configuration files differ: use the same on all nodes and run "opengslb config reload". For names, regions, servers and records, "opengslb apply FILE" also does it',
  suspended:
    'a change is suspended: correct the configuration file of that node and run "opengslb config reload", or run "opengslb undo ID". If its release cannot apply the change, upgrade that node',
  missed: 'a node missed a change: run "opengslb sync". Only overwatches in "opengslb peers list" share changes',
  agent: 'compare "opengslb agents list --api URL" of the nodes, and "opengslb agent status" on the host of the agent',
  cluster:
    'each overwatch learns the names of a cluster from its agent: check with "opengslb agents list --api URL" that it is healthy on each node, and start it if not. If it is, compare the reasons with "opengslb explain NAME --all"',
  answer: 'compare the reasons with "opengslb explain NAME --all"',
} as const;

/** One for each cause. Agents and answers count only without another, which often explains them. `arePeers`: the nodes share their keys. */
export function remedyOfDifferences(
  differences: readonly Difference[],
  { hasSuspended, arePeers }: Record<'hasSuspended' | 'arePeers', boolean>,
): string {
  const has = (wanted: string) => differences.some(({ kind, cause }) => (kind !== 'key' && cause === wanted) || kind === wanted);
  const settings = differences.filter(({ kind }) => kind === 'settings');
  const isOfRunTime = has('run-time') || has('override');
  const causes = [
    has('key') && (arePeers ? remedies.copying : remedies.key),
    (has('file') || (settings.some(({ cause }) => cause !== 'cluster') && !has('run-time'))) && remedies.file,
    isOfRunTime && (hasSuspended ? remedies.suspended : remedies.missed),
    settings.some(({ cause }) => cause === 'cluster') && remedies.cluster,
  ].filter((remedy) => remedy !== false);
  if (causes.length > 0) return causes.join('\n    ');
  if (has('cluster')) return remedies.cluster;
  return has('agent') ? remedies.agent : remedies.answer;
}

const charactersShown = 80;

/** Long texts from shortly before the place where they differ. */
export function excerptsOf(texts: readonly string[]): readonly string[] {
  const [first = ''] = texts;
  let common = 0;
  while (common < first.length && texts.every((text) => text[common] === first[common])) common += 1;
  const start = common > charactersShown / 2 && texts.some(({ length }) => length > charactersShown) ? common - charactersShown / 4 : 0;
  const end = start + charactersShown;
  return texts.map((text) => `${start > 0 ? '...' : ''}${text.slice(start, end)}${text.length > end ? '...' : ''}`);
}
