/** Applies the tables of `compatibility/` to a configuration: old names of settings always, old defaults in the compatibility mode. */

import { compatibilityVariable, oldRelease } from '../../base/compatibility/mode.ts';
import { oldDefaults, oldSettings } from '../../base/compatibility/old-inputs.ts';
import { serverNetworks } from '../../commands/servers/server-networks.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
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
 * `written`: the file without defaults. The old release had no monitor nodes.
 */
export function withCompatibility(parsed: Configuration, written: object, environment: Environment): CompatibleConfiguration {
  const isOn = parsed.compatibility !== undefined || environment[compatibilityVariable] === oldRelease;
  if (!isOn || parsed.mode === 'monitor') return { configuration: parsed, warnings: [] };
  const configuration: Configuration = { ...parsed, compatibility: oldRelease };
  const warnings: string[] = [];
  const warn = (path: string, effect: string) =>
    warnings.push(`${path} has the default of release ${oldRelease}: ${effect}. Set it to limit that.`);
  if (parsed.metrics.enabled && (written as Partial<Configuration>).metrics?.address === undefined) {
    configuration.metrics = { ...parsed.metrics, address: oldDefaults.metricsAddress };
    warn('metrics.address', 'metrics are served on all addresses');
  }
  if (parsed.mode === 'overwatch' && parsed.overwatch.server_networks === undefined) {
    configuration.overwatch = { ...parsed.overwatch, server_networks: [...serverNetworks(parsed), ...oldDefaults.serverNetworks] };
    warn('overwatch.server_networks', 'the API and agents may add servers with public addresses');
  }
  const { gossip, validation } = parsed.overwatch;
  if (gossip !== undefined && validation.enabled && validation.wait_for_first_check === undefined) {
    configuration.overwatch = {
      ...configuration.overwatch,
      validation: { ...validation, wait_for_first_check: oldDefaults.waitForFirstCheck },
    };
    warn('overwatch.validation.wait_for_first_check', 'servers that agents add are answered before their first health check');
  }
  return { configuration, warnings };
}
