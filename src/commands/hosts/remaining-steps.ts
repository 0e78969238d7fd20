/** What a person still has to do after a host has got new addresses, in an order that loses no lookup. */

import { addressBits, isWithin, networkBits } from '../../base/network-bits.ts';
import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { canonicalAddress, canonicalNetwork } from '../../base/values/addresses.ts';
import { durationText } from '../../base/values/duration.ts';
import { ttlSecondsOf } from '../../projections/configuration/configuration.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { recordSetIn, recordSetNamesIn } from '../../projections/configuration/record-sets.ts';
import { recordsAt, serversAt } from '../../projections/hosts/host-contents.ts';
import type { HostOverwatch } from '../../projections/hosts/hosts.ts';
import { glueZoneOf } from '../../projections/intent/peers.ts';
import { namesText, someNames } from '../../projections/waits/drain-status.ts';
import { readersOfHost } from '../agents/log-readers.ts';
import type { Configured } from '../intent/intent-values.ts';
import type { ReadZone } from '../names/name-commands.ts';
import { withProviderRecords } from '../names/provider-change.ts';
import { canMove, nameserverAddresses } from './change-host.ts';
import { oldAddresses, type Renumbering, successorOf } from './renumbering.ts';

const listed = (texts: Iterable<string>): string => namesText(someNames(texts));

/** `state`: before the change. `zones`: those at a provider. */
export function remainingSteps(
  renumbering: Renumbering,
  isNewMachine: boolean,
  state: Configured,
  zones: readonly ReadZone[] = [],
): readonly string[] {
  const old = new Set(oldAddresses(renumbering));
  return [
    ...recordSteps(old, state, zones),
    ...unmovedSteps(renumbering, old, state),
    ...nameserverSteps(renumbering, isNewMachine, state),
    ...(old.size === 0 ? [] : [...readerSteps(renumbering, isNewMachine, state), lastStep(renumbering, isNewMachine, old, state)]),
  ];
}

function* recordSteps(old: ReadonlySet<string>, state: Configured, zones: readonly ReadZone[]): Iterable<string> {
  const active = zones.length === 0 ? state.configuration : withProviderRecords(state, zones);
  const records = recordsAt({ configuration: active }, old);
  const step =
    zones.length === 0
      ? 'No trial has tested these records, so check that their names work at the new address'
      : 'These records keep the old address, so change them at the provider';
  if (records.length > 0) yield `${step}: ${listed(records)}.`;
  const texts = recordSetNamesIn(
    active.configuration.dns.zones,
    (record) => record.type === 'TXT' && mentions([record.text].flat().join(''), old),
  );
  if (texts.length > 0)
    yield `These records name the old address in their text, as SPF does, so let them cover the new one: ${listed(texts)}.`;
}

function* unmovedSteps({ host }: Renumbering, old: ReadonlySet<string>, state: Configured): Iterable<string> {
  const { zones } = state.configuration.configuration.dns;
  const servers = serversAt(state, old);
  const unmoved = servers.filter((server) => !canMove(server));
  const ofFile = unmoved.filter(({ agent, dnsName }) => (agent ?? dnsName) === undefined).map(({ service }) => service);
  if (ofFile.length > 0)
    yield `The configuration files define servers of ${listed(ofFile)}. Change their address on each overwatch, and reload.`;
  for (const agent of new Set([...host.agents, ...unmoved.flatMap((server) => server.agent ?? [])]))
    yield `The agent ${agent} still reports the old address. Change it in the file of that agent, and restart the agent.`;
  for (const dnsName of new Set(unmoved.flatMap((server) => server.dnsName ?? []))) yield `Change the address of the DNS name ${dnsName}.`;
  const checks = servers.filter(({ service, healthCheck }) =>
    mentions(JSON.stringify([healthCheck, state.configuration.domains.get(service)?.health_check]), old),
  );
  if (checks.length > 0) yield `The health checks of ${listed(checks.map(({ service }) => service))} name the old address. Change them.`;
  const nameservers = zones.flatMap((zone) => zone.nameservers).filter(({ address }) => address !== undefined && old.has(address));
  if (nameservers.length > 0)
    yield `Change the address of ${listed(nameservers.map(({ name }) => name))} in dns.zones of each overwatch, and its glue at the registrar.`;
}

function readerSteps({ host, changes }: Renumbering, isNewMachine: boolean, state: Configured): readonly string[] {
  return readersOfHost(state, host).flatMap(({ agent, addresses: [address = ''] }) => {
    const forget = shellCommand`opengslb agents forget ${agent} --reason TEXT`;
    if (isNewMachine) return `Stop the log reader ${agent}, and run "${forget}". "opengslb invite agent" admits one on the new machine.`;
    const next = successorOf(address, changes) ?? address;
    const command = shellCommand`opengslb config set-address ${address} ${next} --config /etc/opengslb/agent.yaml`;
    return next === address ? [] : `For the log reader ${agent}, run "${command}" on its host, and restart that agent.`;
  });
}

/** Whether the text has one of the addresses, or a network that contains one. */
function mentions(text: string, addresses: ReadonlySet<string>): boolean {
  return text.split(/ip[46]:|:\/\/|[^\da-f.:/]/i).some((word) => {
    const network = canonicalNetwork(word);
    if (network === undefined) return addresses.has(canonicalAddress(word.replace(/\/.*/, '')) ?? '');
    return [...addresses].some((address) => isWithin(networkBits(network), addressBits(address)));
  });
}

function nameserverSteps(renumbering: Renumbering, isNewMachine: boolean, state: Configured): readonly string[] {
  const { host, successor } = renumbering;
  if (host.overwatch === undefined) return [];
  const [own, check] = [nameserverOf(host.overwatch, state), '"opengslb zones check" shows when the parent zone has it'];
  const hasGlue = providerZoneOf(state.configuration.configuration) === undefined;
  if (successor?.overwatch !== undefined && !hasGlue)
    return [`Stop the overwatch ${host.name}, and run: ${shellCommand`opengslb peers remove ${host.name}`}`];
  if (successor?.overwatch !== undefined)
    return [
      `At the registrar, replace the nameserver ${own} with ${nameserverOf(successor.overwatch, state)}. ${check}.`,
      `Two days later, when resolvers have forgotten ${own}, run: ${shellCommand`opengslb peers remove ${host.name}`}`,
    ];
  const [announced, addresses] = [host.overwatch.announced, nameserverAddresses(renumbering)];
  if (addresses === undefined || isSame(addresses.toSorted(), announced.toSorted())) return [];
  const invite = shellCommand`opengslb invite overwatch --replace ${host.name}`;
  const onHost = isNewMachine
    ? `On another overwatch, run "${invite}". On the new machine, run: ${shellCommand`opengslb join TOKEN --address ${addresses.join()}`}`
    : `On ${host.name}, run "${shellCommand`opengslb config set-address ${announced.join()} ${addresses.join()}`}", and restart the overwatch.`;
  const stopOld = `On the old machine, run "systemctl disable --now opengslb-overwatch". That overwatch receives no more changes, and would answer with drained servers.`;
  const ofLone = `On ${host.name}, run "opengslb invite overwatch". Then join on the new machine, and repeat this command with its name.`;
  if (isNewMachine && host.overwatch.member === undefined) return [ofLone];
  if (!hasGlue) return [onHost, ...(isNewMachine ? [stopOld] : [])];
  return [
    onHost,
    ...(isNewMachine ? [stopOld] : []),
    `At the registrar, set the glue of ${own} to ${addresses.join(' and ')}. ${check}. Move no other nameserver until then.`,
  ];
}

function nameserverOf({ member }: HostOverwatch, state: Configured): string {
  const [zone = 'ZONE'] = state.configuration.zones;
  return `${member?.nameserver ?? 'ns1'}.${glueZoneOf(state, zone)}`;
}

function lastStep({ host, successor }: Renumbering, isNewMachine: boolean, old: ReadonlySet<string>, state: Configured): string {
  const { configuration, domains } = state.configuration;
  const { zones, default_ttl: defaultTtl } = configuration.dns;
  const records = recordsAt(state, old).flatMap((set) => recordSetIn(zones, set)?.records ?? []);
  const names = serversAt(state, old).flatMap(({ service }) => domains.get(service) ?? []);
  const ttls = [...records.map(({ ttl = defaultTtl }) => ttl), ...names.map((domain) => ttlSecondsOf(configuration, domain))];
  const time = durationText(1_000 * ttls.reduce((longest, ttl) => Math.max(longest, ttl), 0));
  const request = `If you can, keep ${[...old].join(' and ')} working.`;
  if (providerZoneOf(configuration) !== undefined)
    return `${request} Resolvers cache the old answers for the TTL at the provider. Change the records without failover there yourself.`;
  const keep = `${request} Resolvers cache the old answers for ${time}`;
  if (!host.overwatch?.announced.some((address) => old.has(address))) return `${keep}.`;
  // Resolvers with the old glue have no third nameserver.
  const isOldStopped = isNewMachine && successor?.overwatch === undefined;
  const meanwhile = `${isOldStopped ? 'Stop' : 'Without the old address, stop'} or move no other nameserver in that time`;
  return `${keep}, and its glue for up to two days after the registrar. ${meanwhile}.`;
}
