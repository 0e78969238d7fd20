/** The two hosts of the README as a scenario: each runs the site and an overwatch, and the parent zone has two nameservers. */
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import type { GuaranteeId } from '../../src/simulation/judge/laws.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';

export const service = 'www.example.com';
export const [primary, standby] = ['10.0.1.1', '10.0.2.1'];
const hosts = [{ address: primary }, { address: standby }];
export const spread = { routing_algorithm: 'round-robin' };

export interface Incident {
  readonly scenario: object;
  /** Default: failover. */
  readonly domain?: object;
  /** Further settings of the two regions. */
  readonly regions?: readonly object[];
}

export function optionsOf({ scenario, domain, regions = [] }: Incident) {
  const check = { interval: '5s', timeout: '2s', path: '/health' };
  const configuration = configurationSchema.parse({
    dns: { zones: ['example.com'], return_last_healthy: true },
    regions: [primary, standby].map((address, index) => ({
      name: `site-${index + 1}`,
      health_check: check,
      servers: [{ service, address }],
      ...regions[index],
    })),
    domains: [{ name: service, regions: ['site-1', 'site-2'], ttl: 10, routing_algorithm: 'failover', ...domain }],
  });
  const whole = schema.parse({ installation: 'init', hosts, delegation: { provider_keys: 0 }, ...scenario });
  return { scenario: whole, configuration, seed: 1, commandLine: runCommandLine };
}

export const play = (incident: Incident, options: object = {}) => simulate({ ...optionsOf(incident), ...options });

export const lostRequests = ({ clients: [{ failed, unresolved }] }): number => failed + unresolved;

interface UnseenFailure extends Incident {
  /** Those that the judge must apply. */
  readonly guarantees: readonly GuaranteeId[];
  /** The requests that clients lose if each overwatch trusts only its own checks. */
  readonly lostAlone: number;
}

/** The failures that an overwatch cannot see by its own checks. */
export const unseenFailures: Readonly<Record<string, UnseenFailure>> = {
  'a firewall closes the site of the primary': {
    guarantees: ['closed-host-leaves', 'closed-host-is-reported'],
    lostAlone: 560,
    scenario: { duration: '3m', steps: [{ at: '50s', block: { from: `${primary}:80` } }] },
  },
  'the primary boots, and its site starts later': {
    guarantees: [],
    lostAlone: 145,
    scenario: {
      duration: '150s',
      steps: [
        { at: '50s', for: '50s', power_cut: 'ow-1' },
        { at: '50s', for: '80s', down: primary },
      ],
    },
  },
  'the hosts are cut off from each other, and then the site of the primary fails': {
    guarantees: ['cut-off-host-is-answered'],
    lostAlone: 520,
    scenario: {
      duration: '4m',
      steps: [
        { at: '60s', partition: ['ow-1', 'ow-2'] },
        { at: '100s', down: primary },
      ],
    },
  },
  'the uplink of one host loses 30 %': {
    guarantees: [],
    lostAlone: 111,
    domain: spread,
    scenario: { duration: '5m', steps: [{ at: '60s', lossy_link: { from: 'ow-1', share: '30%' } }] },
  },
  'both hosts are behind NAT, and one site fails': {
    guarantees: ['failed-server-leaves'],
    lostAlone: 880,
    scenario: { duration: '3m', hosts: hosts.map((host) => ({ ...host, nat: true })), steps: [{ at: '70s', down: standby }] },
  },
};

export const joinDuringHold: Incident = {
  domain: spread,
  scenario: {
    duration: '3m',
    steps: [
      { at: '20s', for: '70s', failing: { server: standby, share: '50%' } },
      { at: '100s', joins: 'ow-2' },
    ],
  },
};
