/** The API as tests ask it: a real engine on a log in memory, behind real HTTP, with a clock moved by hand. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pino } from 'pino';
import { type ApiOptions, createApi } from '../../src/api/api.ts';
import type { Token } from '../../src/api/http/authentication.ts';
import { errorBody } from '../../src/api/http/errors.ts';
import type { Api, TlsPaths } from '../../src/api/http/server.ts';
import { listenApi } from '../../src/api/http/server.ts';
import type { Readiness, Routes } from '../../src/api/route-context.ts';
import { createRecentChanges } from '../../src/api/stream/changes.ts';
import { runSteps } from '../../src/base/steps.ts';
import { openChannel } from '../../src/cluster/peers/channel.ts';
import { createDrift } from '../../src/cluster/peers/drift.ts';
import { createExchange } from '../../src/cluster/peers/exchange.ts';
import { openInvitations } from '../../src/cluster/peers/invitations.ts';
import { openSecretFiles } from '../../src/cluster/peers/secret-files.ts';
import { openSharedSecrets } from '../../src/cluster/peers/shared-secrets.ts';
import { isRejection } from '../../src/commands/command.ts';
import { openDelegationChecker } from '../../src/dns/delegation/checker.ts';
import { openKeySync } from '../../src/dns/dnssec/key-sync/key-sync.ts';
import { openKeys } from '../../src/dns/dnssec/keys/zone-keys.ts';
import type { Databases } from '../../src/dns/geography/databases.ts';
import { createGeography } from '../../src/dns/geography/geography.ts';
import { createEngine, type Engine, type Listener } from '../../src/engine/engine.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { activeLogLimits } from '../../src/engine/log-limits.ts';
import { createAssessor } from '../../src/engine/readiness-assessor.ts';
import type { Configuration } from '../../src/events/settings/configuration.ts';
import { followAvailability } from '../../src/history/availability/live-availability.ts';
import { lossesIn, servedNameOf } from '../../src/history/availability/losses.ts';
import { followRoutine } from '../../src/history/changes/routine-spans.ts';
import { openHistory } from '../../src/history/open-history.ts';
import { sumOverwatches } from '../../src/history/traffic/all-overwatches.ts';
import { createRecorder } from '../../src/history/traffic/recorder.ts';
import { followUptime } from '../../src/history/uptime/history.ts';
import { createUptime } from '../../src/history/uptime/monitor-uptime.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import type { HealthChecker } from '../../src/inputs/health/health-checker.ts';
import { openIssuerKeys } from '../../src/inputs/issuers/issuer-keys.ts';
import { challengeRoutes } from '../../src/nodes/features/acme/routes.ts';
import { clusterRoutes } from '../../src/nodes/features/agents/cluster-routes.ts';
import { gossipKeyRoutes } from '../../src/nodes/features/agents/gossip-key-routes.ts';
import { rekeyRoutes } from '../../src/nodes/features/agents/rekey-routes.ts';
import type { AgentContext } from '../../src/nodes/features/agents/routes.ts';
import { agentRoutes } from '../../src/nodes/features/agents/routes.ts';
import { agentTokenRoutes } from '../../src/nodes/features/agents/token-routes.ts';
import { backendRoutes } from '../../src/nodes/features/checks/backend-routes.ts';
import { healthRoutes } from '../../src/nodes/features/checks/routes.ts';
import { connectionRoutes } from '../../src/nodes/features/connections/routes.ts';
import { delegationRoutes } from '../../src/nodes/features/delegation/routes.ts';
import { trafficRoutes } from '../../src/nodes/features/dns/routes.ts';
import { zoneRecordsRoute } from '../../src/nodes/features/dns/zone-record-routes.ts';
import { dnssecRoutes } from '../../src/nodes/features/dnssec/routes.ts';
import { drainDecayRoutes } from '../../src/nodes/features/drain-decay/routes.ts';
import { driftRoutes } from '../../src/nodes/features/drift/routes.ts';
import { adviceRoute, movePlaceRoute } from '../../src/nodes/features/geography/advice-routes.ts';
import { geoRoutes } from '../../src/nodes/features/geography/routes.ts';
import { leaseRoutes } from '../../src/nodes/features/leases/routes.ts';
import type { MonitorAccess } from '../../src/nodes/features/monitors/routes.ts';
import { monitorRoutes } from '../../src/nodes/features/monitors/routes.ts';
import { uptimeRoutes } from '../../src/nodes/features/monitors/uptime-routes.ts';
import { unreadyReasons } from '../../src/nodes/features/node/routes.ts';
import { sharedWebhookRoutes } from '../../src/nodes/features/notifications/routes.ts';
import { changeRoutes } from '../../src/nodes/features/peers/change-routes.ts';
import { invitationRoutes } from '../../src/nodes/features/peers/invitation-routes.ts';
import { membershipRoutes } from '../../src/nodes/features/peers/membership-routes.ts';
import { openRelay } from '../../src/nodes/features/peers/relay-routes.ts';
import { peerRoutes } from '../../src/nodes/features/peers/routes.ts';
import { syncRoutes } from '../../src/nodes/features/peers/sync-routes.ts';
import { type ProblemSource, problemRoutes } from '../../src/nodes/features/problems/routes.ts';
import { setupProblems } from '../../src/nodes/features/problems/setup.ts';
import { pendingRoutes } from '../../src/nodes/features/publishers/pending-routes.ts';
import { publisherRoutes } from '../../src/nodes/features/publishers/routes.ts';
import { readinessRoute } from '../../src/nodes/features/readiness/routes.ts';
import { recoveryRoutes } from '../../src/nodes/features/recovery/routes.ts';
import { statusPageRoutes } from '../../src/nodes/features/status-page/routes.ts';
import { trafficHistoryRoutes } from '../../src/nodes/features/traffic/routes.ts';
import { delayRoutes } from '../../src/nodes/late-checks.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { overwatchRoutes } from '../../src/nodes/overwatch/overwatch-routes.ts';
import { sharedRoutes } from '../../src/nodes/shared-routes.ts';
import { webhookRoutes } from '../../src/nodes/webhooks.ts';
import { type VirtualClock, virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import type { QueryMix } from '../../src/projections/clients/query-mix.ts';
import { tokenRulesIn } from '../../src/projections/intent/token-rules.ts';
import { createKeptViews } from '../../src/projections/kept-views.ts';
import { causesOf } from '../../src/projections/situation/causes.ts';
import { answersOf } from './answers-of.ts';
import { applying, order } from './given.ts';
import { noKeys } from './overwatch-metrics.ts';

/** Options for the API of an overwatch without its features. */
export const withoutFeatures = {
  mode: 'overwatch',
  routes: sharedRoutes,
  version: '1.2.3',
  previewReload: async () => ({ error: 'this node has no configuration file', remedy: 'start it with one' }),
  reload: async () => ({ applied: true, position: null, replaced: [], needRestart: [], variables: [] }) as const,
  recentChanges: undefined,
  readiness: () => ({ dns: true, health: true }),
} as const;

/** When the clock of every test starts. */
export const start = Date.UTC(2026, 10, 21, 3, 12);
export const startText = '2026-11-21T03:12:00.000Z';

export interface RunningApi {
  readonly api: Api;
  readonly port: number;
  readonly engine: Engine;
  readonly log: EventLog;
  /** Its own. */
  readonly folder: string;
  readonly clock: VirtualClock;
  /** What the program said of its own faults, and of guards that were passed by force. */
  readonly logged: readonly string[];
  readonly close: () => Promise<void>;
  readonly ask: <B = unknown>(method: string, path: string, options?: AskOptions) => Promise<Answer<B>>;
}

export interface RunOptions {
  readonly databases?: Databases;
  readonly configuration: Configuration;
  readonly networks?: readonly string[];
  readonly trustProxyHeaders?: boolean;
  /** Whether changes are recorded as intent, as on an overwatch. */
  readonly intent?: boolean;
  readonly readiness?: () => Readiness;
  readonly previewReadiness?: ApiOptions['previewReadiness'];
  readonly tokens?: readonly Token[];
  readonly isUnconfirmed?: () => boolean;
  readonly tls?: TlsPaths;
  readonly checkNow?: HealthChecker['checkNow'];
  readonly reload?: ApiOptions['reload'];
  readonly agents?: AgentContext['agents'];
  /** Makes it the API of a monitor node. */
  readonly monitors?: MonitorAccess;
  readonly recentQueries?: () => QueryMix;
  /** Adds routes that only a test has. */
  readonly routes?: (api: Api) => void;
  /** Whether it makes a first key for each zone. Default: it has none. */
  readonly keys?: boolean;
  /** Default: those of its state and readiness. */
  readonly problems?: ProblemSource;
  /** The folder of the built dashboard. Default: it has none. */
  readonly dashboard?: ApiOptions['dashboard'];
}

/** Runs until the test ends; where several tests share it, until they close it. */
export async function runApi(test: TestContext | undefined, options: RunOptions): Promise<RunningApi> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-api-'));
  const clock = virtualClock(start);
  const log = openMemoryLog({ node: 'test' });
  const listeners: Listener[] = [];
  const counted = options.recentQueries === undefined ? {} : { recentQueries: options.recentQueries };
  const engine = createEngine(machine.time, { clock, random: () => 0, log, ...counted }, listeners, () => {});
  engine.start();
  const outcome = await engine.execute(order(applying(options.configuration, { force: true })));
  assert(!isRejection(outcome), JSON.stringify(outcome));
  const logged: string[] = [];
  const logger = pino({ level: 'warn' }, { write: (line) => logged.push(line) });
  const keys = options.keys ? await openKeys(machine, { engine, clock, logger, secrets: join(folder, 'secrets') }) : noKeys;
  const channel = openChannel(machine, { state: engine.state, clock, secrets: join(folder, 'secrets'), node: log.node, logger });
  const exchange = createExchange({ engine, clock, channel, node: log.node, logger });
  const drift = createDrift(machine.time, { state: engine.state, clock, channel, exchange });
  listeners.push(drift.listener);
  const keySync = await openKeySync({ engine, clock, random: () => 0, keys, channel, node: log.node, logger });
  if (options.keys) {
    listeners.push(keys.listener);
    keys.start();
  }
  const { agents, monitors, checkNow = async () => [], recentQueries = () => ({ seconds: 0, queries: 0, names: new Map() }) } = options;
  const geography = createGeography(engine.state);
  geography.databases = options.databases;
  const history = monitors && followUptime(machine, { log, folder, clock, warn: () => {} });
  const views = createKeptViews(engine.state);
  listeners.unshift(views.follow);
  const causes = async () => runSteps(causesOf(engine.state, {}, views));
  const availability = followAvailability(machine.time, {
    state: engine.state,
    clock,
    causes,
    oldestAt: () => log.oldest.at,
    onError: assert.ifError,
  });
  listeners.push(availability.listener);
  const readiness = options.readiness ?? (() => ({ dns: true, health: true }));
  const node = {
    host: machineNodeHost,
    engine,
    world: { clock, log },
    logLimits: () => activeLogLimits(engine.state),
    logger,
    onReload() {},
    metrics() {},
  };
  const { list } = setupProblems({ ...node, needRestart: () => [] }, { unready: () => unreadyReasons(readiness()) }, { views, causes });
  const { problems = { list } } = options;
  // Unconfirmed, so that it sends no queries.
  const isConfirmed = () => false;
  const delegations = await openDelegationChecker(machine, {
    state: engine.state,
    clock,
    logger,
    path: join(folder, 'delegated'),
    isConfirmed,
  });
  const ofFeatures: Routes = (api, context) => {
    if (history !== undefined) uptimeRoutes(api, context, createUptime(history, clock));
    if (monitors !== undefined) problemRoutes(api, context, problems);
    if (monitors !== undefined) return monitorRoutes(api, context, monitors);
    const origin = { node: log.node, id: '0'.repeat(12) };
    const shared = openSharedSecrets(machine, {
      engine,
      clock,
      channel,
      origin,
      files: openSecretFiles(machine, join(folder, 'secrets'), logger),
      ofFile: () => new Map(),
    });
    const routine = followRoutine(engine.state);
    listeners.push(routine.listener);
    const changes = { folder, current: () => ({ routine: routine.current(), expiresBefore: 0, bytesMax: 2 ** 30 }) };
    const past = openHistory(machine, log, { countryDatabase: () => geography.databases, changes });
    api.addHook('onClose', () => past.close());
    overwatchRoutes({
      geography,
      recentQueries,
      causes,
      availability,
      servedTime: async (records, services, range) => ({
        services: services.map((service) => servedNameOf(service, [lossesIn(records, service)], range)),
        missing_overwatches: [],
        stops: [],
      }),
      views,
      problems,
      dnsNames: { problems: new Map() },
      gossip: agents?.gossip,
      history: past,
      redactionKey: new Uint8Array(32),
      sharedSecrets: shared,
    })(api, context);
    for (const register of [agentRoutes, agentTokenRoutes, clusterRoutes, gossipKeyRoutes]) register(api, { ...context, agents });
    backendRoutes(api, { ...context, checkNow });
    connectionRoutes(api, context, async () => []);
    dnssecRoutes(api, { ...context, keys, keySync });
    delegationRoutes(api, { ...context, keySync }, delegations);
    drainDecayRoutes(api, context);
    driftRoutes(api, context, drift, () => null);
    webhookRoutes(api, { webhooks: () => [], test: async () => undefined });
    sharedWebhookRoutes(api, context, shared, () => []);
    geoRoutes(api, context, geography);
    const learner = { lastSurvey: () => undefined, currentSurvey: async () => undefined, surveySoon() {} };
    movePlaceRoute(api, context, learner);
    adviceRoute(api, context, { time: machine.time, geography, learner, answerOf: () => undefined, decidedBy: () => 0 });
    healthRoutes(api, context, () => []);
    delayRoutes(() => [])(api, context);
    leaseRoutes(api, context, () => []);
    peerRoutes(api, context, { channel, exchange, identityProblem: () => null });
    const self = () => ({ name: 'test', fingerprints: [], hasMerged: true });
    for (const register of [invitationRoutes, membershipRoutes])
      register(api, context, {
        exchange,
        self,
        joining: { acceptDifferences: () => [] },
        invitations: openInvitations(machine, '/dev/null/invitations.json', context.clock, engine.state),
      });
    recoveryRoutes(api, { status: () => 'complete', beginAlone() {} });
    const credentials = { hasConfirmed: () => false };
    rekeyRoutes(api, context, agents && { agents: { credentials }, gossipKeys: () => [], secrets: shared, exchange });
    changeRoutes(api, context);
    statusPageRoutes(async () => [])(api, context);
    challengeRoutes(api, context);
    readinessRoute(
      api,
      context,
      createAssessor(machine.time, engine.state, clock, async () => undefined),
      () => undefined,
    );
    syncRoutes(api, context, { exchange, beforeMerge: async (changes) => changes, raiseSerials: async () => {} });
    openRelay(machine.randomness, channel, exchange, true)(api, context);
    publisherRoutes(api, { status: () => [], reconcilers: () => [] });
    pendingRoutes(api, undefined, () => [], { current() {}, refresh() {} });
    trafficRoutes(api, context, recentQueries);
    const unsigned = { signingOf: () => undefined, signatures: { signaturesOver: () => [] } };
    zoneRecordsRoute(api, context, { source: () => answersOf(machine.network, engine.state, unsigned), isCurrent: () => true, port: 53 });
    const recorder = createRecorder(machine, { folder, clock, warn: () => {}, take: function* () {} });
    trafficHistoryRoutes(api, context, sumOverwatches(machine.time, { node: log.node, recorder, clock, channel, peers: exchange.views }));
  };
  const access = {
    allowed_networks: options.networks ?? ['127.0.0.0/8', '::1/128'],
    trust_proxy_headers: options.trustProxyHeaders ?? false,
    tokens: options.tokens ?? [],
  };
  const checks = createChecks();
  const sources = () => tokenRulesIn(engine.state.intent).map(({ rule }) => rule);
  const issuerKeys = openIssuerKeys(machine, { path: join(folder, 'issuer-keys.json'), clock, logger, sources });
  const api = createApi({
    host: machineNodeHost,
    check: checks,
    engine,
    log,
    logger,
    access: () => access,
    issuerKeys,
    isUnconfirmed: options.isUnconfirmed,
    ...(options.tls !== undefined && { tls: options.tls }),
    sharing: options.intent
      ? {
          origin: { node: log.node, id: '0'.repeat(12) },
          caughtUp: Promise.resolve(),
          confirm: exchange.confirm,
          propagate: exchange.propagate,
        }
      : undefined,
    version: '1.2.3',
    previewReadiness: options.previewReadiness,
    readiness,
    dashboard: options.dashboard,
    clock,
    mode: monitors === undefined ? 'overwatch' : 'monitor',
    previewReload: withoutFeatures.previewReload,
    reload: options.reload ?? withoutFeatures.reload,
    // A dashboard follows the changes.
    recentChanges: options.dashboard === undefined ? undefined : createRecentChanges(machine.time, engine.state, {}),
    routes: [...sharedRoutes, ofFeatures],
  });
  options.routes?.(api);
  const port = await listenApi(api, '127.0.0.1:0');
  const close = async () => {
    await api.close();
    issuerKeys.stop();
    await history?.stop();
    await keySync.stop();
    await keys.stop();
    await engine.stop();
    await log.close();
    await rm(folder, { recursive: true });
  };
  test?.after(close);
  return { api, port, engine, log, clock, logged, folder, close, ask: (method, path, more) => ask(port, method, path, more) };
}

export interface AskOptions {
  /** Sent as JSON. */
  readonly body?: unknown;
  /** Sent as it is. */
  readonly text?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The address that is asked from. */
  readonly from?: string;
}

/** `B` is what the test takes the body for; it is undefined where there is none. */
export interface Answer<B = unknown> {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: B;
}

/** One request on a connection of its own. `path` begins after `/api/v1`, or with `//` for any other. */
export function ask<B = unknown>(
  port: number,
  method: string,
  path: string,
  { body, text, headers = {}, from }: AskOptions = {},
): Promise<Answer<B>> {
  const sent = text ?? (body === undefined ? undefined : JSON.stringify(body));
  return new Promise((resolve, reject) => {
    const asked = request(
      {
        host: '127.0.0.1',
        port,
        method,
        agent: false,
        path: path.startsWith('//') ? path.slice(1) : `/api/v1${path}`,
        headers: {
          ...(body !== undefined && { 'content-type': 'application/json' }),
          ...(sent !== undefined && { 'content-length': Buffer.byteLength(sent) }),
          ...headers,
        },
        ...(from !== undefined && { localAddress: from }),
      },
      (response) => {
        let received = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          received += chunk;
        });
        response.on('error', reject).on('end', () => {
          const status = response.statusCode ?? 0;
          // Bundles and exports are files.
          const isJson = received !== '' && !/gzip|csv|ndjson/.test(response.headers['content-type'] ?? '');
          resolve({ status, headers: response.headers, body: (isJson ? JSON.parse(received) : undefined) as B });
        });
      },
    );
    asked.on('error', reject).end(sent);
  });
}

/** The header that carries a token, byte by byte as it is written. */
export function bearer(token: string): Readonly<Record<string, string>> {
  return { authorization: `Bearer ${Buffer.from(token, 'utf8').toString('latin1')}` };
}

/** Sends bytes on a connection of its own, and reads what comes until the other side closes it. */
export function sendRaw(port: number, sent: string | Uint8Array): Promise<Answer> {
  return new Promise((resolve, reject) => {
    let received = '';
    const socket = connect(port, '127.0.0.1', () => socket.write(sent));
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      received += chunk;
    });
    socket.on('error', reject).on('close', () => {
      const [head = '', body = ''] = received.split('\r\n\r\n');
      resolve({ status: Number(head.split(' ')[1]), headers: {}, body: body === '' ? undefined : JSON.parse(body) });
    });
  });
}

/** A refused request: its status, and its whole body. */
export function assertError(answer: Answer, code: number, reason: string, error: string, remedy: string): void {
  assert.deepEqual({ status: answer.status, body: answer.body }, { status: code, body: { error, code, reason, remedy } });
}

/** Whether an answer that is an error has the one shape of errors. */
export function isErrorShaped({ status, body }: Answer): boolean {
  const parsed = errorBody.safeParse(body);
  return parsed.success && parsed.data.code === status;
}
