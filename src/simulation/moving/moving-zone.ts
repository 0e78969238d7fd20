/** A zone that begins at another provider: the nameservers of that provider and of the parent, and what the judge knows about both. */

import type { Io } from '../../cli/io.ts';
import { dsData, dsRecordOf } from '../../dns/dnssec/keys/key-records.ts';
import { queryServer } from '../../dns/resolution/query-server.ts';
import { tagOfKey } from '../judge/responses.ts';
import type { MoveSide, ServedCopy, TrueMove } from '../judge/truth.ts';
import { ports, type Setting } from '../node-configurations.ts';
import { hostOfServer, parentServers, providerServers } from '../parties.ts';
import { overwatchNames, type Scenario } from '../scenario.ts';
import type { Machine } from '../world/machine.ts';
import { seededRandomness } from '../world/seeded-randomness.ts';
import type { World } from '../world/world.ts';
import { type Nameservers, startNameservers } from './nameservers.ts';
import {
  type OutsideZone,
  outsideRecordsOf,
  type ProviderKey,
  type ProviderZone,
  parentResponse,
  providerKey,
  providerResponse,
  publishedKeysOf,
} from './outside-zones.ts';

export interface MovingZone extends TrueMove {
  readonly parent: Nameservers<OutsideZone>;
  /** Its zone is undefined after it was deleted. */
  readonly provider: Nameservers<ProviderZone | undefined>;
  /** Creates the zone at the provider, with new keys. */
  loadAtProvider(): void;
  lowerTtls(of: 'parent' | 'provider'): void;
  /** The overwatches that have checked the zone since the last step, and so have seen its TTLs. */
  readonly checkedBy: Set<string>;
  /** Whether resolvers may still hold records with a TTL that was lowered before this overwatch saw it. */
  hasUnseenTtl(overwatch: string): boolean;
  /** The overwatches keep serving, because the other laws are still checked. */
  isRemovedHere: boolean;
}

const loweredTtls = { nsTtl: 2, keyTtl: 2 } as const;
const scanEveryMs = 10_000;

export function startMovingZone(world: World, setting: Setting, delegation: NonNullable<Scenario['delegation']>): MovingZone {
  const { scenario, configuration, parties } = setting;
  const zone = configuration.dns.zones[0]?.name as string;
  const randomness = seededRandomness(world.seed, 'provider');
  const records = providerServers.map((server) => `${zone} NS ${hostOfServer(server)}`);
  const newZone = (): ProviderZone => ({
    records,
    nsTtl: delegation.provider_ns_ttl,
    keyTtl: delegation.provider_dnskey_ttl,
    signers: [257, 256].slice(0, delegation.provider_keys).map((flags) => providerKey(randomness.privateKey('P-256'), flags)),
  });
  const first = newZone();
  const ds = first.signers.slice(0, 1).map((key) => dsLine(zone, key));
  const provider = startNameservers<ProviderZone | undefined>({
    world,
    parties,
    servers: providerServers,
    initial: first,
    respond: (copy, question) => providerResponse(copy, question, world.now()),
  });
  const parent = startNameservers<OutsideZone>({
    world,
    parties,
    servers: parentServers,
    initial: { records: [...records, ...ds], nsTtl: delegation.parent_ns_ttl, keyTtl: delegation.ds_ttl },
    respond: (copy, question) => parentResponse(copy, question, world.now()),
  });
  if (delegation.follows_cds) followCds(world.machines.at(-1) as Machine, zone, parent);
  const overwatches = overwatchNames(scenario).map(parties.addressOf);
  const checkedBy = new Set<string>();
  const lowerings: { readonly until: number; readonly seenBy: readonly string[] }[] = [];

  return {
    zone,
    checkedBy,
    hasUnseenTtl: (overwatch) => lowerings.some(({ until, seenBy }) => world.now() < until && !seenBy.includes(overwatch)),
    parent,
    provider,
    isRemovedHere: false,
    loadAtProvider: () => provider.set(newZone()),
    lowerTtls(of) {
      const atProvider = provider.current();
      const { nsTtl, keyTtl } = (of === 'parent' ? parent.current() : atProvider) ?? loweredTtls;
      lowerings.push({ until: world.now() + 1_000 * Math.max(nsTtl, keyTtl), seenBy: [...checkedBy] });
      if (of === 'parent') parent.set({ ...parent.current(), ...loweredTtls });
      else provider.set(atProvider && { ...atProvider, ...loweredTtls });
    },
    referrals: () =>
      parent.copies().map((copy) => ({
        sides: sidesIn(copy, overwatches),
        nsTtl: copy.nsTtl,
        ds: outsideRecordsOf(copy, 'DS').map(([, tag]) => tag),
        dsTtl: copy.keyTtl,
      })),
    providerCopies: () => provider.copies().map((copy) => copy && servedCopyOf(copy)),
  };
}

function dsLine(zone: string, key: ProviderKey): string {
  return `${zone} DS ${dsData(dsRecordOf({ ...key, zone, keyTag: Number(tagOfKey(key)), publicKey: key.key.toString('base64') }, 2))}`;
}

/** `overwatches`: their addresses. */
function sidesIn(zone: OutsideZone, overwatches: readonly string[]): readonly MoveSide[] {
  return outsideRecordsOf(zone, 'NS').map(([, host]) => {
    if (providerServers.map(hostOfServer).includes(host)) return 'provider';
    return outsideRecordsOf(zone, 'A').some(([name, address]) => name === host && overwatches.includes(address))
      ? 'overwatches'
      : 'nowhere';
  });
}

function servedCopyOf(zone: ProviderZone): ServedCopy {
  const signers = zone.signers.map(tagOfKey);
  const { nsTtl, keyTtl } = zone;
  return { nsTtl, keyTtl, keys: publishedKeysOf(zone).map(tagOfKey), keySigners: signers.slice(0, 1), answerSigners: signers.slice(-1) };
}

/** A parent that has DS records replaces them by the CDS records on which all nameservers with glue agree (RFC 7344). */
function followCds(machine: Machine, zone: string, parent: Nameservers<OutsideZone>): void {
  async function askedAt(io: Io, address: string): Promise<string> {
    const response = await queryServer(io, { address, port: ports.dns }, { name: zone, type: 'CDS' });
    const rdatas = ('failure' in response ? [] : response.answers).flatMap((record) => (record.type === 'CDS' ? [record.data] : []));
    return rdatas.map((data) => `${zone} DS ${data.readUInt16BE(0)} ${data[2]} ${data[3]} ${data.toString('hex', 4).toUpperCase()}`).join();
  }
  machine.start(async (io) => {
    for (;;) {
      await new Promise<void>((resolve) => io.time.setTimeout(resolve, scanEveryMs));
      const before = parent.current();
      const found = new Set(await Promise.all(outsideRecordsOf(before, 'A').map(([, address]) => askedAt(io, address))));
      const [wanted = ''] = found;
      if (found.size !== 1 || wanted === '' || before !== parent.current() || outsideRecordsOf(before, 'DS').length === 0) continue;
      parent.set({ ...before, records: [...before.records.filter((line) => !line.startsWith(`${zone} DS `)), ...wanted.split(',')] });
    }
  });
}
