/** The monitors of a monitor node: their statuses, their results, and a check on request. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, operatorAccess, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { momentText, readTime } from '../../../api/moment-parameter.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import type { LeaseStatus } from '../../../cluster/leases/lease-keeper.ts';
import type { Event, EventOf } from '../../../events/event.ts';
import { monitorSettings } from '../../../events/settings/monitor.ts';
import { isPush } from '../../../events/settings/push-monitor.ts';
import { firstPositionSince } from '../../../history/moments/find-position.ts';
import type { FullResult } from '../../../inputs/health/check.ts';
import type { NotifiedWebhook } from '../../../outputs/notifications/notifier.ts';
import type { Outcome } from '../../../outputs/notifications/send-message.ts';
import { evaluate, type MonitorState, monitorStatuses, monitorStatusOf } from '../../../projections/monitors/monitors.ts';
import { encodeWebhook, webhookRoutes, webhookSchema } from '../../webhooks.ts';
import { pageLimit, readEventPage } from '../events/routes.ts';
import { encodePause, type PauseAccess, pauseRoutes, pauseSchema } from './pause-routes.ts';
import { type PushAccess, pushRoutes } from './push-routes.ts';

const ms = z.number().nonnegative();
const phaseMs = ms.nullable().describe('Milliseconds; null: the phase did not run.');

const result = {
  ok: z.boolean().describe('Whether the check succeeded and no critical limit was exceeded.'),
  error: z.string().nullable().describe('Reason of a failure.'),
  warning: z.string().nullable().describe('Why a successful check counts as slow.'),
  http_status: z.int().nullable(),
  address: z.string().nullable().describe('Address that the name resolved to.'),
  timings: z.strictObject({ dns: phaseMs, connect: phaseMs, tls: phaseMs, first_byte: phaseMs, transfer: phaseMs, total: ms }),
  certificate_expires_at: isoTime.nullable(),
};
const recordedResult = z.strictObject({ scheduled_at: isoTime, started_at: isoTime, ...result });

const monitorSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  group: z.string().nullable(),
  url: z.string().describe('With digests in place of secrets.'),
  labels: z.record(z.string(), z.string()),
  source: z.enum(['configuration', 'database']),
  status: z.enum(monitorStatuses),
  since: isoTime,
  reason: z.string().describe('Reason of the status, as a sentence.'),
  failing: z.boolean().describe('Whether the newest check failed, although too few did for the status down.'),
  causes: z.array(z.int()).describe('Positions of the results that caused it.'),
  maintenance: z.boolean().describe('Whether a maintenance window or a pause suppresses notifications now.'),
  pause: pauseSchema,
  last: recordedResult.nullable().describe('The newest result; null: none.'),
  missed_checks: z.int().describe('Scheduled checks that did not run.'),
});

const leaseSchema = z.strictObject({
  state: z
    .enum(['holder', 'unconfirmed', 'standby', 'unknown'])
    .describe(
      '`holder`: this node runs the monitors. `unconfirmed`: it does, but the store is unreachable. `standby`: another node does. `unknown`: the store is unreachable.',
    ),
  holder: z.string().optional().describe('The active node.'),
});

const listQuery = z.strictObject({ status: z.enum(monitorStatuses).optional() });
const listSchema = z.strictObject({
  monitors: z.array(monitorSchema),
  lease: leaseSchema,
  webhooks: z.array(webhookSchema),
  generated_at: isoTime,
});
const oneSchema = monitorSchema.extend({ settings: monitorSettings, lease: leaseSchema, generated_at: isoTime });
const idPath = z.strictObject({ id: z.string().min(1) });

const resultsQuery = z.strictObject({
  from: momentText.optional().describe('Default: an hour ago.'),
  to: momentText.optional().describe('Default: now.'),
  after: z
    .string()
    .regex(/^\d{1,15}$/, 'expected `next` of the previous page')
    .transform(Number)
    .optional()
    .describe('`next` of the previous page.'),
  limit: pageLimit,
});
const resultsSchema = z.strictObject({
  results: z.array(recordedResult),
  missed: z.array(z.strictObject({ from: isoTime, to: isoTime, checks: z.int(), reason: z.string() })),
  next: z.int().nullable().describe('For the next page. An empty page does not mean the end. null: the period is complete.'),
});

const readySchema = z.strictObject({
  ready: z.boolean(),
  message: z.string().optional().describe('What is not ready.'),
  lease: leaseSchema.shape.state,
  log_ready: z.boolean().describe('Whether the log can be written. Checks go on without it.'),
});

/** The parts of a monitor node that its routes use, besides the state. */
export interface MonitorAccess extends PauseAccess, PushAccess {
  readonly isInMaintenance: (monitor: MonitorState) => boolean;
  /** Runs the check of a monitor once, without recording the result. Undefined: a secret of the monitor is unknown. */
  readonly runNow: (monitor: MonitorState) => Promise<FullResult | undefined>;
  readonly webhooks: () => readonly NotifiedWebhook[];
  /** Sends a test message. Undefined: there is no such webhook. */
  readonly testWebhook: (name: string) => Promise<Outcome | undefined>;
}

export function monitorRoutes(api: Api, context: RouteContext, access: MonitorAccess): void {
  const { engine, generatedAt } = context;
  const { state } = engine;
  const encode = (id: string, monitor: MonitorState) => ({
    ...encodeMonitor(id, monitor, access.isInMaintenance(monitor), context.clock.now()),
    pause: encodePause(monitor, context.clock),
  });

  const monitorOf = (id: string): MonitorState => {
    const monitor = state.monitors.get(id);
    if (monitor !== undefined) return monitor;
    throw new ApiError('unknown-monitor', `there is no monitor ${shortened(id)}`, 'GET /api/v1/monitors lists the monitors');
  };

  api.get(
    '/ready',
    { config: { access: 'open' }, schema: { summary: 'Get readiness', response: { 200: readySchema, 503: readySchema } } },
    (_request, reply) => {
      const lease = access.lease().state;
      const ready = lease !== 'unknown';
      void reply.code(ready ? 200 : 503);
      const message = ready ? undefined : 'the store of the lease is unreachable';
      return { ready, ...(message !== undefined && { message }), lease, log_ready: engine.logError === undefined };
    },
  );

  const monitorsRoute = routeSchema('List monitors with their statuses', listQuery, listSchema);
  api.get('/monitors', { config: viewerAccess, schema: monitorsRoute }, ({ query }) => {
    const all = Array.from(state.monitors, ([id, monitor]) => encode(id, monitor));
    return {
      monitors: all.filter(({ status }) => query.status === undefined || status === query.status),
      lease: encodeLease(access.lease()),
      webhooks: access.webhooks().map(encodeWebhook),
      generated_at: generatedAt(),
    };
  });

  const oneRoute = { summary: 'Get a monitor with its settings', params: idPath, querystring: noQuery, response: responses(oneSchema) };
  api.get('/monitors/:id', { config: viewerAccess, schema: oneRoute }, ({ params: { id } }) => {
    const monitor = monitorOf(id);
    return { ...encode(id, monitor), settings: monitor.settings, lease: encodeLease(access.lease()), generated_at: generatedAt() };
  });

  const runRoute = {
    summary: 'Run the check of a monitor now, without recording the result',
    params: idPath,
    querystring: noQuery,
    response: responses(z.strictObject(result)),
  };
  api.post('/monitors/:id/run', { config: operatorAccess, schema: runRoute }, async ({ params: { id } }) => {
    const monitor = monitorOf(id);
    if (isPush(monitor.settings)) throw new ApiError('request-invalid', `${id} is a push monitor, and has no check`, 'run its job');
    const found = await access.runNow(monitor);
    if (found !== undefined) return encodeResult(monitor, { ...found, scheduledAt: 0, startedAt: context.clock.now(), token: 0 });
    throw new ApiError('not-available', `a secret of the monitor ${id} is unknown`, 'retry when the database is reachable');
  });

  webhookRoutes(api, { webhooks: access.webhooks, test: access.testWebhook });
  resultRoutes(api, context, monitorOf);
  pushRoutes(api, context, access);
  pauseRoutes(api, context.clock, access, monitorOf);
}

function resultRoutes(api: Api, { log, scans, clock }: RouteContext, monitorOf: (id: string) => MonitorState): void {
  const schema = {
    summary: 'List results of a monitor in pages',
    params: idPath,
    querystring: resultsQuery,
    response: responses(resultsSchema),
  };
  api.get('/monitors/:id/results', { config: { ...viewerAccess, takesTurns: true }, schema }, async (request) => {
    const { params, query, socket } = request;
    const monitor = monitorOf(params.id);
    return scans.run(identityOf(request), socket, async (pause) => {
      const first = query.after ?? (await firstPositionSince(log, readTime(query.from ?? '-1h', { clock })));
      const end =
        query.to === undefined ? log.synced.position + 1 : await firstPositionSince(log, readTime(query.to, { clock }, 'end') + 1);
      const period = { oldest: log.oldest, synced: { ...log.synced, position: end - 1 }, read: log.read };
      const page = await readEventPage(period, Math.max(first, 1), query.limit, (event) => isAbout(event, params.id), pause);
      const ofType = <T extends Event['type']>(type: T) => page.events.filter((event) => event.type === type) as unknown as EventOf<T>[];
      return {
        results: ofType('monitor.checked').map(({ data }) => encodeRecorded(monitor, data)),
        missed: ofType('monitor.missed').map(({ data: { from, to, checks, reason } }) => {
          return { from: formatTime(from), to: formatTime(to), checks, reason };
        }),
        next: page.next < end ? page.next : null,
      };
    });
  });
}

function isAbout({ type, data }: Event, id: string): boolean {
  return (type === 'monitor.checked' || type === 'monitor.missed') && data.monitor === id;
}

function encodeMonitor(
  id: string,
  monitor: MonitorState,
  maintenance: boolean,
  now: number,
): Omit<z.output<typeof monitorSchema>, 'pause'> {
  const { source, settings, last, missed } = monitor;
  const { status, since, reason, failing, causes } = monitorStatusOf(monitor, now);
  return {
    id,
    name: settings.name ?? id,
    group: settings.group ?? null,
    url: settings.url,
    labels: settings.labels ?? {},
    source,
    status,
    since: formatTime(since),
    reason,
    failing,
    causes: [...causes],
    maintenance,
    last: last === null ? null : encodeRecorded(monitor, last),
    missed_checks: missed,
  };
}

type Result = NonNullable<MonitorState['last']>;

function encodeRecorded(monitor: MonitorState, last: Result): z.output<typeof recordedResult> {
  return { scheduled_at: formatTime(last.scheduledAt), started_at: formatTime(last.startedAt), ...encodeResult(monitor, last) };
}

function encodeResult({ settings }: MonitorState, last: Result) {
  const { error, warning } = evaluate(settings, last);
  const { status, address, dnsUs, connectUs, tlsUs, firstByteUs, transferUs, totalUs, certificateExpiresAt } = last;
  const inMs = (us: number | null) => (us === null ? null : us / 1_000);
  return {
    ok: error === null,
    error,
    warning,
    http_status: status,
    address,
    timings: {
      dns: inMs(dnsUs),
      connect: inMs(connectUs),
      tls: inMs(tlsUs),
      first_byte: inMs(firstByteUs),
      transfer: inMs(transferUs),
      total: totalUs / 1_000,
    },
    certificate_expires_at: certificateExpiresAt === null ? null : formatTime(certificateExpiresAt),
  };
}

function encodeLease(lease: LeaseStatus): z.output<typeof leaseSchema> {
  if (lease.state === 'standby') return { state: lease.state, holder: lease.holder };
  return 'term' in lease ? { state: lease.state, holder: lease.term.holder } : { state: lease.state };
}
