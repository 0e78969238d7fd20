/** Reads the results of checks by name from the state, and records new ones. Thousands of names get their first result within seconds. */
import type { Engine } from '../../../engine/engine.ts';
import type { DataOf } from '../../../events/event.ts';
import type { Clock } from '../../../platform/clock.ts';
import { checkedServerOf } from '../../../projections/health/evolve-checks.ts';
import { failingNameCheckOf, hasPassedByName, lapseIn, lapseOf, nameCheckOf } from '../../../projections/health/name-checks.ts';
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
  return (host) => server && (hasPassedByName(nameChecks, server.service, host) ? null : nameCheckOf(nameChecks, server, host)?.error);
}

/** The requests whose result counts for a server. Votes and closer looks must send the same ones, with `withPlainRequests`. */
export function countedCheckOf(state: State, scheduled: ScheduledCheck, target = scheduled.check): CheckTarget {
  return countedTargetOf(target, (host) => nameErrorsOf(state, checkedServerOf(state, scheduled))(host));
}

export function countedSharedCheck(state: State, { backends: [first], target }: SharedCheck): CheckTarget {
  return first === undefined ? target : countedCheckOf(state, first.target, target);
}

/** A vantage point sends one request, so it gets the plain one while that decides here. */
export function repeatedCheckOf(state: State, check: SharedCheck): CheckTarget {
  const server = check.backends[0] && checkedServerOf(state, check.backends[0].target);
  const isPlain = server !== undefined && (lapseOf(state, server) ?? failingNameCheckOf(state, server)) !== undefined;
  return isPlain ? countedTargetOf(check.target, () => undefined) : countedSharedCheck(state, check);
}

interface Waiting {
  readonly check: SharedCheck;
  readonly hosts: readonly string[];
  readonly error: string | null;
  /** The servers of a region may have different errors, which must not replace each other in every interval. */
  readonly isChanged: boolean;
}

type NewResult = Omit<DataOf<'name_check.tried'>, 'services'> & { readonly service: string; readonly host: string };

export function createNameResults(engine: Pick<Engine, 'state' | 'observe'>, clock: Clock): NameResults & { flush(): void } {
  const { state } = engine;
  let waiting: Waiting[] = [];
  const lastErrors = new WeakMap<SharedCheck, string>();
  let cancel: (() => void) | undefined;

  /** A server whose check has changed meanwhile has left the check, so its result proves nothing. */
  function* newResults({ check: { backends }, hosts, error, isChanged }: Waiting): Generator<NewResult> {
    for (const { target } of backends) {
      const server = checkedServerOf(state, target);
      if (server === undefined) continue;
      const { service, region, address, port } = server;
      for (const host of hosts) {
        const known = nameCheckOf(state.nameChecks, server, host);
        if (known === undefined || (known.error !== null && known.error !== error && isChanged)) yield { service, region, host, error };
        else if (known.error === null && (lapseIn(known, server) === undefined) !== (error === null))
          yield { service, region, host, error, server: { address, port } };
      }
    }
  }

  function flush(): void {
    cancel?.();
    cancel = undefined;
    const groups = Map.groupBy(
      waiting.flatMap((result) => [...newResults(result)]),
      ({ service, region, host, error, server }) => JSON.stringify([region, host === service || host, error, server]),
    );
    waiting = [];
    for (const results of groups.values()) {
      const { service, region, host, error, server } = results[0] as NewResult;
      const all = [...new Set(results.map((result) => result.service))];
      for (let from = 0; from < all.length; from += limits.servicesMax) {
        const services = all.slice(from, from + limits.servicesMax);
        engine.observe({
          type: 'name_check.tried',
          data: { region, services, ...(host !== service && { host }), error, ...(server && { server }) },
        });
      }
    }
  }

  return {
    errorOf: ({ backends: [first] }, host) => nameErrorsOf(state, first && checkedServerOf(state, first.target))(host),
    record(check, hosts, error) {
      const result = { check, hosts, error, isChanged: error !== lastErrors.get(check) };
      if (error !== null) lastErrors.set(check, error);
      if (newResults(result).next().done) return;
      waiting.push(result);
      cancel ??= clock.schedule(clock.now() + Math.min(limits.waitMsMax, state.registry.size), flush);
    },
    flush,
  };
}
