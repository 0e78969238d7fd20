/**
 * Rules for the configuration of an overwatch of the original. A server without `service` belongs to every domain of its region there;
 * here each server names its domain.
 */
import { unsignedAcknowledgment } from '../../../commands/settings/validate.ts';
import { routingAlgorithm } from '../../../events/settings/domains.ts';
import { type Edit, type MigrationRule, mapAt, mapsIn, type Settings } from './edit.ts';

export const overwatchRules: readonly MigrationRule[] = [
  serverServices,
  repeatedServers,
  repeatedCountries,
  latencySettings,
  zonesWithoutEffect,
  signing,
  keyPeers,
  gossip,
  agentTokens,
  geolocation,
  proxyHeaders,
  validation,
];

const textOf = (value: unknown) => String(value ?? '');
const nameOf = ({ name }: Settings) => textOf(name).toLowerCase().replace(/\.$/, '');

function* serverServices({ regions, domains }: Settings): Iterable<Edit> {
  for (const [regionIndex, region] of mapsIn(regions).entries()) {
    const [first, ...others] = mapsIn(domains)
      .filter(({ regions: of }) => Array.isArray(of) && of.includes(region.name))
      .map(nameOf);
    const servers = mapsIn(region.servers);
    let count = servers.length;
    for (const [index, server] of servers.entries()) {
      const path = ['regions', regionIndex, 'servers', index];
      if (server.service !== undefined) continue;
      if (first === undefined) yield { path, action: 'removed', reason: 'no name uses its region' };
      else yield { path: [...path, 'service'], action: 'set', value: first, reason: 'each server needs the name that it serves' };
      for (const service of others) {
        const reason = 'the server also belongs to this name of its region';
        yield { path: ['regions', regionIndex, 'servers', count], action: 'set', value: { ...server, service }, reason };
        count += 1;
      }
    }
  }
}

function* repeatedServers({ regions }: Settings): Iterable<Edit> {
  const seen = new Set<string>();
  for (const [regionIndex, region] of mapsIn(regions).entries()) {
    for (const [index, { service, address, dns_name: name, port = 80 }] of mapsIn(region.servers).entries()) {
      const key = `${textOf(service)} ${textOf(address ?? name)} ${textOf(port)}`;
      if (seen.has(key))
        yield { path: ['regions', regionIndex, 'servers', index], action: 'removed', reason: 'the server is listed twice' };
      seen.add(key);
    }
  }
}

/** In the original, the first region with the country or continent of a client decides. */
function* repeatedCountries({ regions }: Settings): Iterable<Edit> {
  for (const setting of ['countries', 'continents']) {
    const seen = new Set<string>();
    for (const [regionIndex, region] of mapsIn(regions).entries()) {
      const codes = region[setting];
      for (const [index, code] of (Array.isArray(codes) ? codes : []).entries()) {
        const key = textOf(code).toUpperCase();
        if (seen.has(key)) yield { path: ['regions', regionIndex, setting, index], action: 'removed', reason: 'an earlier region has it' };
        seen.add(key);
      }
    }
  }
}

/** The original never used these settings. */
function* latencySettings({ domains }: Settings): Iterable<Edit> {
  for (const [index, { routing_algorithm: algorithm, latency_config: settings }] of mapsIn(domains).entries()) {
    if (settings === undefined || routingAlgorithm.safeParse(algorithm).data === 'latency') continue;
    yield { path: ['domains', index, 'latency_config'], action: 'removed', reason: 'only the algorithm latency uses it' };
  }
}

/** The original answers for names outside `dns.zones` too. */
function* zonesWithoutEffect({ dns, domains }: Settings): Iterable<Edit> {
  const { zones } = mapAt(dns);
  if (!Array.isArray(zones) || zones.length === 0) return;
  const apexes = zones.map((zone) => (typeof zone === 'string' ? nameOf({ name: zone }) : nameOf(mapAt(zone))));
  const outside = mapsIn(domains)
    .map(nameOf)
    .find((name) => !apexes.some((apex) => name === apex || name.endsWith(`.${apex}`)));
  if (outside === undefined) return;
  const reason = `had no effect in the original, and ${outside} is in none of them; now each name is a zone`;
  yield { path: ['dns', 'zones'], action: 'removed', reason };
}

function* signing({ overwatch }: Settings): Iterable<Edit> {
  const { enabled, security_acknowledgment: acknowledged, algorithm } = mapAt(overwatch, 'dnssec');
  const path = ['overwatch', 'dnssec'];
  if (enabled === false && acknowledged !== unsignedAcknowledgment) {
    const reason =
      'to disable DNSSEC, the exact acknowledgment is needed. Signed answers change nothing until the parent zone has a DS record';
    yield { path: [...path, 'enabled'], action: 'removed', reason };
    if (acknowledged !== undefined)
      yield { path: [...path, 'security_acknowledgment'], action: 'removed', reason: 'not the exact sentence' };
  }
  if (algorithm !== undefined && !/^ECDSAP(?:256SHA256|384SHA384)$/.test(textOf(algorithm)))
    yield { path: [...path, 'algorithm'], action: 'removed', reason: 'only ECDSAP256SHA256 and ECDSAP384SHA384 are supported' };
}

/** Private keys are sent only to overwatches with a known certificate. */
function* keyPeers({ overwatch }: Settings): Iterable<Edit> {
  const { peers } = mapAt(overwatch, 'dnssec', 'key_sync');
  if (!Array.isArray(peers) || peers.every((peer) => mapAt(peer).fingerprint !== undefined)) return;
  const reason =
    'a peer needs the fingerprint that "opengslb dnssec identity" prints there. Add them before the parent zone gets a DS record';
  yield { path: ['overwatch', 'dnssec', 'key_sync'], action: 'lost', reason };
}

function* gossip({ overwatch }: Settings): Iterable<Edit> {
  const settings = mapAt(overwatch).gossip;
  if (settings === undefined) return;
  const { encryption_key: key, legacy_agents: agents } = mapAt(settings);
  if (key === undefined) yield { path: ['overwatch', 'gossip'], action: 'removed', reason: 'the original disables gossip without a key' };
  else if (agents === undefined) {
    const reason = 'accepts the agents of the original. Remove it when all are replaced, because they do not authenticate';
    yield { path: ['overwatch', 'gossip', 'legacy_agents'], action: 'set', value: 'accept', reason };
  }
}

/** The original does not use the tokens, so they may have any name there. */
function* agentTokens({ overwatch, domains }: Settings): Iterable<Edit> {
  if (mapAt(overwatch, 'gossip').encryption_key === undefined) return;
  const tokens = Object.keys(mapAt(overwatch, 'agent_tokens')).map((name) => nameOf({ name }));
  const without = mapsIn(domains)
    .map(nameOf)
    .filter((name) => !tokens.includes(name));
  if (without.length === 0) return;
  const reason = `new agents need a token for their name. There is none for ${without.slice(0, 10).join(', ')}`;
  yield { path: ['overwatch', 'agent_tokens'], action: 'check', reason };
}

function* geolocation({ overwatch, regions }: Settings): Iterable<Edit> {
  const names = mapsIn(regions).map(({ name }) => name);
  const { default_region: byDefault, custom_mappings: mappings } = mapAt(overwatch, 'geolocation');
  const path = ['overwatch', 'geolocation'];
  const reason = 'there is no region with this name';
  if (byDefault !== undefined && !names.includes(byDefault)) yield { path: [...path, 'default_region'], action: 'removed', reason };
  for (const [index, { region }] of mapsIn(mappings).entries()) {
    if (!names.includes(region)) yield { path: [...path, 'custom_mappings', index], action: 'removed', reason };
  }
}

function* proxyHeaders({ api }: Settings): Iterable<Edit> {
  const { trust_proxy_headers: trusted, tokens } = mapAt(api);
  if (trusted !== true || tokens !== undefined) return;
  const reason = 'requires api.tokens, because every client of the proxy could use the API otherwise';
  yield { path: ['api', 'trust_proxy_headers'], action: 'lost', reason };
}

/** There, health checks are disabled unless the file enables them, and always request `/`. */
function* validation({ overwatch }: Settings): Iterable<Edit> {
  const { enabled } = mapAt(overwatch, 'validation');
  if (enabled === false) return;
  const reason =
    enabled === true
      ? 'checks request health_check.path, /health by default; the original always requested /'
      : 'health checks now decide about answers. In the original they did not, without this setting';
  yield {
    path: ['overwatch', 'validation', 'enabled'],
    action: 'check',
    reason: `${reason}. Compare "opengslb status" before clients use this node`,
  };
}
