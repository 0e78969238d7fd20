/** What plain failover reads from a file. The defaults are those of `docs/configuration.md`, and are not imported from the product. */
import { durationMs } from '../../src/base/values/duration.ts';

interface Server {
  readonly address: string;
  readonly port: number;
}

type ListedServer = Server & { readonly service: string };

/** The settings that the set-ups use, as a person writes them. */
export interface WrittenFile {
  readonly dns: { readonly zones: readonly string[]; readonly return_last_healthy?: boolean };
  readonly regions: readonly { readonly name: string; readonly servers: readonly ListedServer[] }[];
  readonly domains: readonly {
    readonly name: string;
    readonly regions: readonly string[];
    readonly ttl?: number;
    readonly routing_algorithm?: string;
    readonly answers?: string;
    readonly failback?: string;
    readonly health_check?: Partial<Readonly<Record<'type' | 'path' | 'host' | 'interval' | 'timeout', string>>>;
  }[];
}

export interface PlainCheck {
  readonly type: string;
  readonly path: string;
  /** Undefined: the check asks by address. */
  readonly host: string | undefined;
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

export interface PlainName {
  readonly service: string;
  /** With failover, an earlier server is preferred. */
  readonly servers: readonly Server[];
  readonly check: PlainCheck;
  readonly ttlSeconds: number;
  readonly selects: 'in turn' | 'all' | 'first' | 'first, without failback';
  readonly returnsLastHealthy: boolean;
}

export const failureThreshold = 3;
export const successThreshold = 2;

function selectionOf({ routing_algorithm: algorithm, answers, failback }: WrittenFile['domains'][number]): PlainName['selects'] {
  if (algorithm === 'failover') return failback === 'manual' ? 'first, without failback' : 'first';
  return answers === 'all' ? 'all' : 'in turn';
}

/** `ofAgents`: plain failover has no agents, so it treats their backends as servers of the file. */
export function plainNamesOf({ dns, regions, domains }: WrittenFile, ofAgents: readonly ListedServer[] = []): readonly PlainName[] {
  return domains.map((domain) => {
    const { type = 'http', path = '/health', host, interval = '30s', timeout = '5s' } = domain.health_check ?? {};
    const listed = domain.regions.flatMap((name) => regions.find((region) => region.name === name)?.servers ?? []);
    return {
      service: domain.name,
      servers: [...listed, ...ofAgents].filter(({ service }) => service === domain.name),
      check: { type, path, host, intervalMs: durationMs(interval), timeoutMs: durationMs(timeout) },
      ttlSeconds: domain.ttl ?? 60,
      selects: selectionOf(domain),
      returnsLastHealthy: dns.return_last_healthy === true,
    };
  });
}

/** The longest time until the checks have noticed a failure, and no resolver has the former answer. */
export const failoverMs = ({ check, ttlSeconds }: PlainName): number =>
  failureThreshold * check.intervalMs + check.timeoutMs + 1_000 * ttlSeconds;
