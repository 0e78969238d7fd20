/** The zones of an overwatch, and the check of their delegation. */

import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import type { ResponseOf } from '../../../api/operations/operation.ts';
import { checkDelegation, checkMove, findOrigins, listZones, namesShown } from '../../../api/operations/zones.ts';
import type { OverwatchContext, RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { Steps } from '../../../base/steps.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import type { DelegationChecker } from '../../../dns/delegation/checker.ts';
import { delegationResultOf, findingSeverities } from '../../../dns/delegation/findings.ts';
import type { Destination, MoveOptions } from '../../../dns/delegation/handover.ts';
import type { Move } from '../../../dns/delegation/move.ts';
import { type OwnZone, ownZoneReader } from '../../../dns/delegation/own-zones.ts';
import { type KeyContext, withoutWithheldDs } from '../../../dns/delegation/withheld-ds.ts';
import { namesAbove } from '../../../dns/dnssec/keys/parent-check.ts';
import { currentAnswersOf, originsOf } from '../../../history/answer-origins.ts';
import type { Network } from '../../../platform/host/network.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import type { State } from '../../../projections/state.ts';
import { zoneRoutes } from '../configuration/zone-routes.ts';

const listRemedy = 'see the zones with "opengslb zones list"';

export function delegationRoutes(api: Api, context: RouteContext & KeyContext, checker: DelegationChecker): void {
  const {
    engine: { state },
    generatedAt,
  } = context;
  zoneRoutes(api, context);
  serve(api, listZones, async () => ({
    zones: await runInSlices(context.host.time, zonesOf(context.host.network, state, checker)),
    generated_at: generatedAt(),
  }));

  async function check(name: string, options?: MoveOptions): Promise<Checked> {
    const containing = zoneOf(state, name);
    if (containing !== name) {
      const remedy = containing === undefined ? listRemedy : `check ${containing}, which contains this name`;
      throw new ApiError('zone-not-served', `${name} is not a zone of this node`, remedy);
    }
    const checked = await checker.check(name, options);
    const { zone, at, observation, move } = checked;
    const findings = await withoutWithheldDs(context, checked);
    return {
      zone: zone.name,
      result: delegationResultOf(findings),
      parent: observation.parent.zone ?? null,
      parent_servers: observation.parent.views.map(({ from }) => from),
      nameservers: nameserversOf(zone),
      findings: findings.map(({ add = [], remove = [], ...finding }) => ({
        ...finding,
        severity: findingSeverities[finding.kind],
        add: [...add],
        remove: [...remove],
      })),
      move: move === undefined ? null : shownMove(move, at),
      checked_at: formatTime(at),
    };
  }
  serve(api, checkDelegation, ({ params }) => check(params.zone));
  serve(api, checkMove, ({ params, body }) =>
    check(params.zone, { isUnsigned: body.unsigned, destination: body.destination && destinationIn(body.destination) }),
  );
}

type Checked = ResponseOf<typeof checkDelegation>;

function destinationIn(sent: NonNullable<z.output<typeof checkMove.body>['destination']>): Destination {
  const keys = sent.keys.map(({ flags, algorithm, key_tag: keyTag, public_key: publicKey, signs_keys: signsKeys, everywhere }) => ({
    flags,
    algorithm,
    keyTag,
    publicKey,
    signsKeys,
    isEverywhere: everywhere,
  }));
  const { nameservers, ds_requests: dsRequests, key_ttl_seconds: keyTtlSeconds } = sent;
  return { nameservers, keys, dsRequests, keyTtlSeconds, problem: sent.problem ?? undefined };
}

function shownMove({ direction, resolvers, mayBeLeaving, isDue, step }: Move, at: number): NonNullable<Checked['move']> {
  const { kind, text, safeAt = at, commands = [], add = [], remove = [] } = step;
  const shownAt = formatTime(isDue ? safeAt : Math.ceil(safeAt / 1_000) * 1_000);
  return {
    direction,
    resolvers,
    may_be_leaving: mayBeLeaving,
    next_step: { kind, text, safe_at: shownAt, due: isDue, commands: [...commands], add: [...add], remove: [...remove] },
  };
}

export function originRoute(api: Api, { engine: { state }, log, clock, history, generatedAt, host }: OverwatchContext): void {
  serve(api, findOrigins, async (request) => {
    const { name } = request.params;
    const zone = zoneOf(state, name);
    if (zone === undefined) throw new ApiError('zone-not-served', `${name} is in no zone of this node`, listRemedy);
    const texts = request.query.answers.split(',').filter((text) => text !== '');
    const asked = texts.map((text) => canonicalAddress(text) ?? text.toLowerCase());
    const current = currentAnswersOf(host.network, state, log.node, zone, name);
    const answers = await originsOf(asked, current, { oldest: log.oldest, now: clock.now() }, (...period) =>
      history(identityOf(request), request.socket, (past) => past.timeline(...period)),
    );
    return { name, current: [...current.answers], answers: [...answers], generated_at: generatedAt() };
  });
}

type ShownZone = ResponseOf<typeof listZones>['zones'][number];

/** One name or zone per step. */
function* zonesOf(network: Network, state: State, checker: DelegationChecker): Steps<ShownZone[]> {
  const { configuration } = state;
  const read = ownZoneReader(network, state);
  const names = new Map<string | undefined, string[]>();
  for (const name of servicesOf(configuration)) {
    if (!name.startsWith('*.')) names.getOrInsertComputed(zoneOf({ configuration }, name), () => []).push(name);
    yield;
  }
  const zones: ShownZone[] = [];
  for (const name of configuration?.zones ?? []) {
    const [zone, last] = [read(name), checker.lastCheck(name)];
    zones.push({
      name,
      nameservers: nameserversOf(zone),
      signed: zone.isSigned,
      waits_for_key: zone.isSigned && !state.keys.has(name),
      names: names.get(name)?.slice(0, namesShown) ?? [],
      name_count: names.get(name)?.length ?? 0,
      check_repeated: checker.isRepeated(zone),
      last_check: last === undefined ? null : { result: delegationResultOf(last.findings), at: formatTime(last.at) },
    });
    yield;
  }
  return zones;
}

function zoneOf({ configuration }: Pick<State, 'configuration'>, name: string): string | undefined {
  return [name, ...namesAbove(name)].find((candidate) => configuration?.zones.has(candidate));
}

function nameserversOf({ nameservers }: OwnZone): { name: string; addresses: string[] }[] {
  return nameservers.map(({ name, addresses }) => ({ name, addresses: [...addresses] }));
}
