/**
 * The REST API under `/api/v1`. Each request is authorized, validated against its schema, and handled by a route that
 * reads the state or sends a command to the engine. Responses are validated too, and every error has the body defined
 * in `errors.ts`. Rules about services and servers are in the engine.
 */

import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { type FastifyReply, fastify } from 'fastify';
import { serializerCompiler, type ZodTypeProvider } from 'fastify-type-provider-zod';
import { formatTime } from '../base/format-time.ts';
import type { Clock } from '../platform/clock.ts';
import { type Connections, limitConnections } from '../platform/connection-limit.ts';
import { httpProtocols } from '../platform/listen.ts';
import { builtManual } from '../platform/manual/built-manual.ts';
import { addChangeHeaders } from './execute-command.ts';
import { authenticateRequests } from './http/authentication.ts';
import { dashboardPages, manualPages } from './http/dashboard-pages.ts';
import { connectionError, errorOf, handleErrors, rawResponse, securityHeaders, sendError } from './http/errors.ts';
import { acceptJsonOnly } from './http/json-bodies.ts';
import { validateRequests } from './http/large-bodies.ts';
import { apiLimits } from './http/limits.ts';
import { encodeLongLists } from './http/long-lists.ts';
import { addFormerFields, rejectOldCommandLines } from './http/old-command-lines.ts';
import { limitReadTime } from './http/rate-limit.ts';
import { type Api, followRenewals, readTls, type TlsPaths } from './http/server.ts';
import { limitUnreadResponses } from './http/unread-responses.ts';
import { closeAfterRejectedUpgrades, opensWebSocket, streamPath } from './http/upgrades.ts';
import { openapiRoutes } from './openapi.ts';
import { versionHeader } from './operations/node.ts';
import type { RouteContext, Routes } from './route-context.ts';
import { createLogScans } from './stream/log-scans.ts';

export interface ApiOptions extends Omit<RouteContext, 'scans' | 'generatedAt'> {
  /** Those of the node's features. */
  readonly routes: readonly Routes[];
  /** Undefined: plain HTTP. */
  readonly tls?: TlsPaths | undefined;
  /** See `http/issued-certificate.ts`. */
  readonly issuedCertificatePath?: string;
  /** Folder with the built dashboard. Undefined: none is served. */
  readonly dashboard?: string;
}

const prefix = '/api/v1';

/** Creates an API that does not listen yet. Throws an ApiTlsError if its certificate cannot be loaded. */
export function createApi(options: ApiOptions): Api {
  const { logger, access, clock } = options;
  // Node would reject a request without Host itself, without a body; `cross-site.ts` returns an error that explains it.
  const http = {
    requireHostHeader: false,
    maxHeaderSize: apiLimits.headBytesMax,
    connectionsCheckingInterval: apiLimits.timeoutCheckMs,
    shouldUpgradeCallback: (request: IncomingMessage): boolean =>
      opensWebSocket(api, `${prefix}${streamPath}`, request) && connections.reserveForUpgrade(request.socket),
  };
  const tls = options.tls && readTls(options.host.files, options.tls);
  const handshake = { ALPNProtocols: httpProtocols, handshakeTimeout: apiLimits.requestMsMax };
  const api = fastify({
    ...((tls === undefined ? { http } : { https: { ...http, ...tls, ...handshake } }) as { http: typeof http }),
    bodyLimit: apiLimits.bodyBytesMax,
    requestTimeout: apiLimits.requestMsMax,
    keepAliveTimeout: apiLimits.idleMs,
    connectionTimeout: apiLimits.idleMs,
    routerOptions: { maxParamLength: apiLimits.pathPartCharactersMax },
    // Zod replaces both compilers below. Without a factory, Fastify would load Ajv all the same, which takes some MiB.
    schemaController: { compilersFactory: { buildValidator: () => assert.fail(), buildSerializer: () => assert.fail() } },
    // No plugin waits for anything, and the timer would not be that of the host.
    pluginTimeout: 0,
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
  options.host.network.adopt(api.server, 'api');
  if (options.tls && tls) followRenewals(options.host, api, options.tls, tls, { path: options.issuedCertificatePath, clock, logger });
  const connections = limitConnections(api.server, apiLimits.connectionsMax);
  // After the timeout of a handshake, `clientErrorHandler` would wait forever until its response is sent.
  api.server.on('tlsClientError', (_error, socket) => socket.destroy());
  // An unknown expectation may be ignored (RFC 9110 section 10.1.1); Node would answer it without a body.
  api.server.on('checkExpectation', (request, response) => api.server.emit('request', request, response));
  validateRequests(options.host.time, api);
  api.setSerializerCompiler(serializerCompiler);
  acceptJsonOnly(api);
  // The version is no secret: `GET /version` is open to every client.
  const commonHeaders = { ...securityHeaders, [versionHeader]: options.version };
  api.addHook('onRequest', async (_request, reply) => void reply.headers(commonHeaders));
  api.decorateRequest('change', undefined);
  api.decorateRequest('unconfirmedPeers', undefined);
  api.addHook('onSend', addChangeHeaders);
  addFormerFields(api);
  limitUnreadResponses(api, apiLimits.unreadBytesMax);
  closeAfterRejectedUpgrades(api);
  const { engine, sharing, isUnconfirmed = () => false } = options;
  const tokens = { intent: () => engine.state.intent, now: () => clock.now(), caughtUp: sharing?.caughtUp, isUnconfirmed };
  authenticateRequests(options.host, api, access, clock, logger, tokens, options.issuerKeys);
  rejectOldCommandLines(api);
  api.addHook('preHandler', () => engine.syncForReader());
  encodeLongLists(options.host.time, api);
  limitReadTime(options.host.time, api, sharing?.isPublished);
  handleErrors(options.host.time, api, logger);
  limitCloseTime(api, connections, clock);
  if (options.dashboard !== undefined) dashboardPages(api, options.dashboard);
  manualPages(api, builtManual);
  const context = {
    ...options,
    scans: createLogScans(options.host.time),
    generatedAt: () => formatTime(clock.now()),
  };
  void api.register(
    (scope, _options, done) => {
      for (const routes of [openapiRoutes, ...options.routes]) routes(scope.withTypeProvider<ZodTypeProvider>(), context);
      done();
    },
    { prefix },
  );
  return api;
}

/**
 * Active requests are completed; a client that does not finish its request or read its response cannot block the
 * shutdown.
 */
function limitCloseTime(api: Api, connections: Connections, clock: Clock): void {
  let cancel: (() => void) | undefined;
  api.addHook('preClose', (done) => {
    cancel = clock.schedule(clock.now() + apiLimits.closeMs, connections.closeAll);
    done();
  });
  api.addHook('onClose', () => cancel?.());
}
