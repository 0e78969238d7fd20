/**
 * Schedules the `names` messages of a cluster to each overwatch. Overwatches are independent, so an unreachable one delays no other.
 * Pure: no socket, no timer; `now` is an argument.
 *
 *     message    contains                                      is due
 *     changes    names that changed or were removed            until each change is acknowledged
 *     page       all names of a range, in their sorted order   after an enrollment and a change of the kinds, up to the last name
 *     poll       nothing; its answer has the unserved names    each interval, when the problems change, and two seconds after a change
 *
 * One message is unacknowledged at a time, and changes take turns with the others. A repetition is built anew, with a new sequence. So a
 * later message never has older content than an earlier one, and the overwatch only has to drop messages that arrive late. The
 * acknowledgement of an earlier attempt counts for what that attempt contained.
 */
import { isDeepStrictEqual } from 'node:util';
import { identityLimits } from '../../../cluster/identity/limits.ts';
import { type ClusterName, clusterLimits, type ObjectKind, type SourceProblem } from '../../../events/kubernetes/clusters.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import type { OutgoingNames } from '../links/outgoing-messages.ts';

/** The present state of the cluster. */
export interface ClusterView {
  names(): ReadonlyMap<string, ClusterName>;
  kinds(): readonly ObjectKind[];
  problems(): readonly SourceProblem[];
}

export interface NamesDelivery {
  readonly overwatch: string;
  /** Whether it has acknowledged all names and removals. */
  readonly isCurrent: boolean;
  /** Names that it has acknowledged as they are now. */
  readonly confirmed: number;
  /** When the first message since its last acknowledgement was sent; undefined: none was. */
  readonly waitingSince: number | undefined;
}

export interface NamesOutbox {
  /** After an enrollment: the overwatch may have lost or missed anything, so it gets all names. */
  add(overwatch: string, now: number): void;
  remove(overwatch: string): void;
  /** Records changed and removed names. Also call it, with none, when the kinds or the problems may have changed. */
  change(names: readonly string[], now: number): void;
  /** Returns whether the overwatch had not acknowledged this message or a later one. */
  acknowledge(overwatch: string, sequence: number, now: number): boolean;
  /** Returns the due messages and counts them as sent. */
  take(now: number): readonly OutgoingNames[];
  /** Time of the next message; undefined: there is no overwatch. */
  nextDeadline(): number | undefined;
  /** Reads all names for an overwatch that is in the middle of its pages. */
  deliveries(): readonly NamesDelivery[];
}

export interface NamesOutboxOptions {
  readonly cluster: ClusterView;
  readonly nextSequence: () => number;
  /** Between polls, and the longest delay of a repetition. */
  readonly intervalMs: number;
  /** Names and removals in one message. Default: the limit of the protocol. */
  readonly namesMax?: number;
}

/** Delay of the first repetition, and the longest wait of a change behind an unacknowledged message. A full one takes an overwatch longer. */
const repeatAfterMs = { small: 500, large: 2_000 } as const;
const smallNamesMax = 16;
/** By then, the overwatch has checked a changed name. */
const pollAfterChangeMs = 2_000;
/** Of the names in one message, measured as JSON, which is longer than their encoding. The rest is for the problems. */
const namesBytesMax = identityLimits.messageBytesMax / 2;
/** Earlier attempts whose acknowledgement still counts. */
const attemptsMax = 8;

/** The progress of sending all names. Each start makes a new object. */
interface Sync {
  /** The last name of the acknowledged pages; null: none yet. */
  after: string | null;
}

interface Attempt extends Pick<OutgoingNames, 'sequence' | 'content' | 'kind'> {
  readonly sentAt: number;
  readonly repeatAfterMs: number;
  /** The number of the latest change when it was built. */
  readonly change: number;
  readonly sync: Sync | undefined;
}

interface Recipient {
  /** Unacknowledged names, with the number of their latest change. */
  readonly changed: Map<string, number>;
  /** Undefined: all pages are acknowledged. */
  sync: Sync | undefined;
  /** Messages since the last acknowledgement, oldest first. */
  attempts: Attempt[];
  repeats: number;
  waitingSince: number | undefined;
  lastKind: OutgoingNames['kind'];
  /** No message is sent before. */
  notBefore: number;
  pollAt: number;
  /** When to poll for the result of the last change. */
  resultAt: number;
}

export function createNamesOutbox(options: NamesOutboxOptions): NamesOutbox {
  const { cluster, nextSequence, intervalMs, namesMax = clusterLimits.reportedMax } = options;
  const recipients = new Map<string, Recipient>();
  let [kinds, problems] = [[...cluster.kinds()], [...cluster.problems()]];
  let change = 0;
  /** The number of the change that brought the present problems. */
  let problemsChange = 0;

  function send(overwatch: string, recipient: Recipient, now: number): OutgoingNames {
    const { sync, repeats } = recipient;
    const kind = nextKind(recipient, now);
    const content = { kinds, problems, ...contentOf(kind, recipient, cluster.names(), namesMax) };
    const firstMs = content.names.length + content.removed.length > smallNamesMax ? repeatAfterMs.large : repeatAfterMs.small;
    const message = { sequence: nextSequence(), kind, content };
    recipient.attempts = [...recipient.attempts, { ...message, sentAt: now, repeatAfterMs: firstMs, change, sync }].slice(-attemptsMax);
    recipient.notBefore = now + backoffMs({ firstMs, maxMs: intervalMs }, recipient.repeats++);
    recipient.waitingSince ??= now;
    recipient.lastKind = kind;
    if (kind === 'changes') moveToEnd(recipient.changed, content);
    return { overwatch, ...message, repeats, waitingSince: recipient.waitingSince };
  }

  return {
    add(overwatch, now) {
      const recipient = recipients.get(overwatch) ?? newRecipient(now);
      recipients.set(overwatch, recipient);
      Object.assign(recipient, { attempts: [], repeats: 0, notBefore: now });
      startSync(recipient, cluster.names());
    },
    remove: (overwatch) => void recipients.delete(overwatch),
    change(names, now) {
      change += 1;
      const hasOtherKinds = !isDeepStrictEqual(kinds, cluster.kinds());
      if (!isDeepStrictEqual(problems, cluster.problems())) problemsChange = change;
      [kinds, problems] = [[...cluster.kinds()], [...cluster.problems()]];
      for (const recipient of recipients.values()) {
        for (const name of names) recipient.changed.set(name, change);
        // An overwatch that stays away must not collect all names that the cluster ever had.
        const isOverflowing = recipient.changed.size > 2 * clusterLimits.namesMax;
        if (isOverflowing) recipient.changed.clear();
        if (hasOtherKinds || isOverflowing) startSync(recipient, cluster.names());
        if (problemsChange === change) recipient.pollAt = now;
        const last = recipient.attempts.at(-1);
        if (last !== undefined && names.length > 0) recipient.notBefore = Math.min(recipient.notBefore, last.sentAt + last.repeatAfterMs);
      }
    },
    acknowledge(overwatch, sequence, now) {
      const recipient = recipients.get(overwatch);
      const attempt = recipient?.attempts.find((each) => each.sequence === sequence);
      if (recipient === undefined || attempt === undefined) return false;
      Object.assign(recipient, { attempts: [], repeats: 0, notBefore: now, waitingSince: undefined });
      confirmNames(recipient, attempt);
      if (attempt.kind !== 'poll') recipient.resultAt = now + pollAfterChangeMs;
      else if (attempt.change >= problemsChange) {
        recipient.pollAt = now + intervalMs;
        if (recipient.resultAt <= attempt.sentAt) recipient.resultAt = Infinity;
      }
      return true;
    },
    take: (now) => [...recipients].flatMap(([overwatch, recipient]) => (dueAt(recipient) <= now ? [send(overwatch, recipient, now)] : [])),
    nextDeadline: () => (recipients.size === 0 ? undefined : Math.min(...Array.from(recipients.values(), dueAt))),
    deliveries: () =>
      Array.from(recipients, ([overwatch, recipient]) => ({
        overwatch,
        isCurrent: !hasWork(recipient),
        confirmed: countConfirmed(recipient, cluster.names()),
        waitingSince: recipient.waitingSince,
      })),
  };
}

function newRecipient(now: number): Recipient {
  const times = { waitingSince: undefined, notBefore: now, pollAt: now, resultAt: Infinity };
  return { changed: new Map(), sync: undefined, attempts: [], repeats: 0, lastKind: 'poll', ...times };
}

/** A few changes stay, so that a drain does not wait for its page. So do removals: a page removes only names of the listed kinds. */
function startSync(recipient: Recipient, names: ReadonlyMap<string, ClusterName>): void {
  recipient.sync = { after: null };
  if (recipient.changed.size <= smallNamesMax) return;
  for (const name of recipient.changed.keys()) if (names.has(name)) recipient.changed.delete(name);
}

/** An overwatch with a full disk applies messages without acknowledging them, so a repetition begins with the changes that did not fit. */
function moveToEnd(changed: Map<string, number>, { names, removed }: Pick<OutgoingNames['content'], 'names' | 'removed'>): void {
  for (const name of [...names.map(({ name }) => name), ...removed]) {
    const change = changed.get(name) as number;
    changed.delete(name);
    changed.set(name, change);
  }
}

const hasWork = ({ changed, sync }: Recipient): boolean => changed.size > 0 || sync !== undefined;
const pollDueAt = ({ pollAt, resultAt }: Recipient): number => Math.min(pollAt, resultAt);
const dueAt = (recipient: Recipient): number => Math.max(recipient.notBefore, hasWork(recipient) ? 0 : pollDueAt(recipient));

function nextKind(recipient: Recipient, now: number): OutgoingNames['kind'] {
  const other = recipient.sync === undefined ? 'poll' : 'page';
  const isOtherDue = other === 'page' || pollDueAt(recipient) <= now;
  return recipient.changed.size === 0 || (isOtherDue && recipient.lastKind === 'changes') ? other : 'changes';
}

function contentOf(
  kind: OutgoingNames['kind'],
  { changed, sync }: Recipient,
  all: ReadonlyMap<string, ClusterName>,
  namesMax: number,
): Pick<OutgoingNames['content'], 'names' | 'removed' | 'range'> {
  if (kind === 'poll') return { names: [], removed: [], range: null };
  if (kind === 'changes') return { ...firstPortion(changed.keys(), all, namesMax), range: null };
  // Not from a list of the start of the sync: the overwatch would remove a name that it has received since.
  const after = sync?.after ?? null;
  const remaining = [...all.keys()].filter((name) => after === null || name > after).sort();
  const { names } = firstPortion(remaining, all, namesMax);
  return { names, removed: [], range: { after, through: names.length === remaining.length ? null : (names.at(-1)?.name ?? null) } };
}

/** As many as fit into one message. */
function firstPortion(
  candidates: Iterable<string>,
  all: ReadonlyMap<string, ClusterName>,
  namesMax: number,
): Pick<OutgoingNames['content'], 'names' | 'removed'> {
  const names: ClusterName[] = [];
  const removed: string[] = [];
  let bytes = 0;
  for (const name of candidates) {
    const found = all.get(name);
    bytes += Buffer.byteLength(JSON.stringify(found ?? name));
    if (names.length + removed.length >= namesMax || bytes > namesBytesMax) break;
    if (found === undefined) removed.push(name);
    else names.push(found);
  }
  return { names, removed };
}

function confirmNames(recipient: Recipient, { content: { names, removed, range }, change, sync }: Attempt): void {
  for (const name of [...names.map(({ name }) => name), ...removed])
    if ((recipient.changed.get(name) ?? Infinity) <= change) recipient.changed.delete(name);
  if (range === null || sync === undefined || sync !== recipient.sync) return;
  if (range.through === null) recipient.sync = undefined;
  else sync.after = range.through;
}

function countConfirmed({ changed, sync }: Recipient, names: ReadonlyMap<string, ClusterName>): number {
  if (sync === undefined) return names.size - [...changed.keys()].filter((name) => names.has(name)).length;
  const { after } = sync;
  return after === null ? 0 : [...names.keys()].filter((name) => name <= after && !changed.has(name)).length;
}
