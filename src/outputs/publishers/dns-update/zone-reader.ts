/**
 * Reads the zone with a transfer, or name by name while transfers fail. One record of others can break every transfer, such as an ALIAS of
 * PowerDNS whose target does not resolve, and that must not stop a failover. The result is then `incomplete`: the last transfer, if any, with
 * the present records of the names that differ from the desired ones, and of some others in turn. Prerequisites protect each write.
 */
import type { PlainRecord } from '../../../base/values/plain-record.ts';
import { types } from '../../../dns/protocol/codes.ts';
import { nameOf } from '../../../dns/protocol/names.ts';
import type { WireRecord } from '../../../dns/update/message.ts';
import { families } from '../../../projections/answers/address-family.ts';
import { ownershipName } from '../records/ownership.ts';
import type { FoundRecords, RecordTarget, WantedRecords } from '../records/record-target.ts';
import { DnsUpdateError } from './dns-update-error.ts';
import { createZoneContents, transferRemedy } from './zone-transfer.ts';

/** Each name costs four queries. */
const unchangedNamesMax = 20;
const parallelMax = 8;

interface Requests {
  transfer(signal: AbortSignal): Promise<FoundRecords>;
  /** Returns the answer section. */
  query(name: string, type: number, signal: AbortSignal): Promise<readonly WireRecord[]>;
}

export function createZoneReader(zone: string, { transfer, query }: Requests): RecordTarget['read'] {
  let known: FoundRecords = { sets: [], aliases: new Set() };
  let turn = 0;

  function namesToQuery(desired: WantedRecords): ReadonlySet<string> {
    const [found, wanted] = [Map.groupBy(known.sets, ({ name }) => name), Map.groupBy(desired.sets, ({ name }) => name)];
    const textOf = (sets: FoundRecords['sets'] | WantedRecords['sets'] = []) => String(sets.flatMap(({ values }) => values).sort());
    const all = [...desired.names];
    const inTurn = Array.from(all.slice(0, unchangedNamesMax), () => all[turn++ % all.length] as string);
    return new Set([...all.filter((name) => !found.has(name) || textOf(found.get(name)) !== textOf(wanted.get(name))), ...inTurn]);
  }

  async function queryNames(names: ReadonlySet<string>, signal: AbortSignal): Promise<FoundRecords> {
    const questions = [...names].flatMap((name) =>
      families.flatMap((type) => [[name, types[type]] as const, [ownershipName({ name, type }, zone), types.TXT] as const]),
    );
    const contents = createZoneContents(zone);
    async function ask([name, type]: readonly [string, number]): Promise<void> {
      // An answer follows a CNAME to other names, and both families return that CNAME.
      for (const record of nameOf(name) === undefined ? [] : await query(name, type, signal))
        if (record.name === nameOf(name) && (record.type === type || type === types.A)) contents.add(record);
    }
    for (let from = 0; from < questions.length; from += parallelMax) await Promise.all(questions.slice(from, from + parallelMax).map(ask));
    return contents.found();
  }

  return async (signal, desired) => {
    try {
      known = await transfer(signal);
      return known;
    } catch (error) {
      if (desired === undefined || !(error instanceof DnsUpdateError)) throw error;
      await query(zone, types.SOA, signal).catch(() => Promise.reject(error));
      // The nameserver has just accepted the key, so a new key would not help.
      const remedy = error.isUnauthorized ? transferRemedy : error.remedy;
      const wanted = desired();
      if (wanted === undefined) throw new DnsUpdateError('dns-update-failed', error.message, remedy);
      const names = namesToQuery(wanted);
      const queried = await queryNames(names, signal);
      known = withNames(known, queried, names);
      const message = `names cannot be added or removed, but failovers are still written: ${error.message}`;
      return { ...known, incomplete: { message, remedy } };
    }
  };
}

function withNames(known: FoundRecords, queried: FoundRecords, names: ReadonlySet<string>): FoundRecords {
  const sets = [...known.sets.filter(({ name }) => !names.has(name)), ...queried.sets];
  const aliases = new Set([...[...known.aliases].filter((name) => !names.has(name)), ...queried.aliases]);
  const recordsAt = (name: string) => (names.has(name) ? queried : known).recordsOf?.(name) ?? [];
  const records = new Map([...sets.map(({ name }) => name), ...aliases].map((name) => [name, recordsAt(name)]));
  return { ...known, sets, aliases, recordsOf: recordsIn(records) };
}

/** A closure in `withNames` would keep every earlier read in memory. */
const recordsIn = (records: ReadonlyMap<string, readonly PlainRecord[]>) => (name: string) => records.get(name) ?? [];
