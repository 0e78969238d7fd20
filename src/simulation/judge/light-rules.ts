/**
 * Law 7, and the report that law 4 requires. A rule states what `opengslb status` must show once a situation has lasted. The judge then
 * runs the command once, and counts its output only if the situation still lasts.
 */
import { z } from 'zod';
import { durationMs } from '../../base/values/duration.ts';
import { mistypedPath } from '../world/servers.ts';
import type { Address } from './addresses.ts';
import { mayBeWithheld } from './containers.ts';
import type { Excuse } from './exceptions.ts';
import type { Findings, GuaranteeId } from './laws.ts';
import type { Ledger } from './ledger.ts';
import { addressIn, byOverwatch, clientText, hasManualFailback, type SeenName, settlesMs, takeoverMs, type View } from './names.ts';
import { answeredPlace, isOverflowing, leadingAddresses, mayOverflow } from './primary-rules.ts';
import type { Links, Truth } from './truth.ts';

const problem = z.object({ code: z.string(), severity: z.string(), subject: z.string(), text: z.string(), command: z.string().nullish() });
export type ShownProblem = z.output<typeof problem>;
type IsMeant = (problem: ShownProblem) => boolean;

/** Undefined: the output is no status. */
export function problemsIn(stdout: string): readonly ShownProblem[] | undefined {
  return stdout.startsWith('{') ? z.object({ problems: z.array(problem) }).safeParse(JSON.parse(stdout)).data?.problems : undefined;
}

const message = z.object({
  overwatch: z.string(),
  causes: z.array(z.object({ key: z.string(), status: z.string(), severity: z.string(), text: z.string(), names: z.array(z.string()) })),
  effects: z.array(z.object({ name: z.string(), effect: z.string(), now: z.string().optional() })).default([]),
});
export type Message = z.output<typeof message>;

export const messageIn = (body: string): Message => message.parse(JSON.parse(body));

export interface Expectation {
  /** Set if no client fails because of it, so that no alert need be open. */
  readonly isHarmless?: boolean;
  /** Names the situation. */
  readonly key: string;
  readonly afterMs: number;
  /** When a webhook must have its alert. Omitted: once the waits of a message have passed too. */
  readonly sentAfterMs?: number;
  readonly guarantee: GuaranteeId;
  readonly overwatch: string;
  readonly service: string | null;
  /** With an excuse, the judge only counts the situation. */
  readonly excuse?: Excuse | false;
  /** Returns what is wrong. */
  breach(problems: readonly ShownProblem[]): string | undefined | false;
}

/** What the rules of another subject add to these in the present second. */
export interface LightFacts {
  readonly expectations?: readonly Expectation[];
  /** The codes of critical problems that can be true while no client fails. */
  readonly trueCodes?: readonly string[];
  /** Whether an overwatch has reason to believe that clients fail. */
  readonly isHarmed?: boolean;
}

/** Checks the rules of one subject. `names`: of all overwatches that run. */
export type Watch = (names: readonly SeenName[]) => LightFacts;

export interface Lights {
  /** `names`: of all overwatches that run. `commands`: their number so far. Returns the situations that last. */
  check(names: readonly SeenName[], commands: number, facts: readonly LightFacts[]): readonly Expectation[];
  /** A step or a command begins, so a `status` that is running may show it. */
  interrupt(): void;
  /** Whether a new critical alert with this key is certainly false. */
  isFalseAlarm(key: string): boolean;
}

/** Warnings that claim a fault of a server, a node or the network. Others may be about the configuration, or about what people did. */
const claimsFault =
  /^(servers-failed|server-outlier|server-errors|server-flapping|service-overloaded|peer-|node-|agent-stale|zone-|log-|lease-|publisher-|webhook-|issuer-|problems-)/;
const calmAfterMs = 150_000;
const afterCommandMs = 20_000;
const peerNoticedMs = 60_000;
/** A node notices a hung disk with its next write. It opens its log again within 31 s, and a message can wait for its group and its rank. */
const diskReportedMs = { within: 45_000, for: 90_000 } as const;
export const repeatedWithinMs = 310_000;

export function createLights(truth: Truth, links: Links, ledger: Ledger, findings: Findings): Lights {
  /** The situations that last, with their beginnings. Infinity: the judge has asked. */
  let situations = new Map<string, { since: number }>();
  let interruptions = 0;
  let facts: readonly LightFacts[] = [];
  /** The last moments at which something was wrong, an overwatch had reason to believe that clients fail, and votes may have been tied. */
  const last = { disturbed: -Infinity, harmed: truth.now(), tied: -Infinity };
  /** An overwatch repeats a message that a lossy or slow link has failed, so the message may arrive long after its cause. */
  let webhooksDelayedAt = -Infinity;
  const isCalm = (): boolean => truth.now() - last.disturbed > calmAfterMs;

  /** The codes of problems that can be true while no client fails. */
  const trueCodes = (): readonly string[] => [
    // After a fault, this problem lasts until a person acts.
    ...(last.disturbed > -Infinity ? ['primaries-differ'] : []),
    ...(truth.now() - last.tied <= notifiedWithinMs(truth) ? ['primary-disputed'] : []),
    // The warning is about the last message, which a bad link may really have lost.
    ...(webhooksDelayedAt > -Infinity ? ['webhook-failing'] : []),
    ...(truth.overwatches.some((name) => truth.diskStalledAgoMs(name) <= diskReportedMs.for) ? ['log-not-writable'] : []),
    ...(hasMistypedCheck(ledger) ? ['new-check-fails'] : []),
    ...facts.flatMap((each) => each.trueCodes ?? []),
  ];

  const isCritical = ({ code, severity }: ShownProblem): boolean => severity === 'critical' && !trueCodes().includes(code);
  const isAlarm = (each: ShownProblem): boolean =>
    isCritical(each) || (each.severity !== 'notice' && claimsFault.test(each.code) && !trueCodes().includes(each.code));

  function* expectations(names: readonly SeenName[], commands: number): Generator<Expectation> {
    for (const each of facts) yield* each.expectations ?? [];
    for (const name of names) {
      for (const view of name.views) if (isOutage(name, view)) yield outageOf(truth, name, view);
      yield* differingPrimaries(name, names, links);
      yield* tiedPrimary(name);
    }
    for (const overwatch of truth.overwatches) yield* hungDisk(truth, overwatch);
    for (const [overwatch, own] of byOverwatch(names)) {
      const settleMs = Math.max(...own.map(settlesMs));
      if (!own.every(isSound) && truth.now() - last.harmed > settleMs)
        yield noAlarmOf(overwatch, '', settleMs, 'only its checks fail', isCritical);
      if (isCalm()) yield noAlarmOf(overwatch, String(commands), afterCommandMs, 'nothing fails', isAlarm);
      for (const peer of truth.overwatches)
        if (truth.hasFullDisk(peer) && links(peer, overwatch) >= 0) yield reachedPeer(truth, overwatch, peer);
    }
  }

  async function ask({ key, guarantee, overwatch, service, excuse, breach }: Expectation): Promise<void> {
    if (findings.resultsOf(overwatch, service).excuses(guarantee, excuse)) return;
    const situation = situations.get(key);
    const before = interruptions;
    const { stdout, stderr } = await truth.status(overwatch);
    if (situation !== undefined && interruptions !== before) return void (situation.since = truth.now());
    if (situations.get(key) !== situation || truth.runningSince(overwatch) === undefined) return;
    const problems = problemsIn(stdout);
    findings.resultsOf(overwatch, service).check(guarantee, problems === undefined ? `status fails: ${stderr.trim()}` : breach(problems));
  }

  return {
    check(names, commands, newFacts) {
      facts = newFacts;
      const now = truth.now();
      const areAllRunning = byOverwatch(names).size === truth.overwatches.length;
      const isHarmed = !areAllRunning || facts.some((each) => each.isHarmed);
      if (truth.isDisturbed() || isHarmed || !names.every(isSound)) last.disturbed = now;
      if (isHarmed || !names.every((name) => isHarmless(name, names, links))) last.harmed = now;
      if (truth.overwatches.some((name) => truth.mayDelayWebhooks(name) || mayHaveMute(ledger, name))) webhooksDelayedAt = now;
      if (names.some(({ addresses }) => addresses.some(({ sight, poll }) => sight !== 'works' && poll?.mayBeTied))) last.tied = now;
      const current = [...expectations(names, commands)];
      situations = new Map(current.map(({ key }) => [key, situations.get(key) ?? { since: now }]));
      for (const expectation of current) {
        const situation = situations.get(expectation.key) as { since: number };
        if (now - situation.since <= expectation.afterMs) continue;
        situation.since = Infinity;
        void ask(expectation);
      }
      return current;
    },
    interrupt() {
      interruptions += 1;
    },
    isFalseAlarm(key) {
      const isWell = isCalm() || truth.now() - last.harmed > notifiedWithinMs(truth);
      return isWell && truth.now() - webhooksDelayedAt > repeatedWithinMs && !trueCodes().some((code) => key.includes(code));
    },
  };
}

const answeredIn = (name: SeenName, view: View): readonly (Address | undefined)[] => view.answered.map((text) => addressIn(name, text));

/** `messages/message-rules.ts` judges what a mute may hold back. */
export const mayHaveMute = (ledger: Ledger, overwatch: string): boolean =>
  ledger.subjects('mute').some(({ name }) => ledger.readerOf(overwatch).possible('mute', '', name).some(Boolean));

function hasMistypedCheck(ledger: Ledger): boolean {
  const values = [...ledger.subjects('region'), ...ledger.subjects('domain')].flatMap((subject) => ledger.valuesOf(subject));
  return values.some((value) => value?.health_check?.path === mistypedPath);
}

/** Each client is answered, and has a server of each family that nothing takes out. */
export function hasServers({ mayExist, views }: SeenName): boolean {
  const isIn = (each: Address): boolean => !each.mayBeOut && each.weight > 0 && (each.isListed || each.agent !== undefined);
  const hasServer = ({ allowed, answered }: View): boolean => {
    const listed = allowed.filter(({ mayBeListed }) => mayBeListed);
    const families = new Set(listed.map(({ family }) => family));
    return answered.length > 0 && families.size > 0 && new Set(listed.filter(isIn).map(({ family }) => family)).size === families.size;
  };
  return !mayExist || views.every(hasServer);
}

/** Besides, every listed server works and is seen. */
export function isSound(name: SeenName): boolean {
  const isSeen = (each: Address): boolean => each.sight === 'works' && !mayBeWithheld(each);
  return !name.mayExist || (name.listed.every(isSeen) && hasServers(name));
}

/** Only checks fail, and the overwatch can know that: a freeze has announced it, or a peer reaches the servers. */
function isHarmless(name: SeenName, names: readonly SeenName[], links: Links): boolean {
  const works = (address: Address | undefined): boolean =>
    address !== undefined && address.workingMs >= 0 && address.weight > 0 && !address.mayBeOut;
  const isServed = (view: View): boolean => view.answered.length > 0 && answeredIn(name, view).every(works);
  const isWitness = (other: SeenName): boolean =>
    other.service === name.service &&
    links(other.overwatch, name.overwatch) >= 0 &&
    other.addresses.every(({ passingMs, host }) => passingMs >= 0 && !host.isInside);
  const isAnnounced = name.isFrozen && name.wasServedUnfrozen;
  return isSound(name) || (name.addresses.every(works) && name.views.every(isServed) && (isAnnounced || names.some(isWitness)));
}

/** No server can serve the client, and this overwatch can know it. */
function isOutage(name: SeenName, { possible }: View): boolean {
  const isLost = ({ mayBeListed, outBy, brokenMs }: Address): boolean => !mayBeListed || outBy === 'down' || brokenMs >= 0;
  return name.exists && possible.every(isLost);
}

export const groupWaitMs = ({ configuration: { overwatch } }: Truth): number =>
  durationMs(overwatch.notifications?.group_wait ?? overwatch.validation.check_interval);

export function notifiedWithinMs(truth: Truth): number {
  const peerWaitMs = durationMs(truth.configuration.overwatch.notifications?.peer_wait ?? '10s');
  return 3 * groupWaitMs(truth) + truth.overwatches.length * peerWaitMs + 15_000;
}

/** `status` must show a problem, by default any critical one. `truth`: why. Its time begins again when `truth` or the key changes. */
export function problemOf(
  { overwatch, service }: Pick<Expectation, 'overwatch' | 'service'>,
  { key = '', ...terms }: Pick<Expectation, 'guarantee' | 'afterMs'> & Partial<Expectation>,
  truth: string,
  isMeant: IsMeant = ({ severity }) => severity === 'critical',
): Expectation {
  const breach: Expectation['breach'] = (problems) => !problems.some(isMeant) && `${truth}, but status does not show that`;
  return { key: `${truth} ${overwatch} ${service} ${key} ${terms.excuse}`, overwatch, service, breach, ...terms };
}

function outageOf(truth: Truth, name: SeenName, view: View): Expectation {
  const afterMs = settlesMs(name) + notifiedWithinMs(truth);
  const terms = { key: `${view.client} ${truth.runningSince(name.overwatch)}`, excuse: name.mayBeFrozen && ('freeze' as const) };
  return problemOf(
    name,
    { guarantee: 'outage-is-reported', afterMs, sentAfterMs: afterMs, ...terms },
    `no server works${clientText(view)}`,
  );
}

/** The code may be another one, because `status` joins this problem with `node-not-ready`. */
function* hungDisk(truth: Truth, overwatch: string): Generator<Expectation> {
  const since = truth.runningSince(overwatch);
  const isMeant = ({ text, severity }: ShownProblem): boolean => severity === 'critical' && /log is not writable.*the disk/.test(text);
  const terms = { guarantee: 'outage-is-reported', afterMs: diskReportedMs.within, key: String(since) } as const;
  if (truth.hasHungDisk(overwatch) && since !== undefined) yield problemOf({ overwatch, service: null }, terms, 'its disk hangs', isMeant);
}

/** Places count only where they work: an overwatch that sees no server has no primary to defend. */
function* differingPrimaries(name: SeenName, names: readonly SeenName[], links: Links): Generator<Expectation> {
  const { overwatch, service } = name;
  const workingPlace = (each: SeenName): string | undefined => {
    const view = each.views[0] as View;
    const isWorking = answeredIn(each, view).every((address) => address !== undefined && address.usableMs >= 0);
    return hasManualFailback(each) && isWorking ? answeredPlace(each, view) : undefined;
  };
  const own = workingPlace(name);
  for (const other of own === undefined ? [] : names) {
    const theirs = other.service === service && links(other.overwatch, overwatch) >= 0 ? workingPlace(other) : undefined;
    if (theirs === undefined || theirs === own) continue;
    const overflows = [name, other].some((each) => isOverflowing(each, each.views[0] as View));
    const excuse = name.mayBeShifted || other.mayBeShifted ? 'shift' : overflows && 'overflow';
    const terms = { guarantee: 'primaries-agree', afterMs: takeoverMs(name) + settlesMs(name), excuse } as const;
    yield problemOf(name, terms, `it answers ${own} and ${other.overwatch} answers ${theirs}`);
  }
}

/** After a tie, nobody knows whether clients reach the primary. */
function* tiedPrimary(name: SeenName): Generator<Expectation> {
  const tied = leadingAddresses(name, name.views[0] as View).find((each) => each.sight === 'fails' && each.isListed && each.poll?.isTied);
  if (tied === undefined || tied.mayBeOut || name.mayBeShifted || mayOverflow(name)) return;
  const terms = { guarantee: 'votes-keep-primary', afterMs: settlesMs(name), key: String(name.changedAt) } as const;
  yield problemOf(name, terms, `the votes on ${tied.address} are tied`);
}

/** `status` must show no such problem. `truth`: why it would be false. */
export function noAlarmOf(overwatch: string, key: string, afterMs: number, truth: string, isAlarm: IsMeant): Expectation {
  const breach: Expectation['breach'] = (problems) => {
    const alarm = problems.find(isAlarm);
    return alarm && `${truth}, but status shows the ${alarm.severity} ${alarm.code}: ${alarm.subject}: ${alarm.text}`;
  };
  return { key: `${truth} ${overwatch} ${key}`, afterMs, guarantee: 'no-false-alarm', overwatch, service: null, breach };
}

function reachedPeer(truth: Truth, overwatch: string, peer: string): Expectation {
  // A disk that is slow but works delays the responses to changes, and `status` may say just that.
  const isTrue = (text: string) =>
    /responds too slowly|no response within/.test(text) && truth.diskStalledAgoMs(peer) === 0 && !truth.hasHungDisk(peer);
  const isAlarm = ({ code, subject, text }: ShownProblem) => code === 'peer-unreachable' && subject.includes(peer) && !isTrue(text);
  return noAlarmOf(overwatch, '', peerNoticedMs, `only the disk of ${peer} fails`, isAlarm);
}
