/**
 * Reads which servers pass the requests that their application fails to another host (`docs/passing-on.md`). A passed request is an error
 * of the first server, so it moves clients like any other (`real-errors.ts`). But it costs its client nothing, and needs the other host.
 */
import type { PassedRequests, ServerRequests } from '../../events/health/requests.ts';
import { healthOf } from '../health/health.ts';
import { isPassing } from '../health/votes.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';

/** A report counts for this time, which is three heartbeats of an agent. */
export const reportMs = 35_000;
/** A wait gives up after a minute, which the requests of a single restart must not fill. */
export const passedLatelyMs = 30_000;
/** The time in a line of nginx has whole seconds. */
const roundingMs = 1_000;

export const passesOn = ({ passed }: Pick<ServerRequests, 'passed'>): boolean => passed !== undefined && passed.agoMs < passedLatelyMs;

export const isInvolvedInPassing = (server: ServerRequests): boolean => passesOn(server) || server.servesPassed === true;

/** Returns the newest reports about the servers of a name. They expire, because stopped agents cannot report the end of a failure. */
export function reportedServers({ comparisons, at }: State, service: string): readonly ServerRequests[] {
  const errors = comparisons.get(service)?.errors;
  return errors !== undefined && at < errors.at + reportMs ? errors.servers : [];
}

export function hasFailedLately({ registry, health, at }: State, service: string, address: string): boolean {
  const servers = [...serversOf(registry, service)].filter((server) => server.address === address);
  return servers.some(({ port }) => (healthOf(health, service, address, port)?.lastFailedAt ?? 0) > at - 2 * passedLatelyMs);
}

/**
 * Returns the servers that pass their checks, pass some requests on, and lose others. One network is enough to show that, because a client
 * cannot make an application fail a request that the other host serves.
 */
export function losingServers(state: State, service: string): readonly ServerRequests[] {
  const passing = reportedServers(state, service).filter(passesOn);
  return passing.filter(({ address, passed }) => passed?.lost !== 0 && !hasFailedLately(state, service, address));
}

/**
 * Whether a stop of these machines may fail passed requests of a name. The log of either host is enough to show that.
 *
 *     requests were lately passed on by                  the stop fails them
 *     a server in the answers                            yes: its log does not show where they go
 *     only other servers                                 no: their clients have an outdated address, as crawlers do
 *     no server whose log is read                        if the log of one of the machines shows them
 */
export function getsPassedRequests(state: State, service: string, machines: ReadonlySet<string>, answered: ReadonlySet<string>): boolean {
  const servers = reportedServers(state, service);
  const passing = servers.filter((each) => passesOn(each) && !machines.has(each.address));
  if (passing.length > 0) return passing.some(({ address }) => answered.has(address));
  return servers.some(({ address, servesPassed }) => servesPassed && machines.has(address));
}

/** For each address whose host has an agent with access logs, whether that agent reports now, and one of the logs shows requests. */
export type WatchedLogs = ReadonlyMap<string, boolean>;

/**
 * Whether passed requests would go unnoticed, because neither the log of an answered server nor that of the machines works. A server
 * without an agent is assumed to pass nothing on.
 */
export function mayGetPassedRequests(logs: WatchedLogs, machines: ReadonlySet<string>, answered: ReadonlySet<string>): boolean {
  const isUnwatched = (address: string): boolean => logs.get(address) === false && !machines.has(address);
  return [...answered].some(isUnwatched) && ![...machines].some((address) => logs.get(address));
}

/** Returns the share of the failures of an application that reach clients. */
const lostShareOf = (passed: PassedRequests | undefined): number => (passed ? passed.lost / (passed.lost + passed.served) : 1);

/**
 * Returns that share for the present failure of a server. If its check fails, only a web server that still responds can pass requests on,
 * and those from before the failure prove nothing.
 */
export function lostShareAt(state: State, { service, address, port }: Server): number {
  const { at = 0, failing = [] } = state.comparisons.get(service)?.errors ?? {};
  const { passed } = reportedServers(state, service).find((each) => each.address === address) ?? {};
  const pattern = failing.find((each) => each.address === address);
  const own = healthOf(state.health, service, address, port);
  if (own === undefined || isPassing(own)) return lostShareOf(passesOn({ passed }) ? passed : pattern?.passed);
  return passed !== undefined && (own.last.status ?? 0) >= 500 && at - passed.agoMs + roundingMs >= (own.lastOkAt ?? 0)
    ? lostShareOf(passed)
    : 1;
}

/** Whether the address fails, and no client notices that. */
export function passesAllOn(state: State, service: string, address: string): boolean {
  if (state.comparisons.get(service)?.errors === undefined) return false;
  const servers = [...serversOf(state.registry, service)].filter((server) => server.address === address);
  return servers.length > 0 && servers.every((server) => lostShareAt(state, server) === 0);
}
