/**
 * The stage of the plan that distributes the load of weakened regions, as Envoy's priority levels do. A region keeps what its healthy capacity
 * can carry. The excess goes to its next regions, as far as they have room: healthy capacity beyond their own load. The rest is spread over
 * all regions by healthy capacity, so that all are overloaded equally.
 *
 *     load / healthy capacity: a, b, c   clients of a get
 *     100/100  100/150  100/100          a
 *     100/60   100/150  100/150          a 60 %, b 40 %
 *     100/40   100/150  100/150          a 40 %, b 50 %, c 10 %
 *     100/0    100/150  100/150          b 50 %, c 50 %
 *     100/50   100/100  100/100          a 60 %, b 20 %, c 20 %
 *
 * Clients move only to the `receivers` of their view, and shifted ones never. If only others may use the room that is left, these make way,
 * along the shortest augmenting path as in a maximum flow (Edmonds and Karp).
 */

import { clientLoadsOf } from './client-loads.ts';
import type { Plan, Pool, ViewPlan } from './routed-service.ts';
import { isByLocation, orderOf } from './select-regions.ts';

/** The clients of one region in one view. */
interface Row {
  readonly view: ViewPlan;
  load: number;
  readonly parts: Part[];
}

interface Part {
  readonly row: Row;
  readonly pool: Pool;
  /** The position of the pool in which these clients began: the variants of an answer keep that order. */
  readonly origin: number;
  share: number;
}

/** A region. Clients that begin in a region without a server for them are in a place of their own, without capacity. */
interface Place {
  readonly region: string;
  readonly capacity: number;
  readonly parts: Part[];
  readonly next: Place[];
  load: number;
}

/** A smaller part of a load is an error of rounding. */
const tolerance = 1e-9;

export function withOverflow(plan: Plan): Plan {
  return redistributed(plan, (places) => {
    fillRoom(places);
    spreadExcess(places);
  });
}

/** The same, but excess that finds no room stays where it is. */
export function withinCapacities(plan: Plan): Plan {
  return redistributed(plan, fillRoom);
}

function redistributed(plan: Plan, distribute: (places: readonly Place[]) => void): Plan {
  if (plan.every(({ receivers }) => receivers.size === 0)) return plan;
  const rows = plan.map(rowsOf);
  const rowOf = (at: number, client: string | undefined) => (rows[at]?.get(client) ?? rows[at]?.get(undefined)) as Row;
  for (const { at, client, load } of clientLoadsOf(plan)) rowOf(at, client).load += load;
  const places = placesOf(rows.flatMap((ofView) => [...ofView.values()]));
  distribute(places);
  return plan.map((view, at) => ({ ...view, decision: (client) => poolsOf(rowOf(at, client)) }));
}

function rowsOf(view: ViewPlan): ReadonlyMap<string | undefined, Row> {
  const { service, decision } = view;
  const clients = isByLocation(service) ? [...service.domain.regions, ...service.neighbours.keys()] : [];
  return new Map(
    Array.from(new Set([undefined, ...clients]), (client) => {
      const row: Row = { view, load: 0, parts: [] };
      row.parts.push(...decision(client).map((pool, origin) => ({ row, pool, origin, share: pool.share })));
      return [client, row];
    }),
  );
}

/** In the order of the domain. */
function placesOf(rows: readonly Row[]): readonly Place[] {
  const views = [...new Set(rows.map(({ view }) => view))];
  const { service, shift } = views[0] as ViewPlan;
  const place = (region: string, capacity: number): Place => ({ region, capacity, parts: [], next: [], load: 0 });
  const capacityOf = (region: string) => Math.max(...views.map((view) => view.service.health.get(region)?.capacity ?? 0));
  const available = new Map(service.domain.regions.map((region) => [region, place(region, capacityOf(region))]));
  const unavailable = new Map(service.domain.regions.map((region) => [region, place(region, 0)]));
  for (const part of rows.flatMap(({ parts }) => parts)) {
    const own = (part.pool.candidates.length > 0 ? available : unavailable).get(part.pool.region ?? '');
    if (own !== undefined) add(own, part);
  }
  const places = service.domain.regions.flatMap((region) => [unavailable.get(region), available.get(region)] as Place[]);
  const isTarget = (region: string) => Number(region === shift?.region);
  for (const { region, next } of places) {
    const near = service.domain.routing_algorithm === 'failover' ? [] : orderOf(service, region);
    const order = [...new Set([...near, ...service.domain.regions])].sort((one, other) => isTarget(one) - isTarget(other));
    next.push(...order.flatMap((name) => available.get(name) ?? []).filter(({ capacity }) => capacity > 0));
  }
  return places;
}

function add(place: Place, part: Part): void {
  place.parts.push(part);
  place.load += loadOf([part]);
}

function loadOf(parts: readonly Part[]): number {
  return parts.reduce((sum, { row, share }) => sum + row.load * share, 0);
}

function excessOf({ load, capacity }: Place): number {
  return load - capacity > tolerance * (1 + load) ? load - capacity : 0;
}

function roomOf({ load, capacity }: Place): number {
  return capacity - load > tolerance * (1 + capacity) ? capacity - load : 0;
}

function mayMove({ pool, row, share }: Part, to: Place): boolean {
  return share > 0 && pool.target === undefined && row.view.receivers.has(to.region);
}

function movable(from: Place, to: Place): readonly Part[] {
  return from === to ? [] : from.parts.filter((part) => mayMove(part, to));
}

function move(part: Part, share: number, from: Place, to: Place): void {
  const [pool, { home }] = [part.row.view.receivers.get(to.region) as Pool, part.pool];
  const moved = { ...part, pool: home === undefined ? pool : { ...pool, home }, share };
  part.share -= share;
  from.load -= loadOf([moved]);
  part.row.parts.push(moved);
  add(to, moved);
}

/** Moves at most this load. All clients that may move do so in the same proportion, also those without a stated load. */
function moveLoad(amount: number, from: Place, to: Place): void {
  const parts = movable(from, to);
  const fraction = Math.min(1, amount / loadOf(parts));
  for (const part of parts) move(part, part.share * fraction, from, to);
}

function fillRoom(places: readonly Place[]): void {
  const choicesOf = (from: Place) => from.next.filter((to) => loadOf(movable(from, to)) > 0).length;
  const sources = places
    .filter((place) => excessOf(place) > 0 || place.capacity === 0)
    .map((place) => ({ place, choices: choicesOf(place) + (place.capacity > 0 ? 1 : 0) }))
    .sort((one, other) => one.choices - other.choices)
    .map(({ place }) => place);
  for (const from of sources) {
    for (const to of from.next) {
      const amount = Math.min(from.capacity === 0 ? Number.POSITIVE_INFINITY : excessOf(from), roomOf(to));
      if (amount > 0) moveLoad(amount, from, to);
    }
  }
  for (const from of sources) makeWay(from);
}

function makeWay(source: Place): void {
  for (let path = pathToRoom(source); path !== undefined; path = pathToRoom(source)) {
    const [, last] = path.at(-1) as Step;
    const amount = Math.min(excessOf(source), roomOf(last), ...path.map(([from, to]) => loadOf(movable(from, to))));
    for (const [from, to] of path.toReversed()) moveLoad(amount, from, to);
  }
}

type Step = readonly [from: Place, to: Place];

/** Undefined: there is no excess, or no way. */
function pathToRoom(source: Place): readonly Step[] | undefined {
  if (excessOf(source) === 0) return undefined;
  const paths = new Map<Place, readonly Step[]>([[source, []]]);
  for (const [from, path] of paths) {
    if (roomOf(from) > 0) return path;
    for (const to of from.next) if (!paths.has(to) && loadOf(movable(from, to)) > tolerance) paths.set(to, [...path, [from, to]]);
  }
  return undefined;
}

function spreadExcess(places: readonly Place[]): void {
  // First all shares, so that spread load is not spread again.
  const moves = places.flatMap((from) => {
    if (from.capacity > 0 && excessOf(from) === 0) return [];
    const parts = from.parts.filter((part) => from.next.some((to) => mayMove(part, to)));
    const fraction = from.capacity === 0 ? 1 : Math.min(1, excessOf(from) / loadOf(parts));
    return parts.flatMap((part) => {
      const allowed = places.filter((to) => to.capacity > 0 && mayMove(part, to));
      const total = allowed.reduce((sum, { capacity }) => sum + capacity, 0);
      return allowed.map((to) => ({ part, share: (part.share * fraction * to.capacity) / total, from, to }));
    });
  });
  for (const { part, share, from, to } of moves) move(part, share, from, to);
}

function poolsOf({ parts }: Row): readonly Pool[] {
  const merged = new Map<Pool['candidates'], Pool[]>();
  for (const { pool, share } of parts.toSorted((one, other) => one.origin - other.origin)) {
    if (share <= tolerance) continue;
    const alike = merged.getOrInsertComputed(pool.candidates, (): Pool[] => []);
    const found = alike.findIndex(({ target, home }) => target === pool.target && home === pool.home);
    const at = found < 0 ? alike.length : found;
    alike[at] = { ...pool, share: share + (alike[at]?.share ?? 0) };
  }
  return [...merged.values()].flat();
}
