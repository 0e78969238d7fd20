/**
 * Checks whether the parent of a zone publishes the DS of an announced key. Several checks in a row must succeed: a large
 * parent has many servers behind one address, and a single reply may be forged.
 */

import { isIP } from 'node:net';
import { splitHostPort } from '../../../base/values/host-port.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import type { Resolver } from '../../../platform/host/resolver-fallback.ts';
import type { ZoneKey } from '../../../projections/keys/key-rotation.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { resolutionLimits } from '../../resolution/limits.ts';
import type { ServerAddress } from '../../resolution/query-server.ts';
import { type DsAnswer, type DsRecord, isSameDs, queryDs } from './ds-query.ts';
import { dsRecordsOf } from './key-records.ts';
import { keyLimits } from './limits.ts';

/** The latest check of a parent. */
export type LastParentCheck = ParentCheck & {
  readonly at: number;
  readonly inRow: number;
  /** The longest TTL of any DS since the announcement; the previous DS may have a longer one. */
  readonly ttlSecondsMax: number;
};

export interface ParentMonitor {
  /** Checks the parent if the interval has passed. Undefined: it has not, or the result is unchanged and does not continue the rotation. */
  check(successor: ZoneKey): Promise<LastParentCheck | undefined>;
  lastCheck(key: ZoneKey): LastParentCheck | undefined;
  forget(key: Pick<ZoneKey, 'zone' | 'keyTag'>): void;
  /** Number of checks by result, since the start. */
  readonly counts: Readonly<Record<ParentCheck['result'], number>>;
  /** Cancels running queries. */
  stop(): void;
}

export interface ParentMonitorOptions {
  readonly clock: Clock;
  /** Interval between checks. */
  readonly intervalMs: () => number;
  readonly parents: () => Configuration['overwatch']['dnssec']['parents'];
  /** Default: the system resolver. */
  readonly resolver?: ParentResolver | undefined;
}

/** Whether a check continues the rotation. */
export function isConfirmed(parentCheck: LastParentCheck): parentCheck is LastParentCheck & { readonly result: 'published' } {
  const needed = parentCheck.hasLame ? keyLimits.checksInRowBesideLame : keyLimits.checksInRow;
  return parentCheck.result === 'published' && parentCheck.inRow >= needed;
}

const nameOf = ({ zone, keyTag }: Pick<ZoneKey, 'zone' | 'keyTag'>) => `${zone}+${keyTag}`;

export function createParentMonitor(host: Host, { clock, intervalMs, parents, resolver: given }: ParentMonitorOptions): ParentMonitor {
  const counts = { published: 0, waiting: 0, failed: 0 };
  const lastChecks = new Map<string, LastParentCheck>();
  const stopping = new AbortController();
  const own = given === undefined ? systemResolver(host.network) : undefined;
  const resolver = given ?? (own as ParentResolver);

  return {
    counts,
    async check(successor) {
      const before = lastChecks.get(nameOf(successor));
      if (before !== undefined && clock.now() - before.at < intervalMs()) return undefined;
      const { signal } = stopping;
      const parentCheck = await checkParent(host, {
        zone: successor.zone,
        expected: dsRecordsOf(successor),
        parents: parents(),
        resolver,
        signal,
      });
      if (signal.aborted) return undefined;
      counts[parentCheck.result] += 1;
      const inRow = parentCheck.result === 'published' ? (before?.inRow ?? 0) + 1 : 0;
      const last = { ...parentCheck, at: clock.now(), inRow, ttlSecondsMax: Math.max(before?.ttlSecondsMax ?? 0, parentCheck.ttlSeconds) };
      lastChecks.set(nameOf(successor), last);
      return parentCheck.result === before?.result && !isConfirmed(last) ? undefined : last;
    },
    lastCheck: (key) => lastChecks.get(nameOf(key)),
    forget: (key) => void lastChecks.delete(nameOf(key)),
    stop() {
      stopping.abort();
      own?.cancel();
    },
  };
}

/*
 * One check of a parent: queries all of its servers for the DS of a zone and combines the responses. Only `published` continues a
 * rotation. A silent server delays it, because resolvers may reach that server. Resolvers skip a lame one, and so does the check.
 *
 *     the nameservers of the parent                                            result
 *     unknown                                                                  failed
 *     an address responds without the new DS                                   waiting
 *     one cannot be resolved, or none of its addresses responds                failed
 *     all are lame, or have no address                                         failed
 *     all others have the new DS                                               published
 *
 * The result includes the longest TTL of all responses. A nameserver fails only if all its addresses fail, because this machine may
 * lack IPv4 or IPv6.
 */

export interface ParentCheck {
  readonly result: 'published' | 'waiting' | 'failed';
  /** The longest TTL of any DS; 0: none. */
  readonly ttlSeconds: number;
  /** A sentence. */
  readonly message: string;
  /** A nameserver was skipped. */
  readonly hasLame?: true;
}

export interface ParentCheckOptions {
  readonly zone: string;
  /** The new DS, with each digest that a parent may use. */
  readonly expected: readonly DsRecord[];
  readonly parents: Configuration['overwatch']['dnssec']['parents'];
  readonly resolver: ParentResolver;
  /** Cancels the check. */
  readonly signal?: AbortSignal;
}

/** Never rejects. */
export async function checkParent(host: Host, { zone, expected, parents, resolver, signal }: ParentCheckOptions): Promise<ParentCheck> {
  try {
    const parent = await findParent(zone, parents, resolver);
    const responses = await Promise.all(parent.servers.map((server) => queryNameserver(host, server, zone, signal)));
    return parentCheckOf(parent.zone, expected, responses);
  } catch (error) {
    return { result: 'failed', ttlSeconds: 0, message: (error as Error).message };
  }
}

/** Results of the addresses of one nameserver. */
export interface NameserverAnswers {
  readonly name: string;
  readonly answers: readonly (DsAnswer & { readonly from: string })[];
}

async function queryNameserver(
  host: Host,
  { name, addresses, failure }: ParentServer,
  zone: string,
  signal: AbortSignal | undefined,
): Promise<NameserverAnswers> {
  if (failure !== undefined) return { name, answers: [{ from: name, failure }] };
  const answers = addresses.map(async (server) => ({
    from: endpointText(server.address, server.port),
    ...(await queryDs(host, server, zone, { signal })),
  }));
  return { name, answers: await Promise.all(answers) };
}

/** Combines the responses by the table above. */
export function parentCheckOf(parent: string, expected: readonly DsRecord[], responses: readonly NameserverAnswers[]): ParentCheck {
  if (responses.length === 0) return { result: 'failed', ttlSeconds: 0, message: `no nameservers of ${parent} found` };
  const ttls = responses.flatMap(({ answers }) => answers.flatMap((answer) => ('failure' in answer ? [] : [answer.ttlSeconds])));
  const ttlSeconds = Math.max(0, ...ttls);
  const skipped = { silent: [] as string[], lame: [] as string[] };
  const names: string[] = [];
  for (const { name, answers } of responses) {
    const variant = answers.flatMap((answer) => ('failure' in answer ? [] : [answer]));
    for (const { from, records } of variant) {
      if (!records.some((record) => expected.some((one) => isSameDs(one, record))))
        return { result: 'waiting', ttlSeconds, message: waiting(name, from, records) };
    }
    const failures = answers.filter((answer) => 'failure' in answer);
    const first = failures.find(({ isLame }) => isLame) ?? failures[0];
    if (variant.length > 0) names.push(name);
    else skipped[first === undefined || first.isLame ? 'lame' : 'silent'].push(`${name}: ${first?.failure ?? 'no address'}`);
  }
  const problem = skipped.silent[0] ?? (names.length === 0 ? skipped.lame[0] : undefined);
  if (problem !== undefined) return { result: 'failed', ttlSeconds, message: problem };
  const message = `the parent ${parent} publishes the DS: ${firstOf(names, 8, ' and ')}`;
  if (skipped.lame.length === 0) return { result: 'published', ttlSeconds, message };
  return { result: 'published', ttlSeconds, message: `${message}; resolvers skip ${skipped.lame[0]}`, hasLame: true };
}

function waiting(name: string, from: string, records: readonly DsRecord[]): string {
  const tags = [...new Set(records.map(({ keyTag }) => keyTag))].join(', ');
  const where = name === from ? name : `${name} (${from})`;
  return `${where} publishes ${tags === '' ? 'no DS' : `the DS of key ${tags}`}`;
}

/*
 * Finds the servers of the parent: those configured for it, or those that the system resolver finds for the closest zone
 * above.
 */

/** The functions of `node:dns/promises` that are used. */
export interface ParentResolver {
  resolveNs(name: string): Promise<string[]>;
  resolveCname(name: string): Promise<string[]>;
  resolve4(name: string): Promise<string[]>;
  resolve6(name: string): Promise<string[]>;
}

export function systemResolver(network: Network): Resolver {
  return network.createResolver({ timeout: resolutionLimits.answerMs, tries: resolutionLimits.attempts });
}

/** One nameserver with all its addresses. */
export interface ParentServer {
  readonly name: string;
  readonly addresses: readonly ServerAddress[];
  /** Why the resolver returned no address. */
  readonly failure?: string;
}

export interface Parent {
  /** `.`: the root. */
  readonly zone: string;
  readonly servers: readonly ParentServer[];
}

export const dnsPort = 53;
export type ConfiguredParents = Configuration['overwatch']['dnssec']['parents'];

/** Rejects with a sentence if there are no nameservers, or too many. */
export async function findParent(zone: string, configured: ConfiguredParents, resolver: ParentResolver): Promise<Parent> {
  const configuredParent = closestAbove(zone, configured ?? []);
  if (configuredParent !== undefined) {
    const servers = await Promise.all(configuredParent.servers.map((server) => configuredServer(server, resolver)));
    return { zone: configuredParent.zone, servers };
  }
  for (const candidate of namesAbove(zone)) {
    // A query for NS records follows an alias, and would return the nameservers of its target (RFC 1034 section 3.6.2).
    if (candidate !== '.' && (await aliasTargetOf(candidate, resolver)) !== undefined) continue;
    const names = await orNone(resolver.resolveNs(candidate));
    if (names.length === 0) continue;
    if (names.length > keyLimits.serversMax)
      throw new Error(`${candidate} has ${names.length} nameservers, more than the supported ${keyLimits.serversMax}`);
    const servers = await Promise.all(names.map((name) => parentServer(name, name, dnsPort, resolver)));
    return { zone: candidate, servers };
  }
  throw new Error(`no nameservers found above ${zone}`);
}

/** `b.example.com` for `a.b.example.com`, then `example.com`, `com` and the root. */
export function namesAbove(zone: string): readonly string[] {
  const labels = zone.split('.');
  return labels.map((_label, index) => labels.slice(index + 1).join('.') || '.');
}

export function closestAbove<T extends { readonly zone: string }>(zone: string, configured: readonly T[]): T | undefined {
  for (const name of namesAbove(zone)) {
    const parent = configured.find((entry) => entry.zone === name);
    if (parent !== undefined) return parent;
  }
  return undefined;
}

async function configuredServer(text: string, resolver: ParentResolver): Promise<ParentServer> {
  const { host, port = 53 } = splitHostPort(text);
  return isIP(host) === 0 ? parentServer(text, host, port, resolver) : { name: text, addresses: [{ address: host, port }] };
}

/** One name that cannot be resolved must not hide what the other nameservers publish. */
function parentServer(name: string, host: string, port: number, resolver: ParentResolver): Promise<ParentServer> {
  return resolveServer(host, port, resolver).then(
    (addresses) => ({ name, addresses }),
    (error: Error) => ({ name, addresses: [], failure: error.message }),
  );
}

/** Undefined: the name has no CNAME record. Rejects if the resolver fails. */
export async function aliasTargetOf(name: string, resolver: ParentResolver): Promise<string | undefined> {
  return (await orNone(resolver.resolveCname(name)))[0];
}

/** Rejects if the resolver fails and returns no address. Some nameservers fail only for AAAA records (RFC 4074). */
export async function resolveServer(name: string, port: number, resolver: ParentResolver): Promise<readonly ServerAddress[]> {
  const results = await Promise.allSettled([orNone(resolver.resolve4(name)), orNone(resolver.resolve6(name))]);
  const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const failed = results.find((result) => result.status === 'rejected');
  if (found.length === 0 && failed !== undefined) throw failed.reason;
  return found.map((address) => ({ address, port }));
}

/** Codes of negative answers; any other error means that the resolver failed. */
const noRecords = new Set(['ENODATA', 'ENOTFOUND']);

async function orNone(answer: Promise<string[]>): Promise<string[]> {
  try {
    return await answer;
  } catch (error) {
    if (noRecords.has((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw new Error(`resolver failed: ${(error as Error).message}`, { cause: error });
  }
}
