/**
 * The settings that decide what an overwatch serves: its zones, names and checks. The guards protect them, so a start may keep some
 * of them from the last accepted file. All other settings are the node's own, and always come from the file, as its secrets do.
 */
import { valueAt } from '../../../base/plain-data.ts';
import { configurationProblems } from '../../../commands/settings/validate.ts';
import { type Configuration, configuration as configurationSchema } from '../../../events/settings/configuration.ts';
import { withFileDefaults } from '../../../events/settings/file-defaults.ts';
import { configurationDigest } from '../../../projections/configuration/configuration.ts';
import { validPart } from '../valid-part.ts';

/** The served settings beside regions, names, zones and tokens, each with the paths that change together. */
export const servedSettings: Readonly<Record<string, readonly string[]>> = {
  guards: ['guards'],
  'dns.address_families': ['dns.address_families'],
  'overwatch.server_networks': ['overwatch.server_networks', 'overwatch.public_servers'],
  'overwatch.validation': ['overwatch.validation'],
  'overwatch.dnssec.enabled': ['overwatch.dnssec.enabled', 'overwatch.dnssec.security_acknowledgment'],
  'overwatch.geolocation': ['overwatch.geolocation.default_region', 'overwatch.geolocation.custom_mappings'],
};

/** `own` with the served settings of `served`. A token that `own` lacks stays, because its agents would lose their servers. */
export function combined(own: Configuration, served: Configuration): Configuration {
  const { regions, domains, guards, dns } = served;
  const { server_networks, public_servers, agent_tokens, validation, dnssec, geolocation } = served.overwatch;
  const { overwatch } = own;
  const { vantage_points, max_concurrent } = overwatch.validation;
  return {
    ...own,
    regions,
    domains,
    guards,
    dns: { ...own.dns, zones: dns.zones, address_families: dns.address_families },
    overwatch: {
      ...overwatch,
      server_networks,
      public_servers,
      agent_tokens: { ...agent_tokens, ...overwatch.agent_tokens },
      validation: { ...validation, vantage_points, max_concurrent },
      dnssec: { ...overwatch.dnssec, enabled: dnssec.enabled, security_acknowledgment: dnssec.security_acknowledgment },
      geolocation: { ...overwatch.geolocation, default_region: geolocation.default_region, custom_mappings: geolocation.custom_mappings },
    },
  };
}

/** Identifies what a file serves. A new address, log level or token does not change what `OPENGSLB_FORCE` names. */
export function servedId(file: Configuration): string {
  const defaults = configurationSchema.parse({});
  const tokens = Object.fromEntries(Object.keys(file.overwatch.agent_tokens).map((name) => [name, { token: '' }]));
  const overwatch = { ...file.overwatch, agent_tokens: tokens as Configuration['overwatch']['agent_tokens'] };
  return configurationDigest(combined(defaults, { ...file, overwatch })).slice(0, 12);
}

/**
 * Returns the file with the served settings of `served`. An own setting of the file may refer to a name or region that only the file has.
 * Such a setting is left out, because an inconsistent configuration would reject every later command.
 */
export function withServedSettings(file: Configuration, served: Configuration): Configuration {
  const whole = withFileDefaults(combined(file, served));
  const consistent = configurationSchema.superRefine((configuration, context) => {
    const errors = configurationProblems(combined(configuration, whole)).filter(({ severity }) => severity === 'error');
    const counts = Map.groupBy(errors, ({ path }) => path.slice(0, -1).join());
    for (const { path, message } of errors) {
      const list = valueAt(configuration, path.slice(0, -1));
      const leavesOthers = Array.isArray(list) && list.length > (counts.get(path.slice(0, -1).join())?.length ?? 0);
      // The whole entry of a list goes with its last name: a publisher that only lost its `names` would publish all names.
      const length = leavesOthers ? path.length : path.findIndex((step) => typeof step === 'number') + 1 || path.length;
      context.addIssue({ code: 'custom', path: path.slice(0, length), message });
    }
  });
  const own = validPart(consistent, { ...whole, regions: [], domains: [] })?.value;
  return own === undefined ? whole : withFileDefaults(combined(own, whole));
}
