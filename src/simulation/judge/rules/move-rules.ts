/**
 * Laws 5, 7 and 8 for a zone that moves. The judge keeps everything that was served until its TTL ends, and takes the worst resolver: it
 * may hold any combination of that, and it fetches the NS records of the zone itself just before those of the parent expire.
 *
 *     a resolver may hold                           it requires
 *     a referral to one side                        that the side still has the zone
 *     DS records, and the keys of a side            a DS record of a key that signs these keys
 *     DS records, keys, and the answer of a side    that one of the keys has signed the answer
 *     keys that it has validated, and an answer     the same, also after the DS records have expired, as unbound does
 */
import type { CheckStatus } from '../lights.ts';
import type { SeenName } from '../names.ts';
import { type Ask, anyClient } from '../responses.ts';
import type { Observation, Sources } from '../sources.ts';
import type { MoveSide, ServedCopy, TrueMove } from '../truth.ts';

export interface MoveWatch {
  /** Call it once a second. */
  checkCaches(observation: Pick<Observation, 'running' | 'names'>): void;
  /** Call it at rest, without any fault. */
  checkLights(checkStatus: CheckStatus): void;
}

interface Cache<T> {
  add(value: T, ttlSeconds: number): void;
  held(): readonly T[];
}

interface KeySet {
  readonly side: MoveSide;
  readonly keys: readonly string[];
  readonly signers: readonly string[];
}

interface Caches {
  readonly ds: Cache<readonly string[]>;
  readonly keys: Cache<KeySet>;
  readonly validatedKeys: Cache<KeySet>;
  readonly answers: Cache<{ readonly side: MoveSide; readonly signers: readonly string[] }>;
}

const sideTexts = { provider: 'the provider', overwatches: 'the overwatches', nowhere: 'a nameserver without glue' } as const;

function createCache<T>(now: () => number): Cache<T> {
  const entries = new Map<string, { readonly value: T; readonly until: number }>();
  return {
    add(value, ttlSeconds) {
      const key = JSON.stringify(value);
      entries.set(key, { value, until: Math.max(entries.get(key)?.until ?? 0, now() + 1_000 * ttlSeconds) });
    },
    held: () => [...entries.values()].flatMap(({ value, until }) => (until > now() ? [value] : [])),
  };
}

/** None: the overwatch responds with an error, so resolvers ask another one. */
function copyAt(ask: Ask, zone: string): readonly ServedCopy[] {
  const [ns, keys] = [ask(zone, 'NS', anyClient, 1), ask(zone, 'DNSKEY', anyClient, 1)];
  if (ns.rcode !== 'NOERROR' || keys.rcode !== 'NOERROR') return [];
  return [
    { nsTtl: ns.ttlSeconds ?? 0, keyTtl: keys.ttlSeconds ?? 0, keys: keys.data, keySigners: keys.signers, answerSigners: ns.signers },
  ];
}

function longestTtlOn(overwatch: string, names: readonly SeenName[]): number {
  const views = names.flatMap((name) => (name.overwatch === overwatch ? name.views : []));
  return Math.max(0, ...views.map(({ responses }) => responses.A.ttlSeconds ?? 0));
}

const isTrusted = ({ signers }: KeySet, dsTags: readonly string[]): boolean => signers.some((tag) => dsTags.includes(tag));

function bogusCombination({ ds, keys, validatedKeys, answers }: Caches): string | undefined {
  const tagsText = (tags: readonly string[]): string => tags.join(', ') || 'none';
  const keysText = (set: KeySet): string => `the keys of ${sideTexts[set.side]} (${tagsText(set.keys)})`;
  const dsSets = ds.held().filter(({ length }) => length > 0);
  for (const tags of dsSets) {
    const set = keys.held().find((each) => !isTrusted(each, tags));
    if (set) return `the DS records (${tagsText(tags)}), of which none signs ${keysText(set)}`;
  }
  for (const set of (dsSets.length > 0 ? keys : validatedKeys).held()) {
    const answer = answers.held().find(({ signers }) => !signers.some((tag) => set.keys.includes(tag)));
    if (answer) return `${keysText(set)}, and an answer of ${sideTexts[answer.side]} that is signed by ${tagsText(answer.signers)}`;
  }
  return undefined;
}

export function watchMove({ truth, findings, rest }: Sources, move: TrueMove): MoveWatch {
  const { now, overwatches } = truth;
  const results = findings.resultsOf(overwatches[0] as string, move.zone);
  const [referred, confirmed] = [createCache<MoveSide>(now), createCache<MoveSide>(now)];
  const caches: Caches = { ds: createCache(now), keys: createCache(now), validatedKeys: createCache(now), answers: createCache(now) };
  let [wasHere, hadDsHere, mayLookLost] = [false, false, false];
  /** A start with a clock that is ahead looks like a long downtime, so it ends waits. */
  let isTimeLost = false;
  const startsAhead = (overwatch: string): boolean =>
    truth.isClockAhead(overwatch) &&
    truth.steps().some(({ step, since }) => step.clock_step?.node === overwatch && since <= (truth.runningSince(overwatch) ?? -1));

  function cacheAnswers(side: MoveSide, copy: ServedCopy, answerTtl: number): void {
    if (referred.held().includes(side)) confirmed.add(side, copy.nsTtl);
    if (![...referred.held(), ...confirmed.held()].includes(side)) return;
    // A denial of the keys is cached too.
    const set = { side, keys: copy.keys, signers: copy.keySigners };
    caches.keys.add(set, Math.max(1, copy.keyTtl));
    if (caches.ds.held().some((tags) => isTrusted(set, tags))) caches.validatedKeys.add(set, copy.keyTtl);
    caches.answers.add({ side, signers: copy.answerSigners }, Math.max(1, answerTtl));
  }

  /** By the manual, a lost DS record or delegation is an alarm, unless the overwatch publishes the key of the provider, or an announcement. */
  function noteStage(ask: Ask): void {
    const keys = ask(move.zone, 'DNSKEY', anyClient, 1).data;
    const sharesKey = move.providerCopies().some((copy) => copy?.keySigners.some((tag) => keys.includes(tag)));
    const isAnnounced = ask(`_moving-to.${move.zone}`, 'TXT', anyClient, 1).data.length > 0;
    for (const { sides, ds } of move.referrals()) {
      const isHere = sides.includes('overwatches');
      wasHere ||= isHere;
      hadDsHere ||= isHere && ds.length > 0;
      mayLookLost ||= keys.length > 0 && !isAnnounced && ((hadDsHere && ds.length === 0) || (wasHere && !isHere && !sharesKey));
      if (isHere && sharesKey) results.reach('signed zone moves in');
      if (isHere && !hadDsHere) results.reach('zone moves in without a DS record');
      if (wasHere && !isHere && move.isRemovedHere) results.reach('zone has moved out');
    }
  }

  function checkLights(checkStatus: CheckStatus): void {
    for (const overwatch of overwatches) {
      const own = rest.held.resultsOf(overwatch, move.zone);
      if (own.excuses('no-false-alarm', mayLookLost && 'missed-move-step')) continue;
      checkStatus(overwatch, own, 'no-false-alarm', (problems) => {
        const alarm = problems.find(({ code, subject }) => code === 'delegation-differs' && subject === move.zone);
        return alarm && `the zone moves by the printed steps, but status shows: ${alarm.text}`;
      });
    }
  }

  function checkCaches({ running, names }: Pick<Observation, 'running' | 'names'>): void {
    isTimeLost ||= overwatches.some(startsAhead);
    for (const { sides, nsTtl, ds, dsTtl } of move.referrals()) {
      for (const side of sides) referred.add(side, nsTtl);
      caches.ds.add(ds, dsTtl);
    }
    const own = [...running].flatMap(([name, ask]) => copyAt(ask, move.zone).map((copy) => ({ ...copy, ttl: longestTtlOn(name, names) })));
    for (const copy of own) cacheAnswers('overwatches', copy, copy.ttl);
    // The manual assumes that the provider has the TTLs of the records here.
    const providerTtl = own.length === 0 ? 0 : Math.min(...own.map(({ ttl }) => ttl));
    for (const copy of move.providerCopies()) if (copy !== undefined) cacheAnswers('provider', copy, providerTtl);
    for (const ask of running.values()) noteStage(ask);
    const excuse = isTimeLost && 'wrong-clock';
    const hasZone = { provider: move.providerCopies().some(Boolean), overwatches: !move.isRemovedHere, nowhere: false };
    const lame = [...referred.held(), ...confirmed.held()].find((side) => !hasZone[side]);
    if (!results.excuses('moving-zone-is-served', excuse))
      results.check('moving-zone-is-served', lame && `resolvers may ask ${sideTexts[lame]}, where the zone is not served`);
    if (!results.excuses('moving-zone-validates', excuse)) {
      const bogus = bogusCombination(caches);
      results.check('moving-zone-validates', bogus && `a validating resolver may hold ${bogus}`);
    }
  }

  return { checkCaches, checkLights };
}
