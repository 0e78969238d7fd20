/**
 * Digests of sections, by which a client finds the few items that differ among very many. Items are spread over buckets by their name. The
 * digest of a bucket is the sum of the hashes of its items, so their order does not matter.
 */

import { createHash } from 'node:crypto';
import type { Mutable } from '../../base/mutable.ts';
import type { Steps } from '../../base/steps.ts';
import { bucketCount, sectionNames } from '../../base/values/vocabulary.ts';
import { affects, type Event } from '../../events/event.ts';
import type { Deadline } from '../deadlines.ts';
import { putServer, type Registry, serverOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { initialState } from '../state.ts';
import { itemsOf, type ListedSection, type SectionName, serverOfFile, type Value } from './sections.ts';

export interface SectionDigest {
  readonly digest: number;
  readonly count: number;
  readonly buckets: readonly number[];
}

const hashOf = (text: string): number => Number.parseInt(createHash('sha256').update(text).digest('hex').slice(0, 12), 16);
const add = (one: number, other: number): number => (one + other) % 2 ** 48;

function bucketOf(name: string): number {
  let hash = 0;
  for (let index = 0; index < name.length; index += 1) hash = (hash * 31 + name.charCodeAt(index)) % 65_521;
  return hash % bucketCount;
}

export function* digestOf(state: State, section: ListedSection): Steps<SectionDigest> {
  const buckets = new Array<number>(bucketCount).fill(0);
  let count = 0;
  for (const item of itemsOf(state, section)) {
    yield;
    if (item === undefined) continue;
    const bucket = bucketOf(item[0]);
    buckets[bucket] = add(buckets[bucket] ?? 0, hashOf(JSON.stringify(item)));
    count += 1;
  }
  return { digest: buckets.reduce(add), count, buckets };
}

/** `file`: the value without changes at run time. null: there is none. */
export interface ListedItem {
  readonly name: string;
  readonly value: Value | null;
  readonly file: Value | null;
}

export function* itemsIn(state: State, section: ListedSection, buckets: ReadonlySet<number>): Steps<ListedItem[]> {
  const listed = new Map<string, ListedItem>();
  const ofFile = section === 'answer' ? [] : [['file', yield* stateOfFile(state, section)] as const];
  for (const [field, source] of [['value', state] as const, ...ofFile]) {
    for (const item of itemsOf(source, section)) {
      yield;
      if (item === undefined || !buckets.has(bucketOf(item[0]))) continue;
      const [name, value] = item;
      listed.set(name, { name, value: null, file: null, ...listed.get(name), [field]: value });
    }
  }
  return [...listed.values()];
}

/** As far as this section reads it. */
function* stateOfFile(state: State, section: SectionName): Steps<State> {
  const configuration = state.configuration && { ...state.configuration, ...state.configuration.file };
  const registry: Mutable<Registry> = new Map();
  for (const { name: region, servers } of section === 'server' ? (configuration?.configuration.regions ?? []) : []) {
    for (const server of servers) {
      putServer(registry, serverOfFile(server, region));
      yield;
    }
  }
  return { ...initialState(), configuration, registry, latencies: state.latencies, geoDatabase: state.geoDatabase };
}

const sectionsOfDeadline: Partial<Record<Deadline['kind'], readonly SectionName[]>> = {
  'override-expires': ['override'],
  'drain-step': ['drain'],
  'address-drain-expires': ['drain'],
  'shift-step': ['shift'],
};

/** The sections that an event or a timer may have changed. `state`: after it. */
export function sectionsChangedBy(
  cause: { readonly event: Event } | { readonly deadline: Deadline },
  state: State,
): readonly SectionName[] {
  if ('deadline' in cause) return sectionsOfDeadline[cause.deadline.kind] ?? [];
  const { event } = cause;
  if (affects(event, 'configuration')) return sectionNames;
  if (affects(event, 'clients')) return ['network'];
  if (affects(event, 'region') || affects(event, 'address')) return ['drain'];
  if (event.type.startsWith('shift.')) return ['shift'];
  if (event.type.startsWith('key.')) return ['key'];
  if (event.type.startsWith('override.')) return ['override'];
  if (event.type.startsWith('agent.')) return ['override', 'cordon', 'revocation'];
  if (event.type === 'intent.changed' || event.type === 'intent.merged') {
    const changes = event.type === 'intent.changed' ? [event.data.change] : event.data.changes;
    const changed = new Set(changes.flatMap(({ entries }) => entries.map(({ section }) => section)));
    const sections: SectionName[] = ['override', 'revocation'];
    if (changed.has('server')) sections.push('server');
    // The members are the nameservers of a zone that lists none.
    if (changed.has('peer') || changed.has('zone')) sections.push('zone');
    return sections;
  }
  if (event.type === 'server.deregistered' || event.type === 'server.registered') return ['server', 'override'];
  if (event.type !== 'server.updated') return [];
  // Agents may update their weights all the time.
  const { service, address, port } = event.data;
  return serverOf(state.registry, service, address, port)?.source === 'agent' ? ['override'] : ['server', 'override'];
}
