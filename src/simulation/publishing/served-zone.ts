/**
 * A zone that stays at its provider, as resolvers see it. The server that takes the updates is a hidden primary. The NS records name two
 * secondaries, which get each change at once unless they lag.
 */
import type { Answer, Question } from 'dns-packet';
import { rcodes } from '../../dns/protocol/codes.ts';
import type { TrueProvider, ZoneRecord } from '../judge/truth.ts';
import { type Nameservers, type Sections, startNameservers } from '../moving/nameservers.ts';
import { ports } from '../node-configurations.ts';
import { hostOfServer, type Parties, providerServers } from '../parties.ts';
import type { World } from '../world/world.ts';
import { recordBodyOf } from './nameserver.ts';
import { type DnsProvider, type ProviderZone, startProviderZone } from './provider-zone.ts';

export interface ServedZone extends ProviderZone, TrueProvider, Pick<Nameservers<unknown>, 'lag'> {}

/** The provider also has this zone, for `zones add`. */
export const secondZone = 'other.example.net';
const negativeTtl = 1_800;

/** The owner of a zone has these records there. An overwatch must leave them alone, also those beside its own. */
function addForeignRecords(provider: DnsProvider, zone: string, beside: string): void {
  provider.replace(zone, 'NS', providerServers.map(hostOfServer));
  for (const name of [`foreign-mail.${zone}`, `*.foreign.${zone}`]) provider.replace(name, 'A', ['198.51.100.25']);
  for (const name of [zone, beside]) {
    provider.replace(name, 'TXT', ['v=spf1 -all']);
    provider.replace(name, 'MX', [`foreign-mail.${zone}`]);
  }
}

/** A wildcard answers only below the closest name that exists (RFC 4592, section 3.3.1). */
function responseOf(records: readonly ZoneRecord[], { name: asked, type }: Question): Sections | undefined {
  const isAtOrBelow = (name: string, ancestor: string): boolean => `.${name}`.endsWith(`.${ancestor}`);
  const exists = (ancestor: string): boolean => records.some(({ name }) => isAtOrBelow(name, ancestor));
  const name = asked.toLowerCase();
  const zone = records.find((record) => record.type === 'NS' && isAtOrBelow(name, record.name))?.name;
  if (zone === undefined) return undefined;
  const suffixes = name.split('.').map((_, index, labels) => labels.slice(index).join('.'));
  const source = exists(name) ? name : `*.${suffixes.find(exists)}`;
  const found = records.filter((record) => record.name === source && record.type === type);
  const answers = found.map(({ content, ttl }) => ({ name: asked, ttl, ...recordBodyOf(type, content) }) as Answer);
  if (answers.length > 0) return { answers };
  const soa: Answer = { type: 'SOA', name: zone, ttl: negativeTtl, data: { mname: zone, rname: zone, minimum: negativeTtl } };
  if (type === 'SOA' && name === zone) return { answers: [soa] };
  return { authorities: [soa], rcode: exists(source) ? rcodes.NOERROR : rcodes.NXDOMAIN };
}

/** `beside`: a name of the overwatches, which gets records of other types too. */
export function startServedZone(world: World, parties: Parties, provider: DnsProvider, zone: string, beside: string): ServedZone {
  addForeignRecords(provider, zone, beside);
  addForeignRecords(provider, secondZone, secondZone);
  const queries = new Map<string, number[]>();
  const queriesOf = (server: string, sender: string): number[] => queries.getOrInsertComputed(`${server} ${sender}`, () => []);
  const primary: ProviderZone = startProviderZone(world, parties, provider, () => secondaries.set(primary.records()));
  const secondaries = startNameservers({
    world,
    parties,
    servers: providerServers,
    initial: primary.records(),
    respond: (records, question) => responseOf(records, question),
    onQuery: (server, sender) => void queriesOf(server, sender).push(world.now()),
  });
  return {
    ...primary,
    lag: secondaries.lag,
    nameservers: providerServers.map((name, index) => ({
      name,
      records: () => secondaries.copies()[index] ?? [],
      tripOf: (overwatch) => world.network.roundTripTo(overwatch, { address: parties.addressOf(name), port: ports.dns }, 'dns'),
      queriesOf: (overwatch) => queriesOf(name, parties.addressOf(overwatch)),
    })),
  };
}
