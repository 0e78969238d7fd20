/** Applies the tables of `compatibility/` to a configuration: old names of settings always, old defaults in the compatibility mode. */

import {
  compatibilityVariable,
  firstRelease,
  fourthRelease,
  releaseIn,
  secondRelease,
  thirdRelease,
} from '../../base/compatibility/mode.ts';
import { firstDefaults, oldSettings, secondDefaults } from '../../base/compatibility/old-inputs.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { defaultEngineAddress } from '../../base/values/engine-address.ts';
import { domainName } from '../../base/values/scalars.ts';
import { serverNetworks } from '../../commands/servers/server-networks.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { isPush } from '../../events/settings/push-monitor.ts';
import { intervalMsOf } from '../../projections/monitors/schedule.ts';
import type { Environment } from './environment.ts';
import { formatLocation, type Report } from './problem.ts';
import { isEmpty, locationAt, type MapTree, plainValue } from './tree.ts';

/** The tree with current names only. Reports a setting that has both names with different values. */
export function withCurrentNames(tree: MapTree, report: Report): MapTree {
  const sections = new Map(tree.entries);
  for (const [key, renamed] of Object.entries(oldSettings)) {
    const section = sections.get(key);
    if (section?.value.kind !== 'map') continue;
    const entries = new Map(section.value.entries);
    for (const [name, oldName] of Object.entries(renamed)) {
      const [current, old] = [entries.get(name), entries.get(oldName)];
      if (old === undefined) continue;
      entries.delete(oldName);
      if (current === undefined || isEmpty(current.value)) entries.set(name, old);
      // As text, because the value of a variable has no type yet.
      else if (!isEmpty(old.value) && String(plainValue(old.value)) !== String(plainValue(current.value))) {
        const message = `is the old name of ${name}, which has another value at ${formatLocation(locationAt(tree, [key, name]))}`;
        report({ ...locationAt(tree, [key, oldName]), path: `${key}.${oldName}`, message, remedy: `keep only ${name}` });
      }
    }
    sections.set(key, { ...section, value: { ...section.value, entries } });
  }
  return { ...tree, entries: sections };
}

export interface CompatibleConfiguration {
  readonly configuration: Configuration;
  /** One for each old default, because these open the node wider than the current ones. */
  readonly warnings: readonly string[];
}

/**
 * Turns the mode on if the variable is set, and fills in old defaults. These are stored like written values, so a replay needs no old rule.
 * `written`: the file without defaults. The setting takes precedence over the variable.
 */
export function withCompatibility(
  parsed: Configuration,
  written: Partial<Configuration>,
  environment: Environment,
): CompatibleConfiguration {
  const release = parsed.compatibility ?? releaseIn(environment);
  if (release === fourthRelease && parsed.mode === 'overwatch')
    return { configuration: { ...parsed, compatibility: release }, warnings: [] };
  if (release === thirdRelease || release === fourthRelease) return withoutMode(parsed);
  if (release === secondRelease) return { configuration: withSecondDefaults(parsed, written), warnings: [] };
  // The first release had no monitor nodes.
  if (release === undefined || parsed.mode === 'monitor') return { configuration: parsed, warnings: [] };
  return withFirstDefaults(parsed, written);
}

/** A node does not store a mode that has no effect on it, because a `join` of 0.2.0 or 0.3.0 would copy and reject it. */
function withoutMode({ compatibility, ...configuration }: Configuration): CompatibleConfiguration {
  const nodes = compatibility === thirdRelease ? 'a node' : 'an agent or a monitor node';
  const warning = `compatibility: ${compatibility} has no effect on ${nodes}. Set ${compatibilityVariable} for the scripts of that release instead.`;
  return { configuration, warnings: compatibility === undefined ? [] : [warning] };
}

function withFirstDefaults(parsed: Configuration, written: Partial<Configuration>): CompatibleConfiguration {
  const configuration: Configuration = { ...parsed, compatibility: firstRelease };
  const warnings: string[] = [];
  const warn = (path: string, effect: string) =>
    warnings.push(`${path} has the default of release ${firstRelease}: ${effect}. Set it to limit that.`);
  if (parsed.metrics.enabled && written.metrics?.address === undefined) {
    configuration.metrics = { ...parsed.metrics, address: firstDefaults.metricsAddress };
    warn('metrics.address', 'metrics are served on all addresses');
  }
  if (parsed.mode === 'overwatch' && parsed.overwatch.server_networks === undefined) {
    configuration.overwatch = { ...parsed.overwatch, server_networks: [...serverNetworks(parsed), ...firstDefaults.serverNetworks] };
    warn('overwatch.server_networks', 'the API and agents may add servers with public addresses');
  }
  const { gossip, validation } = parsed.overwatch;
  if (gossip !== undefined && validation.enabled && validation.wait_for_first_check === undefined) {
    configuration.overwatch = {
      ...configuration.overwatch,
      validation: { ...validation, wait_for_first_check: firstDefaults.waitForFirstCheck },
    };
    warn('overwatch.validation.wait_for_first_check', 'servers that agents add are answered before their first health check');
  }
  return { configuration, warnings };
}

function withSecondDefaults(parsed: Configuration, written: Partial<Configuration>): Configuration {
  const { mode, overwatch, dns, agent, monitor, webhooks } = parsed;
  const configuration: Configuration = { ...parsed, compatibility: secondRelease };
  if (monitor !== undefined) {
    const max_concurrent = written.monitor?.max_concurrent === undefined ? secondDefaults.concurrentMonitorChecks : monitor.max_concurrent;
    configuration.monitor = { ...monitor, max_concurrent, monitors: monitor.monitors.map(withSecondMonitorDefaults) };
    configuration.webhooks = webhooks.map(withoutProxy);
  }
  if (mode !== 'monitor' && written.overwatch?.validation?.max_concurrent === undefined)
    configuration.overwatch = { ...overwatch, validation: { ...overwatch.validation, max_concurrent: secondDefaults.concurrentChecks } };
  if (mode === 'overwatch') {
    configuration.dns = { address_families: secondDefaults.addressFamilies, ...dns };
    const geolocation = { use_coordinates: secondDefaults.useCoordinates, ...overwatch.geolocation };
    configuration.overwatch = { ...configuration.overwatch, geolocation };
  }
  if (agent?.docker !== undefined && written.agent?.docker?.socket === undefined)
    configuration.agent = { ...agent, docker: { ...agent.docker, socket: defaultEngineAddress({}) } };
  return configuration;
}

/** That release had no retries and no proxies, and verified the certificate for the host of the URL. */
export function withSecondMonitorDefaults(monitor: MonitorSettings): MonitorSettings {
  if (isPush(monitor)) return monitor;
  const retry_interval = monitor.cron === undefined ? `${intervalMsOf(monitor)}ms` : secondDefaults.noRetry;
  const hasHost = Object.keys(monitor.headers).some((name) => name.toLowerCase() === 'host');
  const host = /^(?:https?|wss|grpcs):/i.test(monitor.url) && URL.canParse(monitor.url) ? new URL(monitor.url).hostname : '';
  const serverName = hasHost && canonicalAddress(host) === undefined ? domainName.safeParse(host).data : undefined;
  return withoutProxy({ retry_interval, ...(serverName !== undefined && { server_name: serverName }), ...monitor });
}

/** `no_proxy` is a later setting, and requires a proxy. */
function withoutProxy<T extends Pick<MonitorSettings, 'url' | 'no_proxy'>>(connection: T): T {
  const followsVariables = /^(?:http|ws|grpc)s?:/i.test(connection.url) && connection.no_proxy === undefined;
  return followsVariables ? { proxy: secondDefaults.proxy, ...connection } : connection;
}
