/**
 * A zone on a nameserver with dynamic updates (RFC 2136), such as BIND, Knot DNS or PowerDNS. Reads it with a zone transfer; an update
 * changes nothing unless the records are as they were read and no newer writer has written (`writer-record.ts`).
 */

import type { LeasePermission } from '../../../cluster/leases/lease-keeper.ts';
import { types } from '../../../dns/protocol/codes.ts';
import { nameOf } from '../../../dns/protocol/names.ts';
import { textRdata } from '../../../dns/protocol/rdata.ts';
import { queryServer } from '../../../dns/resolution/query-server.ts';
import { opcodes, rcodes, type WireRecord } from '../../../dns/update/message.ts';
import type { DnsUpdateSettings } from '../../../events/settings/publishers.ts';
import type { Clock } from '../../../platform/clock.ts';
import { linkedAbort } from '../../../platform/deadline-signal.ts';
import type { Host } from '../../../platform/host/host.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { newestTexts, nextSequence, noteContent, noteIn, notesName, noteTtlSeconds } from '../records/notes.ts';
import type { RecordTarget } from '../records/record-target.ts';
import { DnsUpdateError, rcodeText, ZoneRefusal } from './dns-update-error.ts';
import { keyPolicy } from './key-policy.ts';
import { type UpdateLimits, updateLimits } from './limits.ts';
import { allOf, messagesOf, type NameUpdate, nameUpdates, oneOf, updateRecordOf, withoutRecord } from './name-updates.ts';
import { createNameserver, type Nameserver, type RequestOptions } from './nameserver.ts';
import { isSameWrite, replaceWriter, type Writer, writerIn, writerRecordName } from './writer-record.ts';
import { createZoneReader } from './zone-reader.ts';
import { nameIn, textIn, transferZone } from './zone-transfer.ts';

export interface DnsUpdateOptions {
  readonly clock: Pick<Clock, 'systemNow'>;
  readonly limits?: Partial<UpdateLimits>;
}

type Settings = Pick<DnsUpdateSettings, 'zone' | 'owner' | 'server' | 'port' | 'tsig'>;

interface DnsUpdateTarget extends RecordTarget {
  /** What may prevent a failover although the key can write a note. */
  warnings(signal: AbortSignal): Promise<readonly string[]>;
}

export function createDnsUpdateTarget(host: Host, settings: Settings, options: DnsUpdateOptions): DnsUpdateTarget {
  const { zone, owner, tsig } = settings;
  const limits = { ...updateLimits, ...options.limits };
  const key = { name: nameOf(tsig.name)!, algorithm: tsig.algorithm, secret: Buffer.from(tsig.secret, 'base64') };
  const server = createNameserver(host, { address: settings.server, port: settings.port, key, clock: options.clock });
  const zoneName = nameOf(zone)!;
  const writerRecord = writerRecordName(zone, owner);
  const policy = keyPolicy(server, settings, limits.requestMs);
  const closing = new AbortController();
  const { errorOf, answersTo, query } = queriesAt(server);
  const { storedNotes, writeNote } = notesAt(server, settings, limits.requestMs);
  const readZone = createZoneReader(zone, {
    transfer: (signal) => transferZone(server, zoneName, limits, signal),
    query: (name, type, signal) => answersTo(name, type, { timeoutMs: limits.requestMs, signal }),
  });

  /** The requests of one `write`. */
  function createWriter(permission: LeasePermission, signal: AbortSignal) {
    const { token } = permission;
    /** The writer record, as it was read or written last. */
    let writer: Writer | undefined;

    /** A request ends before the lease does. */
    function requestOptions() {
      const timeoutMs = Math.min(limits.requestMs, permission.remainingMs());
      if (timeoutMs <= 0) throw leaseEnded(zone);
      return { timeoutMs, signal };
    }

    async function readWriter(): Promise<Writer | undefined> {
      const records = await query(writerRecord, types.TXT, requestOptions());
      return records.flatMap(({ rdata }) => writerIn(textIn(rdata)) ?? [])[0];
    }

    /** Resolves with an error if the update may have been executed, or may succeed later. */
    async function send(names: readonly NameUpdate[], next: Writer | undefined): Promise<'executed' | 'changed' | DnsUpdateError> {
      const fence = next === undefined ? undefined : replaceWriter(writerRecord, writer, next);
      const prerequisites = [...(fence?.prerequisites ?? []), ...names.flatMap((name) => name.prerequisites)];
      const updates = [...(fence?.updates ?? []), ...names.flatMap((name) => name.updates)];
      const request = { opcode: opcodes.update, name: zoneName, type: types.SOA, prerequisites, updates };
      const response = await server.sendOnce(request, requestOptions()).catch((error: unknown) => {
        if (error instanceof DnsUpdateError && error.code === 'dns-update-unreachable') return error;
        throw error;
      });
      if (response instanceof DnsUpdateError) return response;
      const { rcode } = response;
      if (rcode === rcodes.NOERROR) return 'executed';
      if (rcode === rcodes.YXRRSET || rcode === rcodes.NXRRSET) return 'changed';
      const error = errorOf(rcode, `an update of ${zone}`);
      if (rcode === rcodes.SERVFAIL) return error;
      throw error;
    }

    /**
     * Sends one atomic update. With a token, the writer record shows the outcome, also if the response was lost:
     *
     *     response              writer record    result
     *     NOERROR                                executed
     *     another, or none      of this write    executed
     *     another, or none      of another       rejects: superseded
     *     prerequisite failed   unchanged        changed
     *     SERVFAIL, or none     unchanged        sent again, at most `attempts` times
     */
    async function update(names: readonly NameUpdate[]): Promise<'executed' | 'changed'> {
      const next = token === null ? undefined : { token, write: host.randomness.bytes(8).toString('hex') };
      for (let attempt = 1; ; attempt += 1) {
        const outcome = await send(names, next);
        if (next !== undefined) {
          const found = outcome === 'executed' ? next : await readWriter();
          if (isSameWrite(found, next)) {
            writer = next;
            return 'executed';
          }
          if (!isSameWrite(found, writer)) throw superseded(zone, writerRecord, token, found);
        }
        if (!(outcome instanceof Error)) return outcome;
        // Without a writer record, a repeated update could not be distinguished from one that another program prevented.
        if (next === undefined || attempt >= limits.attempts) throw outcome;
        await host.time.sleep(limits.retryMs, { signal });
      }
    }

    return {
      async update(names: readonly NameUpdate[]): Promise<'executed' | 'changed'> {
        if ((await update(names)) === 'executed') return 'executed';
        const loosened = await inAnySpelling(names, (name) => query(name, types.AAAA, requestOptions()));
        return loosened === undefined ? 'changed' : update([loosened]);
      },
      /** Stores the token, so that no holder of an older one can write. */
      async begin(): Promise<void> {
        if (token === null) return;
        writer = await readWriter();
        if (writer !== undefined && writer.token > token) throw superseded(zone, writerRecord, token, writer);
        if (writer?.token !== token && (await update([])) === 'changed') throw superseded(zone, writerRecord, token, undefined);
      },
    };
  }

  function untilClosed<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const linked = linkedAbort(signal, closing.signal);
    return work(linked.signal).finally(linked.release);
  }

  return {
    name: `dns_update ${zone}`,
    ttlSeconds: { min: 0, max: 604_800 },
    requests: server.requests,
    read: (signal, desired) =>
      untilClosed(signal, (linked) =>
        readZone(linked, desired).catch(async (error: unknown) =>
          Promise.reject(desired ? await withLostZone(host, settings, error, linked) : error),
        ),
      ),
    write: (changes, permission, signal) =>
      untilClosed(signal, async (linked) => {
        const writer = createWriter(permission, linked);
        await writer.begin().catch(async (error: unknown) => Promise.reject(await policy.asZoneRefusal(error, linked)));
        const updates = nameUpdates(changes, settings, limits.updateBytesMax);
        for (const [index, names] of messagesOf(updates, limits.updateBytesMax).entries()) {
          const outcome = await writer
            .update(names)
            .catch(async (error: unknown) => Promise.reject(await policy.withCause(error, names, linked)));
          if (outcome === 'changed') throw recordsChanged(names, index === 0);
        }
      }),
    readNotes: async (signal) => newestTexts(await untilClosed(signal, storedNotes)),
    writeNote: (node, text, signal) =>
      untilClosed(signal, (linked) =>
        writeNote(node, text, linked).catch(async (error: unknown) => Promise.reject(await policy.asZoneRefusal(error, linked))),
      ),
    tryWrite: (owned, signal) => untilClosed(signal, (linked) => policy.tryWrite(owned, linked)),
    async inspect(signal) {
      const records = await untilClosed(signal, (linked) => query(zone, types.NS, { timeoutMs: limits.requestMs, signal: linked }));
      return { nameservers: records.flatMap(({ rdata }) => nameIn(rdata) ?? []).sort(), tokenExpiresAt: undefined };
    },
    warnings: policy.warnings,
    async close() {
      closing.abort();
    },
  };
}

/** Some nameservers refuse a transfer alike for a wrong key and for a zone that they lack. A query without the key shows which it is. */
async function withLostZone(host: Host, settings: Settings, error: unknown, signal: AbortSignal): Promise<unknown> {
  if (!(error instanceof DnsUpdateError) || error.code !== 'dns-update-transfer-refused') return error;
  const at = { address: settings.server, port: settings.port };
  const response = await queryServer(host, at, { type: 'SOA', name: settings.zone }, { signal, overTcp: true, attempts: 1 });
  if ('failure' in response) return error;
  const hasZone = response.isAuthoritative && response.answers.some(({ type }) => type === 'SOA');
  return hasZone ? error : zoneLost(endpointText(at.address, at.port), settings.zone);
}

function notesAt(server: Nameserver, { zone, owner }: Settings, timeoutMs: number) {
  const { errorOf, query } = queriesAt(server);

  /** All notes are records of one name, so that one query returns them. */
  async function storedNotes(signal: AbortSignal) {
    const records = await query(notesName(zone, owner), types.TXT, { timeoutMs, signal });
    return records.flatMap((record) => {
      const note = noteIn(textIn(record.rdata));
      return note === undefined ? [] : [{ ...note, record }];
    });
  }

  async function writeNote(node: string, text: string, signal: AbortSignal): Promise<void> {
    const own = (await storedNotes(signal)).filter((note) => note.node === node);
    const rdata = textRdata(noteContent({ sequence: nextSequence(own), node, text }));
    const added = updateRecordOf(nameOf(notesName(zone, owner))!, types.TXT, rdata, noteTtlSeconds);
    const updates = [...own.map(({ record }) => withoutRecord(record)), added];
    const request = { opcode: opcodes.update, name: nameOf(zone)!, type: types.SOA, updates };
    const { rcode } = await server.sendOnce(request, { timeoutMs, signal });
    if (rcode !== rcodes.NOERROR) throw errorOf(rcode, `an update of ${zone}`);
  }

  return { storedNotes, writeNote };
}

function queriesAt(server: Nameserver) {
  const errorOf = (rcode: number, what: string) =>
    rcode === rcodes.REFUSED || rcode === rcodes.NOTAUTH ? refused(server.name, what, rcode) : failed(server.name, what, rcode);

  async function answersTo(name: string, type: number, request: RequestOptions): Promise<readonly WireRecord[]> {
    const { rcode, answers } = await server.sendOnce({ opcode: opcodes.query, name: nameOf(name)!, type }, request);
    if (rcode === rcodes.REFUSED) throw queryRefused(server.name, name);
    if (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN) throw errorOf(rcode, `a query for ${name}`);
    return answers;
  }

  const query = async (name: string, type: number, request: RequestOptions) =>
    (await answersTo(name, type, request)).filter((record) => record.type === type);
  return { errorOf, answersTo, query };
}

/**
 * PowerDNS compares a prerequisite with the text in its database, where an IPv6 address may have another spelling, such as leading zeros.
 * So if a query shows that the AAAA records of a single name are as they were read, its update need only require that some exist.
 */
async function inAnySpelling(
  [only, ...more]: readonly NameUpdate[],
  queryAaaa: (name: string) => Promise<readonly WireRecord[]>,
): Promise<NameUpdate | undefined> {
  const required = only?.prerequisites.filter(({ type, rdata }) => type === types.AAAA && rdata.length > 0) ?? [];
  if (only === undefined || more.length > 0 || required[0] === undefined) return undefined;
  const textOf = (records: readonly WireRecord[]) => String(records.map(({ rdata }) => rdata.toString('hex')).sort());
  if (textOf(await queryAaaa(only.name)) !== textOf(required)) return undefined;
  const others = only.prerequisites.filter((each) => !required.includes(each));
  return { ...only, prerequisites: [...others, allOf(required[0].name, types.AAAA)] };
}

const leaseEnded = (zone: string) =>
  new DnsUpdateError(
    'dns-update-lease-ended',
    `the lease ended before ${zone} was written`,
    'none is needed: the next holder of the lease writes it',
  );

const failed = (server: string, what: string, rcode: number) =>
  new DnsUpdateError(
    'dns-update-failed',
    `nameserver ${server} did not execute ${what} (${rcodeText(rcode)})`,
    'check the log of the nameserver, and that it may write its zone files',
  );

const refused = (server: string, what: string, rcode: number) =>
  new DnsUpdateError(
    'dns-update-refused',
    `nameserver ${server} rejected ${what} (${rcodeText(rcode)})`,
    'check that it is the primary, and allow it for the TSIG key: BIND needs update-policy or allow-update { key NAME; } and an allow-query that admits the key, Knot DNS an acl with action: [transfer, update], PowerDNS dnsupdate=yes and the metadata TSIG-ALLOW-DNSUPDATE. PowerDNS also responds so to a wrong key, and if the clocks differ',
  );

const zoneLost = (server: string, zone: string) =>
  new ZoneRefusal(
    `the zone ${zone} is gone from nameserver ${server}, which refuses its transfer and does not answer for it`,
    'restore the zone there. If it has moved or is no longer used, remove its names and the zone, or change server in publishers.dns_update',
  );

const queryRefused = (server: string, name: string) =>
  new DnsUpdateError(
    'dns-update-refused',
    `nameserver ${server} rejected a query for ${name} (REFUSED)`,
    'check that it has the zone, and let the TSIG key query it: a hidden primary of BIND needs allow-query { key NAME; } in the zone',
  );

const superseded = (zone: string, record: string, token: number | null, found: Writer | undefined) =>
  new DnsUpdateError(
    'dns-update-superseded',
    `another node has written ${zone} with the fencing token ${found?.token ?? 'unknown'}, and this node has ${token}`,
    `none is needed after a change of the lease holder; if the lease store was replaced, delete the TXT records of ${record}`,
  );

function recordsChanged(names: readonly NameUpdate[], isRejection: boolean): DnsUpdateError {
  return new DnsUpdateError(
    'dns-update-records-changed',
    `${oneOf(names)} has changed since it was read`,
    'the next comparison repeats the write. If it fails again, look for another program that writes this name, or for an ALIAS record of PowerDNS, which you must replace by addresses',
    isRejection,
  );
}
