/**
 * The layouts of release 5d6005b that release 075815ea changed without a new version. Logs and exports with either layout exist under the
 * same version number, so the content of an event decides which one it has. Values that were added are written out here: a later change
 * of a default must not change stored events. `test/releases` prevents further cases.
 */
import type { EarlierLayout } from './define-event.ts';

type Data = Readonly<Record<string, unknown>>;

interface StoredConfiguration extends Data {
  readonly overwatch: Data;
  readonly dns: Data;
  readonly domains: readonly Data[];
  readonly guards: Data;
}

/**
 * Omits the section `agent`, which an overwatch does not use and whose limits are narrower now. Later settings are kept: an event that was
 * saved in the compatibility mode has them beside the old name.
 */
function upcastConfiguration({ agent: _unused, overwatch, dns, domains, guards, ...others }: StoredConfiguration): Data {
  const { min_fit_servers: minimum, ...otherGuards } = guards;
  return {
    publishers: { cloudflare: [], dns_update: [] },
    webhooks: [],
    ...others,
    overwatch: { lease: { ttl: '15s' }, ...overwatch },
    dns: { cookies: {}, rate_limit: { mode: 'report', network_responses_per_second: 10_000, responses_per_second: 200 }, ...dns },
    domains: domains.map((domain) => ({ failover_between: 'servers', ...domain })),
    guards: { max_shift: 1, ...otherGuards, min_healthy_servers: minimum },
  };
}

interface Applied extends Data {
  readonly configuration: StoredConfiguration;
}

const upcastApplied = (applied: Applied): Data => ({ ...applied, configuration: upcastConfiguration(applied.configuration) });

export const firstConfigurationApplied: EarlierLayout = {
  v: 1,
  matches: ({ configuration }) => (configuration as Partial<StoredConfiguration> | null)?.guards?.min_fit_servers !== undefined,
  upcast: upcastApplied,
};

export const firstHeartbeatReceived: EarlierLayout = {
  v: 1,
  names: { heartbeats: 'beats' },
  matches: (data) => 'beats' in data,
  upcast: (data: Data) => data,
};

interface Backend {
  readonly service: string;
  readonly address: string;
}

interface StoredCheckpoint extends Data {
  readonly configuration: Applied | null;
  readonly registry: readonly Backend[];
  readonly health: readonly { readonly status: string; readonly last: Backend & { readonly ok: boolean }; readonly lastPosition: number }[];
  readonly failoverStates: readonly Data[];
}

const healthStatuses: Data = { up: 'healthy', down: 'unhealthy' };

function upcastCheckpoint(checkpoint: StoredCheckpoint): Data {
  const { configuration, registry, health, failoverStates } = checkpoint;
  const reachOf = (isIpv6: boolean) => {
    const isOfFamily = ({ address }: Backend) => address.includes(':') === isIpv6;
    const successes = health.filter(({ last }) => last.ok && isOfFamily(last));
    return {
      services: new Set(registry.filter(isOfFamily).map(({ service }) => service)).size,
      lastSuccess: successes.reduce((newest, { lastPosition }) => Math.max(newest, lastPosition), 0),
    };
  };
  return {
    ...checkpoint,
    configuration: configuration && upcastApplied(configuration),
    health: health.map((backend) => ({ ...backend, status: healthStatuses[backend.status] })),
    failoverStates: failoverStates.map(({ lastFit, holder, ...others }) => ({ ...others, lastHealthy: lastFit, primary: holder })),
    reach: { A: reachOf(false), AAAA: reachOf(true) },
  };
}

export const firstCheckpoint: EarlierLayout = {
  v: 2,
  names: { executedCommands: 'requests', failoverStates: 'standings', weightReductions: 'bleeds', reach: null },
  matches: (data) => 'requests' in data,
  upcast: upcastCheckpoint,
};

/** Releases 5d6005b and 075815ea have the same version, and their checkpoints contain none. */
export const mayBeFirstRelease = (version: string | undefined): boolean => version === undefined || version === '0.1.0';

/** The text of an answer in the digests of `node.attested`, which had another word for the selection of weighted answers. */
export const firstAnswerText = (text: string): string => text.replaceAll(' random ', ' chance ');
