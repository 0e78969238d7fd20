/** Lists the health checks of an overwatch: every server of every service, with the active settings. */

import { isDeepStrictEqual } from 'node:util';
import { type ActiveConfiguration, differInRecordsOnly } from '../../../projections/configuration/configuration.ts';
import {
  checkSettingsOf,
  domainCheckOf,
  isValidationEnabled,
  type RequestSettings,
  retrySettingsOf,
} from '../../../projections/health/check-settings.ts';
import { withName } from '../../../projections/health/name-checks.ts';
import { type Server, type ServersOfService, serversOf } from '../../../projections/servers/registry.ts';
import { replacedPrimariesOf } from '../../../projections/servers/replaced-servers.ts';
import type { State } from '../../../projections/state.ts';
import { digestInPath } from '../../secrets/check-paths.ts';
import { targetOf } from '../checks/combined-check.ts';
import type { ScheduledCheck } from '../shared-checks.ts';
import { withResumptions } from '../tls-resumption.ts';
import { withoutLostProxy } from './bypassed-proxies.ts';
import { oldCheckAdder } from './old-checks.ts';
import { withoutLostSecrets, withPlainSecrets } from './plain-secrets.ts';

/**
 * `secrets` maps the keyed digests of a configuration to their values: checks send headers and paths as the file contains them,
 * while events contain digests. An unchanged server keeps its object, so that schedules can be compared by identity.
 */
export function validationTargets(state: State, secrets: () => ReadonlyMap<string, string>): () => readonly ScheduledCheck[] {
  let cache: KnownTargets = noTargets(undefined, undefined);
  let inputs: readonly unknown[] = [];
  const withOldChecks = oldCheckAdder(state);
  return () => {
    const { configuration: active, registry } = state;
    if (active === undefined || !isValidationEnabled(active)) return [];
    const values = secrets();
    if (active !== inputs[0] || values !== inputs[1]) cache = stillValid(cache, active, values, state);
    inputs = [active, values];
    const asWritten = targetBuilder(active, values);
    const build = (server: Server): ScheduledCheck => withoutLostProxy(asWritten(server));
    const targets: ScheduledCheck[] = [];
    for (const [service, servers] of registry) {
      if (!active.domains.has(service)) continue;
      // A `Map` of servers keeps unchanged ones; a short list is replaced as a whole when one changes.
      if (servers instanceof Map) for (const server of servers.values()) targets.push(ofServer(cache, server, build));
      else targets.push(...ofList(cache, service, servers, () => Array.from(serversOf(registry, service), build)));
    }
    for (const service of state.replacedServers.keys())
      for (const server of replacedPrimariesOf(state, service)) targets.push(ofServer(cache, server, build));
    return withOldChecks(targets, values);
  };
}

interface KnownTargets {
  /** Besides the server and its domain, all that a check depends on. */
  readonly sources: unknown;
  readonly active: ActiveConfiguration | undefined;
  readonly byServer: WeakMap<Server, ScheduledCheck>;
  readonly byService: Map<string, { readonly list: ServersOfService; readonly targets: readonly ScheduledCheck[] }>;
}

function noTargets(sources: unknown, active: ActiveConfiguration | undefined): KnownTargets {
  return { sources, active, byServer: new WeakMap(), byService: new Map() };
}

/** A change of a domain changes only the checks of its own servers. */
function stillValid(known: KnownTargets, active: ActiveConfiguration, secrets: ReadonlyMap<string, string>, state: State): KnownTargets {
  const ofRegions = Array.from(active.regions, ([name, region]) => [name, region.health_check]);
  const sources = [active.configuration.overwatch.validation, ofRegions, secrets];
  if (!isDeepStrictEqual(sources, known.sources)) return noTargets(sources, active);
  for (const service of known.byService.keys()) if (!active.domains.has(service)) known.byService.delete(service);
  for (const { name, health_check: check } of differInRecordsOnly(known.active, active) ? [] : active.domains.values()) {
    const isSameKind = known.active?.domains.has(name) && known.active.derived.has(name) === active.derived.has(name);
    if (isSameKind && isDeepStrictEqual(check, domainCheckOf(known.active, name))) continue;
    known.byService.delete(name);
    for (const server of [...serversOf(state.registry, name), ...replacedPrimariesOf(state, name)]) known.byServer.delete(server);
  }
  return { ...known, active };
}

function ofServer({ byServer }: KnownTargets, server: Server, build: (server: Server) => ScheduledCheck): ScheduledCheck {
  return byServer.getOrInsertComputed(server, () => build(server));
}

function ofList(
  { byService }: KnownTargets,
  service: string,
  list: ServersOfService,
  build: () => readonly ScheduledCheck[],
): readonly ScheduledCheck[] {
  const before = byService.get(service);
  if (before?.list === list) return before.targets;
  const targets = build().map((target) => before?.targets.find((other) => isDeepStrictEqual(other, target)) ?? target);
  byService.set(service, { list, targets });
  return targets;
}

/** With the region and the domain, all that the settings of a server depend on. */
const settingFields = ['source', 'host', 'healthCheck', 'dnsName'] as const;

type ServerToCheck = Pick<Server, 'service' | 'address' | 'port' | 'region' | (typeof settingFields)[number]>;

/** The servers of a region mostly have the same settings, which are then computed and stored once. */
export function targetBuilder(
  active: ActiveConfiguration,
  secrets: ReadonlyMap<string, string>,
): (server: ServerToCheck) => ScheduledCheck {
  const known = new Map<string, { readonly server: ServerToCheck; readonly settings: TargetSettings }>();
  return (server) => {
    const before = known.get(server.region);
    const isSame =
      before !== undefined &&
      settingFields.every((field) => before.server[field] === server[field]) &&
      domainCheckOf(active, before.server.service) === domainCheckOf(active, server.service);
    const settings = isSame ? before.settings : settingsOf(active, server, secrets);
    if (!isSame) known.set(server.region, { server, settings });
    const { service, address, port } = server;
    const { intervalMs, retries, check } = settings;
    const resumes = active.configuration.overwatch.validation.tls_resumption === true;
    const target = targetOf(withName(check, service), server, (single) => (resumes ? withResumptions(single, intervalMs) : single));
    return { service, address, port, intervalMs, retries, check: target };
  };
}

interface TargetSettings extends Pick<ScheduledCheck, 'intervalMs' | 'retries'> {
  readonly check: RequestSettings;
}

/** A request for the digest of a lost path would fail, so the default check of clusters applies until the agent reports the path again. */
const withoutPath = { path: '/', expectedStatus: [[200, 499]] } as const;

function settingsOf(active: ActiveConfiguration, server: ServerToCheck, secrets: ReadonlyMap<string, string>): TargetSettings {
  const { intervalMs, ...check } = checkSettingsOf(active, server);
  const plain = withPlainSecrets(check, secrets);
  const isPathLost = server.source === 'agent' && digestInPath(plain.path) !== undefined;
  return {
    intervalMs,
    retries: retrySettingsOf(active, server, intervalMs),
    check: isPathLost ? { ...plain, ...withoutPath } : withoutLostSecrets(plain),
  };
}
