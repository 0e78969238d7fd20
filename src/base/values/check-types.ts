/** The types of checks, and what settings, URLs and connections need to know about them. `inputs/health/checks/check-kinds.ts` has the check of each. */

/** What a check sends, in the order in which messages list the schemes. All but `other` have headers. */
export const checkProtocols = ['http', 'other', 'websocket', 'grpc'] as const;

interface CheckTraits {
  readonly protocol: (typeof checkProtocols)[number];
  readonly usesTls: boolean;
  /** Whether it is a `health_check.type` of servers, and of the backends of agents. */
  readonly forServers: boolean;
  /** As the scheme of a monitor's URL: the default port, or `required`; 0: the protocol has no ports. null: it is no scheme. */
  readonly monitorPort: number | 'required' | null;
}

export const checkTypes = {
  http: { protocol: 'http', usesTls: false, forServers: true, monitorPort: 80 },
  https: { protocol: 'http', usesTls: true, forServers: true, monitorPort: 443 },
  tcp: { protocol: 'other', usesTls: false, forServers: true, monitorPort: 'required' },
  tls: { protocol: 'other', usesTls: true, forServers: false, monitorPort: 443 },
  icmp: { protocol: 'other', usesTls: false, forServers: true, monitorPort: 0 },
  dns: { protocol: 'other', usesTls: false, forServers: true, monitorPort: 53 },
  mysql: { protocol: 'other', usesTls: false, forServers: true, monitorPort: null },
  grpc: { protocol: 'grpc', usesTls: false, forServers: true, monitorPort: 80 },
  grpcs: { protocol: 'grpc', usesTls: true, forServers: true, monitorPort: 443 },
  ws: { protocol: 'websocket', usesTls: false, forServers: false, monitorPort: 80 },
  wss: { protocol: 'websocket', usesTls: true, forServers: false, monitorPort: 443 },
  // TLS begins after a dialogue: `inputs/health/connection/starttls.ts`.
  smtp: { protocol: 'other', usesTls: true, forServers: false, monitorPort: 25 },
  imap: { protocol: 'other', usesTls: true, forServers: false, monitorPort: 143 },
  pop3: { protocol: 'other', usesTls: true, forServers: false, monitorPort: 110 },
  postgres: { protocol: 'other', usesTls: true, forServers: false, monitorPort: 5432 },
  // Only agents run these.
  warp: { protocol: 'other', usesTls: false, forServers: false, monitorPort: null },
  command: { protocol: 'other', usesTls: false, forServers: false, monitorPort: null },
} as const satisfies Record<string, CheckTraits>;

export type CheckType = keyof typeof checkTypes;
type TypeWith<Traits> = { [T in CheckType]: (typeof checkTypes)[T] extends Traits ? T : never }[CheckType];
export type HealthCheckType = TypeWith<{ forServers: true }>;
export type MonitorScheme = TypeWith<{ monitorPort: number | 'required' }>;

const all = Object.keys(checkTypes) as readonly CheckType[];
export const healthCheckTypes = all.filter((type): type is HealthCheckType => checkTypes[type].forServers);
export const monitorSchemes = all.filter((type): type is MonitorScheme => checkTypes[type].monitorPort !== null);

/** Whether a setting without effect is reported in a file, and rejected by `add`. Stored checks of other types may have such settings. */
export const isStrictCheckType = (type: unknown): boolean => type === 'icmp' || type === 'dns';

export const checkDefaults = { type: 'http', path: '/health', method: 'GET', failure: 3, success: 2 } as const;
