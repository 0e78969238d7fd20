/**
 * Checks the standby of a name with `failback: manual` as soon as its takeover waits. The failed primary is answered until the standby has
 * passed a check (`projections/decision/takeover.ts`), and the next scheduled one may be a whole interval away.
 */

import type { Engine, Listener } from '../../../engine/engine.ts';
import type { Clock } from '../../../platform/clock.ts';
import { families } from '../../../projections/answers/address-family.ts';
import { candidatesWithin } from '../../../projections/answers/answers.ts';
import { isUsable } from '../../../projections/decision/contest.ts';
import type { State } from '../../../projections/state.ts';
import { hasOnePrimary } from '../../../projections/traffic-moves/traffic-moves.ts';
import type { HealthChecker } from '../health-checker.ts';

/** A request visits all scheduled checks, so the names of a failed region share one. */
const collectMs = 50;

export function standbyChecks({ state }: Pick<Engine, 'state'>, clock: Clock, checkNow: HealthChecker['checkNow']): Listener {
  let due = new Map<string, readonly string[]>();
  function request(): void {
    const standbys = due;
    due = new Map();
    void checkNow(({ service, address }) => standbys.get(service)?.includes(address) === true);
  }
  return ({ services }) => {
    for (const service of services) {
      const addresses = newStandbysOf(state, service);
      if (addresses.length === 0) continue;
      if (due.size === 0) clock.schedule(clock.now() + collectMs, request);
      due.set(service, addresses);
    }
  };
}

/** The addresses whose wait begins now. */
function newStandbysOf(state: State, service: string): readonly string[] {
  const known = hasOnePrimary(state.configuration?.domains.get(service)) ? state.failoverStates.get(service) : undefined;
  if (known === undefined) return [];
  return [{ ...known, allowed: undefined }, ...(known.views ?? [])].flatMap(({ primary, takeoverSince, allowed }) => {
    if (!families.some((family) => primary[family] !== null && takeoverSince[family] === state.at)) return [];
    const healthy = candidatesWithin(state, service, allowed).filter(isUsable);
    return families.flatMap((family) => healthy.find((candidate) => candidate.family === family)?.address ?? []);
  });
}
