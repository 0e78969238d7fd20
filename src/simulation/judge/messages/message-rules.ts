/**
 * Law 7 for webhooks. The rules read the fields of a message, and never its text. From the third row on, they need a webhook without settings.
 *
 *     the situation                                          the webhook                            guarantee
 *     no server of a name works                              has a critical alert                   outage-is-reported
 *     one works, and all others have failed in use           has an alert about servers             last-server-is-reported
 *     a name has had one effect for a minute (`effects.ts`)  was last told that, or that it flaps   last-message-is-true
 *     a fault needs a repair, or an overwatch stays away     has an open alert                      trouble-is-sent
 *     one fault meets a quiet installation (`episodes.ts`)   gets one message, and one recovery     one-message-per-incident
 *     that fault has ended, and all holds                    has no open alert                      recovery-is-sent
 *     that fault came and went while the receiver was away   gets one message afterwards            missed-incident-is-sent
 *     people have only done planned work                     gets no message                        planned-work-is-silent
 *     everything, a name or a host is muted                  gets no alert about it                 mute-is-silent
 */
import { durationMs, minuteMs } from '../../../base/values/duration.ts';
import { isInUse } from '../addresses.ts';
import { isSteady } from '../illnesses/suspicions.ts';
import type { Ledger } from '../ledger.ts';
import { type Expectation, groupWaitMs, hasServers, isSound, type Message, notifiedWithinMs, repeatedWithinMs } from '../light-rules.ts';
import { mayWaitForPrimary, type SeenName, settlesMs } from '../names.ts';
import type { RuleContext, Truth } from '../truth.ts';
import { watchEffects } from './effects.ts';
import { type Incident, isAllPlanned, onlyIncidentOf, overwatchGraceMs } from './episodes.ts';

export interface MessageWatch {
  /** `names`: of all overwatches that run. */
  check(names: readonly SeenName[], expectations: readonly Expectation[]): void;
  /** An alarm during the setup may be true, and may last. */
  receive(message: Message, isDuringSetup: boolean): void;
}

/** What the webhook must have been told once the situation has lasted. Its time begins again when the key changes. */
type Duty = Omit<Expectation, 'breach'> & { breach(): string | false };
type Received = Message & { readonly isNews: boolean };

const stableAfterFlapsMs = 10 * minuteMs;
const troubles = /^(outage|illness)-is-reported|^failing-pages-are-reported/;
/** A message may be under way when a mute arrives. */
const underWayMs = 5_000;

/** Different primaries, standbys with the weight 0 and a primary without IPv4 are incidents of their own, which last until a person acts. */
const needsPerson = (key: string): boolean => /primaries-differ|standby-unusable|a-record-missing/.test(key);
const isOfServers = (key: string): boolean => !key.startsWith('problem:') || key.includes('records-outdated');
const alertsIn = ({ causes }: Message) => causes.filter(({ status }) => status === 'firing');
const isCritical = (message: Message): boolean => alertsIn(message).some(({ severity }) => severity === 'critical');
const partsOf = ({ causes, effects }: Message): readonly string[] => [
  ...causes.map(({ key, status }) => `${key} ${status}`),
  ...effects.map(({ name, effect }) => `${name} ${effect}`),
];
const listed = (messages: readonly Message[]): string => messages.map((each) => partsOf(each).join(' and ')).join(', then ') || 'nothing';

/** The judge knows only the hosts of overwatches, and only by their names. The mute of one host does not cover an outage of several. */
function mayCover({ overwatches, logAt }: Truth, ledger: Ledger, target: string, { key, service }: Duty, name?: SeenName): boolean {
  if (ledger.subjects('domain', target).length > 0) return target === service;
  if (!overwatches.includes(target)) return true;
  if (name === undefined) return service !== null || key.startsWith(target);
  const own = name.addresses.filter(({ host }) => host.overwatch === target);
  if (name.addresses.every(({ brokenMs }) => brokenMs >= 0)) return own.length === name.addresses.length;
  return own.some((each) => !isSteady(each) || logAt(each.address) !== undefined);
}

/** One minute, unless the checks or the waits of messages are slower than those of `init` and `add`. */
function toldWithinMs(truth: Truth, { addresses }: SeenName): number {
  const { peer_wait: peerWait = '10s', resolve_wait: resolveWait = '30s' } = truth.configuration.overwatch.notifications ?? {};
  const checksMs = Math.max(0, ...addresses.flatMap(({ leavesMs, returnsMs }) => [leavesMs, returnsMs]));
  const waitsMs = 2 * groupWaitMs(truth) + truth.overwatches.length * durationMs(peerWait);
  return Math.max(minuteMs, checksMs + waitsMs) + Math.max(0, durationMs(resolveWait) - minuteMs / 2);
}

/**
 * A warning may become critical. The end of each mute may bring a further message. An overload ends only with the holds of its name.
 * A partial failure has stages, so it may have a message for each new effect, and one each for a takeover and the outage after it.
 */
function hasTooMany(all: readonly Received[], { step, mutes }: Incident, names: readonly SeenName[]): boolean {
  const isPartial = (step.failing ?? step.slow ?? step.pages_fail) !== undefined;
  const messages = all.filter(({ causes, isNews }) => !(isPartial && isNews) && !causes.every(({ key }) => needsPerson(key)));
  const alarms = messages.filter((message) => alertsIn(message).length > 0);
  const escalations = Number(alarms.findIndex(isCritical) > 0);
  const recoveries = messages.filter((message) => !alarms.includes(message));
  const lateOverloads = recoveries.slice(1).filter(({ causes }) => causes.every(({ key }) => key.includes('service-overloaded')));
  const most = 1 + mutes + (isPartial && names.some(mayWaitForPrimary) ? 2 : 0);
  const saysNothing = all.some(({ causes, isNews }) => causes.length === 0 && !isNews);
  return saysNothing || Math.max(alarms.length - escalations, recoveries.length - lateOverloads.length) > most;
}

/** The one server that works, if all others have failed while they were in use. It does not matter which of them was the primary. */
function lastServerOf({ exists, mayBeFrozen, listed }: SeenName): string | undefined {
  const working = listed.find(({ usableMs }) => usableMs >= 0);
  const lost = listed.filter(({ family, brokenMs, failingMs }) => family === working?.family && brokenMs >= 0 && failingMs >= 0);
  return exists && !mayBeFrozen && lost.length > 0 && lost.length === listed.length - 1 && listed.every(isInUse)
    ? working?.address
    : undefined;
}

/** The severity of each open alert, by its key. */
type OpenAlerts = Map<string, string>;

const hasPlainWebhooks = ({ configuration: { webhooks } }: Truth): boolean =>
  webhooks.length > 0 && !webhooks.some((each) => each.problems);

/** Other rules know when `status` must show a fault. The absence of a drained host is planned work. */
function* troublesOf(truth: Truth, open: OpenAlerts, names: readonly SeenName[], expectations: readonly Expectation[]): Generator<Duty> {
  const [{ overwatches }, isPlain] = [truth, hasPlainWebhooks(truth)];
  function dutyOf(trouble: Omit<Duty, 'breach'>, isMeant = (_key: string, _severity: string): boolean => true): Duty {
    const { key, afterMs, sentAfterMs = afterMs + notifiedWithinMs(truth) } = trouble;
    const breach = () => ![...open].some((alert) => isMeant(...alert)) && `the webhook has no alert for: ${key}`;
    return { ...trouble, afterMs: sentAfterMs, breach };
  }
  const guarantee = 'trouble-is-sent';
  for (const each of expectations.filter((one) => troubles.test(one.guarantee) && one.service !== null && !one.excuse && !one.isHarmless))
    if (each.guarantee === 'outage-is-reported') yield dutyOf(each, (_key, severity) => severity === 'critical');
    else if (isPlain) yield dutyOf({ ...each, guarantee });
  for (const name of names.filter(lastServerOf)) {
    const [{ overwatch, service }, key] = [name, `only ${lastServerOf(name)} still works, as of ${name.changedAt}`];
    yield dutyOf({ guarantee: 'last-server-is-reported', key, overwatch, service, afterMs: settlesMs(name) }, isOfServers);
  }
  const drained = names.flatMap(({ addresses }) => addresses.flatMap((each) => (each.mayBeOut ? each.host.overwatch : [])));
  const running = overwatches.filter((name) => truth.runningSince(name) !== undefined);
  for (const lost of overwatches.filter((name) => isPlain && truth.arePeers && !running.includes(name) && !drained.includes(name)))
    for (const overwatch of running)
      yield dutyOf({ guarantee, key: `${lost} stays away`, overwatch, service: null, afterMs: overwatchGraceMs });
}

export function watchMessages(context: RuleContext, ledger: Ledger, isFalseAlarm: (key: string) => boolean): MessageWatch {
  const { truth, links, lasting, findings } = context;
  const { overwatches, configuration, now } = truth;
  const isPlain = hasPlainWebhooks(truth);
  /** Messages about the setup have arrived by then. */
  const settledAt = now() + minuteMs;
  /** Overwatches that are no peers do not know of each other, so each sends its own messages. */
  const senders = truth.arePeers ? 1 : overwatches.length;
  const results = findings.resultsOf(overwatches[0] as string, null);
  const open: OpenAlerts = new Map();
  /** The effect of each name by the last message about it, and the overwatches, or with a full disk their processes, that can know of it. */
  const told = new Map<string, Message['effects'][number] & { readonly knownTo: Set<string> }>();
  const processOf = (overwatch: string): string => `${overwatch} ${truth.runningSince(overwatch)}`;
  const memoryOf = (overwatch: string): string => (truth.hasFullDisk(overwatch) ? processOf(overwatch) : overwatch);
  const lastOf = (name: string): string => told.get(name)?.effect ?? 'usual';
  const effectsOf = watchEffects(context);
  /** The messages since the first fault. */
  let received: Received[] = [];
  let beginnings = new Map<string, number>();
  let [delayedAt, troubledAt] = [-Infinity, -Infinity];
  let [wasQuiet, hasFailed] = [false, false];
  const isPrompt = (): boolean => now() - delayedAt > repeatedWithinMs;
  const targets = (): readonly string[] => ledger.subjects('mute').map(({ name }) => name);
  const muteOf = (target: string) => overwatches.flatMap((overwatch) => ledger.readerOf(overwatch).possible('mute', '', target));
  const mutedMs = (target: string): number => lasting(`${target} is muted`, muteOf(target).every(Boolean));
  const isPlanned = (): boolean => now() > settledAt && !hasFailed && isAllPlanned(truth);

  /** In a partition, a message says only what its sender sees. So all overwatches must agree, and have heard of the last message. */
  function* effectOf(all: readonly SeenName[]): Generator<Duty> {
    const [{ overwatch, service, views }, [effects = [], ...others]] = [all[0] as SeenName, all.map(effectsOf)];
    const running = overwatches.filter((each) => truth.runningSince(each) !== undefined);
    const isAble = (one: string) => truth.diskStalledAgoMs(one) > 0 && running.every((other) => other === one || links(other, one) >= 0);
    const isAgreed = effects.length > 0 && all.length === running.length && others.every((each) => String(each) === String(effects));
    const { knownTo = new Set(running) } = told.get(service) ?? {};
    if (!running.every(isAble) || !running.some((each) => knownTo.has(each) || knownTo.has(processOf(each)))) return;
    for (const each of running) knownTo.add(memoryOf(each));
    // Two primaries harm a name, although each overwatch may have its usual one.
    if (!isAgreed || (all.some(mayWaitForPrimary) && new Set(all.map((each) => String(each.views[0]?.answered))).size > 1)) return;
    // Where two effects are true, a change of the answers may be one of the effect.
    const key = `${effects} ${effects.length > 1 && views[0]?.answered} ${all.map((each) => each.changedAt)} ${running.map(truth.runningSince)}`;
    const last = lastOf(service);
    const afterMs = Math.max(...all.map((each) => toldWithinMs(truth, each))) + (last === 'flapping' ? stableAfterFlapsMs : 0);
    const breach = () => !effects.includes(last) && `its effect is ${effects.join(' or ')}, but the webhook was last told ${last}`;
    const mayLookLost = last === 'harmed' && truth.steps().some(({ step }) => step.move?.unsigned);
    const excuse = all.some((each) => each.mayBeFrozen) ? 'freeze' : mayLookLost && 'unannounced-move';
    yield { guarantee: 'last-message-is-true', key, overwatch, service, afterMs, excuse, breach, isHarmless: effects.includes('usual') };
  }

  function checkDuties(duties: readonly Duty[], names: readonly SeenName[], mutes: readonly string[]): void {
    const earlier = beginnings;
    beginnings = new Map();
    for (const duty of duties) {
      const { guarantee, overwatch, service } = duty;
      const name = names.find((each) => each.overwatch === overwatch && each.service === service);
      const excuse = mutes.some((target) => mayCover(truth, ledger, target, duty, name)) ? 'mute' : duty.excuse;
      const key = `${overwatch} ${service} ${duty.key} ${truth.runningSince(overwatch)} ${excuse}`;
      const since = earlier.get(key) ?? now();
      beginnings.set(key, since);
      const own = findings.resultsOf(overwatch, service);
      if (now() - since <= duty.afterMs || own.excuses(guarantee, excuse)) continue;
      if (!duty.isHarmless) troubledAt = now();
      if (!isPrompt()) continue;
      if (service === null) own.reach('an overwatch stays away');
      if (targets().length > 0 && !duty.isHarmless)
        own.reach(mutes.length > 0 ? 'a mute leaves a trouble audible' : 'a trouble outlasts its mute');
      own.check(guarantee, duty.breach());
    }
  }

  function checkIncident(incident: Incident, names: readonly SeenName[], mayBeMuted: boolean): void {
    const { since, until, cut } = incident;
    const addresses = names.flatMap((name) => name.addresses);
    // Checks with different times, or with more time between them than a message waits, find one fault at different times.
    const isFoundAtOnce = addresses.every((each) => each.leavesMs === addresses[0]?.leavesMs && each.intervalMs <= groupWaitMs(truth));
    if (senders === 1 && isFoundAtOnce && delayedAt === -Infinity)
      results.check('one-message-per-incident', hasTooMany(received, incident, names) && `one fault has led to ${listed(received)}`);
    const mayBeHeld = addresses.some(({ suspicion }) => suspicion !== undefined);
    const isOver = until <= now() && !mayBeHeld && !mayBeMuted && names.every(isSound);
    const holdMs = durationMs(configuration.overwatch.notifications?.resolve_wait ?? '1m');
    const dueMs = Math.max(0, ...names.map(settlesMs)) + holdMs + notifiedWithinMs(truth);
    if (lasting('the incident is over', isOver) <= dueMs || !isPrompt()) return;
    const left = [...open.keys()].find((key) => !needsPerson(key));
    results.check('recovery-is-sent', left && `all works again, but the alert ${left} is still open`);
    // A takeover outlasts the outage that has caused it, so it may end with a message of its own.
    const ofOutage = received.filter(
      ({ causes }) => !causes.every(({ key, status }) => needsPerson(key) || (key.startsWith('takeover:') && status === 'resolved')),
    );
    if (cut !== undefined && cut.since < since && until + dueMs < cut.until && troubledAt > since)
      results.check(
        'missed-incident-is-sent',
        (received.length === 0 || ofOutage.length > senders) && `the receiver has missed an incident, and then got ${listed(received)}`,
      );
  }

  return {
    check(names, expectations) {
      if (overwatches.some(truth.mayDelayWebhooks)) delayedAt = now();
      const mutes = targets().filter((target) => muteOf(target).some(Boolean));
      if (!isPlain) return checkDuties([...troublesOf(truth, open, names, expectations)], names, mutes);
      const works = (name: SeenName) => name.addresses.every((each) => !each.mayBeListed || each.mayBeOut || each.workingMs >= 0);
      hasFailed ||= now() > settledAt && !names.every((name) => works(name) && hasServers(name));
      if (isPlanned() && truth.steps().length > 0) results.reach('planned-work-is-silent');
      if (targets().some((target) => mutedMs(target) > underWayMs) && truth.isDisturbed()) results.reach('mute-is-silent');
      const effects = [...Map.groupBy(names, ({ service }) => service).values()].flatMap((all) => [...effectOf(all)]);
      checkDuties([...effects, ...troublesOf(truth, open, names, expectations)], names, mutes);
      const incident = onlyIncidentOf(truth);
      if (incident === undefined) [wasQuiet, received] = [now() > settledAt && open.size === 0 && names.every(isSound), []];
      else if (wasQuiet) checkIncident(incident, names, mutes.length > 0);
    },
    receive(message, isDuringSetup) {
      const own = findings.resultsOf(message.overwatch, null);
      const alerts = alertsIn(message);
      const news = message.effects.filter(({ name, effect, now: present }) => effect !== lastOf(name) || present !== told.get(name)?.now);
      const worse = news.filter(({ name }) => lastOf(name) === 'usual').map(({ name }) => name);
      for (const each of news) told.set(each.name, { ...each, knownTo: new Set([memoryOf(message.overwatch)]) });
      received.push({ ...message, isNews: news.length > 0 });
      for (const { key, status, severity, text } of message.causes) {
        if (status === 'firing' && severity === 'critical' && open.get(key) !== severity && !isDuringSetup && isFalseAlarm(key))
          own.check('no-false-alarm', `no client fails, but a critical message says: ${text}`);
        if (status === 'firing') open.set(key, severity);
        else open.delete(key);
      }
      if (!isPlain) return;
      const got = `the webhook got ${listed([message])}`;
      if (isPlanned()) own.check('planned-work-is-silent', alerts.length + news.length > 0 && `nothing has failed, but ${got}`);
      const host = wasQuiet ? onlyIncidentOf(truth)?.host : undefined;
      for (const target of targets().filter((each) => isPrompt() && mutedMs(each) > underWayMs)) {
        const muted = alerts.find(({ names, severity }) => ['', names.join(), severity === 'warning' && host].includes(target));
        const isTold = muted !== undefined || (message.causes.length === 0 && worse.some((name) => ['', name].includes(target)));
        own.check('mute-is-silent', isTold && `${target || 'everything'} is muted, but ${got}`);
      }
    },
  };
}
