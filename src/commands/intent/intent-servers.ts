/**
 * The events that make a server follow its entries.
 *
 *     entry of the whole server   the file lists it   the server exists   effect
 *     settings                    any                 any                 registered or updated
 *     "removed"                   any                 yes                 deregistered; that of an agent only by a new entry that expires
 *     null or none                yes                 any                 as in the file, with the changed settings
 *     null, or superseded         no                  by API              deregistered
 *     null or none                no                  otherwise           updated with the changed settings
 */

import { isSame } from '../../base/plain-data.ts';
import type { NewEvent } from '../../events/event.ts';
import { serverDeregistered, serverUpdated } from '../../events/servers/servers.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { secretPathsOf } from '../../projections/health/check-parts.ts';
import { type Entry, entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import {
  type Backend,
  isNamedServer,
  type Settings,
  settingsIn,
  targetOfName,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { sharedNamesOf } from '../../projections/servers/dns-names.ts';
import { isRejection, type Rejection } from '../command.ts';
import { withFileSecrets } from '../configuration/changed-settings.ts';
import { serverProblem } from '../servers/servers.ts';
import { namedServerEffects, sharedNameEvents } from '../servers/shared-names.ts';
import { anotherFile } from './intent-settings.ts';
import { type Configured, fittingEntries, isExpired, liveEntries, serverNamed, settingsOfServer, settingsWith } from './intent-values.ts';

/** `isNew`: whether its entries have just changed. An agent may have added the server again since. */
export function serverEffects(name: string, state: Configured, isNew: boolean): readonly NewEvent[] | string | Rejection {
  const subject = { section: 'server', name };
  if (isNamedServer(subject)) return namedServerEffects(name, state);
  const unexpired = entriesOf(state.intent, subject).filter((entry) => !isExpired(entry, state.at));
  const entries = liveEntries(entriesOf(state.intent, subject), state.at);
  if (unexpired.length === 0) return [];
  const { configuration: active } = state;
  const { service, address, port } = targetOfName(name);
  const backend = serverDeregistered.data.safeParse({ service, address, port }).data;
  if (backend === undefined) return 'its name is invalid';
  const known = serverNamed(state, name);
  const current = known && settingsOfServer(known);
  const ofFile = settingsIn(active.file, subject);
  const listed = active.domains.get(service)?.regions.includes(ofFile?.region as string) ? ofFile : undefined;

  function wantedBy(some: readonly Entry[]): Settings | undefined {
    const whole = wholeEntry(some);
    if (whole?.value === 'removed' && known?.source === 'agent' && (whole.until === undefined || !isNew)) return current;
    return settingsWith(some, listed ?? (known?.source === 'api' && wholeEntry(unexpired) !== undefined ? undefined : current));
  }

  const shared = wantedBy(entries);
  const hasOwnCheck = entries.some(({ setting, value }) => setting === 'health_check' && value !== null);
  const wanted = shared === undefined || hasOwnCheck ? shared : withSecretsOf(ofFile, shared);
  if (wanted !== undefined && isRejection(wanted)) return wanted;
  if (isSame(wanted, current)) return [];
  if (!isSame(shared, wantedBy(fittingEntries(entries, state, subject)))) return anotherFile;
  if (wanted === undefined) return [takenByName(backend, state) ?? { type: 'server.deregistered', data: backend }];
  if (!active.domains.has(service)) return `there is no name ${service}`;
  const parsed = serverUpdated.data.safeParse({ ...wanted, ...backend, agent: known?.agent });
  if (!parsed.success) return `${parsed.error.issues[0]?.path.join('.')}: ${parsed.error.issues[0]?.message}`;
  const { data } = parsed;
  const problem = isSame(wanted, listed) ? undefined : serverProblem(active, data, known);
  // A domain keeps the servers of a region that it drops, without answering them. So a server that arrives after that change joins them.
  // A command of this node, whose change has no id yet, knows of the drop, and is rejected.
  const isLate = problem?.rejected === 'unknown-region' && entries.every(({ change }) => change.id !== '');
  if (problem !== undefined && !(isLate && wasRegionDropped(state, service, data.region))) return problem;
  if (known !== undefined) return [{ type: 'server.updated', data }];
  return [{ type: 'server.registered', data: { ...data, source: listed === undefined ? 'api' : 'static' } }];
}

/** For a region that the domain lacks: whether a change of the list has left it out on purpose. The region may be deleted since. */
function wasRegionDropped({ intent, at, configuration }: Configured, name: string, region: string): boolean {
  const live = liveEntries(entriesOf(intent, { section: 'domain', name }), at);
  const list = live.find(({ setting }) => setting === 'regions') ?? wholeEntry(live);
  const regionsIn = (value: unknown): unknown => Object(value).to ?? Object(Object(value).settings).regions;
  const before = regionsIn(list?.previous?.value) ?? configuration.file.domains.get(name)?.regions;
  // The first change of the list has no previous value, because the entry of the whole domain still contains it.
  return list !== undefined && [before, regionsIn(wholeEntry(live)?.value)].flat().includes(region);
}

/** An address that is replaced by its DNS name keeps its health. */
function takenByName(backend: Backend, state: Configured): NewEvent | undefined {
  if (sharedNamesOf(state.configuration, backend.service).length === 0) return undefined;
  return sharedNameEvents(state, backend.service, backendKey(backend)).get(backendKey(backend));
}

/** Entries contain no secrets, so those of the file remain. */
function withSecretsOf(ofFile: Settings | undefined, wanted: Settings): Settings | Rejection {
  const check = ofFile?.health_check;
  if (ofFile === undefined || check === undefined || isSame(ofFile, withoutFileSecrets(ofFile))) return wanted;
  return withFileSecrets({ ...wanted, health_check: { ...secretPathsOf(check), ...wanted.health_check } }, check, 'server');
}
