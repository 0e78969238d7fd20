/**
 * Shifts of names, as entries, and the events that follow from those. A shift keeps its id while its target stays the same. Its abort is an
 * entry of its own, by that id, which nothing replaces: no version of the shift applies again.
 *
 *     the target of a new shift                     result
 *     is no region or server of the service         rejected: unknown-server
 *     is a host with two addresses, in a region     rejected: configuration-inconsistent
 *     with other servers
 *     has no healthy server, or is being drained    rejected: target-unavailable
 *     any other, also with weight 0                 an entry that replaces the earlier shift
 */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import { domainName } from '../../base/values/scalars.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { abortFields, shiftFields, shiftStarted } from '../../events/traffic-moves/traffic-moves.ts';
import { pauseReason } from '../../projections/explain/shift-reasons.ts';
import { shiftTargetText } from '../../projections/explain/traffic-moves.ts';
import { findHost, hostsOf } from '../../projections/hosts/hosts.ts';
import { type Entry, entriesOf, nextTime, wholeEntry } from '../../projections/intent/intent.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import { readFlags } from '../../projections/servers/read-sources.ts';
import type { Server } from '../../projections/servers/registry.ts';
import { availableTargets } from '../../projections/traffic-moves/shift-targets.ts';
import {
  isStandbyChoice,
  isTarget,
  percentAt,
  serversInUse,
  stepAt,
  type TrafficShift,
} from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import type { Configured, Valued } from '../intent/intent-values.ts';
import { takesOver } from '../intent/personal-entries.ts';
import type { AbortShift, EndShift, StartShift } from './move-commands.ts';
import { onlyTemplate } from './only-template.ts';
import { clockEffects } from './shift-clock.ts';

const { id: shiftId, to: target, steps: percentages, everyMs: interval, reason: reasonText } = shiftFields;
const shiftValue = z.object({ id: shiftId, to: target, steps: percentages, every_ms: interval, reason: reasonText });
const abortValue = z.object(abortFields);

/** `mayFail`: whether the target needs no healthy server. */
export function shiftEntries(
  command: StartShift,
  state: Configured,
  authority: Authority,
  mayFail = false,
): readonly IntentEntry[] | Rejection {
  const { service, steps, everyMs, reason, expiresInMs } = command;
  const to = targetOf(command, state, mayFail);
  if ('rejected' in to) return to;
  const known = state.shifts.get(service);
  const running = known !== undefined && known.aborted === undefined && isSame(known.to, to) ? known : undefined;
  const until = expiresInMs === null ? null : state.at + expiresInMs;
  // A repeated request does not start the steps again. But a repeated choice ends the failback delay, which only a peer may have.
  const endsDelay = running && isStandbyChoice(state, running) && state.configuration.domains.get(service)?.failback === 'delay';
  if (running && !endsDelay && isSame([running.steps, running.everyMs, running.reason, running.until], [steps, everyMs, reason, until])) {
    const remainder = remainderOf(running, state.at);
    return takesOver(authority, running) ? [{ section: 'shift', name: service, ...remainder, previous: remainder }] : [];
  }
  const newId = createHash('sha256').update(JSON.stringify([service, to, nextTime(state)]));
  const value = { id: running?.id ?? newId.digest('hex').slice(0, 12), to, steps: [...steps], every_ms: everyMs, reason };
  return [{ section: 'shift', name: service, value, ...(until !== null && { until }), previous: remainderOf(known, state.at) }];
}

const movesOfAllNames =
  'shift each name. To move all names, drain the other region gradually with "opengslb drain REGION --over 10m", or set the weights of the regions';

function targetOf({ service, to: text }: StartShift, state: Configured, mayFail: boolean): TrafficShift['to'] | Rejection {
  const domain = state.configuration.domains.get(service);
  if (domain === undefined) return unknownService(state, service);
  if (domain.behind !== undefined) {
    const error = `DNS answers for ${service} with ${domain.behind}`;
    return { rejected: 'discovered-domain', error, remedy: `shift ${domain.behind}, or change the weights of the servers` };
  }
  const template = onlyTemplate(state, service, movesOfAllNames);
  if (template !== undefined) return template;
  const servers = serversInUse(state, service);
  const { host, port } = splitHostPort(text);
  const ofServers = [
    { kind: 'address', name: canonicalAddress(host) ?? '' },
    { kind: 'dns_name', name: domainName.safeParse(host).data ?? '' },
    { kind: 'agent', name: text },
  ] as const;
  const to = domain.regions.includes(text)
    ? ({ kind: 'region', name: text } as const)
    : (ofServers.find((each) =>
        servers.some((server) => isTarget(each, server) && (each.kind === 'agent' || (port ?? server.port) === server.port)),
      ) ?? targetOfHost(service, text, servers, state));
  if (to === undefined) {
    const remedy = `use one of the regions ${domain.regions.join(', ')}, a host, or the address, dns_name or agent of a server`;
    return { rejected: 'unknown-server', error: `${service} has no region or server ${text}`, remedy };
  }
  if ('rejected' in to) return to;
  if (mayFail || availableTargets(state, service, to).some((server) => !readFlags(state, server).isLeaving)) return to;
  const error = `${shiftTargetText(to)} cannot receive clients of ${service}: ${pauseReason(state, { service, to }) ?? 'its region is being drained'}`;
  return { rejected: 'target-unavailable', error, remedy: 'wait until it is healthy, or end its drain' };
}

/** A stored shift has one address or one region, so two addresses of a host need a region that has no other server of the name. */
function targetOfHost(
  service: string,
  word: string,
  servers: readonly Server[],
  state: Configured,
): TrafficShift['to'] | Rejection | undefined {
  const addresses = canonicalAddress(word) !== undefined ? [] : (findHost(hostsOf(state), word)?.addresses ?? []);
  const own = servers.filter(({ address }) => addresses.includes(address));
  const [first] = own;
  if (first === undefined) return undefined;
  if (own.every(({ address }) => address === first.address)) return { kind: 'address', name: first.address };
  if (servers.every((server) => own.includes(server) === (server.region === first.region))) return { kind: 'region', name: first.region };
  const error = `a shift has one address or one region, and the addresses of ${word} have no region of their own in ${service}`;
  return {
    rejected: 'configuration-inconsistent',
    error,
    remedy: `use ${shellCommand`--to ${first.region}`} for the whole region, or --to ${first.address}`,
  };
}

/** What an undo restores: the steps from the current one. */
function remainderOf(shift: TrafficShift | undefined, at: number): Valued {
  if (shift === undefined) return { value: null };
  const { id, to, steps, everyMs, reason, until } = shift;
  return { value: { id, to, steps: steps.slice(stepAt(shift, at)), every_ms: everyMs, reason }, ...(until !== null && { until }) };
}

/** Rejects an undo that would restore an earlier version of an aborted shift: it could change no answer. */
export function abortedVersion({ section, name, previous }: IntentEntry, { shifts }: Configured): Rejection | undefined {
  const shift = section === 'shift' ? shifts.get(name) : undefined;
  if (shift?.aborted === undefined || shiftValue.safeParse(previous?.value).data?.id !== shift.id) return undefined;
  const error = `the shift of ${name} was aborted by overwatch ${shift.aborted.node}, and stays aborted: ${shift.aborted.reason}`;
  return {
    rejected: 'final-change',
    error,
    remedy: `repair the target and start a new shift, or run "${shellCommand`opengslb shift ${name} --end`}"`,
  };
}

export function endEntry(shift: TrafficShift, at: number): IntentEntry {
  return { section: 'shift', name: shift.service, value: null, previous: remainderOf(shift, at) };
}

export function endShiftEntries({ service }: EndShift, state: Configured): readonly IntentEntry[] | Rejection {
  const known = state.shifts.get(service);
  if (known !== undefined) return [endEntry(known, state.at)];
  if (!state.configuration.domains.has(service)) return unknownService(state, service);
  return onlyTemplate(state, service, 'end the shift of each name; "opengslb status" lists the shifts') ?? [];
}

/** Without `previous`, so it cannot be undone. */
export function abortEntries({ service, id, node, reason }: AbortShift, { shifts, at }: Configured): readonly IntentEntry[] {
  const shift = shifts.get(service);
  if (shift?.id !== id || shift.aborted !== undefined) return [];
  return [{ section: 'shift-abort', name: `${service} ${id}`, value: { node, reason, percent: percentAt(shift, at) } }];
}

/** `name`: of a shift or of its abort. `isNew`: its entries have just changed. Undefined: an entry is invalid. */
export function shiftEffects(name: string, state: Configured, isNew: boolean): readonly NewEvent[] | undefined {
  const [service = ''] = name.split(' ');
  const entry = wholeEntry(entriesOf(state.intent, { section: 'shift', name: service }));
  const known = state.shifts.get(service);
  const [reason, ender] = [entry?.change.reason || null, authorOf(entry)];
  if (!isSet(entry, state.at))
    return known === undefined ? [] : [{ type: 'shift.ended', data: { service, id: known.id, reason }, cause: known.position, ...ender }];
  const value = shiftValue.safeParse(entry.value).data;
  if (value === undefined) return undefined;
  const { every_ms: everyMs, ...rest } = value;
  const data = shiftStarted.data.safeParse({ service, ...rest, everyMs, startedAt: entry.change.at, until: entry.until ?? null }).data;
  const abort = wholeEntry(entriesOf(state.intent, { section: 'shift-abort', name: `${service} ${value.id}` }));
  const aborted = abort && abortValue.safeParse(abort.value).data;
  if (data === undefined || (abort !== undefined && aborted === undefined)) return undefined;
  const events: NewEvent[] = [];
  if (aborted !== undefined && known?.id === data.id && known.aborted === undefined) {
    const { id, to, position } = known;
    events.push({ type: 'shift.aborted', data: { service, id, to, ...aborted }, cause: position, ...authorOf(abort) });
  }
  const isKnown = known !== undefined && Object.entries(data).every(([field, each]) => isSame(Reflect.get(known, field), each));
  if (!isKnown) events.push({ type: 'shift.started', data: { ...data, ...(aborted && { aborted }) }, ...authorOf(entry) });
  if (aborted === undefined && (isNew || !isKnown)) events.push(...clockEffects(isKnown ? known : data, state));
  return events;
}

const authorOf = (entry: Entry | undefined): Pick<NewEvent, 'actor'> => (entry?.change.actor ? { actor: entry.change.actor } : {});
