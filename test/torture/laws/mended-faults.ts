/**
 * Faults that the product once had, each as the edit that puts it back. The search must find most of them again, or its judge has become
 * blind. `test/lint/simulation/mended-faults.test.ts` keeps the edits applicable.
 */
import { registerHooks } from 'node:module';
import { lastingFaults } from './lasting-faults.ts';

export const mendedFaults = {
  ...lastingFaults,
  'stale-check': {
    effect: 'a check that a command has changed does not run before the next restart',
    file: 'inputs/health/servers/checking.ts',
    right: 'followInput(() => state.configuration, assignSoon)',
    wrong: 'followInput(() => state.configuration?.file, assignSoon)',
  },
  'drained-returns': {
    effect: 'a drained address is answered again when the others fail',
    file: 'projections/answers/fallback.ts',
    right: 'staysOut: isDrained(',
    wrong: 'staysOut: false && isDrained(',
  },
  'closed-host-stays': {
    effect: 'an overwatch answers with its own host, although no peer reaches it',
    file: 'projections/health/own-host.ts',
    right: 'return isValidationEnabled(configuration) &&',
    wrong: 'return false &&',
  },
  'unconfirmed-takeover': {
    effect: 'one overwatch replaces a manual primary that its peers reach',
    file: 'projections/health/peer-votes.ts',
    right: 'membersOf(state).length > 0',
    wrong: 'false',
  },
  'unproved-check': {
    effect: 'a mistyped check takes working servers out of DNS',
    file: 'projections/health/pending-checks.ts',
    right: 'return active !== undefined && isValidationEnabled(active)',
    wrong: 'return false',
  },
  'own-order-of-agents': {
    effect: 'overwatches that agents reach in different orders keep different primaries',
    file: 'commands/agents/share-arrivals.ts',
    right: 'return unused <= 0 ?',
    wrong: 'return true ?',
  },
  'aborted-choice': {
    effect: 'an overwatch that cannot reach the target of "failover --to" ends that choice for all',
    file: 'engine/shift-watcher.ts',
    right: 'const reason = abortReason(shift);',
    wrong: 'const reason = targetFailure(state, shift);',
  },
  'lost-restatement': {
    effect: 'a command that changes nothing on its overwatch loses to an older change of an unreachable peer',
    file: 'commands/decide.ts',
    right: 'envelope.restates &&',
    wrong: 'false &&',
  },
  'applied-name-vanishes': {
    effect: 'a name that "apply" has set disappears when the configuration file loses it',
    file: 'projections/intent/outliving-subjects.ts',
    right: 'return isApplied &&',
    wrong: 'return false &&',
  },
  'silent-last-standby': {
    effect: 'a webhook without settings is not told that the last standby has failed',
    file: 'projections/situation/causes.ts',
    right: "? null : 'no_standby')",
    wrong: '? null : null)',
  },
};

export const sourceUrl = (file: string): URL => new URL(`../../../src/${file}`, import.meta.url);

/** Call it before the program is loaded. */
export function putBack(name: string): void {
  const { file, right, wrong } = mendedFaults[name];
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      return url === sourceUrl(file).href ? { ...loaded, source: String(loaded.source).replace(right, wrong) } : loaded;
    },
  });
}
