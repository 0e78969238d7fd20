/** Reads the results of checks by name from the state, and records new ones. Thousands of names get their first result within seconds. */
import type { Engine } from '../../../engine/engine.ts';
import type { NameCheck } from '../../../events/health/health.ts';
import type { Clock } from '../../../platform/clock.ts';
import { checkedServerOf } from '../../../projections/health/evolve-checks.ts';
import { nameCheckOf, vouchesForRegion } from '../../../projections/health/name-checks.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { CheckTarget } from '../check.ts';
import { countedTargetOf, type NameErrorOf, type NameResults } from '../name-checks.ts';
import type { ScheduledCheck, SharedCheck } from '../shared-checks.ts';

/** Results wait a millisecond for each name of the node, up to `waitMsMax`, and then share events. */
const limits = { waitMsMax: 1_000, servicesMax: 500 } as const;

export function nameErrorsOf(
  { nameChecks }: Pick<State, 'nameChecks'>,
  server: Pick<Server, 'service' | 'region'> | undefined,
): NameErrorOf {
  return (host) => server && nameCheckOf(nameChecks, server, host)?.error;
}

/** The requests whose result counts for a server. Votes and closer looks must send the same ones. */
export function countedCheckOf(state: State, scheduled: ScheduledCheck, target = scheduled.check): CheckTarget {
  return countedTargetOf(target, (host) => nameErrorsOf(state, checkedServerOf(state, scheduled))(host));
}

export function countedSharedCheck(state: State, { backends: [first], target }: SharedCheck): CheckTarget {
  return first === undefined ? target : countedCheckOf(state, first.target, target);
}

export function createNameResults(engine: Pick<Engine, 'state' | 'observe'>, clock: Clock): NameResults & { flush(): void } {
  const { state } = engine;
  let waiting: Parameters<NameResults['record']>[] = [];
  let cancel: (() => void) | undefined;

  /** A server whose check has changed meanwhile has left the check, so its result proves nothing. */
  function* newResults(): Generator<Omit<NameCheck, 'at'>> {
    for (const [{ backends }, hosts, error] of waiting) {
      for (const server of backends.flatMap(({ target }) => checkedServerOf(state, target) ?? [])) {
        if (error === null && !vouchesForRegion(state, server)) continue;
        const errorOf = nameErrorsOf(state, server);
        for (const host of hosts)
          if (errorOf(host) !== null && errorOf(host) !== error) yield { service: server.service, region: server.region, host, error };
      }
    }
  }

  function flush(): void {
    cancel?.();
    cancel = undefined;
    const groups = Map.groupBy([...newResults()], ({ service, region, host, error }) =>
      JSON.stringify([region, host === service || host, error]),
    );
    waiting = [];
    for (const results of groups.values()) {
      const { service, region, host, error } = results[0] as NameCheck;
      const all = [...new Set(results.map((result) => result.service))];
      for (let from = 0; from < all.length; from += limits.servicesMax) {
        const services = all.slice(from, from + limits.servicesMax);
        engine.observe({ type: 'name_check.tried', data: { region, services, ...(host !== service && { host }), error } });
      }
    }
  }

  return {
    errorOf: ({ backends: [first] }, host) => nameErrorsOf(state, first && checkedServerOf(state, first.target))(host),
    record(...result) {
      waiting.push(result);
      cancel ??= clock.schedule(clock.now() + Math.min(limits.waitMsMax, state.registry.size), flush);
    },
    flush,
  };
}
