/** What earlier releases accepted. Old names always work, as hidden aliases. Each table maps current names to old ones. */
import { defaultEngineAddress } from '../values/engine-address.ts';

type Renamed = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** By command. */
export const oldFlags: Renamed = { explain: { '--selection': '--draw' } };

/** Defaults of flags by command, in the compatibility mode. `deploy` ignored `DOCKER_HOST`. */
export const oldFlagDefaults: Renamed = { deploy: { socket: defaultEngineAddress({}) } };

/** Query parameters by route. */
export const oldParameters: Renamed = { 'GET /services/:service/answers': { selection: 'draw' } };

/** By section of the configuration. */
export const oldSettings: Renamed = { guards: { min_healthy_servers: 'min_fit_servers' } };

/** Defaults of 2026-12-17 that were wider. They apply in the compatibility mode only. */
export const firstDefaults = {
  metricsAddress: ':9090',
  /** In addition to the current default. Loopback, link-local and metadata addresses are not part of such wide networks. */
  serverNetworks: ['0.0.0.0/0', '::/0'],
  waitForFirstCheck: false,
} as const;

/** The defaults of 2026-12-25, in its compatibility mode. */
export const secondDefaults = {
  concurrentChecks: 256,
  concurrentMonitorChecks: 2_500,
  addressFamilies: 'independent',
  useCoordinates: false,
  proxy: 'none',
  /** For a monitor with `cron`: a retry never starts after the next scheduled check. */
  noRetry: '366d',
} as const;
