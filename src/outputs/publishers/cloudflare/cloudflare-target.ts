/** A zone at Cloudflare: reads its records in pages, and writes changes in batches. */
import { z } from 'zod';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { isServiceName } from '../../../base/values/dns-name.ts';
import type { PlainRecord } from '../../../base/values/plain-record.ts';
import type { LeasePermission } from '../../../cluster/leases/lease-keeper.ts';
import type { CloudflareSettings } from '../../../events/settings/publishers.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { cloudflareTtlSecondsMin, proxiedTtlSeconds } from '../../../projections/configuration/provider-zone.ts';
import { atomicGroups } from '../records/handover-changes.ts';
import { ownedRecordSet, ownerIn } from '../records/ownership.ts';
import type { FoundRecordSet, FoundRecords, RecordChange, RecordSet, RecordTarget, ZoneListing } from '../records/record-target.ts';
import { type Batch, batchOf, joined, operationsIn, type StoredSet } from './batch.ts';
import { type CloudflareClient, createCloudflareClient } from './cloudflare-client.ts';
import { CloudflareError } from './cloudflare-error.ts';
import { cloudflareNotes } from './cloudflare-notes.ts';
import { createRequestLimiter, type RequestLimiter } from './request-limiter.ts';
import { unquotedText } from './text-content.ts';

/** Operations in one batch, with every plan. */
const operationsMax = 200;
const pageSize = 1_000;
/** More records than any plan permits. */
const pagesMax = 50;

/** A zone can move to another account, and the old one still accepts requests. */
const zoneKeptMs = 600_000;
const inactiveKeptMs = 60_000;

const identifier = z.string().regex(/^\w{1,64}$/);
const listedZone = z.object({
  id: identifier,
  status: z.string().nullish(),
  type: z.string().nullish(),
  name_servers: z.array(z.string()).nullish(),
  vanity_name_servers: z.array(z.string()).nullish(),
  account: z.object({ id: identifier.nullish() }).nullish(),
});
type ListedZone = z.output<typeof listedZone>;

const record = z.object({
  id: z.string().min(1).max(64),
  type: z.string(),
  name: z.string(),
  content: z.string().nullish(),
  ttl: z.number(),
  proxied: z.boolean().nullish(),
  comment: z.string().nullish(),
  tags: z.array(z.string()).nullish(),
  settings: z.record(z.string(), z.unknown()).nullish(),
  meta: z.object({ read_only: z.unknown().optional() }).nullish(),
});
type StoredRecord = z.output<typeof record>;

interface CloudflareTarget extends RecordTarget {
  /** What may prevent a failover although the token can write. */
  warnings(signal: AbortSignal): Promise<readonly string[]>;
}

/** Returns a function that creates targets. Those with the same token share its limit of requests. */
export function cloudflareTargets(host: Host, clock: Clock): (settings: CloudflareSettings) => CloudflareTarget {
  const limiters = new Map<string, RequestLimiter>();
  return (settings) => {
    const key = `${settings.api_url} ${settings.token}`;
    const limiter = limiters.getOrInsertComputed(key, () => createRequestLimiter(clock));
    return createTarget(host, settings, createCloudflareClient(host, { settings, limiter, clock }), clock);
  };
}

function createTarget(host: Host, settings: CloudflareSettings, client: CloudflareClient, clock: Clock): CloudflareTarget {
  const { zone, proxied } = settings;
  /** The ids of the records that were read. */
  const ids: RecordIds = { sets: new WeakMap(), aliases: new WeakMap() };
  let zoneId: string | undefined;
  let zoneSelectedAt = 0;
  let listing: ZoneListing | undefined;

  async function findZone(signal: AbortSignal): Promise<ListedZone> {
    const path = `/zones?name=${encodeURIComponent(zone)}`;
    const { result } = await client.request({ path, signal, result: z.array(listedZone) });
    const found = selectZone(zone, result);
    [zoneId, zoneSelectedAt, listing] = [found.id, clock.now(), listingOf(zone, found)];
    return found;
  }

  const recordsPath = async (signal: AbortSignal) => `/zones/${zoneId ?? (await findZone(signal)).id}/dns_records`;

  async function send(batch: Batch, permission: LeasePermission, signal: AbortSignal): Promise<void> {
    const path = `${await recordsPath(signal)}/batch`;
    await client.request({ path, signal, permission, body: batch, result: z.unknown() });
  }

  return {
    name: `cloudflare ${zone}`,
    ttlSeconds: proxied ? { min: proxiedTtlSeconds, max: proxiedTtlSeconds } : { min: cloudflareTtlSecondsMin, max: 86_400 },
    requests: client.requests,
    async read(signal) {
      if (clock.now() - zoneSelectedAt >= (listing?.inactive ? inactiveKeptMs : zoneKeptMs)) zoneId = undefined;
      const path = await recordsPath(signal);
      const records = new Map<string, StoredRecord>();
      for (let page = 1; page <= pagesMax; page += 1) {
        const request = { path: `${path}?page=${page}&per_page=${pageSize}`, signal, result: z.array(record) };
        const { result, total } = await client.request(request).catch(async (error: CloudflareError) => {
          // A zone that was deleted and added again has another id.
          zoneId = undefined;
          // Only the list tells a zone that is gone from a token that is revoked.
          if (error.isUnauthorized) await findZone(signal);
          throw error;
        });
        const known = records.size;
        for (const entry of result) records.set(entry.id, entry);
        // The total is optional, and a page may have fewer entries than requested.
        if (records.size === known || records.size >= (total ?? Infinity)) break;
      }
      return { ...foundRecords([...records.values()], settings, ids), ...(listing && { listing }) };
    },
    async write(changes, permission, signal) {
      let part: Batch[] = [];
      for (const group of atomicGroups(changes)) {
        const batch = joined(group.map((change) => batchOf(change, storedOf(change, ids), settings)));
        if (part.length > 0 && operationsIn(joined([...part, batch])) > operationsMax) {
          await send(joined(part), permission, signal);
          part = [];
        }
        part.push(batch);
      }
      if (part.length > 0) await send(joined(part), permission, signal);
    },
    ...cloudflareNotes(host, settings, client, recordsPath),
    async inspect(signal) {
      const found = await findZone(signal);
      return { nameservers: listingOf(zone, found).nameservers, tokenExpiresAt: await tokenExpiry(client, found, signal) };
    },
    async warnings(signal) {
      const { inactive } = listingOf(zone, await findZone(signal));
      return inactive === undefined ? [] : [`${inactive.message}. ${inactive.remedy}`];
    },
    close: async () => {},
  };
}

function listingOf(zone: string, { status, type, name_servers: own, vanity_name_servers: vanity }: ListedZone): ZoneListing {
  const inactive = {
    message: `${zone} has the status ${status} at Cloudflare, so clients may not get the records that opengslb writes`,
    remedy: `Set its nameservers at your registrar: ${own?.join(', ') || 'see the dashboard of Cloudflare'}`,
  };
  return {
    nameservers: (vanity?.length ? vanity : (own ?? [])).toSorted(),
    isPartial: type === 'partial',
    inactive: (status ?? 'active') === 'active' ? undefined : inactive,
  };
}

/** Tokens of users and tokens of accounts are verified at different routes, and each route rejects the other kind. */
async function tokenExpiry(client: CloudflareClient, { account }: ListedZone, signal: AbortSignal): Promise<number | undefined> {
  const verified = z.object({ expires_on: z.string().nullish() });
  for (const holder of ['/user', ...(account?.id ? [`/accounts/${account.id}`] : [])]) {
    try {
      const { result } = await client.request({ path: `${holder}/tokens/verify`, signal, result: verified });
      return Date.parse(result.expires_on ?? '') || undefined;
    } catch (error) {
      if ((error as CloudflareError).isUnauthorized !== true) throw error;
    }
  }
  return undefined;
}

/**
 * One name can be a zone in several accounts.
 *
 *     zones     active ones   result
 *     one       any           that one: records can be prepared before the nameservers change
 *     several   one           the active one
 *     any other               an error
 */
function selectZone(name: string, zones: readonly ListedZone[]): ListedZone {
  const [first, second] = zones.length === 1 ? zones : zones.filter(({ status }) => status === 'active');
  if (first !== undefined && second === undefined) return first;
  if (zones.length === 0) {
    const remedy =
      'name a whole zone, not a subdomain; add the zone to the account, and include it in the token with the permission Zone / DNS / Edit';
    throw new CloudflareError(`Cloudflare accepts the token, but it has access to no zone ${name}`, remedy, {
      isUnauthorized: true,
      isOfZone: true,
    });
  }
  const found = zones.map(({ id, status }) => `${id} (${status ?? 'unknown status'})`).join(', ');
  throw new CloudflareError(`${name} is a zone in several accounts: ${found}`, 'use a token that has access to only one of them');
}

interface RecordIds {
  readonly sets: WeakMap<FoundRecordSet, StoredSet>;
  readonly aliases: WeakMap<PlainRecord, string>;
}

function storedOf({ before, traits }: RecordChange, { sets, aliases }: RecordIds): StoredSet {
  const aliasId = traits?.present.map((record) => aliases.get(record)).find(Boolean);
  return { records: [], ownershipId: undefined, ...(before && sets.get(before)), aliasId };
}

/** It omits empty values, which Cloudflare lists as null, [] and {}. */
function plainOf(type: PlainRecord['type'], content: string, { ttl, proxied, comment, tags, settings }: StoredRecord): PlainRecord {
  const enabled = Object.entries(settings ?? {}).flatMap(([name, value]) => (value === true ? [[name, value] as const] : []));
  const notes = { ...(comment && { comment }), ...(tags?.length && { tags }) };
  return { type, content, ttl, proxied: proxied ?? false, ...notes, ...(enabled.length > 0 && { settings: Object.fromEntries(enabled) }) };
}

interface Collected {
  readonly key: Pick<RecordSet, 'name' | 'type'>;
  readonly records: (PlainRecord & { readonly id: string; readonly ttlSeconds: number | undefined })[];
  owner?: string;
  ownershipId?: string;
}

/** The value 1 means automatic, which is five minutes. */
const fixedTtl = (ttl: number): number | undefined => (ttl === 1 ? undefined : ttl);

/** Groups the records by name and type, and stores the ids of each set. */
function foundRecords(records: readonly StoredRecord[], { zone, proxied: isProxied }: CloudflareSettings, ids: RecordIds): FoundRecords {
  const collected = new Map<string, Collected>();
  const aliases = new Set<string>();
  const byName = new Map<string, PlainRecord[]>();
  const setOf = (key: Collected['key']) => collected.getOrInsertComputed(`${key.type} ${key.name}`, () => ({ key, records: [] }));
  for (const stored of records) {
    const { id, type, name: written, content, ttl, proxied } = stored;
    const name = written.toLowerCase();
    // Such as names with a space: opengslb cannot publish them.
    if (!isServiceName(name)) continue;
    if (type === 'CNAME') {
      const plain = plainOf(type, content ?? '', stored);
      aliases.add(name);
      ids.aliases.set(plain, id);
      byName.getOrInsertComputed(name, () => []).push(plain);
    }
    const address = canonicalAddress(content ?? '');
    if ((type === 'A' || type === 'AAAA') && address !== undefined) {
      const effectiveTtl = isProxied ? proxiedTtlSeconds : fixedTtl(ttl);
      const ttlSeconds = (proxied ?? false) === isProxied ? effectiveTtl : undefined;
      const plain = plainOf(type, address, stored);
      byName.getOrInsertComputed(name, () => []).push(plain);
      setOf({ name, type }).records.push({ ...plain, id, ttlSeconds });
    }
    const owned = type === 'TXT' ? ownedRecordSet(name, zone) : undefined;
    const owner = ownerIn(unquotedText(content ?? ''));
    if (owned !== undefined && owner !== undefined) Object.assign(setOf(owned), { owner, ownershipId: id });
  }
  const sets = Array.from(collected.values(), ({ key, records: ofSet, owner, ownershipId }): FoundRecordSet => {
    const [first, ...others] = ofSet;
    const ttlSeconds = others.every((other) => other.ttlSeconds === first?.ttlSeconds) ? first?.ttlSeconds : undefined;
    const set = { ...key, owner, ttlSeconds, values: ofSet.map(({ content }) => content).sort() };
    ids.sets.set(set, { records: ofSet, ownershipId });
    return set;
  });
  const namesOf = (matches: (stored: StoredRecord) => boolean) => new Set(records.filter(matches).map(({ name }) => name.toLowerCase()));
  const delegations = namesOf(({ type }) => type === 'NS');
  const readOnly = namesOf(({ type, meta }) => meta?.read_only === true && ['A', 'AAAA', 'CNAME'].includes(type));
  const others = records
    .filter(({ type }) => !['A', 'AAAA', 'CNAME'].includes(type))
    .map(({ name, type, content }) => ({
      name: name.toLowerCase(),
      type,
      data: type === 'TXT' ? unquotedText(content ?? '') : (content ?? ''),
    }));
  return { sets, aliases, delegations, readOnly, others, recordsOf: (name) => byName.get(name) ?? [] };
}
