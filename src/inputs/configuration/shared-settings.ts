/**
 * The part of a configuration that an overwatch receives when it joins: all that decides answers, because shared changes fit only the same
 * file. Settings of the inviter's host or site stay behind, and each that was written is named in a note.
 */

import { isSame } from '../../base/plain-data.ts';
import { hostOf } from '../../base/values/host-port.ts';
import { isLoopback } from '../../commands/settings/listen-host.ts';
import { domainSettings, regionSettings } from '../../events/configuration/runtime-changes.ts';
import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import { withFileDefaults } from '../../events/settings/file-defaults.ts';
import { withoutLocalKeys } from '../../projections/configuration/configuration.ts';

type Settings = Record<string, unknown>;

export interface SharedSettings {
  /** As in a file, without defaults. A secret is `${file:CREDENTIALS/NAME}`. */
  readonly settings: Settings;
  /** By NAME. */
  readonly secrets: Record<string, string>;
  readonly notes: string[];
  readonly apiNetworks: string[];
}

/** What the joiner replaces by its own folder. It cannot occur otherwise, because `${` in a text is escaped. */
export const credentialsReference = `\${file:CREDENTIALS/`;

/** The NAME of the token or TSIG secret of a zone that stays at its provider. */
export const providerTokenFile = 'provider.token';

/** `join` writes its own. */
const replaced: ReadonlySet<string> = new Set([
  'dns.listen_address',
  'api.enabled',
  'api.address',
  'api.tls',
  'api.allowed_networks',
  'overwatch.identity.node_id',
  'overwatch.data_dir',
  'overwatch.peers',
  'overwatch.peer_address',
  'overwatch.nameserver_address',
  'overwatch.second_nameserver_address',
  'overwatch.dnssec.bootstrap',
  'overwatch.dnssec.key_sync.listen_address',
  'overwatch.dnssec.key_sync.peers',
  'overwatch.gossip.bind_address',
  'overwatch.gossip.advertise_address',
]);

/** They belong to a host or a site, or give access to more than peers share. */
const ofHost: ReadonlySet<string> = new Set([
  'agent',
  'monitor',
  'webhooks',
  'postgres',
  'etcd',
  'tailscale',
  'publishers',
  'publishers.traefik',
  'metrics',
  'log.max_bytes',
  'log.changes_max_bytes',
  'dns.dnstap',
  'dns.nsid',
  'dns.workers',
  'api.tokens',
  'api.trust_proxy_headers',
  'overwatch.identity.region',
  'overwatch.lease',
  'overwatch.leader',
  'overwatch.status_page',
  'overwatch.validation.vantage_points',
  'overwatch.validation.keep_connections',
]);

const { regions: _required, ...domainDefaults } = domainSettings.parse({ regions: ['any'] });
/** Of each element of a list, or of a section that is absent by default. */
const innerDefaults: Readonly<Record<string, object>> = {
  'domains.*': domainDefaults,
  'regions.*': { ...regionSettings.parse({}), servers: [] },
  'regions.*.servers.*': { port: 80, weight: 100 },
  'dns.zones.*': { nameservers: [], records: [] },
  'overwatch.gossip': { legacy_agents: 'refuse' },
};

function isAsJoinWrites({ api, metrics }: Configuration, path: string): boolean {
  if (path === 'metrics') return isLoopback(hostOf(metrics.address));
  return path === 'api.tokens' && api.tokens.every(({ name }) => name === 'admin');
}

function networksOfOtherHosts({ api }: Configuration): string[] {
  const own = hostOf(api.address);
  return api.allowed_networks.filter((network) => !['127.0.0.0/8', '::1/128', `${own}/32`, `${own}/128`].includes(network));
}

/** `file`: with digests in place of secrets, which `plaintextOf` resolves. */
export function sharedSettings(file: Configuration, plaintextOf: (digest: string) => string): SharedSettings {
  const secrets: Record<string, string> = {};
  const names = new Map<string, string>();
  const omitted: string[] = [];
  const files = new Set<string>();

  function textOf(text: string, path: string): string {
    if (path.endsWith('_path') && text !== 'builtin') files.add(`${text} (${path.split('.').at(-1)})`);
    return text
      .replaceAll('${', () => '$${')
      .replace(/hmac-sha256:[0-9a-f]{64}/g, (digest) => {
        const name = path.startsWith('publishers.')
          ? providerTokenFile
          : names.getOrInsertComputed(digest, () =>
              path === 'overwatch.gossip.encryption_key' ? 'gossip.key' : `secret-${names.size + 1}`,
            );
        secrets[name] = plaintextOf(digest);
        return `${credentialsReference}${name}}`;
      });
  }

  function copy(value: unknown, path: string, defaults: unknown = innerDefaults[path]): unknown {
    if (typeof value === 'string') return textOf(value, path);
    if (Array.isArray(value)) return value.map((element) => copy(element, `${path}.*`));
    if (typeof value !== 'object' || value === null) return value;
    const entries = Object.entries(value).flatMap(([key, inner]) => {
      const innerPath = path === '' ? key : `${path}.${key}`;
      const byDefault = Object.hasOwn(Object(defaults), key) ? Reflect.get(Object(defaults), key) : undefined;
      const isDefault = inner === undefined || isSame(inner, byDefault);
      const isOfHost = ofHost.has(innerPath) && !(innerPath === 'publishers' && file.overwatch.zone_at_provider === true);
      if (isOfHost && !isDefault && !isAsJoinWrites(file, innerPath)) omitted.push(innerPath);
      if (isOfHost || replaced.has(innerPath) || isDefault) return [];
      const copied = copy(inner, innerPath, byDefault);
      return byDefault !== undefined && !Array.isArray(copied) && JSON.stringify(copied) === '{}' ? [] : [[key, copied]];
    });
    return Object.fromEntries(entries);
  }

  const settings = copy(withoutLocalKeys(file), '', withFileDefaults(configurationSchema.parse({}))) as Settings;
  const notes = [
    ...(omitted.length === 0
      ? []
      : [`these settings of the inviter were not copied; add those that this node needs: ${omitted.join(', ')}`]),
    ...Array.from(files, (path) => `the configuration needs the file ${path}; copy it from the inviter`),
  ];
  return { settings, secrets, notes, apiNetworks: networksOfOtherHosts(file) };
}
