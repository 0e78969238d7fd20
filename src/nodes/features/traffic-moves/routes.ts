/** Routes that drain regions, shift names and list all drains. */

import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { executeBoundedDryRun, executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { listedNamesMax } from '../../../api/operations/fields.ts';
import { drainRegion, endShift, getDrainProgress, startShift, undrainRegion } from '../../../api/operations/traffic-move-changes.ts';
import {
  type addressDrainSchema,
  type drainSchema,
  listDrains,
  listShifts,
  type shiftSchema,
} from '../../../api/operations/traffic-moves.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatDeadline } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import { durationText } from '../../../base/values/duration.ts';
import type { DrainRegion, EndShift, StartShift, UndrainRegion } from '../../../commands/traffic-moves/move-commands.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { answerKeptSeconds } from '../../../projections/answers/record-ttls.ts';
import { learnedServicesOf } from '../../../projections/clients/latencies.ts';
import { servedTtlSecondsOf } from '../../../projections/configuration/provider-zone.ts';
import { idleReason } from '../../../projections/explain/shift-reasons.ts';
import { entriesOf, type Subject, wholeEntry } from '../../../projections/intent/intent.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import type { State } from '../../../projections/state.ts';
import { shareOfDrained, shareOfTarget } from '../../../projections/traffic-moves/actual-shares.ts';
import { type AddressDrain, addressDrainName, allAddressDrains } from '../../../projections/traffic-moves/address-drains.ts';
import { type DrainReport, drainReport, drainReportInSteps } from '../../../projections/traffic-moves/drain-report.ts';
import { availableTargets, failbackAtOf } from '../../../projections/traffic-moves/shift-targets.ts';
import {
  allDrains,
  allServices,
  awaitsFailback,
  completesAt,
  drainName,
  drainOn,
  isPaused,
  isStandbyChoice,
  keptShare,
  lastStepAt,
  nextDrainStepAt,
  nextShiftStepAt,
  percentAt,
  type RegionDrain,
  servicesOfDrain,
  stepAt,
  type TrafficShift,
} from '../../../projections/traffic-moves/traffic-moves.ts';
import { endedDrain, hostDrainRoutes } from './host-routes.ts';

/** How many names an error lists. */
const namesInErrorMax = 5;

type Origin = Pick<RegionDrain, 'reason' | 'actor' | 'startedAt' | 'until'>;
type Scope = Pick<DrainRegion | UndrainRegion, 'kind' | 'region' | 'services'>;

export function trafficMoveRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  const { state } = engine;
  const secondsUntil = (at: number) => Math.max(0, at - context.clock.now()) / 1_000;

  const reportOf = ({ region, services }: Scope) => runInSlices(context.host.time, drainReportInSteps(state, region, services));

  function progressOf({ region, services: only }: Scope) {
    const drains = listedDrains(state).filter((drain) => drain.region === region);
    const moving = only?.flatMap((service) => drainOn(state, region, service) ?? []) ?? drains;
    const end = moving.reduce((latest, drain) => Math.max(latest, completesAt(drain)), 0);
    return { completes_in_seconds: secondsUntil(end), drains: drains.map((drain) => encodeDrain(context, drain)) };
  }

  async function moveRegion(request: FastifyRequest, command: DrainRegion | UndrainRegion, isDryRun: boolean) {
    const envelope = requestEnvelope(request, command);
    try {
      if (isDryRun) {
        const { dryRun, changed } = await executeBoundedDryRun(context, envelope, listedNamesMax);
        const effect = effectOf(state, command, await reportOf(command));
        const counts = { changed_names: changed, learned_names: learnedCount(state, command) };
        return { ...dryRun, ...counts, ...effect, completes_in_seconds: command.overMs / 1_000 };
      }
      await context.sharing?.caughtUp;
      const drained = command.kind === 'undrainRegion' ? drainedCount(state, command) : undefined;
      const { events, repeated, change } = await executeChange(context, request, envelope);
      const effect = effectOf(state, command, await reportOf(command));
      // The region may be a host whose addresses were drained.
      const before = drained !== undefined && { was_drained: drained || (events.flatMap(endedDrain).length > 0 ? effect.services : 0) };
      return { ...effect, ...progressOf(command), ...before, repeated, change };
    } catch (error) {
      throw error instanceof ApiError && error.body.reason === 'would-empty-service' ? withAllNames(error, state, command) : error;
    }
  }

  async function moveName(request: FastifyRequest, command: StartShift | EndShift, isDryRun: boolean) {
    const envelope = requestEnvelope(request, command);
    if (isDryRun) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    const [shift, now] = [state.shifts.get(command.service), context.clock.now()];
    return {
      shift: shift === undefined ? null : encodeShift(context, shift),
      completes_in_seconds: shift === undefined ? 0 : secondsUntil(lastStepAt(shift, now)),
      ttl_seconds: longestTtlSeconds(state, [command.service]),
      repeated,
      change,
    };
  }

  hostDrainRoutes(api, context);

  serve(api, listDrains, () => ({
    drains: listedDrains(state).map((drain) => encodeDrain(context, drain)),
    addresses: allAddressDrains(state).map((drain) => encodeAddressDrain(context, drain)),
    generated_at: generatedAt(),
  }));

  serve(api, getDrainProgress, async ({ params: { name: region }, query }) => {
    if (!state.regionDrains.has(region) && !state.configuration?.regions.has(region))
      throw new ApiError('unknown-region', `there is no region named ${region}`, 'GET /api/v1/regions lists the regions');
    const scope = { kind: 'drainRegion', region, services: query.services ?? null } as const;
    const report = await reportOf(scope);
    const where = (isDrained: boolean) =>
      some(report.services.filter((service) => (drainOn(state, region, service)?.to === 0) === isDrained));
    return {
      ...effectOf(state, scope, report),
      ...progressOf(scope),
      publishing: context.sharing?.isPublished?.() === false,
      drained: where(true),
      not_drained: where(false),
    };
  });

  serve(api, drainRegion, (request) => {
    const { params, query, body } = request;
    const move = { region: params.name, services: body.services ?? null, overMs: body.over ?? 0, force: query.force };
    return moveRegion(request, { kind: 'drainRegion', ...move, reason: body.reason, expiresInMs: body.expires_in ?? null }, query.dry_run);
  });

  serve(api, undrainRegion, (request) => {
    const { params, query } = request;
    const move = { region: params.name, services: query.services ?? null, overMs: query.over ?? 0, force: query.force };
    return moveRegion(request, { kind: 'undrainRegion', ...move, reason: query.reason ?? null }, query.dry_run);
  });

  serve(api, listShifts, () => ({
    shifts: [...state.shifts.values()].sort((a, b) => a.position - b.position).map((shift) => encodeShift(context, shift)),
    generated_at: generatedAt(),
  }));

  serve(api, startShift, (request) => {
    const { params, query, body } = request;
    const steps = body.steps ?? [body.percent as number];
    const timing = { steps, everyMs: steps.length === 1 ? 0 : (body.every ?? 0), expiresInMs: body.expires_in ?? null };
    const command = { kind: 'startShift', service: params.name, to: body.to, ...timing, reason: body.reason, force: query.force } as const;
    return moveName(request, command, query.dry_run);
  });

  serve(api, endShift, (request) =>
    moveName(request, { kind: 'endShift', service: request.params.name, force: request.query.force }, request.query.dry_run),
  );
}

/** Without exceptions to a drain that has ended. */
function listedDrains(state: State): readonly RegionDrain[] {
  const isListed = (drain: RegionDrain) => keptShare(drain, state.at) < 1 || drainOn(state, drain.region, allServices) !== undefined;
  return allDrains(state)
    .filter(isListed)
    .sort((a, b) => a.position - b.position);
}

function drainedCount(state: State, { region, services }: Scope): number {
  const drains = (services ?? servicesOfDrain(state, { region })).map((service) => drainOn(state, region, service));
  return drains.filter((drain) => drain?.to === 0 || keptShare(drain, state.at) < 1).length;
}

const some = (names: readonly string[]) => ({ count: names.length, names: names.slice(0, listedNamesMax) });

function effectOf(state: State, { kind, region }: Scope, report: DrainReport) {
  const { services, withoutOtherRegion, cannotLeave, lostFamilies, withoutHealthyServer } = report;
  const isDrain = kind === 'drainRegion';
  return {
    region,
    services: services.length,
    without_other_region: some(isDrain ? withoutOtherRegion : []),
    cannot_leave: Array.from(isDrain ? cannotLeave : [], ([client, names]) => ({ client_region: client, ...some(names) })),
    lost_families: (isDrain ? lostFamilies : []).map(({ services: names, ...lost }) => ({ ...lost, ...some(names) })),
    without_healthy_server: some(withoutHealthyServer),
    ttl_seconds: longestTtlSeconds(state, services),
  };
}

/** The guard stops at the first name. */
function withAllNames(error: ApiError, state: State, { region, services }: DrainRegion | UndrainRegion): ApiError {
  const { withoutOtherRegion, cannotLeave } = drainReport(state, region, services);
  const listed = (names: readonly string[]) => firstOf(names, namesInErrorMax, ', and ');
  const problems = [
    error.body.error,
    ...(withoutOtherRegion.length === 0 ? [] : [`without another region: ${listed(withoutOtherRegion)}`]),
    ...(cannotLeave.size === 0 ? [] : [`allowed_regions keeps clients of ${listed([...cannotLeave.keys()])} there`]),
  ];
  const remedy =
    'drain only the other names, or use force: the region then keeps the clients that cannot leave. A forced dry run lists them';
  return new ApiError('would-empty-service', problems.join('; '), remedy);
}

function longestTtlSeconds(state: State, services: readonly string[]): number {
  const { configuration: active } = state;
  return services.reduce((longest, service) => {
    const domain = active?.domains.get(service);
    return active && domain
      ? Math.max(longest, answerKeptSeconds(state, service, servedTtlSecondsOf(active.configuration, domain)))
      : longest;
  }, 0);
}

function encodeOrigin({ engine, clock }: RouteContext, subject: Subject, { reason, actor, startedAt, until }: Origin) {
  const change = wholeEntry(entriesOf(engine.state.intent, subject))?.change;
  const times = { started_at: formatTime(startedAt), expires_at: until === null ? null : formatDeadline(clock, until) };
  return { reason, actor, node: change?.node, change: change?.id, ...times };
}

const inPercent = (share: number): number => Math.round(10_000 * share) / 100;

function encodeDrain(context: RouteContext, drain: RegionDrain): z.output<typeof drainSchema> {
  const { engine, clock } = context;
  const percentOf = (at: number) => inPercent(keptShare(drain, at));
  const actual = shareOfDrained(engine.state, drain);
  const next = nextDrainStepAt(drain, engine.state.at);
  const [during, after] = drain.to === 0 ? (['draining', 'drained'] as const) : (['returning', 'returned'] as const);
  return {
    region: drain.region,
    service: drain.service ?? null,
    state: next === null ? after : during,
    percent: percentOf(engine.state.at),
    actual_percent: actual && inPercent(actual),
    next_step: next === null ? null : { percent: percentOf(next), at: formatDeadline(clock, next) },
    completes_at: formatDeadline(clock, completesAt(drain)),
    ...encodeOrigin(context, { section: 'drain', name: drainName(drain) }, drain),
  };
}

function encodeAddressDrain(context: RouteContext, drain: AddressDrain): z.output<typeof addressDrainSchema> {
  const { address, port, service = null, at } = drain;
  const subject = { section: 'address-drain', name: addressDrainName(drain) };
  return { address, port, service, ...encodeOrigin(context, subject, { ...drain, startedAt: at }) };
}

function shiftStateOf(state: State, shift: TrafficShift): z.output<typeof shiftSchema>['state'] {
  if (shift.aborted !== undefined) return 'aborted';
  return availableTargets(state, shift.service, shift.to).length > 0 && !awaitsFailback(state, shift) ? 'active' : 'idle';
}

export function encodeShift(context: RouteContext, shift: TrafficShift): z.output<typeof shiftSchema> {
  const { engine, clock } = context;
  const { state } = engine;
  const { service, id, to, steps, everyMs, aborted } = shift;
  // The time of the state moves only with events, and the steps of a paused shift are counted from now.
  const at = isPaused(shift) ? clock.now() : state.at;
  const next = nextShiftStepAt(shift, at);
  const [reason, share, failbackAt] = [idleReason(state, shift), shareOfTarget(state, shift), failbackAtOf(state, shift)];
  const failover = { fallen_back: share === 0, returns_at: failbackAt === null ? null : formatDeadline(clock, failbackAt) };
  return {
    service,
    id,
    to,
    state: shiftStateOf(state, shift),
    percent: percentAt(shift, state.at),
    actual_percent: inPercent(share),
    paused: reason === undefined ? null : { reason },
    steps,
    every: steps.length === 1 ? null : durationText(everyMs),
    aborted: aborted === undefined ? null : { node: aborted.node, reason: aborted.reason, at: formatTime(aborted.at) },
    ...(isStandbyChoice(state, shift) && { failover }),
    next_step: next === null ? null : { percent: steps[stepAt(shift, at) + 1] as number, at: formatDeadline(clock, next) },
    completes_at: formatDeadline(clock, lastStepAt(shift, at)),
    ...encodeOrigin(context, { section: 'shift', name: service }, shift),
  };
}

function learnedCount({ configuration }: State, { region, services }: Scope): number {
  if (configuration === undefined) return 0;
  const only = services && new Set(services);
  const isMoved = (service: string) => only?.has(service) !== false && configuration.domains.get(service)?.regions.includes(region);
  return learnedServicesOf(configuration).filter(isMoved).length;
}
