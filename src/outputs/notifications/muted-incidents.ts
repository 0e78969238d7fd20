/**
 * Decides which messages a mute holds back. The first row that applies decides, and a message that no row covers is sent.
 *
 *     the message is about                                     it is covered by the mute of
 *     anything                                                 everything
 *     the checks, disk or network of this overwatch            its host, unless a name has no working server
 *     failed servers                                           for each of them, its name or its host
 *     a failed server that leaves its name without another     its name, or the one host that has all servers of the name
 *     a name                                                   the same
 *     the effect of a name                                     the same; while a server works, also the hosts that are to blame
 *     a takeover                                               the host of the former primary, or each of its names
 *     an address                                               its host, or each of the names that have the problem there
 *     hosts that are cut off from each other                   one of them
 *     a peer, or silent agents                                 their hosts
 *
 * So mutes of hosts, even of both, never hide that a name with two hosts has no working server. A muted incident has neither a message nor a
 * reminder, and is new when the mute ends. It keeps its alert open, so a webhook that was sent it gets no false recovery.
 */
import { derivedFrom } from '../../projections/configuration/discovered-domains.ts';
import { mutesOf } from '../../projections/intent/mutes.ts';
import { silentAgents } from '../../projections/problems/dependency-rules.ts';
import { type ProblemCode, problemRules } from '../../projections/problems/problems.ts';
import { thisNode } from '../../projections/problems/words.ts';
import { serversOf, servicesAt } from '../../projections/servers/registry.ts';
import type { Service } from '../../projections/situation/service.ts';
import type { Finding } from '../../projections/situation/situation.ts';
import type { State } from '../../projections/state.ts';
import type { Incident } from './incidents.ts';

export type IsMuted = (about: Incident | Service) => boolean;

const ofOwnHost: ProblemCode[] = ['node-removed', 'node-joining', 'node-cut-off', 'node-copied', 'own-host-unreachable'];

/** `node`: the name of this overwatch, which is that of its host. */
export function mutedIncidents(state: State, node: string, now: number): IsMuted {
  const mutes = mutesOf(state.intent, now);
  if (mutes.length === 0 || mutes.some(({ target }) => target === '*')) return () => mutes.length > 0;
  const names = new Set(mutes.flatMap(({ target, host }) => (host === undefined ? target : [])));
  const hosts = mutes.flatMap(({ target, host }) => (host === undefined ? [] : { name: target, ...host }));
  const hasHost = (name: string) => hosts.some((host) => host.name === name);
  const hasAddress = (address: string) => hosts.some((host) => host.addresses.includes(address));

  function hasName(name: string): boolean {
    if (names.has(name) || names.has(derivedFrom(state.discovered, name) ?? name)) return true;
    const servers = [...serversOf(state.registry, name)];
    return hosts.some(({ addresses }) => isAll(servers, ({ address }) => addresses.includes(address)));
  }

  function hasFinding({ code, subject, addresses, topic, names: affected = [] }: Finding): boolean {
    if (subject === thisNode || ofOwnHost.includes(code)) return hasHost(node);
    if (subject.startsWith('peer ')) return hasHost(subject.slice('peer '.length));
    if (code === 'hosts-cut-off') return subject.split(' and ').some(hasHost);
    if (problemRules[code].isOfName) return hasName(subject);
    if (code === 'agent-stale' && topic === undefined)
      return isAll(silentAgents(state), ({ agent }) => hosts.some(({ agents }) => agents.includes(agent)));
    const own = addresses ?? [topic ?? subject.replace(/^server /, '')];
    return isAll(affected, hasName) || isAll(own, (address) => hasAddress(address) || isAll(servicesAt(state.registry, address), hasName));
  }

  return (about) => {
    if ('reason' in about) return hasName(about.name) || (!about.isDown && isAll(about.blamed, hasAddress));
    const { key, kind, level, names, finding } = about;
    if (kind === 'view' && level < 2 && hasHost(node)) return true;
    if (key.endsWith(':*') || kind === 'others') return isAll(names, hasName);
    if (finding !== undefined && finding.cause === undefined) return hasFinding(finding);
    if (hosts.some(({ addresses }) => addresses.some((address) => key.startsWith(`takeover:${address}:`)))) return true;
    if (kind === 'shift' || kind === 'takeover') return isAll(names, hasName);
    return isAll(finding?.cause?.members ?? [], ({ server, loss, isHeld }) => {
      const isLast = level === 2 && (loss === 'all' || isHeld);
      return (!isLast && hasAddress(server.address)) || hasName(server.service);
    });
  };
}

const isAll = <T>(items: readonly T[], test: (item: T) => boolean): boolean => items.length > 0 && items.every((item) => test(item));
