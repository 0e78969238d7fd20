/**
 * Limits concurrent health checks. There are `maxConcurrent` slots and two lanes, each with its own queue and limit.
 * Unresponsive servers hold a slot for a whole timeout; the lanes prevent them from delaying the checks of other servers.
 * Of the lanes with a free slot, urgent checks start first, and then the check that has been due longest.
 *
 *     lane      | servers                                    | limit
 *     passing   | the last check succeeded                   | 7/8 of the slots, so that recovery is detected under any load
 *     other     | the last check failed, or none has ended   | 1/2 of the slots; for monitors 3/4, so that a large outage is detected in time
 *
 * New servers use the second lane: a thousand of them may all be down, and must not take the slots of the first lane.
 *
 * In addition, each endpoint has a window, so that checks for many names do not overload one server. The window works like
 * the congestion window of TCP (RFC 5681), and is deleted when the endpoint is idle after an answer:
 *
 *     a check of the endpoint                   the window
 *     starts, the first                         is `windowMin`
 *     succeeds slowly                           is halved, down to `windowMin`: the server is overloaded
 *     ends otherwise, while the window is full  grows by one
 *     is unanswered, `windowMin` in a row       does not apply until the next answer: the server is down, and its checks must end in time
 */
import assert from 'node:assert/strict';
import { type Agenda, createAgenda } from './schedule.ts';

export type Lane = 'passing' | 'other';

/** How a check ended. `slow`: it succeeded, but took long. `unanswered`: it failed after a long wait, without a response. */
export type Outcome = 'normal' | 'slow' | 'unanswered';

/** Minimum number of concurrent checks of one endpoint. */
export const windowMin = 4;

/** The request of an item for a slot. */
export interface Ticket<T> {
  readonly item: T;
  readonly lane: Lane;
  readonly dueAt: number;
  readonly isUrgent: boolean;
  /** Set when the window of its endpoint makes it wait. */
  isHeld?: true;
}

export interface Slots<T> {
  /** Queues the item. An item that is queued already keeps its place, unless it becomes urgent. */
  wait(ticket: Ticket<T>): void;
  /** Removes the item from the queues. */
  leave(item: T): void;
  /** Takes a slot for the next item; `free` returns the slot. */
  take(): Ticket<T> | undefined;
  free(ticket: Ticket<T>, outcome: Outcome): void;
  waiting(): Iterable<Ticket<T>>;
  /** The limit that a ticket waits for, or waited for before it was taken; undefined: none. */
  limitOf(ticket: Ticket<T>): 'slots' | 'endpoint' | undefined;
}

/** Check state of one endpoint. */
interface Endpoint<T> {
  running: number;
  window: number;
  /** Unanswered checks in a row. */
  unanswered: number;
  /** Checks that became due while the window was full. */
  waiting: Agenda<Ticket<T>> | undefined;
}

/** The part of the slots that servers of the second lane may use. */
export const otherShare = { servers: 1 / 2, monitors: 3 / 4 } as const;

/** Urgent checks are queued as if they had been due so much longer. */
const urgentMs = 2 ** 48;
const never = Number.POSITIVE_INFINITY;

/** `maxConcurrent`: at least 2; with less, unresponsive servers could hold every slot. */
export function createSlots<T>(maxConcurrent: number, endpointOf: (item: T) => string, share: number = otherShare.servers): Slots<T> {
  assert(maxConcurrent >= 2, 'at least 2 slots are required');
  const newLane = (limit: number) => ({ limit, taken: 0, fullAt: -never, queue: createAgenda<Ticket<T>>() });
  const passing = newLane(Math.min(maxConcurrent - 1, Math.ceil((maxConcurrent * 7) / 8)));
  const other = newLane(Math.floor(maxConcurrent * share));
  const laneOf = ({ lane }: Ticket<T>) => (lane === 'passing' ? passing : other);
  const tickets = new Map<T, Ticket<T>>();
  const endpoints = new Map<string, Endpoint<T>>();
  /** The latest time at which an item was due. It is the `fullAt` of a lane whose items find no slot. */
  let latestAt = -never;

  function remove(ticket: Ticket<T>): void {
    tickets.delete(ticket.item);
    laneOf(ticket).queue.drop(ticket);
    endpoints.get(endpointOf(ticket.item))?.waiting?.drop(ticket);
  }

  /** Whether the window of the endpoint allows another check; if not, the item waits in the endpoint's queue. */
  function enter(ticket: Ticket<T>): boolean {
    const key = endpointOf(ticket.item);
    const endpoint = endpoints.get(key);
    if (endpoint === undefined) endpoints.set(key, { running: 1, window: windowMin, unanswered: 0, waiting: undefined });
    else if (availableOf(endpoint) > 0) endpoint.running += 1;
    else {
      ticket.isHeld = true;
      endpoint.waiting ??= createAgenda();
      enqueue(endpoint.waiting, ticket);
      return false;
    }
    return true;
  }

  /** Returns waiting items to their lanes, as many as the window allows. */
  function releaseWaiting(key: string): void {
    const endpoint = endpoints.get(key);
    if (endpoint === undefined) return;
    if (endpoint.running === 0 && endpoint.unanswered === 0 && endpoint.waiting?.next() === undefined) endpoints.delete(key);
    for (let available = availableOf(endpoint); available > 0; available--) {
      const ticket = endpoint.waiting?.take(never);
      if (ticket === undefined) break;
      enqueue(laneOf(ticket).queue, ticket);
    }
  }

  const firstOf = ({ taken, limit, queue }: typeof passing) => (taken < limit ? (queue.next() ?? never) : never);

  return {
    wait(ticket) {
      const before = tickets.get(ticket.item);
      if (before !== undefined && (before.isUrgent || !ticket.isUrgent)) return;
      if (before !== undefined) remove(before);
      tickets.set(ticket.item, ticket);
      latestAt = Math.max(latestAt, ticket.dueAt);
      enqueue(laneOf(ticket).queue, ticket);
    },
    leave(item) {
      const ticket = tickets.get(item);
      if (ticket !== undefined) remove(ticket);
      const key = endpointOf(item);
      const endpoint = endpoints.get(key);
      // The item may be the last one of its endpoint.
      if (endpoint?.running === 0) endpoint.unanswered = 0;
      releaseWaiting(key);
    },
    take() {
      while (passing.taken + other.taken < maxConcurrent) {
        const lane = firstOf(other) < firstOf(passing) ? other : passing;
        const ticket = lane.taken < lane.limit ? lane.queue.take(never) : undefined;
        if (ticket === undefined) break;
        if (!enter(ticket)) continue;
        tickets.delete(ticket.item);
        lane.taken += 1;
        return ticket;
      }
      if (passing.queue.next() !== undefined) passing.fullAt = latestAt;
      if (other.queue.next() !== undefined) other.fullAt = latestAt;
      return undefined;
    },
    free(ticket, outcome) {
      laneOf(ticket).taken -= 1;
      const key = endpointOf(ticket.item);
      const endpoint = endpoints.get(key);
      assert(endpoint !== undefined, 'a running check has an endpoint');
      if (outcome === 'slow') endpoint.window = Math.max(windowMin, endpoint.window >> 1);
      else if (endpoint.running >= endpoint.window && endpoint.unanswered < windowMin) endpoint.window += 1;
      endpoint.unanswered = outcome === 'unanswered' ? endpoint.unanswered + 1 : 0;
      endpoint.running -= 1;
      releaseWaiting(key);
    },
    waiting: () => tickets.values(),
    limitOf(ticket) {
      if (ticket.dueAt <= laneOf(ticket).fullAt) return 'slots';
      return ticket.isHeld ? 'endpoint' : undefined;
    },
  };
}

function enqueue<T>(queue: Agenda<Ticket<T>>, ticket: Ticket<T>): void {
  queue.put(ticket, ticket.isUrgent ? ticket.dueAt - urgentMs : ticket.dueAt);
}

/** The number of further checks that the endpoint may have. */
function availableOf<T>({ running, window, unanswered }: Endpoint<T>): number {
  return unanswered >= windowMin ? Number.POSITIVE_INFINITY : window - running;
}
