/** Completes the words of a cause with what only its readers need: the nodes that have gone with its host, and the names without an address. */

import { admittedReaders } from '../agents/log-readers.ts';
import { outlierOf } from '../outliers/comparisons.ts';
import { silentAgents } from '../problems/dependency-rules.ts';
import type { Evidence } from '../problems/rule.ts';
import { firstThree } from '../problems/words.ts';
import { type CauseDetails, type CauseWords, causeWords } from './cause-text.ts';
import type { Cause } from './causes.ts';
import { addressesMax } from './kinds.ts';
import { type Sight, serviceOf } from './service.ts';

type Scene = Pick<Evidence, 'state' | 'causes' | 'served' | 'peers' | 'delegations'>;

export function causeDetails(scene: Scene, cause: Cause, sight: Sight = scene.causes): CauseDetails {
  const { state, causes } = scene;
  const words = causeWords(state, cause, causes, sight);
  const lost = cause.names.slice(0, cause.counts.no_healthy_server);
  const withoutAddress = lost.filter((name) => serviceOf(state, name, sight)?.reason === 'no-address').length;
  const agent = cause.kind === 'host' ? cause.members.find(({ server }) => server.agent !== undefined)?.server.agent : undefined;
  const { parts, explains } = lostNodesOf(scene, cause, words);
  const advice = parts.length === 0 ? words.advice : `${words.advice} Also unreachable: ${firstThree(parts)}.`;
  return { ...words, advice, withoutAddress, agent, explains };
}

/** A dead host takes its overwatch, its nameserver and its agent with it. These warnings then have no entries of their own. */
function lostNodesOf({ state, served, peers = [], delegations = [] }: Scene, { kind, members, areHostsDown }: Cause, words: CauseWords) {
  const addresses = kind === 'view' ? [] : [...new Set(members.map(({ server }) => server.address))].slice(0, 2 * addressesMax);
  const hosts = [...new Set(addresses.flatMap((address) => words.hosts.hostAt(address) ?? []))];
  const lost = hosts.filter(({ name }) => peers.some((peer) => peer.name === name && peer.connection === 'unreachable'));
  const lostAddresses = lost.flatMap((host) => host.addresses);
  const zones = delegations.filter(({ status, messages }) => status === 'nameserver-silent' && messages.length <= lostAddresses.length);
  const agents = hosts.flatMap((host) => host.agents);
  const silent = agents.length === 0 ? [] : silentAgents(state);
  const isSilent = silent.length > 0 && silent.every(({ agent }) => agents.includes(agent));
  const isOutlier = (address: string) => members.some(({ server }) => outlierOf(state, server.service, address) !== undefined);
  const readers = new Set(admittedReaders(state.intent).flatMap((reader) => reader.addresses));
  return {
    parts: [
      ...lost.map(({ name }) => `the overwatch ${served ? '' : '(DNS server) '}on ${name}`),
      ...(isSilent && kind !== 'agent' ? ['its agent'] : []),
    ],
    explains: [
      ...(areHostsDown ? addresses.filter(isOutlier).map((address) => `server-outlier:server ${address}`) : []),
      ...lost.map(({ name }) => `peer-unreachable:peer ${name}`),
      ...zones.map(({ zone }) => `delegation-unchecked:${zone}`),
      ...(isSilent ? ['agent-stale:agents'] : []),
      ...lostAddresses.flatMap((address) => (readers.has(address) ? `agent-stale:logs of ${address}` : [])),
    ],
  };
}
