/** The configurations of the overwatch and the agents of the latency demo. Intervals are short, so that a minute is enough to learn. */
import { joinHostPort } from '../../base/values/host-port.ts';
import { agentText, gossipOf, overwatchText } from '../configurations.ts';
import type { DemoSecrets } from '../machines.ts';
import { service } from '../machines.ts';
import { addressAt, type Site } from './delaying-router.ts';
import { databaseNames } from './location-databases.ts';
import { centre, hosts, places, regions } from './places.ts';

const families = [4, 6] as const;

/** With the default of 1 %, the few clients of the demo would need minutes to reach every region. */
export const explorationPercent = 5;

export const apiOrigin = 'http://127.0.0.1:8080';
export const agentNameOf = ({ name }: Site): string => `web-${name}`;
export const siteServersOf = (region: Site): readonly string[] => families.map((family) => addressAt(region, family, hosts.server));

function regionSettings(region: (typeof regions)[number]) {
  const { name, coordinates } = region;
  const countries = places.filter(({ mappedTo }) => mappedTo === name).map(({ country }) => country);
  return { name, coordinates, countries, servers: siteServersOf(region).map((address) => ({ service, address, port: 80 })) };
}

const gossipAddressOf = (site: Site) => `${addressAt(site, 4, hosts.server)}:7946`;

/** Countries assign clients until their latency is known: here, to the wrong region. */
export function centreOverwatchText(secrets: DemoSecrets): string {
  const addresses = Object.fromEntries(regions.map((region) => [agentNameOf(region), siteServersOf(region)]));
  const overwatch = {
    agent_tokens: { [service]: { token: secrets.token, addresses } },
    gossip: gossipOf(gossipAddressOf(centre), secrets),
    validation: { check_interval: '1s', check_timeout: '5s' },
    geolocation: databaseNames,
    latency_learning: { exploration_percent: explorationPercent },
  };
  return overwatchText('overwatch', overwatch, {
    dns: { listen_address: siteServersOf(centre).map((address) => joinHostPort(address, 53)) },
    api: { enabled: true, address: new URL(apiOrigin).host },
    regions: regions.map(regionSettings),
    domains: [{ name: service, regions: regions.map(({ name }) => name), routing_algorithm: 'learned_latency', ttl: 2 }],
  });
}

export function regionAgentText(region: Site, secrets: DemoSecrets): string {
  return agentText({ name: agentNameOf(region), region: region.name }, secrets, {
    backends: siteServersOf(region).map((address) => ({ service, address, port: 80, health_check: { type: 'http', path: '/health' } })),
    gossip: { ...gossipOf(gossipAddressOf(region), secrets), overwatch_nodes: [gossipAddressOf(centre)] },
    latency_learning: { enabled: true, poll_interval: '200ms', min_connection_age: '0s', min_samples: 1, report_interval: '1s' },
  });
}
