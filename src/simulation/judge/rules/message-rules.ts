/**
 * Law 7 for the webhook. The rules read the fields of a message, and never its text, and they do not count messages. All but the last hold at
 * rest. Those about effects need a webhook without settings.
 *
 *     the situation                                    the webhook                                   guarantee
 *     no server of a name works                        has a critical alert                          outage-is-reported
 *     one works, and all others have failed in use     has an alert about servers                    last-server-is-reported
 *     clients get only addresses that fail             was last told `harmed`                        last-message-is-true
 *     clients get only addresses that work             was not last told `harmed`                    last-message-is-true
 *     the usual primary fails, and a standby serves    was not last told `usual`                     last-message-is-true
 *     everything is repaired, and as it was            was last told `usual`                         last-message-is-true
 *     everything is repaired                           has no open alert                             recovery-is-sent
 *     people have only done planned work               gets no alert                                 planned-work-is-silent
 */
import type { Step } from '../../scenario.ts';
import { type Address, isInUse, isUsable } from '../addresses.ts';
import type { ExcuseOfLaw } from '../exceptions.ts';
import { isCritical, type Message } from '../lights.ts';
import { mayBeManual, type SeenName } from '../names.ts';
import { isFailure } from '../sights.ts';
import type { Observation, Sources } from '../sources.ts';
import { areAllLinked, hasHappened, runningOverwatches } from '../truth.ts';
import { claimsFault, isOutage, isSound, lastingCodesOf } from './light-rules.ts';
import { servedAt } from './provider-rules.ts';

export interface MessageWatch {
  receive(message: Message): void;
  /** Call it once a second. */
  note(names: readonly SeenName[]): void;
  /** Call it at rest. `isWell`: whether everything is repaired, and nothing that people have left behind harms a name. */
  check(observation: Observation, isWell: boolean): void;
}

interface Sent {
  readonly overwatch: string;
  /** The peers that were linked to the sender. */
  readonly witnesses: readonly string[];
}

const plannedCommand = /^(drain|undrain|hosts (set|replace)|shift|dnssec|records set|mute)\b/;

/** A standby with the weight 0 and a primary without IPv4 are incidents of their own, which last until a person acts. */
const needsPerson = (key: string): boolean => /standby-unusable|a-record-missing/.test(key);
const isOfServers = (key: string): boolean => !key.startsWith('problem:') || /records-outdated|hosts-cut-off/.test(key);
const isDead = ({ fate, sight, mayBeUp }: Address): boolean => fate === 'fails' && isFailure(sight) && !mayBeUp;

/** The one server that works, if all others have failed while they were in use. It does not matter which of them was the primary. */
function lastServerOf({ exists, listed }: SeenName): Address | undefined {
  const working = listed.find(isUsable);
  const lost = listed.filter((each) => each.family === working?.family && each.isOriginal && isInUse(each) && isDead(each));
  return exists && lost.length > 0 && lost.length === listed.length - 1 ? working : undefined;
}

export function watchMessages(sources: Sources): MessageWatch {
  const { truth, ledger, history, findings, rest } = sources;
  const isPlain = !truth.configuration.webhooks.some((each) => each.problems);
  /** The open alerts by their keys, and the last effect of each name. */
  const open = new Map<string, Message['causes'][number] & Sent>();
  const told = new Map<string, Sent & { readonly effect: string }>();
  /** The answers of each name when the installation had started. */
  const usual = new Map<string, string>();
  let hasFailed = false;

  /** The judge does not know which alerts the mute of a host covers. */
  function excuseOf(all: readonly SeenName[]): ExcuseOfLaw<7> | false {
    const isOfOtherName = (target: string): boolean =>
      ledger.subjects('domain', target).length > 0 && !all.some(({ service, wildcard }) => target === service || target === wildcard);
    const mayLast = (target: string): boolean =>
      truth.overwatches.some((overwatch) => ledger.readerOf(overwatch, 'eventual').possible('mute', '', target).some(Boolean));
    if (ledger.subjects('mute').some(({ name }) => !isOfOtherName(name) && mayLast(name))) return 'mute';
    return all.some(({ mayBeFrozen }) => mayBeFrozen) && 'freeze';
  }

  /** No node can know of a message if its sender has lost its events, and no peer with all its events was there to hear of it. */
  const excuseForLoss = ({ overwatch, witnesses }: Sent): ExcuseOfLaw<7> | false =>
    ![overwatch, ...witnesses].some(history.hasWholePast) && 'forgotten-failover';

  /** A short restart of an overwatch is planned work too. */
  const isPlanned = ({ run, drain, stop, for: forMs = Infinity }: Step): boolean =>
    drain !== undefined ||
    (stop !== undefined && truth.overwatches.includes(stop) && forMs < rest.boundMs / 2) ||
    (run !== undefined && [run.command, run.at_end ?? run.command].every((line) => plannedCommand.test(line)));

  /** An alert lists only its first names, and one about a node or a zone lists none. */
  function hasCriticalAlert({ service, wildcard = service }: SeenName): boolean {
    const isToldHarmed = [service, wildcard].some((each) => ['harmed', 'flapping'].includes(told.get(each)?.effect ?? ''));
    const isListedIn = (names: readonly string[]): boolean => names.length === 0 || names.includes(service) || names.includes(wildcard);
    return [...open.values()].some((alert) => isCritical(alert) && (isToldHarmed || isListedIn(alert.names)));
  }

  function checkAlerts(name: SeenName): void {
    const results = rest.held.resultsOf(name.overwatch, name.service);
    if (name.views.some((view) => isOutage(name, view)) && !results.excuses('outage-is-reported', excuseOf([name])))
      results.check('outage-is-reported', !hasCriticalAlert(name) && 'no server works, but the webhook has no critical alert');
    const last = lastServerOf(name);
    if (last === undefined || results.excuses('last-server-is-reported', excuseOf([name]))) return;
    results.check(
      'last-server-is-reported',
      ![...open.keys()].some(isOfServers) && `only ${last.address} still works, but the webhook has no alert`,
    );
  }

  /** In a partition, a message says only what its sender sees. So all overwatches must agree, and the sender of the last one must run. */
  function checkEffect(all: readonly SeenName[], isWell: boolean): void {
    const [first] = all as [SeenName];
    const { service, listed } = first;
    const last = told.get(service);
    const { effect = 'usual', overwatch: sender = first.overwatch } = last ?? {};
    const texts = servedAt(truth, first);
    if (texts === undefined || !all.every((each) => each.exists && String(each.views[0].texts) === String(first.views[0].texts))) return;
    if (!all.some(({ overwatch }) => overwatch === sender) || first.views[0].responses.A.hasCname) return;
    const servedOn = (name: SeenName): readonly Address[] => name.listed.filter(({ address }) => texts.includes(address));
    if (servedOn(first).length !== texts.length || !servedOn(first).every(isInUse)) return;
    const excuse =
      excuseOf(all) ||
      (last !== undefined && excuseForLoss(last)) ||
      (effect === 'harmed' && hasHappened(truth, ({ move }) => move?.unsigned) && 'missed-move-step');
    const expect = (kind: 'held' | 'healed', isWrong: boolean, truthText: string): void => {
      const results = rest[kind].resultsOf(first.overwatch, service);
      if (!results.excuses('last-message-is-true', excuse))
        results.check('last-message-is-true', isWrong && `${truthText}, but the webhook was last told ${effect}`);
    };
    const isHarmed = (name: SeenName): boolean =>
      (texts.length === 0 ? name.listed : servedOn(name)).every((each) => isDead(each) && (texts.length === 0 || each.family === 'A'));
    if (listed.length > 0 && all.every(isHarmed))
      expect('held', effect !== 'harmed' && effect !== 'flapping', 'clients get no address that works');
    const hasFamilies = ({ views }: SeenName): boolean =>
      views.every(({ allowed, answered }) => allowed.every(({ family }) => answered.some((each) => each.family === family)));
    const isServed = (name: SeenName): boolean =>
      texts.length > 0 && name.views.every(({ answered }) => answered.length > 0 && answered.every(isUsable));
    if (!all.every((name) => isServed(name) && servedOn(name).every(isUsable) && hasFamilies(name))) return;
    // An overwatch cannot tell that pages work again before visitors return to them.
    const mayHaveErrors = hasHappened(truth, (step) => step.pages_fail ?? step.too_small ?? step.crawler);
    if (isWell || !mayHaveErrors) expect(mayHaveErrors ? 'healed' : 'held', effect === 'harmed', 'clients get only addresses that work');
    const before = all.every(({ changedAt }) => changedAt === -Infinity) ? usual.get(service) : undefined;
    const primaries = listed.filter(({ address }) => before?.split(',').includes(address));
    const hasMoved = first.algorithm === 'failover' && primaries.length > 0 && primaries.every((each) => isInUse(each) && isDead(each));
    if (hasMoved) expect('held', effect === 'usual', `${before} fails, and clients get ${texts}`);
    if (isWell && before === String(texts) && !mayBeManual(first)) expect('healed', effect !== 'usual', 'everything works as before');
  }

  function checkRecovery(observation: Observation): void {
    const lasting = lastingCodesOf(sources, observation);
    // Other warnings may be about the configuration.
    const isOfFault = ({ key }: Message['causes'][number]): boolean =>
      !key.startsWith('problem:') || claimsFault.test(key.slice('problem:'.length));
    const mustEnd = (alert: Message['causes'][number]): boolean =>
      (isOfFault(alert) || isCritical(alert)) && !needsPerson(alert.key) && !lasting.some((code) => alert.key.includes(code));
    const left = [...open.values()].find(mustEnd);
    const results = rest.healed.resultsOf(left?.overwatch ?? (truth.overwatches[0] as string), null);
    const excuse = excuseOf(observation.names) || (left !== undefined && excuseForLoss(left));
    if (!results.excuses('recovery-is-sent', excuse))
      results.check('recovery-is-sent', left && `all works again, but the alert ${left.key} is still open: ${left.text}`);
  }

  return {
    receive({ overwatch, causes, effects }) {
      const sent = {
        overwatch,
        witnesses: truth.overwatches.filter((peer) => truth.areLinked(peer, overwatch) && !truth.hasDiskFault(peer)),
      };
      for (const { name, effect } of effects) told.set(name, { ...sent, effect });
      for (const cause of causes) {
        if (cause.status === 'firing') open.set(cause.key, { ...cause, ...sent });
        else open.delete(cause.key);
      }
      const alert = causes.find(({ status }) => status === 'firing');
      if (isPlain && usual.size > 0 && !hasFailed)
        findings
          .resultsOf(overwatch, null)
          .check('planned-work-is-silent', alert && `nothing has failed, but the webhook got: ${alert.text}`);
    },
    note(names) {
      if (history.settledAt() === -Infinity) return;
      for (const name of usual.size === 0 ? names : []) usual.set(name.service, String(name.views[0].texts));
      hasFailed ||= !names.every(isSound) || !truth.steps().every(({ step }) => isPlanned(step));
      if (isPlain && !hasFailed && truth.steps().length > 0) findings.resultsOf('', null).reach('planned-work-is-silent');
    },
    check(observation, isWell) {
      const running = runningOverwatches(truth);
      if (!running.every(truth.reachesWebhook)) return;
      for (const name of observation.names) checkAlerts(name);
      if (isWell) checkRecovery(observation);
      if (!isPlain) return;
      const areUnited = observation.serving.size === running.length && areAllLinked(truth, running) && !running.some(truth.hasDiskFault);
      if (areUnited) for (const all of Map.groupBy(observation.names, ({ service }) => service).values()) checkEffect(all, isWell);
    },
  };
}
