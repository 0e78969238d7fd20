/**
 * `force` ends the proof of new health checks (`pending-checks.ts`), on all overwatches that receive the change:
 *
 *     the forced command                 ends the proof of
 *     changes checks                     those checks
 *     changes nothing: it is repeated    the checks that it states
 *     changes anything else              none: an urgent command must not put an earlier typo into effect
 */

import { affects, type NewEvent } from '../../events/event.ts';
import { checkForced, type PendingCheck } from '../../events/health/health.ts';
import { derivedFrom } from '../../projections/configuration/discovered-domains.ts';
import { matchesAny } from '../../projections/configuration/wildcards.ts';
import { isValidationEnabled } from '../../projections/health/check-settings.ts';
import { allPendingChecks } from '../../projections/health/pending-checks.ts';
import { allEntries, type Entry, entriesOf, isRequested, wholeEntry } from '../../projections/intent/intent.ts';
import { serverName } from '../../projections/intent/intent-subjects.ts';
import { stateAfter } from '../../projections/preview.ts';
import type { State } from '../../projections/state.ts';
import type { Command, CommandEnvelope } from '../command.ts';
import { statesDomainCheck } from '../configuration/domain-checks.ts';
import { fieldsOf, type IntentDecision } from '../intent/intent-values.ts';

/** A start may be forced by the node itself, so the old checks keep counting after it. */
export function withForcedChecks(decision: IntentDecision, { command, actor, limit }: CommandEnvelope, state: State): IntentDecision {
  if (!('force' in command && command.force) || actor.kind === 'system' || !isValidationEnabled(state.configuration)) return decision;
  const { events, entries } = decision;
  // A team's file may repeat the check of a region that other teams use too.
  const isOwn = ({ service }: PendingCheck): boolean => limit === undefined || matchesAny(service, limit.services);
  const checks = events.length === 0 ? statedBy(command, state).filter(isOwn) : changedBy(events, state);
  const forced = Array.from(
    Map.groupBy(checks, ({ region }) => region),
    ([region, ofRegion]) => ({ region, services: [...new Set(ofRegion.map(({ service }) => service))] }),
  );
  // Alone, it is no target of an undo.
  const previous = entries.some(isRequested) && { previous: { value: null } };
  const shared = command.kind === 'applyConfiguration' ? [] : forced;
  return {
    events: [...events, ...forced.map((data): NewEvent => ({ type: 'check.forced', data }))],
    entries: [
      ...entries,
      ...shared.map(({ region, services }) => ({ section: 'forced-check', name: region, value: { services }, ...previous })),
    ],
  };
}

function changedBy(events: readonly NewEvent[], state: State): readonly PendingCheck[] {
  if (!events.some((event) => affects(event, 'configuration') || event.type === 'server.updated')) return [];
  return [...allPendingChecks(stateAfter(state, events).after.pendingChecks)].filter(({ position }) => position > state.position);
}

function statedBy(command: Command, state: State): readonly PendingCheck[] {
  const all = [...allPendingChecks(state.pendingChecks)];
  if (all.length === 0 || command.kind === 'applyConfiguration') return all;
  if (command.kind === 'updateServer') return all.filter((check) => serverName(check) === serverName(command));
  const domainOf = (service: string) => derivedFrom(state.discovered, service) ?? service;
  if (command.kind === 'addName') return all.filter(({ service }) => command.port !== undefined && domainOf(service) === command.service);
  if (command.kind === 'changeAtRunTime') {
    const { subject, name } = command;
    if (subject === 'region') return all.filter(({ region }) => region === name);
    return statesDomainCheck(command) ? all.filter(({ service }) => domainOf(service) === name) : [];
  }
  if (command.kind !== 'applyFile') return [];
  const { regions = [], domains = [] } = command.file;
  const named = new Set(domains.flatMap(({ name, health_check: check }) => (check === undefined ? [] : name)));
  const withCheck = new Set(regions.flatMap(({ name, health_check: check }) => (Object.keys(check).length > 0 ? name : [])));
  const listed = new Set(regions.flatMap(({ name, servers }) => servers.map(({ service }) => `${service} ${name}`)));
  return all.filter(({ service, region }) => withCheck.has(region) || named.has(domainOf(service)) || listed.has(`${service} ${region}`));
}

/** A node that was away receives it together with later changes, which were not forced. */
export function forcedCheckEffects(region: string, { intent, discovered }: State, isNew: boolean): readonly NewEvent[] {
  const entry = isNew ? wholeEntry(entriesOf(intent, { section: 'forced-check', name: region })) : undefined;
  const data = entry && checkForced.data.safeParse({ ...fieldsOf(entry.value), region }).data;
  if (entry === undefined || data === undefined) return [];
  const services = new Set(data.services);
  const domains = new Set(data.services.map((service) => derivedFrom(discovered, service) ?? service));
  const isAboutThem = ({ section, name, setting = 'health_check' }: Entry): boolean => {
    if (section === 'domain') return setting === 'health_check' && domains.has(name);
    return section === 'region' ? name === region : section === 'server' && services.has(name.slice(0, name.indexOf(' ')));
  };
  for (const each of allEntries(intent)) if (each.change.version > entry.change.version && isAboutThem(each)) return [];
  return [{ type: 'check.forced', data }];
}
