/**
 * The explanation of each service after each of its changes, for moments that are no longer in the log, or that another version
 * has answered. They are stored as the API returns them, one line of JSON each. A file begins with those of all services.
 *
 *     ["app.example.com",1798441200000,{...}]       null: the service was removed
 *     ["",1798441200000,[["www.example.com","app.example.com"]]]       all aliases, when one has changed
 */
import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';
import { createGeography } from '../../dns/geography/geography.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import type { State } from '../../projections/state.ts';
import { type Explanation, explainService } from '../explanation.ts';
import { decodedSection, type StoredBlock } from './change-files.ts';

/** Text is compressed in pieces of this length, so that it is never in memory as a whole. */
const pieceLength = 1 << 20;
const aliasesKey = '';

type Aliases = readonly (readonly [alias: string, service: string])[];

export interface ExplanationWriter {
  /** Notes that these services may just have changed. */
  touch(services: readonly string[]): void;
  /** A service is explained once for all its changes of one time. */
  beforeTimePasses(until: number): void;
  finish(): Buffer;
}

/** `withAll`: it begins with all services, as those of the time `from`. */
export function writeExplanations(state: State, from: number, withAll: boolean): ExplanationWriter {
  const explained = { state, geography: createGeography(state) };
  const touched = new Set(withAll ? servicesOf(state.configuration) : []);
  const pieces: Buffer[] = [];
  let text = '';
  let configuration = withAll ? undefined : state.configuration;
  const aliasesOf = (of: State['configuration']): Aliases => [...(of?.aliases ?? [])];

  function compress(): void {
    pieces.push(gzipSync(text));
    text = '';
  }

  function add(key: string, at: number, value: Explanation | Aliases | null): void {
    text += `\n${JSON.stringify([key, at, value])}`;
    if (text.length >= pieceLength) compress();
  }

  function flush(at: number): void {
    if (configuration !== state.configuration) {
      const aliases = aliasesOf(state.configuration);
      if (String(aliases) !== String(aliasesOf(configuration))) add(aliasesKey, at, aliases);
      ({ configuration } = state);
    }
    if (touched.size === 0) return;
    for (const service of touched) {
      const explanation = state.configuration?.domains.has(service) ? explainService({ ...explained, isStored: true }, service) : undefined;
      add(service, at, explanation ?? null);
    }
    touched.clear();
  }

  flush(from);
  return {
    touch(services) {
      for (const service of services) touched.add(service);
    },
    beforeTimePasses(until) {
      if (until > state.at) flush(state.at);
    },
    finish() {
      flush(state.at);
      compress();
      return Buffer.concat(pieces);
    },
  };
}

/** The last one up to a time. `blocks`: from the first of a file on. `name`: a service or an alias. Undefined: there was none. */
export function storedExplanation(blocks: readonly StoredBlock[], name: string, at: number): Explanation | undefined {
  const service = new Map(lastValue<Aliases>(blocks, aliasesKey, at)).get(name) ?? name;
  const own = lastValue<Explanation>(blocks, service, at);
  if (own === undefined) return undefined;
  // Clients receive the answer of the wildcard, which changes by itself.
  const answering = own.behind === undefined ? own : (lastValue<Explanation>(blocks, own.behind, at) ?? own);
  const { primary: _primary, stages: _stages, ...ofService } = own;
  const { families, cached_seconds, primary, stages, algorithm, ttl, inactive_regions, unavailable_regions } = answering;
  return {
    ...ofService,
    families,
    cached_seconds,
    algorithm,
    ttl,
    inactive_regions,
    unavailable_regions,
    records: answering.records.map((record) => `${name}.${record.slice(record.indexOf(' '))}`),
    ...(primary !== undefined && { primary }),
    ...(stages !== undefined && { stages }),
  };
}

/** Whether two explanations have the same answers and statuses. Their words, and the results of routine checks, may differ. */
export function haveSameOutcome(one: Explanation, other: Explanation): boolean {
  const outcomeOf = ({ families, candidates }: Explanation): unknown => {
    const statuses = candidates.map(({ address, tier, servers }) => [address, tier, servers.map(({ health }) => health.status)]);
    // A stored explanation has no undefined fields.
    return JSON.parse(JSON.stringify([families, statuses]));
  };
  return isDeepStrictEqual(outcomeOf(one), outcomeOf(other));
}

function lastValue<T>(blocks: readonly StoredBlock[], key: string, until: number): T | undefined {
  const prefix = `\n[${JSON.stringify(key)},`;
  for (const block of blocks.toReversed()) {
    if (block.head.from.at > until) continue;
    const lines = decodedSection(block, block.explanations());
    for (let start = lines.lastIndexOf(prefix); start !== -1; start = start === 0 ? -1 : lines.lastIndexOf(prefix, start - 1)) {
      const end = lines.indexOf('\n', start + 1);
      const [, at, value] = JSON.parse(lines.toString('utf8', start, end === -1 ? lines.length : end)) as [string, number, T | null];
      if (at <= until) return value ?? undefined;
    }
  }
  return undefined;
}
