/**
 * Names without a healthy server, after changes on several overwatches took servers out. Guards run where a change is accepted, so changes
 * on both sides of a partition can each be safe, and together not.
 */

import type { Steps } from '../../base/steps.ts';
import { answerOf, hasHealthyServer, type ServiceAnswer } from '../answers/answers.ts';
import { type Entry, isVoid } from '../intent/intent.ts';
import { targetOfName } from '../intent/intent-subjects.ts';
import { isSet } from '../overrides/override-origin.ts';
import { observationOf } from '../servers/read-sources.ts';
import { serverOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { addressDrainSubjectIn, servicesOfAddressDrain } from '../traffic-moves/address-drains.ts';
import { drainSubjectIn, servicesOfDrain } from '../traffic-moves/traffic-moves.ts';

export interface EmptiedName {
  readonly service: string;
  /** Newest first. */
  readonly changes: readonly Entry['change'][];
}

/** The entry of a removed server stays for ever; an old one explains nothing. */
const removalCountsForMs = 86_400_000;

export function* emptiedNames(state: State): Steps<EmptiedName[]> {
  const byService = new Map<string, Map<string, Entry['change']>>();
  for (const section of ['override', 'server', 'cordon', 'drain', 'address-drain', 'revocation', 'domain']) {
    for (const entries of state.intent.get(section)?.values() ?? []) {
      for (const entry of entries.filter((each) => each.superseded === undefined && !isVoid(entries, each))) {
        for (const service of servicesReducedBy(entry, state))
          byService.getOrInsertComputed(service, () => new Map()).set(entry.change.id, entry.change);
      }
      yield;
    }
  }
  const emptied: EmptiedName[] = [];
  for (const [service, byId] of byService) {
    const changes = [...byId.values()].sort((a, b) => (a.version < b.version ? 1 : -1));
    const answer = new Set(changes.map(({ node }) => node)).size > 1 ? answerOf(state, service) : undefined;
    if (answer !== undefined && !hasHealthyServer(answer) && couldUndoHelp(state, answer)) emptied.push({ service, changes });
    yield;
  }
  return emptied;
}

/** If the changes left a server in use and no server passes, as on a blind overwatch, an undo would only lose a change. */
function couldUndoHelp(state: State, { candidates }: ServiceAnswer): boolean {
  const servers = candidates.flatMap((candidate) => candidate.servers);
  const isInUse = servers.some(({ server, condition }) => server.weight > 0 && condition.administrative === 'none');
  return !isInUse || servers.some(({ server }) => observationOf(state, server).operational === 'working');
}

function servicesReducedBy(entry: Entry, state: State): readonly string[] {
  const { at, registry, trust } = state;
  const { section, name, setting, value, change } = entry;
  const isRecent = at - change.at < removalCountsForMs;
  if (section === 'drain') return isSet(entry, at) && Object(value).to === 0 ? servicesOfDrain(state, drainSubjectIn(name)) : [];
  if (section === 'address-drain') return isSet(entry, at) ? servicesOfAddressDrain(state, addressDrainSubjectIn(name)) : [];
  if (section === 'domain') return setting === 'regions' && isRecent ? [name] : [];
  if (section === 'cordon' || section === 'revocation') {
    const counts = isSet(entry, at) && (section === 'cordon' || isRecent);
    return counts ? (trust.get(name.split(' ')[0] ?? '')?.services ?? []) : [];
  }
  const { service, address, port } = targetOfName(name);
  if (section === 'override') return isSet(entry, at) && Object(value).action !== 'up' ? [service] : [];
  const server = serverOf(registry, service, address, port ?? 0);
  if (server === undefined) return isRecent && (value === null || value === 'removed') ? [service] : [];
  return server.weight === 0 && (setting === undefined || setting === 'weight') ? [service] : [];
}
