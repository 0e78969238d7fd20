/** A zone at a DNS provider, on a machine of the simulated world. This file has the faults and the history that all kinds of provider share. */
import { isIPv6, type Server } from 'node:net';
import { groupBy } from '../../base/maps.ts';
import type { Time } from '../../platform/host/time.ts';
import type { TrueProvider, ZoneRecord, ZoneWrite } from '../judge/truth.ts';
import { type Parties, zoneParty } from '../parties.ts';
import type { Step } from '../scenario.ts';
import type { SimulatedProcess } from '../world/process.ts';
import type { World } from '../world/world.ts';

export type ProviderFault = NonNullable<Step['provider_fails']>;

/** Decides when a request is served, and whether it fails. `sender` is an address. A trial is a write that can change no record. */
export type Admit = (
  sender: string,
  isWrite: boolean,
  respond: (fault: ProviderFault | undefined) => void | Promise<void>,
  isTrial?: boolean,
) => void;

/** The content of an MX record is its host. */
export type RecordType = 'A' | 'AAAA' | 'TXT' | 'NS' | 'MX';

export interface DnsProvider {
  readonly port: number;
  readonly token: string;
  /** The flags with which `init` selects the provider at this address. */
  flags(address: string): readonly string[];
  records(): readonly ZoneRecord[];
  /** Replaces the records of a name and type, as a person would. */
  replace(name: string, type: RecordType, contents: readonly string[]): void;
  createServer(admit: Admit): Server;
}

export interface ProviderZone extends Omit<TrueProvider, 'nameservers'> {
  /** The provider holds the updates of this overwatch back until the returned function is called. */
  delayUpdates(overwatch: string): () => void;
  isDelayed(overwatch: string): boolean;
  /** Describes the changes of addresses since the last call, for the timeline. */
  takeChanges(): readonly string[];
  fail(fault: ProviderFault): () => void;
  edit(step: NonNullable<Step['record_edited']>): undefined;
}

export function listenAs(world: World, parties: Parties, name: string, port: number, create: (time: Time) => Server): SimulatedProcess {
  const address = parties.addressOf(name);
  return world.addMachine({ name, addresses: [address] }).start(async (io) => {
    io.network.adopt(create(io.time), name).listen({ host: address, port });
    await new Promise(() => {});
  });
}

function addressLines(records: readonly ZoneRecord[]): ReadonlySet<string> {
  const names = groupBy(records, ({ name, type }) => (type === 'A' || type === 'AAAA' ? [name] : []));
  return new Set(Array.from(names, ([name, own]) => `the provider serves ${name}: ${own.map(({ content }) => content).join(' ')}`));
}

export function startProviderZone(world: World, parties: Parties, provider: DnsProvider, onChange?: () => void): ProviderZone {
  /** By the address of their sender. */
  const delayed = new Map<string, (() => void)[]>();
  const faults: ProviderFault[] = [];
  const writes: ZoneWrite[] = [];
  let records = provider.records();
  let shown = addressLines(records);

  const admit: Admit = (sender, isWrite, respond, isTrial) => {
    async function serve(): Promise<void> {
      await respond(faults.at(-1));
      if (!isWrite || isTrial) return;
      const before = records;
      records = provider.records();
      writes.push({ before, after: records });
      onChange?.();
    }
    const waiting = isWrite ? delayed.get(sender) : undefined;
    if (waiting === undefined) void serve();
    else waiting.push(() => void serve());
  };
  listenAs(world, parties, zoneParty, provider.port, () => provider.createServer(admit));

  return {
    records: () => records,
    takeWrites: () => writes.splice(0),
    takeChanges() {
      const before = shown;
      shown = addressLines(records);
      return [...shown].filter((line) => !before.has(line));
    },
    tripOf: (overwatch) => world.network.roundTripTo(overwatch, { address: parties.addressOf(zoneParty), port: provider.port }),
    isDelayed: (overwatch) => delayed.has(parties.addressOf(overwatch)),
    delayUpdates(overwatch) {
      const address = parties.addressOf(overwatch);
      const waiting = delayed.getOrInsertComputed(address, () => []);
      return () => {
        delayed.delete(address);
        for (const serve of waiting.splice(0)) serve();
      };
    },
    fail(fault) {
      faults.push(fault);
      return () => void faults.splice(faults.indexOf(fault), 1);
    },
    edit({ name, to }) {
      for (const type of ['A', 'AAAA'] as const)
        provider.replace(
          name,
          type,
          to.filter((address) => isIPv6(address) === (type === 'AAAA')),
        );
      records = provider.records();
      onChange?.();
    },
  };
}
