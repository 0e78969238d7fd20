/**
 * Everything that operators set and that decides the answers of a node, by section, as items that are equal on overwatches that agree.
 * Observations are not part of it: health, measured latencies, the addresses of DNS names, and the servers and domains of agents. Neither are times,
 * reasons and comments.
 */

import { canonicalAddress } from '../../base/values/addresses.ts';
import type { sectionNames } from '../../base/values/vocabulary.ts';
import type { Region } from '../../events/settings/regions.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { answerOf } from '../answers/answers.ts';
import { dnsAnswerOf } from '../answers/dns-answer.ts';
import { listedPlacesOf } from '../clients/client-places.ts';
import { activeMappings, clientRegionsOf } from '../clients/geo-mappings.ts';
import { withoutServers } from '../configuration/compact-configuration.ts';
import { type ActiveConfiguration, cnameTargetsOf, servicesOf } from '../configuration/configuration.ts';
import { ownerName } from '../configuration/record-sets.ts';
import { type ShownFamily, shown } from '../explain/timeline.ts';
import { shiftText } from '../explain/traffic-moves.ts';
import { entriesOf, wholeEntry } from '../intent/intent.ts';
import { overrideName, serverName } from '../intent/intent-subjects.ts';
import { zonesWithNameservers } from '../intent/peers.ts';
import { isOnlyHere, isSet } from '../overrides/override-origin.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { inAnswerOrder } from '../servers/server-order.ts';
import type { State } from '../state.ts';
import { allAddressDrains, drainedAddressText } from '../traffic-moves/address-drains.ts';
import { allDrains, regionText } from '../traffic-moves/traffic-moves.ts';
import { comparedSettings, type SettingTexts, settingTexts } from './compared-settings.ts';
import { overrideSubject } from './override-subject.ts';

export type Value = string | SettingTexts;
export type Item = readonly [name: string, value: Value];

/** Undefined is a step without an item. */
type Items = Iterable<Item | undefined>;

const sections = {
  configuration: (_state, active) => Object.entries(comparedSettings(active.configuration)),
  zone: zones,
  record: records,
  region: regions,
  domain: domains,
  server: servers,
  network: networks,
  override: overrides,
  cordon: ({ cordons }) => Array.from(cordons.keys(), (agent): Item => [agent, 'cordoned']),
  drain: (state) => [
    ...allDrains(state).map((drain): Item => [regionText(drain), drain.to === 0 ? 'drained' : 'undrained']),
    ...Array.from(new Set(allAddressDrains(state).map(drainedAddressText)), (name): Item => [name, 'drained']),
  ],
  shift: ({ shifts }) => Array.from(shifts, ([service, shift]): Item => [service, shift.aborted ? 'aborted' : shiftText(shift)]),
  revocation: revocations,
  key: keys,
} satisfies Record<SectionName, (state: State, active: ActiveConfiguration) => Items>;

export type SectionName = (typeof sectionNames)[number];

/** `answer` follows from observations, so peers do not compare it; only clients do. */
export type ListedSection = SectionName | 'answer';

export function itemsOf(state: State, section: ListedSection): Items {
  if (section === 'answer') return answers(state);
  return state.configuration === undefined ? [] : sections[section](state, state.configuration);
}

/** Such as `192.0.2.1, 192.0.2.2; for eu 192.0.2.1`. Without shares, which follow from loads and latencies at any moment. */
function* answers(state: State): Items {
  const textOf = ({ addresses, nodata }: Pick<ShownFamily, 'addresses' | 'nodata'>) =>
    addresses
      .map(({ address }) => address)
      .sort()
      .join(', ') || (nodata ? 'NODATA' : 'SERVFAIL');
  for (const service of servicesOf(state.configuration)) {
    const answer = answerOf(state, service);
    const texts = Object.values(answer === undefined ? {} : shown(dnsAnswerOf(state, answer))).flatMap((family) => [
      textOf(family),
      ...(family.regions ?? [])
        .filter((own) => textOf(own) !== textOf(family))
        .map((own) => `for ${own.region} ${textOf(own)}`)
        .sort(),
    ]);
    yield [service, [...new Set(texts)].join('; ') || 'NODATA'];
  }
}

/** The first nameserver is the primary in the SOA record, so their order counts. */
function* zones(state: State): Items {
  for (const { name, records: _records, nameservers, ...others } of zonesWithNameservers(state)) {
    const texts = nameservers.map(({ name: host, address }) => (address === undefined ? host : `${host} ${address}`));
    yield [name, settingTexts({ ...others, nameservers: texts })];
  }
}

/** One item for each record set. */
function* records(_state: State, { configuration }: ActiveConfiguration): Items {
  const sets = new Map<string, string[]>();
  for (const { name: zone, records: all } of configuration.dns.zones) {
    for (const record of all) {
      const { name, type } = record;
      sets.getOrInsertComputed(`${ownerName(name, zone)} ${type}`, () => []).push(recordText(record, zone));
      yield;
    }
  }
  for (const [name, texts] of sets) yield [name, texts.sort().join('; ')];
}

function recordText({ name: _name, type: _type, ttl, ...data }: StaticRecord, zone: string): string {
  const canonical = {
    ...data,
    ...('address' in data && { address: canonicalAddress(data.address) }),
    ...('target' in data && data.target === '@' && { target: zone }),
    ...('text' in data && {
      text: [data.text]
        .flat()
        .map((text) => JSON.stringify(text))
        .join(' '),
    }),
  };
  const fields = Object.entries(settingTexts(canonical));
  const text = fields.map(([field, value]) => (fields.length === 1 ? value : `${field}=${value}`)).join(' ');
  return ttl === undefined ? text : `${text} (TTL ${ttl} s)`;
}

function* regions(_state: State, { configuration }: ActiveConfiguration): Items {
  for (const { name, ...settings } of configuration.regions.map(withoutServers)) yield [name, settingTexts(settings)];
}

function* domains(_state: State, { configuration }: ActiveConfiguration): Items {
  for (const { name, ...settings } of configuration.domains) yield [name, settingTexts(settings)];
}

/** The order is an item where it selects servers: the primary, or the servers that share an answer. */
function* servers({ registry, intent }: State, active: ActiveConfiguration): Items {
  for (const domain of active.configuration.domains) {
    const { name: service, routing_algorithm: algorithm, answers } = domain;
    const listed = [...serversOf(registry, service)].filter(({ source, dnsName }) => source !== 'agent' && dnsName === undefined);
    const named = (active.named.get(service) ?? []).filter(({ region }) => domain.regions.includes(region));
    const all = [...listed, ...named.map((server) => serverOfFile(server, server.region))];
    for (const server of all) {
      const { region, weight, host, healthCheck } = server;
      const answer = cnameTargetsOf(active, service).includes(server.dnsName ?? '') ? 'cname' : undefined;
      yield [serverName(server), settingTexts({ region, weight, host, answer, health_check: healthCheck })];
    }
    if (algorithm === 'failover' || (typeof answers === 'number' && answers > 1)) {
      const endpoints = inAnswerOrder(intent, active, domain, all).map(({ address, port }) => endpointText(address, port));
      yield [`${service} order`, endpoints.join(', ')];
    }
    yield;
  }
}

/** A DNS name takes the place of the address. */
export function serverOfFile(listed: Region['servers'][number], region: string): Server {
  const { service, dns_name: dnsName, address = dnsName ?? '', port, weight, host, health_check: healthCheck } = listed;
  const registration = { source: 'static', agent: undefined, position: 0, registeredAt: 0, updatedAt: 0 } as const;
  return { service, address, dnsName, port, region, weight, host, healthCheck, ...registration };
}

function* networks(state: State): Items {
  for (const { cidr, region } of activeMappings(state)) yield [cidr, region];
  for (const [network, { entered = [] }] of state.latencies) {
    for (const { region, rttUs } of entered) yield [`latency of ${network} to ${region}`, `${rttUs / 1_000} ms`];
    yield undefined;
  }
  const { database, places } = clientRegionsOf(state);
  if (database !== undefined) yield ['country database', `${database.type}, SHA-256 ${database.digest.slice(0, 16)}`];
  // The first region that lists a place receives its clients.
  const listing = new Map<string, string[]>();
  for (const region of places) for (const { text } of listedPlacesOf(region)) listing.getOrInsertComputed(text, () => []).push(region.name);
  for (const [place, [first = '', ...others]] of listing) if (others.length > 0) yield [place, first];
}

/** An override for this node only is meant to differ. The shared one that it hides takes its place. */
function* overrides(state: State): Items {
  const text = (action: unknown, expires: boolean) => `${action}${expires ? ', expires' : ''}`;
  for (const ofService of state.overrides.values()) {
    for (const override of ofService.values()) {
      const name = overrideName(override);
      const shared = wholeEntry(entriesOf(state.intent, { section: 'override', name }));
      if (!isOnlyHere(state, name)) yield [overrideSubject(override), text(override.action, override.until !== null)];
      else if (isSet(shared, state.at)) yield [overrideSubject(override), text(Object(shared.value).action, shared.until !== undefined)];
    }
  }
}

/** An agent that never enrolled here is revoked by the entry alone. */
function revocations({ trust, intent }: State): Items {
  const revoked = [...trust.values()].flatMap(({ agent, revokedAt }) => (revokedAt === null ? [] : [agent]));
  const byEntry = Array.from(intent.get('revocation')?.keys() ?? [], (name) => name.slice(0, name.indexOf(' ')));
  return Array.from(new Set([...revoked, ...byEntry]), (agent): Item => [agent, 'revoked']);
}

/** Without the stages before `active`, which each node enters by its own clock. */
function* keys(state: State, active: ActiveConfiguration): Items {
  if (!active.configuration.overwatch.dnssec.enabled) return;
  for (const [zone, all] of state.keys) {
    const texts = all.map(
      ({ keyTag, publicKey, stage }) => `tag ${keyTag} (${publicKey.slice(0, 8)})${stage === 'active' ? ' signs' : ''}`,
    );
    yield active.zones.has(zone) ? [zone, texts.sort().join(', ')] : undefined;
  }
}
