/**
 * Starts the gossip of this node. It validates all options and determines the advertised address before it opens a socket, then
 * starts a member in a worker thread or in the current thread.
 */
import { once } from 'node:events';
import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import { type ListenAddress, listenAddressInvalid, parseListenAddress } from '../../../platform/listen.ts';
import { type Address, normalizeMemberAddress } from '../swim/address.ts';
import { ownVsn } from '../swim/swim-interface.ts';
import { timingPresets } from '../swim/timing.ts';
import { transportLimits } from '../transport/transport-limits.ts';
import { keyErrorOf } from '../wire/key-ring.ts';
import { wireLimits } from '../wire/wire-limits.ts';
import { type Gossip, GossipError, type GossipOptions } from './gossip.ts';
import { openGossipClient, openLocalChannel, openThreadChannel, resolveAddress } from './gossip-client.ts';
import type { MemberSettings } from './gossip-commands.ts';

/** The start waits so long for the names of all peers together. */
const lookupsMsMax = 2_000;

/** Throws a `GossipError` or a `ListenError`, each with its remedy. */
export async function startGossip(host: Host, options: GossipOptions): Promise<Gossip> {
  const settings = await memberSettings(host, options);
  const isLocal = options.thread === false || !host.hasThreads;
  return openGossipClient(
    host.network,
    (notify) => (isLocal ? openLocalChannel(host, settings, notify) : openThreadChannel(settings, notify)),
    options.listeners,
  );
}

async function memberSettings(host: Host, options: GossipOptions): Promise<MemberSettings> {
  for (const key of [options.key, ...(options.otherKeys ?? [])]) validateKey(key);
  validateSelf(options);
  const bind = parseListenAddress(options.bind);
  if (bind === undefined) throw listenAddressInvalid('gossip', options.bind);
  return {
    name: options.name,
    bind,
    advertise: await advertisedAddress(host, options, bind),
    keys: [options.key, ...(options.otherKeys ?? [])],
    meta: new Uint8Array(options.meta ?? []),
    vsn: Uint8Array.from([...ownVsn.subarray(0, 3), ...(options.applicationVersions ?? [0, 0, 0])]),
    timing: { ...timingPresets[options.preset ?? 'lan'], ...options.timing },
    limits: { ...transportLimits, ...options.limits },
    rejoinIntervalMs: options.rejoinIntervalMs ?? 30_000,
  };
}

function validateKey(key: string): void {
  const error = keyErrorOf(key);
  if (error !== undefined) throw new GossipError('gossip-key-invalid', `invalid gossip.encryption_key: ${error.message}`, error.remedy);
}

function validateSelf({ name, meta = new Uint8Array() }: GossipOptions): void {
  const nameBytes = Buffer.byteLength(name);
  if (nameBytes === 0 || nameBytes > wireLimits.nameBytesMax)
    throw new GossipError(
      'gossip-settings-invalid',
      `invalid node name: ${nameBytes} bytes`,
      `use a name of 1 to ${wireLimits.nameBytesMax} bytes`,
    );
  if (meta.length > wireLimits.metaBytesMax)
    throw new GossipError(
      'gossip-settings-invalid',
      `invalid member metadata: ${meta.length} bytes`,
      `use at most ${wireLimits.metaBytesMax} bytes`,
    );
}

/**
 * The address that this member advertises to others:
 *
 * | advertise  | bind address   | route to a peer   | advertised address                                     |
 * |------------|----------------|-------------------|--------------------------------------------------------|
 * | set        | any            | any               | the resolved address                                   |
 * | not set    | one address    | any               | the bind address                                       |
 * | not set    | all addresses  | yes               | the source address of the route                        |
 * | not set    | all addresses  | no, or no peers   | the first private one of this machine, else the first  |
 *
 * The first private address can be that of a bridge for containers, which other machines have as well, so a route is better.
 * Members that authenticate each other do not depend on this address. Port 0 means the port of the sockets.
 */
export async function advertisedAddress(
  { network, time }: Pick<Host, 'network' | 'time'>,
  { advertise, peers = [] }: Pick<GossipOptions, 'advertise' | 'peers'>,
  bind: ListenAddress,
  interfaces?: () => readonly string[],
): Promise<Address> {
  if (advertise !== undefined) return (await resolveAddress(network, advertise, 0))[0] ?? noAddress(bind);
  const detected = detectedAddress(network, bind, interfaces);
  if (!isWildcard(bind)) return detected;
  let tooLate: Promise<readonly Address[]> | undefined;
  for (const peer of peers) {
    tooLate ??= time.sleep(lookupsMsMax, { ref: false }).then(() => []);
    // An IP address is resolved at once, so it wins also after the limit.
    for (const to of await Promise.race([resolveAddress(network, peer), tooLate]).catch(() => [])) {
      const source = bind.host === '0.0.0.0' && isIP(to.address) === 6 ? undefined : await routeSource(network, to);
      if (source !== undefined) return { address: source, port: 0 };
    }
  }
  return detected;
}

const isWildcard = ({ host }: ListenAddress) => ['', '0.0.0.0', '::'].includes(host);

/** The address without `advertise` and peers. Throws a `GossipError` if there is none. */
export function detectedAddress(network: Network, bind: ListenAddress, interfaces?: () => readonly string[]): Address {
  if (!isWildcard(bind)) return { address: normalizeMemberAddress(bind.host), port: 0 };
  const usable = (interfaces?.() ?? interfaceAddresses(network)).filter((one) => bind.host !== '0.0.0.0' || isIP(one) === 4);
  const address = usable.find(isPrivate) ?? usable[0];
  return address === undefined ? noAddress(bind) : { address, port: 0 };
}

/** The address from which this machine sends to a peer; undefined: it has no route. Connecting a UDP socket sends nothing. */
async function routeSource(network: Network, { address, port }: Address): Promise<string | undefined> {
  const socket = network.createSocket({ type: isIP(address) === 6 ? 'udp6' : 'udp4' });
  try {
    socket.connect(port, address);
    await once(socket, 'connect');
    const source = normalizeMemberAddress(socket.address().address);
    return source.includes('%') ? undefined : source;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

function noAddress({ host }: ListenAddress): never {
  throw new GossipError(
    'gossip-no-address',
    `cannot determine the advertised gossip address: this machine has no ${host === '0.0.0.0' ? 'IPv4 address' : 'address'} besides loopback`,
    'set gossip.bind_address to [::]:7946 if the machine has only IPv6, or set gossip.advertise_address',
  );
}

function interfaceAddresses(network: Network): readonly string[] {
  const all = Object.values(network.interfaces()).flatMap((addresses) => addresses ?? []);
  const external = all.filter(({ internal, address }) => !internal && !address.includes('%'));
  // IPv4 first, because all members of a mixed cluster can reach it.
  const ordered = [...external.filter(({ family }) => family === 'IPv4'), ...external.filter(({ family }) => family !== 'IPv4')];
  return ordered.map(({ address }) => normalizeMemberAddress(address));
}

function isPrivate(address: string): boolean {
  return ['private', 'uniqueLocal', 'carrierGradeNat'].includes(ipaddr.parse(address).range());
}
