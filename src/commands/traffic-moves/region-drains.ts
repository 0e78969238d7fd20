/**
 * Drains and undrains of regions, as entries, and the events that follow from those. Every move starts at the share that the region keeps
 * at that moment, so a drain never raises it and an undrain never lowers it.
 *
 *     command   services   entries
 *     drain     all        the region; also each service that has its own entry, whose drain keeps the later expiry
 *     drain     some       each of them
 *     undrain   all        the region and each service that has its own entry: a return that ends with its last step
 *     undrain   some       each of them: a return that lasts as long as the drain of the region, to which it is an exception
 *
 * A move that is under way or complete as requested gets no new entry, unless a person repeats the drain of a tool.
 */

import { z } from 'zod';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import { drainFields, regionDrained } from '../../events/traffic-moves/traffic-moves.ts';
import { entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import {
  allServices,
  completesAt,
  drainName,
  drainOn,
  drainSubjectIn,
  keptShare,
  type RegionDrain,
} from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import { type Configured, fieldsOf, type Valued } from '../intent/intent-values.ts';
import { takesOver } from '../intent/personal-entries.ts';
import type { DrainRegion, RegionMove, UndrainRegion } from './move-commands.ts';
import { onlyTemplate } from './only-template.ts';

type Subject = Pick<RegionDrain, 'region' | 'service'>;

const drainValue = z.object({ to: z.literal([0, 1]), from: drainFields.from, over_ms: drainFields.overMs, reason: drainFields.reason });

const ownDrain = ({ regionDrains }: Configured, { region, service = allServices }: Subject) => regionDrains.get(region)?.get(service);
const shareNow = (state: Configured, { region, service = allServices }: Subject) => keptShare(drainOn(state, region, service), state.at);
const later = (a: number | null, b: number | null) => (a === null || b === null ? null : Math.max(a, b));
const valued = (value: z.output<typeof drainValue>, until: number | null): Valued => ({ value, ...(until !== null && { until }) });

export function drainEntries(command: DrainRegion, state: Configured, authority: Authority): readonly IntentEntry[] | Rejection {
  const { region, services, overMs, expiresInMs } = command;
  const rejection = unknownRegion(region, state) ?? services?.map((service) => notInRegion(service, region, state)).find(Boolean);
  if (rejection !== undefined) return rejection;
  const expiry = expiresInMs === null ? null : state.at + expiresInMs;
  return subjectsOf(command, state).flatMap((subject) => {
    const [own, from] = [ownDrain(state, subject), shareNow(state, subject)];
    const isKept = own?.to === 0 && services === null && subject.service !== undefined;
    const [reason, until] = isKept ? [own.reason, later(own.until, expiry)] : [command.reason, expiry];
    const isSame = own?.to === 0 && own.reason === reason && own.until === until && (from === 0 || own.overMs === overMs);
    if (isSame && (isKept || !takesOver(authority, own))) return [];
    return [entryOf(subject, valued({ to: 0, from, over_ms: from === 0 ? 0 : overMs, reason }, until), state)];
  });
}

export function undrainEntries(command: UndrainRegion, state: Configured): readonly IntentEntry[] | Rejection {
  const { region, services, overMs, reason } = command;
  // The drain of a region or service that was removed can still be ended.
  const rejection =
    (state.regionDrains.has(region) ? undefined : unknownRegion(region, state)) ??
    services?.map((service) => (ownDrain(state, { region, service }) ? undefined : notInRegion(service, region, state))).find(Boolean);
  if (rejection !== undefined) return rejection;
  const ofRegion = services === null ? undefined : ownDrain(state, { region });
  const until = later(state.at + overMs, ofRegion === undefined ? 0 : ofRegion.until);
  return subjectsOf(command, state).flatMap((subject) => {
    const [drain, from] = [drainOn(state, region, subject.service ?? allServices), shareNow(state, subject)];
    const endsInTime = services !== null || later(drain?.until ?? null, until) === until;
    if (drain === undefined || (drain.to === 1 && endsInTime && (from === 1 || drain.overMs === overMs))) return [];
    const returning = valued({ to: 1, from, over_ms: from === 1 ? 0 : overMs, reason: reason ?? 'undrained' }, until);
    return [entryOf(subject, until === state.at ? { value: null } : returning, state)];
  });
}

/** The subjects of the command as they are now. */
export function presentDrainEntries(command: RegionMove, state: Configured): readonly IntentEntry[] {
  return subjectsOf(command, state).map((subject) => {
    const entry = entryOf(subject, { value: null }, state);
    return { ...entry, ...entry.previous };
  });
}

function subjectsOf({ region, services }: RegionMove, { regionDrains }: Configured): readonly Subject[] {
  const names = services ?? [allServices, ...(regionDrains.get(region)?.keys() ?? [])];
  return Array.from(new Set(names), (service) => ({ region, ...(service !== allServices && { service }) }));
}

/** An undo restores what was left of the earlier move. */
function entryOf(subject: Subject, value: Valued, state: Configured): IntentEntry {
  const own = ownDrain(state, subject);
  const left = own && { to: own.to, from: shareNow(state, subject), over_ms: Math.max(0, completesAt(own) - state.at), reason: own.reason };
  const previous = left === undefined ? { value: null } : valued(left, own?.until ?? null);
  return { section: 'drain', name: drainName(subject), ...value, previous };
}

/** The value that an undo restores, continued from the present share. */
export function resumedDrain(name: string, value: Json, state: Configured): Json {
  return value === null ? null : toJson({ ...fieldsOf(value), from: shareNow(state, drainSubjectIn(name)) });
}

function unknownRegion(region: string, { configuration: { regions } }: Configured): Rejection | undefined {
  if (regions.has(region)) return undefined;
  return { rejected: 'unknown-region', error: `there is no region named ${region}`, remedy: 'GET /api/v1/regions lists the regions' };
}

function notInRegion(service: string, region: string, state: Configured): Rejection | undefined {
  const regions = state.configuration.domains.get(service)?.regions;
  if (regions === undefined) return unknownService(state, service);
  if (regions.includes(region))
    return onlyTemplate(state, service, 'pass these names with --service, or omit it for all names of the region');
  return { rejected: 'unknown-region', error: `${service} has no region ${region}`, remedy: `use one of ${regions.join(', ')}` };
}

/** Also for a region or service that is unknown here yet, so that it never receives clients in between. Undefined: the entry is invalid. */
export function drainEffects(name: string, state: Configured): readonly NewEvent[] | undefined {
  const entry = wholeEntry(entriesOf(state.intent, { section: 'drain', name }));
  const reason = entry?.change.reason || 'undrained';
  const subject = drainSubjectIn(name);
  const { at } = state;
  const known = ownDrain(state, subject);
  if (!isSet(entry, at)) {
    if (known === undefined) return [];
    const data = { ...subject, reason, from: keptShare(known, at), overMs: 0, startedAt: at, until: at };
    return [{ type: 'region.undrained', data, cause: known.position }];
  }
  const value = drainValue.safeParse(entry.value).data;
  if (value === undefined) return undefined;
  const { to, over_ms: overMs, ...rest } = value;
  const data = regionDrained.data.safeParse({ ...subject, ...rest, overMs, startedAt: entry.change.at, until: entry.until ?? null }).data;
  if (data === undefined) return undefined;
  const isKnown = known?.to === to && Object.entries(data).every(([field, each]) => Reflect.get(known, field) === each);
  return isKnown ? [] : [{ type: to === 0 ? 'region.drained' : 'region.undrained', data }];
}
