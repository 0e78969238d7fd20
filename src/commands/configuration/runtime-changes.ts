/**
 * Changes domains and regions at run time. The result must be as valid as a configuration file with the same content.
 *
 *     action    exists   decision
 *     add       no       changed
 *     add       yes      rejected: domain-exists, region-exists
 *     replace   any      changed; settings that are left out have their defaults, except the check of a domain
 *     update    yes      changed; settings that are left out remain
 *     remove    yes      changed: removed, with its servers
 *     remove    no       reset, if the change that added it is suspended
 *     reset     any      reset, if it was changed at run time, else rejected: unknown-change
 *     any other no       rejected: unknown-service, unknown-region
 *
 * Settings that are those of the file again are a reset. A domain that agents added does not exist for `add`, and cannot be removed.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { runtimeChangesMax } from '../../events/configuration/runtime-changes.ts';
import { affects, type NewEvent, type NewEventOf } from '../../events/event.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { changedSections, configurationAfter, type RuntimeChange } from '../../projections/configuration/runtime-changes.ts';
import { settingsIn, withoutFileSecrets } from '../../projections/intent/intent-subjects.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import { serversIn } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { type ChangeAtRunTime, type Decision, isRejection, type Rejection } from '../command.ts';
import { domainCheckProblem, regionCheckProblem } from '../servers/server-networks.ts';
import { domainTimesProblem, serversMax, tooManyServers } from '../servers/servers.ts';
import { type ConsequenceType, domainConsequences } from './apply-own-configuration.ts';
import { settingsAfter, withKeptCheck } from './changed-settings.ts';
import { inconsistenciesOf } from './consistency.ts';
import { statesDomainCheck } from './domain-checks.ts';
import { nameserverProblems } from './nameserver-guard.ts';
import { unknownService } from './unknown-service.ts';

type Subject = Pick<ChangeAtRunTime, 'subject' | 'name'>;

export type RuntimeChangeEvent = NewEventOf<`${Subject['subject']}.${'changed' | 'reset'}`>;

export function* changeAtRunTime(command: ChangeAtRunTime, state: State): Steps<Decision<RuntimeChangeEvent['type'] | ConsequenceType>> {
  const { configuration: active } = state;
  if (active === undefined) return { rejected: 'no-configuration', error: 'there is no configuration yet', remedy: 'start the node first' };
  const event = eventOf(command, state, active);
  if (event === undefined || isRejection(event)) return event ?? [];
  const { position, at } = state;
  const { configuration: next } = configurationAfter(state, { ...event, position, at } as Parameters<typeof configurationAfter>[1]);
  if (next === undefined) return [];
  yield;
  const [problem] = [...(yield* inconsistenciesOf(next, command)), ...nameserverProblems(next, state)];
  if (problem !== undefined) return { rejected: 'configuration-inconsistent', ...problem };
  if (command.subject === 'region') return [event];
  const slow = statesDomainCheck(command) ? domainTimesProblem(next, command.name) : undefined;
  return slow ?? (yield* domainConsequences(new Set([command.name]), event, next, state));
}

/** Undefined: nothing changes. */
function eventOf(command: ChangeAtRunTime, state: State, active: ActiveConfiguration): RuntimeChangeEvent | Rejection | undefined {
  const { subject, name, change } = command;
  const changes = subject === 'domain' ? state.runtimeChanges.domains : state.runtimeChanges.regions;
  const known = changes.find((each) => each.name === name);
  const isChanged = known !== undefined;
  const reset: RuntimeChangeEvent = { type: `${subject}.reset`, data: { name, reason: null } };
  if (change.action === 'reset') return isChanged ? reset : unknownChange(command);
  const isDiscovered = subject === 'domain' && state.discovered.has(name);
  const before = settingsIn(active, { section: subject, name });
  if (change.action === 'add' && before !== undefined && !isDiscovered) return alreadyExists(command);
  if (before === undefined && change.action === 'remove' && known?.suspended !== undefined) return reset;
  if (before === undefined && (change.action === 'update' || change.action === 'remove')) return missing(command, state, active);
  if (change.action === 'remove' && isDiscovered) return discovered(name);
  // The secrets and files of a wildcard do not pass to a domain of its own, which peers could not follow.
  const base = isDiscovered && before !== undefined ? withoutFileSecrets(before) : before;
  const settings = 'settings' in change ? settingsAfter(subject, subject === 'domain' ? withKeptCheck(change, base) : change, base) : null;
  if (settings !== null && isRejection(settings)) return settings;
  if (settings !== null && before !== undefined && !isDiscovered && isSame(settings, before)) return undefined;
  if (settings !== null && isSame(settings, settingsIn(active.file, { section: subject, name }))) return reset;
  const outside = (subject === 'region' ? regionCheckProblem : domainCheckProblem)(active, name, settings?.health_check);
  if (outside !== undefined) return outside;
  if (!isChanged && changes.length >= runtimeChangesMax) return tooMany(subject);
  return { type: `${subject}.changed`, data: { name, settings } } as RuntimeChangeEvent;
}

/** The limits of single changes, for events that change many subjects. Removals do not count: the file limits them. */
export function beyondLimits(events: readonly NewEvent[], state: State): Rejection | undefined {
  const event = events.find((each) => affects(each, 'configuration'));
  const { runtimeChanges: after } =
    event === undefined ? state : configurationAfter(state, { ...event, position: state.position, at: state.at });
  const countIn = (changes: readonly RuntimeChange<unknown>[] = []) => changes.filter(({ settings }) => settings !== null).length;
  const full = changedSections.find(
    (section) => countIn(after[`${section}s`]) > Math.max(runtimeChangesMax, countIn(state.runtimeChanges[`${section}s`])),
  );
  if (full !== undefined) return tooMany(full);
  const count = (type: NewEvent['type']) => events.filter((each) => each.type === type).length;
  const added = count('server.registered') - count('server.deregistered');
  const isByCommand = events.some(({ type, data }) => type === 'server.registered' && data.source === 'api');
  return isByCommand && added > 0 && serversIn(state.registry) + added > serversMax ? tooManyServers : undefined;
}

function unknownChange({ subject, name }: Subject): Rejection {
  const remedy = `GET /api/v1/${subject}s lists what was changed, with the source api`;
  return { rejected: 'unknown-change', error: `${sectionNoun(subject)} ${name} was not changed at run time`, remedy };
}

function alreadyExists({ subject, name }: Subject): Rejection {
  const remedy = 'change it, or use another name';
  if (subject === 'domain') return { rejected: 'domain-exists', error: `name ${name} already exists`, remedy };
  return { rejected: 'region-exists', error: `region ${name} already exists`, remedy };
}

function missing({ subject, name }: Subject, state: State, active: ActiveConfiguration): Rejection {
  if (subject === 'domain') return unknownService(state, name);
  const remedy = `use one of ${[...active.regions.keys()].slice(0, 10).join(', ')}, or add it`;
  return { rejected: 'unknown-region', error: `there is no region named ${name}`, remedy };
}

function discovered(name: string): Rejection {
  const error = `${name} was added by an agent, and is removed with its last server`;
  return { rejected: 'discovered-domain', error, remedy: 'stop its containers, or remove their labels, or that of its Kubernetes objects' };
}

function tooMany(subject: string): Rejection {
  const error = `the limit of ${runtimeChangesMax} ${sectionNoun(subject)}s that are changed at run time is reached`;
  return { rejected: 'too-many-changes', error, remedy: 'move them to the configuration file: opengslb config export' };
}
