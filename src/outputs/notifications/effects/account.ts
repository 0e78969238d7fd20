/**
 * The *account* tells a webhook with `essential_problems` what visitors get. Each message has it, so the last one about a name is true
 * whichever alerts are open, merged or held. If no alert changes, the account is a message of its own. It opens no alert.
 *
 *     the effect, compared with what the webhook was told    the account has it   a message is due after
 *     milder, but a peer still sees a worse one              no
 *     milder                                                 after `group_wait`   half of `resolve_wait`
 *     muted                                                  no
 *     flapping as before, but harmed now                     yes                  2 minutes
 *     flapping as before, but no longer harmed               yes                  as long as it had flapped when last told
 *     the same                                               unless it is usual
 *     harmed as before, but on other addresses               as if it were worse
 *     worse, but quiet, or not checked since an isolation    no
 *     worse, because the provider lacks a change             after `group_wait`   45 s, since most nameservers follow sooner
 *     worse                                                  after `group_wait`   5 s more, so that the alert of its cause brings it
 *
 * The alerts about a name that gets better end with the same message. Those about a name that flaps stay open, and so send nothing.
 * So do those about an address that harms visitors, and about a name that only a peer sees harmed, as behind the firewall of this host.
 */
import { groupBy } from '../../../base/maps.ts';
import type { Causes } from '../../../projections/causes/causes.ts';
import type { EffectText } from '../../../projections/causes/effect-text.ts';
import type { NameEffect } from '../../../projections/causes/effects.ts';
import type { Effects } from '../../../projections/problems/problems.ts';
import { firstThree } from '../../../projections/problems/service-problems.ts';
import { sentencesOf } from '../../../projections/problems/words.ts';
import type { CauseChange, Comparison } from '../cause-changes.ts';
import type { SentCause } from '../sent-causes.ts';
import { type Courses, stableMs } from './courses.ts';
import { rankOf, type StatedEffect, type ToldEffects } from './told-effects.ts';

export interface Circumstances {
  readonly now: number;
  readonly groupMs: number;
  readonly holdMs: number;
  readonly seenByPeers: readonly StatedEffect[];
  /** Whether this overwatch was cut off, and has not checked again yet. */
  readonly isDoubtful: boolean;
  isMuted(effect: NameEffect): boolean;
}

interface Entry extends StatedEffect {
  readonly present: NameEffect;
  /** Whether a message has it even if none of its alerts is about the name. */
  readonly isListed: boolean;
  readonly isMilder: boolean;
  /** It flaps, and is usual only for this overwatch. */
  readonly isDisputed: boolean;
}

export interface Account {
  readonly entries: readonly Entry[];
  /** When the first rank sends a message for it. */
  readonly dueAt: number;
  readonly holdOf: Comparison['holdOf'];
}

export const noAccount: Account = { entries: [], dueAt: Infinity, holdOf: undefined };

const causeFirstMs = 5_000;
const unwrittenMs = 45_000;
const flappingHarmMs = 120_000;

/** Implements the table above. */
export function accountOf(courses: Courses, told: ToldEffects, circumstances: Circumstances): Account {
  const { now, groupMs, holdMs, seenByPeers, isMuted, isDoubtful } = circumstances;
  const ofPeers = groupBy(seenByPeers, ({ name }) => [name]);
  const entries: Entry[] = [];
  const [harmful, improved, flapping] = [new Set<string>(), new Set<string>(), new Set<string>()];
  let dueAt = Infinity;
  for (const [name, course] of courses) {
    const { present, since, flapsSince, shiftedAt, disputedAt = 0 } = course;
    const { effect: before = 'usual', now: lastTold, isUnclear = false, sentAt = 0 } = told.get(name) ?? {};
    const effect = flapsSince !== undefined || (before === 'flapping' && now - since < stableMs) ? 'flapping' : present.effect;
    const rise = rankOf(effect) - rankOf(before) || Number(effect === 'harmed' && shiftedAt > sentAt);
    const worseForPeers = ofPeers.get(name)?.filter((seen) => rankOf(seen.effect) > rankOf(effect)) ?? [];
    const worseMs = Math.max(groupMs + causeFirstMs, present.reason === 'unwritten' ? unwrittenMs : 0);
    const milderMs = before === 'flapping' ? stableMs : Math.max(groupMs, holdMs / 2);
    // The alerts end only some seconds after a peer last saw them, and would miss an earlier message.
    const changeAt = rise < 0 ? Math.max(since + milderMs, disputedAt + holdMs / 4) : since + worseMs;
    const at = flapsSince === undefined ? changeAt : flapsSince + causeFirstMs;
    const isMilder = rise < 0 && worseForPeers.length === 0;
    function isListed(): boolean {
      if (rise < 0) return isMilder && now - since >= groupMs;
      if (rise === 0) return isUnclear || (effect !== 'usual' && !isMuted(present));
      const isNews = effect === 'flapping' || (!present.isQuiet && now - since >= groupMs);
      return isNews && !isMuted(present) && !isDoubtful;
    }
    const isDisputed = effect === 'flapping' && present.effect === 'usual' && disputedAt === now;
    const entry = { name, effect, present, isListed: isListed(), isMilder, isDisputed } as const;
    entries.push(entry);
    if (entry.isListed && (rise !== 0 || isUnclear)) dueAt = Math.min(dueAt, at);
    // Only a change since the last message counts, so that peers that disagree do not take turns.
    const hasTurned = since > sentAt && (present.effect === 'harmed') !== (lastTold === 'harmed');
    if (entry.isListed && rise === 0 && flapsSince !== undefined && hasTurned)
      dueAt = Math.min(dueAt, since + (lastTold === 'harmed' ? Math.max(holdMs, sentAt - flapsSince) : flappingHarmMs));
    const isHarmedForPeer = worseForPeers.some((seen) => seen.effect === 'harmed');
    const own = [name, ...course.blamed];
    if (entry.isListed && rise < 0 && now >= at) for (const word of own) improved.add(word);
    else if (isHarmedForPeer || before === 'flapping') for (const word of own) (isHarmedForPeer ? harmful : flapping).add(word);
    if (present.effect === 'harmed' && !present.isQuiet) for (const address of present.blamed) harmful.add(address);
  }
  function holdOf(record: SentCause): 'kept' | 'short' | undefined {
    // The key of a problem ends with its name or address.
    const words = [
      ...(record.failure?.names ?? []),
      ...(record.failure?.addresses ?? []),
      record.key.replace(/^.* |^[^ ]*:(?=[^ ]*$)/, ''),
    ];
    const isIn = (set: ReadonlySet<string>) => words.some((word) => set.has(word));
    // One name that flaps must not hold back the recovery of a host with others.
    if (isIn(improved) && !isIn(harmful)) return 'short';
    return isIn(harmful) || isIn(flapping) ? 'kept' : undefined;
  }
  return { entries, dueAt, holdOf };
}

export interface Telling {
  /** Of all names that the message is about. */
  readonly effects: readonly StatedEffect[];
  /** For people, about those names whose effect no alert of the message states. */
  readonly account: readonly EffectText[];
}

const flappingNote = 'This flaps, so short changes send no message until it has been stable for ten minutes.';

/** It is no good news even while all works. */
function asFlapping({ effect, text }: EffectText): EffectText {
  return { effect: effect === 'usual' ? 'unknown' : effect, text: `${text} ${flappingNote}` };
}

/** What a message with these changes says about visitors. */
export function tellingOf(
  { entries }: Account,
  changes: readonly CauseChange[],
  { effects, members }: Pick<Causes, 'members'> & { readonly effects: Effects | undefined },
  describe: (effects: readonly NameEffect[]) => readonly EffectText[] = () => [],
): Telling {
  const said = new Set(changes.flatMap((change) => statementsOf(change, members)));
  // An alert that goes on would read as before, and not as the end of a harm.
  const ended = new Set(changes.flatMap((change) => (change.level === 0 ? statementsOf(change, members) : [])));
  const isSaid = ({ name, effect, isMilder }: Entry) => (isMilder ? ended : said).has(`${name} ${effect}`);
  const named = new Set(changes.flatMap(({ names, before }) => names ?? before?.failure?.names ?? []));
  const told = entries.filter((entry) => entry.isListed || named.has(entry.name) || isSaid(entry));
  for (const { name } of told) named.delete(name);
  const unsaid = told.filter((entry) => (entry.isListed || entry.isMilder || entry.effect !== 'usual') && !isSaid(entry));
  const [agreed, disputed] = [unsaid.filter((entry) => !entry.isDisputed), unsaid.flatMap((entry) => (entry.isDisputed ? entry.name : []))];
  const dispute = { effect: 'unknown', text: `Some visitors of ${firstThree(disputed)} are not served as usual yet.` } as const;
  const textsOf = (flaps: boolean) => describe(agreed.flatMap(({ effect, present }) => ((effect === 'flapping') === flaps ? present : [])));
  return {
    effects: [
      ...told.map(({ name, effect, present }) => ({ name, effect, ...(effect === 'flapping' && { now: present.effect }) })),
      ...[...named].flatMap((name) => effects?.of(name) ?? []).map(({ name, effect }) => ({ name, effect })),
    ],
    account: [...[...textsOf(true), ...(disputed.length > 0 ? [dispute] : [])].map(asFlapping), ...textsOf(false)],
  };
}

/** What the text of an alert says already, as `NAME EFFECT`. A problem speaks of the names in its first sentence. */
function statementsOf({ key, kind, level, text, clients, names = [], before }: CauseChange, members: Causes['members']): readonly string[] {
  if (level === 0) return (before?.failure?.names ?? []).flatMap((name) => [`${name} usual`, `${name} moved`]);
  if (kind === 'problem') return Array.from(sentencesOf(text).title.split(/[\s,;]+/), (word) => `${word} ${clients}`);
  const all = [...names, ...(members.get(key) ?? []).map(({ server }) => server.service)];
  return all.flatMap((name) => [`${name} moved`, ...(level === 2 ? [`${name} harmed`] : [])]);
}
