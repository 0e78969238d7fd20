/**
 * A check asks for what clients ask for, so that a dead site does not pass behind the default site of its web server. Nobody has written
 * that request, and a working site may redirect it or lack its path. So the *plain* request counts until the check by name has passed on
 * one server of the name and region (ADR 60). `inputs/health/name-checks.ts` runs both.
 *
 *     an HTTP or gRPC check                                  by name              plain
 *     has a Host header, or `host: none`                     -                    as written
 *     has the `host` or `dns_name` of its server             -                    as written
 *     has the `host` of its name or region                   that, with the port  that, without the port
 *     is one of a wildcard, or a part at another address     -                    the address
 *     any other                                              the name and port    the address
 */

import { setList } from '../../base/maps.ts';
import { checkTypes } from '../../base/values/check-types.ts';
import type { EventOf } from '../../events/event.ts';
import type { NameCheck } from '../../events/health/health.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { isManualPrimary } from '../servers/replaced-servers.ts';
import type { MutableState, NameChecks, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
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

function runsOn({ region, host }: NameCheck, active: ActiveConfiguration, server: Server): boolean {
  return server.region === region && triedHostsOf(withName(checkSettingsOf(active, server), server.service), server.port).includes(host);
}

/** The check by name that fails while the plain request counts for this server. */
export function failingNameCheckOf({ nameChecks, configuration: active }: State, server: Server): NameCheck | undefined {
  return active && nameChecks.get(server.service)?.find((check) => check.error !== null && runsOn(check, active, server));
}

export function failingNameChecks({ nameChecks }: State): readonly NameCheck[] {
  return [...nameChecks.values()].flat().filter(({ error }) => error !== null);
}

/**
 * Whether a pass on this server counts for its region. A takeover cannot be taken back with `failback: manual`, so the pass of a standby
 * must not make a primary fail whose site redirects the check.
 */
export function vouchesForRegion(state: State, server: Server): boolean {
  if (!hasOnePrimary(state.configuration?.domains.get(server.service)) || isManualPrimary(state, server)) return true;
  const primaries = [...serversOf(state.registry, server.service)].filter((each) => isManualPrimary(state, each));
  return primaries.length > 0 && primaries.every(({ region }) => region !== server.region);
}

/** A pass is final, so a site that dies later fails its check. No answer changes before the next result of that check. */
export function evolveNameChecks(state: MutableState, { data, at }: EventOf<'name_check.tried'>): readonly string[] {
  const { region, error } = data;
  for (const service of data.services) {
    const host = data.host ?? service;
    const known = nameCheckOf(state.nameChecks, { service, region }, host);
    if (known?.error === null) continue;
    const others = state.nameChecks.get(service)?.filter((check) => check !== known) ?? [];
    state.nameChecks.set(service, [...others, { service, region, host, error, at: known?.at ?? at }]);
    forgetNameChecks(state, service);
  }
  return [];
}

/** Call it after a name or its servers have changed. A pass outlasts the servers, because a deployment may replace them all. */
export function forgetNameChecks({ nameChecks, configuration: active, registry }: MutableState, service: string): void {
  const known = nameChecks.get(service);
  if (known === undefined || active === undefined) return;
  const isRunning = (check: NameCheck): boolean => {
    for (const server of isValidationEnabled(active) ? serversOf(registry, service) : []) if (runsOn(check, active, server)) return true;
    return false;
  };
  const kept = active.domains.has(service) ? known.filter((check) => check.error === null || isRunning(check)) : [];
  setList(nameChecks, service, kept);
}
