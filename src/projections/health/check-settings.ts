/**
 * The check settings of a server. The first source that sets a value applies: the server, its domain, its region,
 * `overwatch.validation`, the defaults below. Servers that are not in the configuration receive no secrets from it,
 * unless `overwatch.validation.send_secrets_to` allows it: otherwise any client that can register a server could read
 * them, and so could the owner of a DNS name.
 *
 *     server                   check                 inherited secrets      its own secrets
 *     any, secrets go to all   any                   sent                   sent
 *     by address               any                   sent                   sent
 *     by DNS name              TLS with verify_tls   sent                   sent
 *     by DNS name              any other             -                      -
 *     of the API               any                   those of commands      sent
 *     of an agent              any                   -                      sent
 */

import { defined } from '../../base/plain-data.ts';
import { type CheckType, checkDefaults, checkTypes } from '../../base/values/check-types.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { DnsQuestion } from '../../base/values/monitor-url.ts';
import { isSharedHeader } from '../../base/values/shared-headers.ts';
import type { ConditionSettings } from '../../events/settings/conditions.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Connection } from '../../events/settings/connection.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import type { Server } from '../servers/registry.ts';
import { traitsOf } from '../servers/traits.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { type AnyCheck, inheritedCheck, neededParts, partListOf, partsOf } from './check-parts.ts';
import type { Thresholds } from './hysteresis.ts';

/** Settings without a default: left out where nothing is configured. */
export interface ConnectionSettings {
  readonly serverName?: string;
  readonly minTlsVersion?: NonNullable<HealthCheck['min_tls_version']>;
  readonly caPath?: string;
  readonly systemCa?: boolean;
  readonly clientCertPath?: string;
  readonly clientKeyPath?: string;
  /** A URL, or `environment`. */
  readonly proxy?: string;
  readonly noProxy?: readonly string[];
  readonly addressFamily?: NonNullable<Connection['address_family']>;
  readonly proxyProtocol?: NonNullable<HealthCheck['proxy_protocol']>;
  readonly grpcService?: string;
  readonly mysqlUser?: string;
  readonly question?: DnsQuestion;
}

/** Several checks that have one result. */
export interface Parts<Check> {
  /** The number that must succeed. */
  readonly needed: number;
  readonly checks: readonly Check[];
}

export interface CheckSettings extends RequestSettings {
  readonly intervalMs: number;
}

/** Conditions on a response besides its status; see `inputs/health/checks/conditions.ts`. */
export interface Conditions {
  readonly expectedBody?: string;
  readonly expectedJson?: Readonly<Record<string, string>>;
  readonly conditions?: readonly string[];
}

export function conditionsIn(settings: ConditionSettings): Conditions {
  return defined({ expectedBody: settings.expected_body, expectedJson: settings.expected_json, conditions: settings.conditions });
}

export interface RequestSettings extends ConnectionSettings, Conditions {
  readonly type: CheckType;
  /** Left out: a single check. Otherwise these run instead. */
  readonly parts?: Parts<RequestSettings>;
  /** Of a part: its name in errors, and its port, if that is not the server's. */
  readonly name?: string;
  readonly port?: number;
  /** Only on agents. `command` is the program and its arguments. */
  readonly command?: readonly string[];
  readonly warpContainer?: string;
  readonly traceUrl?: string;
  /** Address that is checked; left out: that of the server. */
  readonly address?: string;
  readonly timeoutMs: number;
  /** The settings below apply to http and https. */
  readonly path: string;
  /** Host header and TLS server name; undefined: the address (with the port, if it is not the default of the scheme). */
  readonly host?: string;
  /** Whether the Host header adds the checked port to `host`. */
  readonly hostWithPort?: true;
  /** Whether `host` is the name of the server, which no setting has: `name-checks.ts`. */
  readonly hostIsName?: true;
  /** Set by `host: none`. */
  readonly asksAddress?: true;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Inclusive ranges of HTTP statuses that count as success. */
  readonly expectedStatus: readonly (readonly [from: number, to: number])[];
  readonly verifyTls: boolean;
}

/** The timeout where none is configured, unless the interval is shorter. */
const defaultTimeoutMs = 5_000;

/** Whether this node runs health checks at all. */
export function isValidationEnabled(active: ActiveConfiguration | undefined): boolean {
  return active?.configuration.overwatch.validation.enabled ?? false;
}

/** Whether a server that an agent adds needs a successful check before it is answered. */
export function waitsForFirstCheck(active: ActiveConfiguration | undefined): boolean {
  return isValidationEnabled(active) && active?.configuration.overwatch.validation.wait_for_first_check !== false;
}

export type CheckTables = Pick<ActiveConfiguration, 'domains' | 'regions'>;
type PlacedServer = Pick<CheckedServer, 'service' | 'region' | 'healthCheck'>;

export function domainCheckOf(tables: CheckTables | undefined, service: string): HealthCheck | undefined {
  return tables?.domains.get(service)?.health_check;
}

/** The settings that a server inherits: those of its domain, and the others of its region. */
export function outerCheckOf(tables: CheckTables | undefined, { service, region }: Pick<Server, 'service' | 'region'>): HealthCheck {
  const ofRegion = tables?.regions.get(region)?.health_check ?? {};
  const ofDomain = domainCheckOf(tables, service);
  return ofDomain === undefined ? ofRegion : (inheritedCheck(ofRegion, ofDomain) as HealthCheck);
}

/** The same for a configuration without lookup tables. */
export function outerChecksIn({ domains }: Pick<Configuration, 'domains'>): (ofRegion: HealthCheck, service: string) => AnyCheck {
  const checks = new Map(domains.filter((each) => each.health_check !== undefined).map((each) => [each.name, each.health_check]));
  return (ofRegion, service) => (checks.has(service) ? inheritedCheck(ofRegion, checks.get(service)) : ofRegion);
}

export function thresholdsOf(active: ActiveConfiguration | undefined, server: PlacedServer): Thresholds {
  const own = server.healthCheck;
  const outer = outerCheckOf(active, server);
  const all = active?.configuration.overwatch.validation;
  return {
    failure: own?.failure_threshold ?? outer.failure_threshold ?? all?.failure_threshold ?? checkDefaults.failure,
    success: own?.success_threshold ?? outer.success_threshold ?? all?.success_threshold ?? checkDefaults.success,
  };
}

/** A takeover cannot be taken back with `failback: manual`, so a restart of the primary must not cause one. */
export const manualPrimaryMs = 20_000;

/** The thresholds with the times that `hysteresis.ts` needs for a failed check. */
export function failureThresholdsOf(active: ActiveConfiguration | undefined, server: Server): Thresholds {
  const retries = active && retrySettingsOf(active, server, checkIntervalMsOf({ configuration: active }, server));
  if (retries === undefined) return thresholdsOf(active, server);
  return hasOnePrimary(active?.domains.get(server.service)) ? { ...retries.thresholds, unbrokenMs: manualPrimaryMs } : retries.thresholds;
}

/** A scheduled check may be recorded a little earlier in its interval than the first one was. */
const jitterMsMax = 1_000;

/** What runs checks before their scheduled time; see `inputs/health/scheduling/retries-and-rechecks.ts`. */
export interface RetrySettings {
  /** Undefined: no retries. */
  readonly intervalMs: number | undefined;
  readonly thresholds: Thresholds;
  readonly region: string;
  /** Undefined: no rechecks of the region. */
  readonly regionFailures: number | undefined;
}

/** Undefined: all checks run at their scheduled time. `checkIntervalMs`: a retry interval that is not shorter has no effect. */
export function retrySettingsOf(
  active: ActiveConfiguration | undefined,
  server: PlacedServer,
  checkIntervalMs: number,
): RetrySettings | undefined {
  const { region, healthCheck: own } = server;
  const all = active?.configuration.overwatch.validation;
  const interval = own?.retry_interval ?? outerCheckOf(active, server).retry_interval ?? all?.retry_interval;
  const intervalMs = interval !== undefined && durationMs(interval) < checkIntervalMs ? durationMs(interval) : undefined;
  const regionFailures = all?.recheck_region_after;
  if (intervalMs === undefined && regionFailures === undefined) return undefined;
  const thresholds = thresholdsOf(active, server);
  const briefMs = (thresholds.failure - 1) * checkIntervalMs - Math.min(jitterMsMax, checkIntervalMs / 10);
  return { intervalMs, thresholds: { ...thresholds, briefMs }, region, regionFailures };
}

export type CheckTimes = Pick<CheckSettings, 'intervalMs' | 'timeoutMs'>;

export function checkTimesOf(validation: Configuration['overwatch']['validation'], check: AnyCheck): CheckTimes {
  const intervalMs = durationMs(check.interval ?? validation.check_interval);
  const timeout = check.timeout ?? validation.check_timeout;
  return { intervalMs, timeoutMs: timeout === undefined ? Math.min(defaultTimeoutMs, intervalMs) : durationMs(timeout) };
}

export const keptConnectionMs = 60_000;

/** With `keep_connections`, so many checks in a row may reuse a connection. A POST may not, because a lost request is sent again. */
export function reusesMaxOf(
  { type, method, headers = {} }: { readonly type?: unknown; readonly method?: unknown; readonly headers?: object | undefined },
  intervalMs: number,
): number {
  const canKeep = type === 'https' && method !== 'POST' && !Object.keys(headers).some((name) => name.toLowerCase() === 'connection');
  return canKeep ? Math.max(0, Math.floor(keptConnectionMs / intervalMs) - 1) : 0;
}

export interface CheckedServer extends Pick<Server, 'service' | 'source' | 'region' | 'host'>, Partial<Pick<Server, 'dnsName'>> {
  readonly healthCheck: AnyCheck | undefined;
}

/** The settings from which the check of a server is computed. */
export interface CheckSources<Own extends AnyCheck = HealthCheck> {
  /** With the settings of the domain. Checkpoints store the field under this name. */
  readonly ofRegion: HealthCheck;
  readonly own?: Own | undefined;
  readonly host?: string | undefined;
  readonly timeoutMs: number;
}

export function checkSourcesOf<Own extends AnyCheck>(
  active: ActiveConfiguration,
  server: Pick<Server, 'service' | 'region' | 'host' | 'source'> & { readonly healthCheck: Own | undefined },
): CheckSources<Own> {
  const { service, host, healthCheck: stated } = server;
  const ofRegion = outerCheckOf(active, server);
  const lacksPath = traitsOf(server).mayLackApplication && stated !== undefined && stated.type !== 'tcp' && stated.path === undefined;
  const own = lacksPath ? { ...clusterDefaults(active, service, ofRegion), ...stated } : stated;
  const { timeoutMs } = checkTimesOf(active.configuration.overwatch.validation, { ...ofRegion, ...own });
  return { ofRegion, ...(own !== undefined && { own }), ...(host !== undefined && { host }), timeoutMs };
}

/**
 * For a load balancer whose cluster states no health path. Many applications respond with 401 or 404 to `/`, and to the path of a region or
 * a wildcard, which was not written for them. So only a response that a proxy makes for a dead application fails, unless the name has a path.
 */
function clusterDefaults(active: ActiveConfiguration, service: string, outer: HealthCheck): HealthCheck {
  const hasOwnPath = domainCheckOf(active, service)?.path !== undefined && !active.derived.has(service);
  return {
    ...(outer.path === undefined && { path: '/' }),
    ...(outer.expected_status === undefined && !hasOwnPath && { expected_status: ['200-499'] }),
  };
}

export function checkSettingsOf(active: ActiveConfiguration, server: CheckedServer): CheckSettings {
  const sources = checkSourcesOf(active, server);
  return { intervalMs: intervalMsOf(active, sources), ...requestSettingsOf(active, server, sources) };
}

function intervalMsOf({ configuration }: ActiveConfiguration, { ofRegion, own }: ReturnType<typeof checkSourcesOf>): number {
  return checkTimesOf(configuration.overwatch.validation, { ...ofRegion, ...own }).intervalMs;
}

/** The active rules for secrets apply, also to the sources of an earlier configuration. */
export function requestSettingsOf(active: ActiveConfiguration, server: CheckedServer, sources: CheckSources<AnyCheck>): RequestSettings {
  const { ofRegion, own, timeoutMs } = sources;
  const region = getsSecrets(active, server) ? ofRegion : withoutSecrets(ofRegion, server.source === 'api');
  const all = { ...inheritedCheck(region, own), host: own?.host ?? sources.host ?? region.host ?? server.dnsName };
  const settingsOf = (check: AnyCheck): RequestSettings => {
    const isTrusted = server.dnsName === undefined || mayNamesGetSecrets(active.configuration, check);
    const request = requestSettings(isTrusted ? check : withoutSecrets(check), timeoutMs);
    const single: RequestSettings = getsPort(request.host, ofRegion) ? { ...request, hostWithPort: true } : request;
    const checks = partsOf(check).map((part) => settingsOf(part.check));
    return checks.length === 0 ? single : { ...single, parts: { needed: neededParts(check), checks } };
  };
  return settingsOf(all);
}

/** The `host` of a single server stays as it is, because the port behind a load balancer often differs from that of the clients. */
function getsPort(host: string | undefined, outer: HealthCheck): boolean {
  return host !== undefined && host === outer.host && !host.includes(':');
}

function requestSettings(check: AnyCheck, timeoutMs: number): RequestSettings {
  return {
    type: check.type ?? checkDefaults.type,
    timeoutMs,
    path: check.path ?? checkDefaults.path,
    method: check.method ?? checkDefaults.method,
    headers: check.headers ?? {},
    expectedStatus: (check.expected_status ?? ['200-299']).map(statusRange),
    ...conditionsIn(check),
    verifyTls: check.verify_tls ?? true,
    ...connectionSettingsOf(check),
    ...(check.host === 'none' ? { asksAddress: true } : defined({ host: check.host })),
    ...defined({
      name: check.name,
      port: check.port,
      command: check.command,
      warpContainer: check.warp_container,
      traceUrl: check.trace_url,
      address: check.address,
      proxyProtocol: check.proxy_protocol,
      grpcService: check.grpc_service,
      mysqlUser: check.mysql_user,
      question: questionOf(check),
    }),
  };
}

function questionOf({
  type: kind,
  query_name: name,
  query_type: type = 'A',
  expected_records: answers = [],
}: AnyCheck): DnsQuestion | undefined {
  return kind === 'dns' && name !== undefined ? { name, type, answers } : undefined;
}

export function connectionSettingsOf(connection: Connection): ConnectionSettings {
  return defined({
    serverName: connection.server_name,
    minTlsVersion: connection.min_tls_version,
    caPath: connection.ca_path,
    systemCa: connection.system_ca,
    clientCertPath: connection.client_cert_path,
    clientKeyPath: connection.client_key_path,
    proxy: connection.proxy === 'none' ? undefined : connection.proxy,
    noProxy: connection.no_proxy,
    addressFamily: connection.address_family,
  });
}

function getsSecrets({ configuration }: ActiveConfiguration, { source }: CheckedServer): boolean {
  return source === 'static' || configuration.overwatch.validation.send_secrets_to === 'all';
}

/** Whether the addresses of DNS names receive the secrets of this check: a certificate proves that the address belongs to the host. */
export function mayNamesGetSecrets({ overwatch }: Pick<Configuration, 'overwatch'>, { type, verify_tls: verifyTls = true }: AnyCheck) {
  return overwatch.validation.send_secrets_to === 'all' || (verifyTls && checkTypes[type ?? checkDefaults.type].usesTls);
}

/** All other headers may contain secrets. */
export const publicHeader = /^(?:host|user-agent|accept(?:-.*)?)$/i;

/** The settings that servers outside the configuration do not receive. */
export function secretSettings({ headers = {}, client_cert_path: certificate }: AnyCheck): readonly (keyof HealthCheck)[] {
  const hasSecretHeader = Object.keys(headers).some((name) => !publicHeader.test(name));
  return [...(hasSecretHeader ? (['headers'] as const) : []), ...(certificate !== undefined ? (['client_cert_path'] as const) : [])];
}

/** Removes all other headers, the path parameters that are stored as digests, and the client certificate. `keepsShared`: the headers of commands stay. */
function withoutSecrets(all: AnyCheck, keepsShared = false): AnyCheck {
  const list = partListOf(all);
  const { headers = {}, path, client_cert_path: _certificate, client_key_path: _key, ...check } = all;
  const [route, ...query] = path?.split('?') ?? [];
  const parameters = query
    .join('?')
    .split('&')
    .filter((parameter) => parameter !== '' && !parameter.includes('hmac-sha256:'));
  return {
    ...check,
    ...(list !== undefined && { [list]: all[list]?.map((part) => withoutSecrets(part)) }),
    ...(route !== undefined && { path: parameters.length === 0 ? route : `${route}?${parameters.join('&')}` }),
    ...(all.headers !== undefined && {
      headers: Object.fromEntries(
        Object.entries(headers).filter(([name, value]) => publicHeader.test(name) || (keepsShared && isSharedHeader(value))),
      ),
    }),
  };
}

export function statusRange(status: number | string): readonly [number, number] {
  if (typeof status === 'number') return [status, status];
  const [from, to] = status.split('-');
  return [Number(from), Number(to)];
}

export function checkIntervalMsOf({ configuration }: { readonly configuration: ActiveConfiguration | undefined }, server: Server): number {
  const active = configuration as ActiveConfiguration;
  return intervalMsOf(active, checkSourcesOf(active, server));
}
