/** The monitors of a monitor node: their statuses, their results, and a check on request. */

import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { readTime } from '../../../api/moment-parameter.ts';
import {
  getMonitor,
  getMonitorReadyState,
  type leaseSchema,
  listMonitorResults,
  listMonitors,
  type monitorSchema,
  type recordedResult,
  runMonitor,
} from '../../../api/operations/monitors/monitors.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { LeaseStatus } from '../../../cluster/leases/lease-keeper.ts';
import { isProvisional } from '../../../cluster/leases/lease-store.ts';
import type { Event, EventOf } from '../../../events/event.ts';
import { monitorSettings } from '../../../events/settings/monitor.ts';
import { isPush } from '../../../events/settings/push-monitor.ts';
import { firstPositionSince } from '../../../history/moments/find-position.ts';
import type { Monitoring } from '../../../inputs/monitors/monitoring.ts';
import type { NotifiedWebhook } from '../../../outputs/notifications/notifier.ts';
import type { Outcome } from '../../../outputs/notifications/send-message.ts';
import { evaluate, type MonitorState, monitorStatusOf } from '../../../projections/monitors/monitors.ts';
import { encodeWebhook, webhookRoutes } from '../../webhooks.ts';
import { readEventPage } from '../events/routes.ts';
import { encodePause, type PauseAccess, pauseRoutes } from './pause-routes.ts';
import { type PushAccess, pushRoutes } from './push-routes.ts';

/** The parts of a monitor node that its routes use, besides the state. */
export interface MonitorAccess extends PauseAccess, PushAccess, Pick<Monitoring, 'runNow'> {
  readonly isInMaintenance: (monitor: MonitorState) => boolean;
  readonly hasSharedHistory: boolean;
  readonly webhooks: () => readonly NotifiedWebhook[];
  /** Sends a test message. Undefined: there is no such webhook. */
  readonly testWebhook: (name: string) => Promise<Outcome | undefined>;
}

export const unreachableStore = 'the store of the lease is unreachable';

/** Whether the store has assigned a role to this node. Without one it checks, but may lack its monitors, and cannot take requests. */
export const isReady = (lease: LeaseStatus): boolean => ('term' in lease ? !isProvisional(lease.term) : lease.state === 'standby');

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

  serve(api, getMonitorReadyState, (_request, reply) => {
    const lease = access.lease().state;
    const ready = isReady(access.lease());
    void reply.code(ready ? 200 : 503);
    const message = ready ? undefined : unreachableStore;
    return { ready, ...(message !== undefined && { message }), lease, log_ready: engine.logError === undefined };
  });

  serve(api, listMonitors, ({ query }) => {
    const all = Array.from(state.monitors, ([id, monitor]) => encode(id, monitor));
    return {
      monitors: all.filter(({ status }) => query.status === undefined || status === query.status),
      lease: encodeLease(access.lease()),
      shared_history: access.hasSharedHistory,
      webhooks: access.webhooks().map(encodeWebhook),
      generated_at: generatedAt(),
    };
  });

  const withSettings = getMonitor.responses[200].extend({ settings: monitorSettings });
  serve(api, { ...getMonitor, responses: { 200: withSettings } }, ({ params: { id } }) => {
    const monitor = monitorOf(id);
    return { ...encode(id, monitor), settings: monitor.settings, lease: encodeLease(access.lease()), generated_at: generatedAt() };
  });

  serve(api, runMonitor, async ({ params: { id } }) => {
    const monitor = monitorOf(id);
    if (isPush(monitor.settings)) throw new ApiError('request-invalid', `${id} is a push monitor, and has no check`, 'run its job');
    const found = await access.runNow(monitor);
    if (found !== undefined) return encodeResult(monitor, { ...found, scheduledAt: 0, startedAt: context.clock.now(), token: 0 });
    throw new ApiError('not-available', `a secret of the monitor ${id} is unknown`, 'retry when the database is reachable');
  });

  webhookRoutes(api, { webhooks: access.webhooks, test: access.testWebhook });
  resultRoutes(api, context, monitorOf);
  pushRoutes(api, context, access);
  pauseRoutes(context.host.time, api, context.clock, access, monitorOf);
}

function resultRoutes(api: Api, { log, scans, clock }: RouteContext, monitorOf: (id: string) => MonitorState): void {
  serve(api, listMonitorResults, async (request) => {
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
