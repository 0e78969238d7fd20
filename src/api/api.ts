/**
 * The REST API under `/api/v1`. Each request is authorized, validated against its schema, and handled by a route that
 * reads the state or sends a command to the engine. Responses are validated too, and every error has the body defined
 * in `errors.ts`. Rules about services and servers are in the engine.
 */

import { type FastifyReply, fastify } from 'fastify';
import { serializerCompiler, validatorCompiler, type ZodTypeProvider } from 'fastify-type-provider-zod';
import type { OldRelease } from '../compatibility/mode.ts';
import type { Reload } from '../configuration/reload.ts';
import type { KeySync } from '../dns/dnssec/key-sync/key-sync.ts';
import type { Keys } from '../dns/dnssec/keys/keys.ts';
import type { Engine } from '../engine/engine.ts';
import { openSnapshotFolder } from '../engine/snapshots.ts';
import { formatTime } from '../events/format-time.ts';
import { createGeography, type Geography } from '../geography/geography.ts';
import type { HealthChecker } from '../health/health-checker.ts';
import { nearestSnapshot } from '../history/nearest-snapshot.ts';
import { openHistory, type SnapshotPlace } from '../history/open-history.ts';
import type { EventLog } from '../log/log.ts';
import { clusterRoutes } from '../nodes/features/agents/cluster-routes.ts';
import { nodeMetricsRoutes } from '../nodes/features/agents/figure-routes.ts';
import { gossipKeyRoutes } from '../nodes/features/agents/gossip-key-routes.ts';
import { nodesRoutes } from '../nodes/features/agents/node-routes.ts';
import { agentRoutes } from '../nodes/features/agents/routes.ts';
import { backendRoutes } from '../nodes/features/checks/backend-routes.ts';
import { healthRoutes } from '../nodes/features/checks/routes.ts';
import { trafficRoutes } from '../nodes/features/dns/routes.ts';
import { dnssecRoutes } from '../nodes/features/dnssec/routes.ts';
import { geoRoutes } from '../nodes/features/geography/routes.ts';
import { leaseRoutes } from '../nodes/features/leases/routes.ts';
import { monitorRoutes } from '../nodes/features/monitors/routes.ts';
import { publisherRoutes } from '../nodes/features/publishers/routes.ts';
import { type Clock, systemClock } from '../platform/clock.ts';
import { limitConnections } from '../platform/connection-limit.ts';
import type { Logger } from '../platform/logger.ts';
import { auditLogRoutes } from './compat/audit-logs.ts';
import { compatDomainRoutes } from './compat/domain-backends.ts';
import { compatLatencyRoutes } from './compat/latency.ts';
import { routingAlgorithmRoutes } from './compat/routing-algorithms.ts';
import { routingDecisionRoutes } from './compat/routing-decisions.ts';
import { compatRoutingRoutes } from './compat/routing-test.ts';
import { compatServerRoutes } from './compat/servers.ts';
import { settingsRoutes } from './compat/settings.ts';
import { type AccessSettings, authenticateRequests } from './http/authentication.ts';
import { acceptOldParameters, returnOldWords } from './http/compatibility.ts';
import { dashboardPages } from './http/dashboard-pages.ts';
import { connectionError, errorOf, handleErrors, rawResponse, securityHeaders, sendError } from './http/errors.ts';
import { apiLimits } from './http/limits.ts';
import { limitReadTime } from './http/rate-limit.ts';
import type { Api } from './http/server.ts';
import { followRenewals, readTls, type TlsPaths } from './http/server.ts';
import { closeAfterIgnoredUpgrades, requestsUpgradedOn } from './http/upgrades.ts';
import { bundleRoutes } from './routes/bundle.ts';
import { commandRoutes } from './routes/commands.ts';
import { configurationRoutes } from './routes/configuration.ts';
import { domainAndRegionRoutes } from './routes/domains-and-regions.ts';
import { eventRoutes } from './routes/events.ts';
import { historyRoutes } from './routes/history.ts';
import { nodeRoutes, readinessRoute } from './routes/node.ts';
import { collectRoutes, openapiRoutes } from './routes/openapi.ts';
import { overrideRoutes } from './routes/overrides.ts';
import { probeRoutes } from './routes/probes.ts';
import type { MonitorAccess, Readiness, RouteContext } from './routes/route-context.ts';
import { serverRoutes } from './routes/servers.ts';
import { serviceRoutes } from './routes/services.ts';
import { streamPath, streamRoutes } from './routes/stream.ts';
import type { RecentChanges } from './stream/changes.ts';
import { createLogScans } from './stream/log-scans.ts';

export interface ApiOptions {
  readonly engine: Engine;
  /** The engine's log, for reading. */
  readonly log: EventLog;
  /** Logs internal errors and commands that were forced past a guard. */
  readonly logger: Logger;
  /** Who may use the API. A reload replaces the settings. */
  readonly access: () => AccessSettings;
  /** Undefined: plain HTTP. */
  readonly tls?: TlsPaths | undefined;
  readonly version: string;
  /** Folder with the built dashboard. Undefined: none is served. */
  readonly dashboard?: string;
  /** Default: an overwatch is always ready. */
  readonly readiness?: () => Readiness;
  /** The health checker. Undefined: this node checks nothing. */
  readonly checkNow?: HealthChecker['checkNow'];
  /** Default: this node has none. */
  readonly vantagePoints?: RouteContext['vantagePoints'];
  /** Default: this node has none. */
  readonly leases?: RouteContext['leases'];
  /** Undefined: gossip is off, and no agent messages are received. */
  readonly agents?: RouteContext['agents'];
  /** Of a monitor node, which has other routes than an overwatch. */
  readonly monitors?: MonitorAccess;
  /** Default: without a country database. */
  readonly geography?: Geography;
  /** Undefined: this node resolves no DNS names of servers. */
  readonly dnsNames?: RouteContext['dnsNames'];
  /** Undefined: this node signs nothing. */
  readonly keys?: Keys;
  /** Default: this node shares no keys. */
  readonly keySync?: KeySync;
  /** Default: this node publishes nothing. */
  readonly publishers?: RouteContext['publishers'];
  /** Snapshots of the state, which make questions about the past faster. Default: none. */
  readonly snapshots?: SnapshotPlace;
  /** Undefined: this node was started without a configuration file. */
  readonly reload?: Reload;
  /** Updated by the engine. Undefined: the event stream contains no changes. */
  readonly recentChanges?: RecentChanges;
  /** Undefined: this node counts no queries. */
  readonly recentQueries?: RouteContext['recentQueries'];
  /** The release whose words are returned. Undefined: the current one. */
  readonly compatibility?: OldRelease | undefined;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

const prefix = '/api/v1';

/** Routes under the prefix: those of every node, and those of each mode. */
const sharedRoutes = [nodeRoutes, eventRoutes, streamRoutes, configurationRoutes, openapiRoutes, probeRoutes];
const monitorNodeRoutes = [...sharedRoutes, monitorRoutes];
const overwatchRoutes = [
  ...sharedRoutes,
  readinessRoute,
  overrideRoutes,
  serviceRoutes,
  historyRoutes,
  bundleRoutes,
  serverRoutes,
  domainAndRegionRoutes,
  healthRoutes,
  backendRoutes,
  agentRoutes,
  clusterRoutes,
  leaseRoutes,
  trafficRoutes,
  commandRoutes,
  gossipKeyRoutes,
  geoRoutes,
  compatServerRoutes,
  compatDomainRoutes,
  compatLatencyRoutes,
  compatRoutingRoutes,
  auditLogRoutes,
  nodesRoutes,
  routingDecisionRoutes,
  routingAlgorithmRoutes,
  nodeMetricsRoutes,
  settingsRoutes,
  dnssecRoutes,
  publisherRoutes,
];

/** Creates an API that does not listen yet. Throws an ApiTlsError if its certificate cannot be loaded. */
export function createApi(options: ApiOptions): Api {
  const {
    engine,
    log,
    logger,
    access,
    version,
    readiness = () => ({ dns: true, health: true }),
    monitors,
    checkNow,
    vantagePoints = () => [],
    leases = () => [],
    agents,
    dnsNames,
    keys,
    keySync,
    publishers,
    reload,
    recentChanges,
    recentQueries,
    geography = createGeography(engine.state),
    clock = systemClock(),
  } = options;
  // Node would reject a request without Host itself, without a body; `cross-site.ts` returns an error that explains it.
  const http = {
    requireHostHeader: false,
    connectionsCheckingInterval: apiLimits.timeoutCheckMs,
    IncomingMessage: requestsUpgradedOn(`${prefix}${streamPath}`),
  };
  const tls = options.tls && readTls(options.tls);
  const api = fastify({
    ...((tls === undefined ? { http } : { https: { ...http, ...tls, handshakeTimeout: apiLimits.requestMsMax } }) as { http: typeof http }),
    bodyLimit: apiLimits.bodyBytesMax,
    requestTimeout: apiLimits.requestMsMax,
    keepAliveTimeout: apiLimits.idleMs,
    connectionTimeout: apiLimits.idleMs,
    routerOptions: { maxParamLength: apiLimits.pathPartCharactersMax },
    // A request on an open connection during shutdown gets a normal response with the API's own error body.
    return503OnClosing: false,
    clientErrorHandler(error, socket) {
      if (socket.writable) socket.end(rawResponse(connectionError(error.code)));
      else socket.destroy();
    },
    frameworkErrors(error, _request, reply) {
      return sendError(reply as FastifyReply, errorOf(error));
    },
  }).withTypeProvider<ZodTypeProvider>();
  if (options.tls !== undefined) followRenewals(api, options.tls, logger);
  limitConnections(api.server, apiLimits.connectionsMax);
  // An unknown expectation may be ignored (RFC 9110 section 10.1.1); Node would answer it without a body.
  api.server.on('checkExpectation', (request, response) => api.server.emit('request', request, response));
  api.setValidatorCompiler(validatorCompiler);
  api.setSerializerCompiler(serializerCompiler);
  acceptJsonOnly(api);
  api.addHook('onRequest', async (_request, reply) => void reply.headers(securityHeaders));
  closeAfterIgnoredUpgrades(api);
  authenticateRequests(api, access, clock, logger);
  limitReadTime(api);
  handleErrors(api, logger);
  limitCloseTime(api, clock);
  acceptOldParameters(api);
  if (options.compatibility !== undefined) returnOldWords(api);
  // Before routes are collected for the OpenAPI document, because pages are not part of the API.
  if (options.dashboard !== undefined) dashboardPages(api, options.dashboard);
  const routes = collectRoutes(api);

  const scans = createLogScans();
  const history = openHistory(log, { snapshots: options.snapshots, countryDatabase: () => geography.database });
  api.addHook('onClose', () => history.close());
  const { snapshots } = options;
  const context: RouteContext = {
    engine,
    log,
    scans,
    restore:
      snapshots &&
      nearestSnapshot(
        openSnapshotFolder(snapshots.folder, snapshots.key, () => {}),
        log,
      ),
    history: (identity, socket, ask) => scans.run(identity, socket, (pause) => ask(history.queries(pause))),
    logger,
    access,
    routes,
    clock,
    checkNow,
    vantagePoints,
    leases,
    agents,
    dnsNames,
    keys,
    keySync,
    monitors,
    publishers,
    reload,
    recentChanges,
    recentQueries,
    geography,
    version,
    readiness,
    compatibility: options.compatibility,
    generatedAt: () => formatTime(clock.now()),
  };
  void api.register(
    (scope, _options, done) => {
      for (const routes of monitors === undefined ? overwatchRoutes : monitorNodeRoutes)
        routes(scope.withTypeProvider<ZodTypeProvider>(), context);
      done();
    },
    { prefix },
  );
  return api;
}

/** An empty body counts as no body, whatever its content type. */
function acceptJsonOnly(api: Api): void {
  const parseJson = api.getDefaultJsonParser('error', 'error');
  api.removeAllContentTypeParsers();
  api.addContentTypeParser('application/json', { parseAs: 'string' }, (request, body: string, done) => {
    if (body === '') done(null, undefined);
    else void parseJson(request, body, done);
  });
}

/**
 * Active requests are completed; a client that does not finish its request or read its response cannot block the
 * shutdown.
 */
function limitCloseTime(api: Api, clock: Clock): void {
  let cancel: (() => void) | undefined;
  api.addHook('preClose', (done) => {
    cancel = clock.schedule(clock.now() + apiLimits.closeMs, () => api.server.closeAllConnections());
    done();
  });
  api.addHook('onClose', () => cancel?.());
}
