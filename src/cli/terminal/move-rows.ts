/** Drains of regions and addresses, shifts of names and freezes as tables. */

import { shiftTargetText } from '../../projections/explain/traffic-moves.ts';
import type { HostOf } from '../../projections/hosts/host-labels.ts';
import { endpointText, targetText } from '../../projections/servers/endpoint.ts';
import type { ShownAddressDrain, ShownDrain, ShownFreeze, ShownMove, ShownShift } from '../client/moves.ts';
import { style } from './colours.ts';
import { filledColumns, momentOf, plain, styledStatus } from './table.ts';

const commonHeads = ['next step', 'set by', 'since', 'expires', 'reason'];

export const secondOf = (time: string): string => momentOf(time).replace(/\.\d+Z$/, 'Z');

function commonCells({ next_step: next, actor, started_at: since, expires_at: until, reason }: ShownMove): readonly string[] {
  const step = next === null ? '' : `${next.percent} % at ${secondOf(next.at)}`;
  return [step, plain(actor?.name ?? ''), secondOf(since), until === null ? 'never' : secondOf(until), plain(reason)];
}

/** Empty, and then without a column, if the node does not know it. */
function actualCell({ actual_percent: percent }: ShownMove): string {
  return percent == null ? '' : `${percent} %`;
}

/** A table after an empty line; no lines without drains. */
export function drainLines(drains: readonly ShownDrain[], shownMax = 20): readonly string[] {
  const rows = drains
    .toSorted((a, b) => Number(a.service !== null) - Number(b.service !== null))
    .slice(0, shownMax)
    .map((drain) => [
      plain(drain.region),
      plain(drain.service ?? 'all'),
      style.odd(plain(drain.state)),
      `${drain.percent} %`,
      drain.service === null && drain.actual_percent ? `up to ${actualCell(drain)}` : actualCell(drain),
      ...commonCells(drain),
    ]);
  const more = drains.length > shownMax ? [`${drains.length - shownMax} more drains: opengslb regions list --json`] : [];
  return rows.length === 0 ? [] : ['', filledColumns(['region', 'name', 'drain', 'keeps', 'gets', ...commonHeads], rows), ...more];
}

/** The same for addresses. Those of one host that were drained together have one row. */
export function addressDrainLines(drains: readonly ShownAddressDrain[], hostOf: HostOf, shownMax = 20): readonly string[] {
  const keyOf = ({ address, port, service, actor, reason, started_at: since, expires_at: until }: ShownAddressDrain) =>
    JSON.stringify([hostOf(address) ?? address, port, service, actor, reason, since, until]);
  const groups = [...Map.groupBy(drains, (drain) => keyOf(drain)).values()];
  const rows = groups.slice(0, shownMax).map((group) => {
    const { address, service, actor, started_at: since, expires_at: until, reason } = group[0] as ShownAddressDrain;
    const [host, targets] = [hostOf(address), group.map((drain) => targetText(drain.address, drain.port)).join(', ')];
    return [
      style.odd(plain(host === undefined ? targets : `${host} (${targets})`)),
      plain(service ?? 'all'),
      plain(actor?.name ?? ''),
      secondOf(since),
      until === null ? 'never' : secondOf(until),
      plain(reason),
    ];
  });
  const more = groups.length > shownMax ? [`${groups.length - shownMax} more drains: opengslb status --json`] : [];
  return rows.length === 0 ? [] : ['', filledColumns(['drained address', 'name', ...commonHeads.slice(1)], rows), ...more];
}

/** The same for shifts, the aborted ones first. */
export function shiftLines(shifts: readonly ShownShift[], shownMax = 20): readonly string[] {
  const shown = shifts.toSorted((a, b) => Number(a.aborted === null) - Number(b.aborted === null)).slice(0, shownMax);
  const rows = shown.map((shift) => [
    plain(shift.service),
    plain(shiftTargetText(shift.to)),
    styledStatus(shift.state, 'active', 'aborted'),
    `${shift.state === 'active' || shift.paused ? shift.percent : 0} %`,
    actualCell(shift),
    ...commonCells(shift),
    shift.paused ? style.odd(plain(shift.paused.reason)) : '',
  ]);
  const notes = shown.flatMap((shift) => (shift.aborted === null ? choiceLines(shift) : [style.bad(abortText(shift))]));
  const more = shifts.length > shownMax ? [`${shifts.length - shownMax} more shifts: opengslb shift list`] : [];
  return rows.length === 0
    ? []
    : ['', filledColumns(['name', 'shift to', 'state', 'share', 'gets', ...commonHeads, 'paused because'], rows), ...notes, ...more];
}

function choiceLines({ service, to, failover, expires_at: until }: ShownShift): readonly string[] {
  if (failover === undefined) return [];
  const chosen = plain(`${shiftTargetText(to)} is chosen for ${service} until ${until === null ? 'the next failover' : secondOf(until)}`);
  const end = failover.returns_at === null ? 'it is available again' : secondOf(failover.returns_at);
  return [failover.fallen_back ? style.odd(`${chosen}, but DNS has fallen back to other servers until ${end}`) : chosen];
}

export function abortText({ service, percent, aborted }: ShownShift): string {
  return plain(`the shift of ${service} was aborted at ${percent} % by overwatch ${aborted?.node}: ${aborted?.reason}`);
}

/** As `drainLines`. */
export function freezeLines(freezes: readonly ShownFreeze[], shownMax = 20): readonly string[] {
  const rows = freezes
    .slice(0, shownMax)
    .map(({ service, held_back_count: count, actor, started_at: since, expires_at: until, reason }) => [
      style.odd(plain(service ?? 'all')),
      String(count),
      plain(actor?.name ?? ''),
      secondOf(since),
      secondOf(until),
      plain(reason),
    ]);
  const more = freezes.length > shownMax ? [`${freezes.length - shownMax} more freezes: opengslb freeze list`] : [];
  return rows.length === 0 ? [] : ['', filledColumns(['freeze of', 'servers held back', ...commonHeads.slice(1)], rows), ...more];
}

/** The servers that the freezes of one node list. One that two freezes cover has one row. */
export function heldBackLines(freezes: readonly ShownFreeze[], endpoint: string): readonly string[] {
  const rows = freezes
    .flatMap((freeze) => freeze.held_back)
    .map(({ service, address, port, status, observed }) =>
      [service, endpointText(address, port), status, `${observed.status}: ${observed.reason}`].map(plain),
    );
  const distinct = [...new Map(rows.map((row) => [row.join(), row])).values()];
  const isCut = freezes.some((freeze) => freeze.held_back_count > freeze.held_back.length);
  const table = filledColumns(['name', 'server', 'held as', `observed by ${plain(endpoint)}`], distinct);
  return rows.length === 0 ? [] : ['', table, ...(isCut ? ['more servers are held back: opengslb explain NAME'] : [])];
}
