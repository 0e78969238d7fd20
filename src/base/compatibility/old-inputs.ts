/** What release 2026-12-17 accepted. Old names always work, as hidden aliases. Each table maps current names to old ones. */

type Renamed = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** By command. */
export const oldFlags: Renamed = { explain: { '--selection': '--draw' } };

/** Query parameters by route. */
export const oldParameters: Renamed = { 'GET /services/:service/answers': { selection: 'draw' } };

/** By section of the configuration. */
export const oldSettings: Renamed = { guards: { min_healthy_servers: 'min_fit_servers' } };

/** Defaults that were wider. They apply in the compatibility mode only. */
export const oldDefaults = {
  metricsAddress: ':9090',
  /** In addition to the current default. Loopback, link-local and metadata addresses are not part of such wide networks. */
  serverNetworks: ['0.0.0.0/0', '::/0'],
  waitForFirstCheck: false,
} as const;
