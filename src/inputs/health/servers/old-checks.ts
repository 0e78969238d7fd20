/** Runs the old check of a server beside its new one, as two parts of which one must pass, until the new one has proved itself. */
import type { NewEventOf } from '../../../events/event.ts';
import type { PendingCheck } from '../../../events/health/health.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { requestSettingsOf } from '../../../projections/health/check-settings.ts';
import { withName } from '../../../projections/health/name-checks.ts';
import { pendingCheckOf } from '../../../projections/health/pending-checks.ts';
import { serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { CheckTarget, Measured } from '../check.ts';
import { targetOf } from '../checks/combined-check.ts';
import type { ScheduledCheck } from '../shared-checks.ts';
import { lacksSecrets, withoutLostSecrets, withPlainSecrets } from './plain-secrets.ts';

type Secrets = ReadonlyMap<string, string>;

/** A reload forgets the secrets of the old checks, so they are kept here. After a restart they are unknown: see `withoutLostSecrets`. */
export function oldCheckAdder(state: State): (targets: readonly ScheduledCheck[], secrets: Secrets) => readonly ScheduledCheck[] {
  const known = new WeakMap<ScheduledCheck, ScheduledCheck>();
  let kept: Secrets = new Map();
  return (targets, secrets) => {
    kept = state.pendingChecks.size === 0 ? secrets : new Map([...kept, ...secrets]);
    if (state.pendingChecks.size === 0) return targets;
    return targets.map((target) => {
      const pending = pendingCheckOf(state.pendingChecks, target);
      if (pending === undefined) return target;
      const before = known.get(target);
      const both =
        before?.changedBy === pending.position ? before : withOldCheck(target, pending, oldCheckOf(state, pending, kept, target.check));
      known.set(target, both);
      return both;
    });
  };
}

function oldCheckOf(
  { registry, configuration }: State,
  { service, address, port, old }: PendingCheck,
  secrets: Secrets,
  successor: CheckTarget,
): CheckTarget | undefined {
  const server = serverOf(registry, service, address, port);
  if (server === undefined) return undefined;
  const plain = withPlainSecrets(requestSettingsOf(configuration as ActiveConfiguration, server, old), secrets);
  const settings = withoutLostSecrets(plain, successor);
  return lacksSecrets(settings) ? undefined : targetOf(withName(settings, service), server);
}

function withOldCheck(target: ScheduledCheck, { position }: PendingCheck, old: CheckTarget | undefined): ScheduledCheck {
  const checks = [{ ...target.check, name: 'new check' }, ...(old === undefined ? [] : [{ ...old, name: 'old check' }])];
  const timeoutMs = Math.max(...checks.map((check) => check.timeoutMs));
  return { ...target, changedBy: position, check: { ...target.check, timeoutMs, parts: { needed: 1, checks } } };
}

/** The results of the new check alone, where they differ from the recorded ones. */
export function triedEvents(state: State, targets: readonly ScheduledCheck[], { partErrors }: Measured): NewEventOf<'check.tried'>[] {
  const error = partErrors?.[0];
  if (error === undefined) return [];
  return targets.flatMap((target) => {
    const { service, address, port, changedBy } = target;
    const known = pendingCheckOf(state.pendingChecks, target);
    if (changedBy === undefined || known?.position !== changedBy || (error !== null && error === known.error)) return [];
    return [{ type: 'check.tried', data: { service, address, port, changedBy, error } }];
  });
}
