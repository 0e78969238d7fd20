/**
 * A check asks for what clients ask for, so that a dead site does not pass behind the default site of its web server. Nobody has written
 * that request, and a working site may redirect it or lack its path. So the *plain* request, which is the check as written, can count
 * instead (ADR 60). `inputs/health/name-checks.ts` runs both.
 *
 *     an HTTP or gRPC check                                  by name              plain
 *     has a Host header, or `host: none`                     -                    as written
 *     has the `host` or `dns_name` of its server             -                    as written
 *     has the `host` of its name or region                   that, with the port  that, without the port
 *     is one of a wildcard, or a part at another address     -                    the address
 *     any other                                              the name and port    the address
 *
 * A pass by name only shows that the request is right for this site. Some proxies give 503 to a name that visitors never use.
 *
 *     by name             plain    the server
 *     passes              -        is healthy
 *     a status below 500  passes   is healthy. If its region has ever passed by name, it has a *lapse*, and a sibling that passes is better
 *     any other failure   passes   has failed if any server of the name has ever passed by name. Otherwise it is healthy, with a warning
 *     fails               fails    has failed
 */

import { setList } from '../../base/maps.ts';
import { checkTypes } from '../../base/values/check-types.ts';
import type { EventOf } from '../../events/event.ts';
import type { Lapse, NameCheck } from '../../events/health/health.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import type { Endpoint } from '../servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../servers/registry.ts';
import type { MutableState, NameChecks, State } from '../state.ts';
import { checkSettingsOf, isValidationEnabled, type RequestSettings } from './check-settings.ts';

function sendsHost({ type, headers }: RequestSettings): boolean {
  return checkTypes[type].protocol !== 'other' && !Object.keys(headers).some((name) => name.toLowerCase() === 'host');
}

/** Gives the name to each request that has no host. Returns the same object if there is none. */
export function withName(check: RequestSettings, service: string, whole = check): RequestSettings {
  const { parts, host, asksAddress, address } = check;
  if (service.startsWith('*')) return check;
  if (parts === undefined) {
    const isNamed = host === undefined && !asksAddress && address === whole.address && sendsHost(check);
    return isNamed ? { ...check, host: service, hostWithPort: true, hostIsName: true } : check;
  }
  const checks = parts.checks.map((part) => withName(part, service, whole));
  return checks.every((part, index) => part === parts.checks[index]) ? check : { ...check, parts: { ...parts, checks } };
}

/** The hosts of the requests that have a plain form too. */
export function triedHostsOf(check: RequestSettings, serverPort: number): readonly string[] {
  const { parts, host, hostWithPort, hostIsName, type, port = serverPort } = check;
  if (parts !== undefined) return [...new Set(parts.checks.flatMap((part) => triedHostsOf(part, port)))];
  const addsPort = hostWithPort && port !== (checkTypes[type].usesTls ? 443 : 80) && sendsHost(check);
  return host !== undefined && (hostIsName || addsPort) ? [host] : [];
}

export function nameCheckOf(checks: NameChecks, server: Pick<Server, 'service' | 'region'>, host: string): NameCheck | undefined {
  return checks.get(server.service)?.find((check) => check.region === server.region && check.host === host);
}

/** Whether the check with this host has ever passed on a server of the name, in any region. */
export function hasPassedByName(checks: NameChecks, service: string, host: string): boolean {
  return checks.get(service)?.some((check) => check.host === host && check.error === null) === true;
}

const isAt = (one: Endpoint, other: Endpoint): boolean => one.address === other.address && one.port === other.port;

export function lapseIn(check: NameCheck | undefined, server: Endpoint): Lapse | undefined {
  return check?.lapses?.find((lapse) => isAt(lapse, server));
}

/** Returns the lapse of the server, with the host that it is about. */
export function lapseOf({ nameChecks }: Pick<State, 'nameChecks'>, server: Server): (Lapse & Pick<NameCheck, 'host'>) | undefined {
  for (const check of nameChecks.get(server.service) ?? []) {
    const lapse = lapseIn(check, server);
    if (lapse !== undefined) return { ...lapse, host: check.host };
  }
  return undefined;
}

export function hasLapses({ nameChecks }: Pick<State, 'nameChecks'>, service: string): boolean {
  return nameChecks.get(service)?.some(({ lapses }) => lapses !== undefined) === true;
}

function runsOn({ region, host }: NameCheck, active: ActiveConfiguration, server: Server): boolean {
  return server.region === region && triedHostsOf(withName(checkSettingsOf(active, server), server.service), server.port).includes(host);
}

/** The check by name that fails while the plain request counts for this server. */
export function failingNameCheckOf({ nameChecks, configuration: active }: State, server: Server): NameCheck | undefined {
  return active && nameChecks.get(server.service)?.find((check) => check.error !== null && runsOn(check, active, server));
}

/** Whether the check by name runs on this server, has passed in its region, and has no lapse there. */
export function passesByName(state: State, server: Server): boolean {
  const { nameChecks, configuration: active } = state;
  const own = (active && nameChecks.get(server.service)?.filter((check) => runsOn(check, active, server))) ?? [];
  return own.length > 0 && own.every((check) => check.error === null && lapseIn(check, server) === undefined);
}

export function failingNameChecks({ nameChecks }: State): readonly NameCheck[] {
  return [...nameChecks.values()].flat().filter(({ error }) => error !== null);
}

function withLapses({ lapses: _before, ...check }: NameCheck, lapses: Lapse[]): NameCheck {
  return lapses.length === 0 ? check : { ...check, lapses };
}

/** A region that has passed stays so, and only its servers get further results. Returns the services whose servers may rank differently. */
export function evolveNameChecks(state: MutableState, { data, at }: EventOf<'name_check.tried'>): readonly string[] {
  const { region, error, server } = data;
  return data.services.filter((service) => {
    const host = data.host ?? service;
    const known = nameCheckOf(state.nameChecks, { service, region }, host);
    if ((known?.error === null) !== (server !== undefined)) return false;
    const hadLapses = hasLapses(state, service);
    const check = known?.error === null ? known : { service, region, host, error, at: known?.at ?? at };
    const lapses = check.lapses?.filter((lapse) => server === undefined || !isAt(lapse, server)) ?? [];
    if (server !== undefined && error !== null) lapses.push({ ...server, error, at: lapseIn(known, server)?.at ?? at });
    const others = state.nameChecks.get(service)?.filter((each) => each !== known) ?? [];
    state.nameChecks.set(service, [...others, withLapses(check, lapses)]);
    forgetNameChecks(state, service);
    return hadLapses || hasLapses(state, service);
  });
}

/** Call it after a name or its servers have changed. A pass outlasts the servers, because a deployment may replace them all. */
export function forgetNameChecks({ nameChecks, configuration: active, registry }: MutableState, service: string): void {
  const known = nameChecks.get(service);
  if (known === undefined || active === undefined) return;
  const isRunning = (check: NameCheck): boolean => {
    for (const server of isValidationEnabled(active) ? serversOf(registry, service) : []) if (runsOn(check, active, server)) return true;
    return false;
  };
  const withRunningLapses = (check: NameCheck): NameCheck => {
    const lasts = ({ address, port }: Lapse): boolean => {
      const server = isValidationEnabled(active) ? serverOf(registry, service, address, port) : undefined;
      return server !== undefined && runsOn(check, active, server);
    };
    return check.lapses === undefined ? check : withLapses(check, check.lapses.filter(lasts));
  };
  const kept = active.domains.has(service) ? known.filter((check) => check.error === null || isRunning(check)) : [];
  setList(nameChecks, service, kept.map(withRunningLapses));
}
