/**
 * The old check of a server counts until the new check has passed (ADR 60). Meanwhile both checks run, and a result is a success if
 * either check passes. Servers of one service and region are judged together if their checks changed in the same way.
 *
 *     what happens                                     the old check
 *     the check changes, and has passed at some time   is kept
 *     the check changes again                          stays the same
 *     the check changes back                           is dropped
 *     the new check passes on one of the servers       is dropped on all of these servers
 *     the change is forced, or checks are disabled     is dropped
 */

import { createHash } from 'node:crypto';
import { deleteNested } from '../../base/maps.ts';
import { renewStamp } from '../../base/memoize.ts';
import type { Mutable } from '../../base/mutable.ts';
import { isSame, sorted } from '../../base/plain-data.ts';
import type { EventOf } from '../../events/event.ts';
import type { PendingCheck } from '../../events/health/health.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { MutableState, PendingChecks } from '../state.ts';
import { type CheckSources, checkSourcesOf, domainCheckOf, isValidationEnabled, requestSettingsOf } from './check-settings.ts';
import { hasPassedHere, healthOf } from './health.ts';

type Backend = Pick<Server, 'service' | 'address' | 'port'>;

function provesChecks(active: ActiveConfiguration | undefined): active is ActiveConfiguration {
  return active !== undefined && isValidationEnabled(active);
}

export function pendingCheckOf(checks: PendingChecks, { service, address, port }: Backend): PendingCheck | undefined {
  return checks.get(service)?.get(endpointText(address, port));
}

export function* allPendingChecks(checks: PendingChecks): Generator<PendingCheck> {
  for (const ofService of checks.values()) yield* ofService.values();
}

/** After the configuration of these services has changed. */
export function noteChangedChecks(state: MutableState, before: ActiveConfiguration | undefined, services: readonly string[]): void {
  const { configuration: active } = state;
  if (!provesChecks(active)) state.pendingChecks.clear();
  if (!provesChecks(active) || before === undefined) return;
  const defaultsOf = ({ configuration, regions }: ActiveConfiguration, region: string) => {
    const { check_interval: interval, check_timeout: timeout } = configuration.overwatch.validation;
    return [interval, timeout, regions.get(region)?.health_check];
  };
  const isChanged = new Map<string, boolean>();
  const compare = checkComparer(active);
  for (const service of services) {
    const isDomainChanged =
      !isSame(domainCheckOf(before, service), domainCheckOf(active, service)) ||
      before.derived.has(service) !== active.derived.has(service);
    for (const server of serversOf(state.registry, service)) {
      const { region } = server;
      if (isDomainChanged || isChanged.getOrInsertComputed(region, () => !isSame(defaultsOf(before, region), defaultsOf(active, region))))
        noteChange(state, compare, server, checkSourcesOf(before, server));
    }
  }
}

/** After a server was updated. */
export function noteChangedServer(state: MutableState, before: Server, server: Server): void {
  const { configuration: active } = state;
  if (!provesChecks(active)) return;
  if (before.region !== server.region || before.host !== server.host || !isSame(before.healthCheck, server.healthCheck))
    noteChange(state, checkComparer(active), server, checkSourcesOf(active, before));
}

/** Returns `differenceOf` an old check of a server and its active one. */
type CompareCheck = (server: Server, old: CheckSources) => string | undefined;

/** Most servers of a region have the same checks, which are then compared once. */
function checkComparer(active: ActiveConfiguration): CompareCheck {
  const newest = new Map<string, { readonly inputs: readonly unknown[]; readonly difference: string | undefined }>();
  return (server, old) => {
    const inputs = [old, domainCheckOf(active, server.service), server.source, server.dnsName, server.host, server.healthCheck];
    const known = newest.get(server.region);
    if (known !== undefined && isSame(known.inputs, inputs)) return known.difference;
    const difference = differenceOf(
      requestSettingsOf(active, server, old),
      requestSettingsOf(active, server, checkSourcesOf(active, server)),
    );
    newest.set(server.region, { inputs, difference });
    return difference;
  };
}

function noteChange(state: MutableState, compare: CompareCheck, server: Server, previous: CheckSources): void {
  const { service, address, port, region } = server;
  const known = pendingCheckOf(state.pendingChecks, server);
  if (known === undefined && !hasPassedHere(healthOf(state.health, service, address, port))) return;
  const old = known?.old ?? previous;
  const difference = compare(server, old);
  if (difference === undefined) dropOldCheck(state.pendingChecks, server);
  if (difference === undefined || (difference === known?.difference && region === known.region)) return;
  const check = { service, address, port, region, old, difference, position: state.position, at: state.at, error: null };
  state.pendingChecks.getOrInsertComputed(service, () => new Map()).set(endpointText(address, port), check);
  renewStamp(state.pendingChecks);
}

/** A digest of the settings that differ, with their new values; undefined: none does. */
function differenceOf(old: object, now: object): string | undefined {
  const names = [...new Set([...Object.keys(old), ...Object.keys(now)])].sort();
  const changed = names.filter((name) => !isSame(Reflect.get(old, name), Reflect.get(now, name)));
  if (changed.length === 0) return undefined;
  const text = JSON.stringify(changed.map((name) => [name, sorted(Reflect.get(now, name))]));
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

export function dropOldCheck(checks: Mutable<PendingChecks>, { service, address, port }: Backend): void {
  if (deleteNested(checks, service, endpointText(address, port))) renewStamp(checks);
}

function dropOldChecks(checks: Mutable<PendingChecks>, service: string, isProven: (check: PendingCheck) => boolean): void {
  for (const check of checks.get(service)?.values() ?? []) if (isProven(check)) dropOldCheck(checks, check);
}

/** A result that arrives after the check has changed again proves nothing. */
export function evolveTried(checks: Mutable<PendingChecks>, { data }: EventOf<'check.tried'>): void {
  const { service, address, port, changedBy, error } = data;
  const check = pendingCheckOf(checks, data);
  if (check?.position !== changedBy) return;
  if (error !== null) checks.get(service)?.set(endpointText(address, port), { ...check, error });
  else dropOldChecks(checks, service, ({ region, difference }) => region === check.region && difference === check.difference);
}

export function evolveForced(checks: Mutable<PendingChecks>, { data }: EventOf<'check.forced'>): void {
  for (const service of data.services) dropOldChecks(checks, service, ({ region }) => region === data.region);
}
