/**
 * The judge of the laws (`docs/guarantees.md`). It knows the truth of the world and what people asked for, and sees only what outsiders see:
 * DNS responses, the output of commands, and webhooks. It imports no rule of the product, and knows none of its timers. So a rule either
 * holds at each moment, or once the world is at rest (`rest.ts`).
 *
 *     commands ──> ledger ─┐                 ┌─> rules that always hold ──> findings
 *     world ─────> truth ──┼──> names ───────┤
 *     DNS ───> responses ──┘                 └─> rules at rest ──> rest ──> findings
 */

import { minuteMs } from '../../base/values/duration.ts';
import { createSignatureCheck } from './dnssec/signature-rules.ts';
import { createHistory } from './history.ts';
import type { Findings, Recipient } from './laws.ts';
import { createLedger, type Ledger, type Outlook } from './ledger.ts';
import { messageIn, watchStatus } from './lights.ts';
import { answeredPlace, clientKey, mayBeManual, observeName, type SeenName } from './names.ts';
import { type CommandDetails, followRequests, type RunningCommand } from './requests.ts';
import { type Ask, createAsker } from './responses.ts';
import { createRest, type Rest } from './rest.ts';
import { createAdvice } from './rules/advice-rules.ts';
import { type Answer, checkAnswer } from './rules/answer-rules.ts';
import { checkLights, isSound } from './rules/light-rules.ts';
import { checkAgainstMemory, checkBlindness, newAnswerMemory } from './rules/memory-rules.ts';
import { watchMessages } from './rules/message-rules.ts';
import { watchMove } from './rules/move-rules.ts';
import { checkPrimary, type PrimaryMemory } from './rules/primary-rules.ts';
import { checkPublished, watchProvider } from './rules/provider-rules.ts';
import { checkReplacements, checkRequests, checkTtl } from './rules/request-rules.ts';
import { checkReturns } from './rules/return-rules.ts';
import { hasDnsName, watchTargets } from './rules/target-rules.ts';
import { checkKeys, checkRecords, checkZoneAgreement } from './rules/zone-rules.ts';
import { type Observation, othersOf, type Sources } from './sources.ts';
import { type CommandLine, edit, editsOfConfiguration } from './subjects.ts';
import { areAllLinked, runningOverwatches, type Truth } from './truth.ts';

export interface Judge {
  readonly truth: Truth;
  /** For changes that are no command line. */
  readonly ledger: Ledger;
  readonly rest: Rest;
  /** Checks the laws. Call it once a second. Unless `isHolding`, the rules at rest are checked only where they can be violated. */
  check(isHolding: boolean): void;
  /** Call it after each step that changes the world. */
  update(): void;
  /** A phase has ended, so nothing that has happened is still under way. */
  settle(): void;
  followCommand(overwatch: string, line: CommandLine, details: CommandDetails): RunningCommand;
  receiveWebhook(body: string): void;
  /** The overwatch has lost its events since then. 0: its whole log. */
  loseEvents(overwatch: string, since: number): void;
}

/** DNS answers a name behind proxies with those. A name whose server has a DNS name has rules of its own. */
function servicesOf({ truth, ledger }: Sources): readonly string[] {
  const { configuration, clusters } = truth;
  const all = new Set([...ledger.subjects('domain').map(({ service }) => service), ...clusters.flatMap(({ names }) => names)]);
  for (const server of ledger.subjects('server')) if (hasDnsName(truth, server)) all.delete(server.service);
  return [...all].filter((service) => configuration.domains.find(({ name }) => name === service)?.behind === undefined);
}

function askerOf(overwatch: string, findings: Findings): ReturnType<typeof createAsker> {
  return createAsker((name, { rcode, isExplained }) => {
    if (rcode !== 'SERVFAIL' && rcode !== 'REFUSED') return;
    findings.resultsOf(overwatch, name).check('failure-is-explained', !isExplained && `its ${rcode} has no extended error`);
  });
}

function createObserver(sources: Sources): (outlook: Outlook) => Observation {
  const { truth, ledger, history, findings } = sources;
  const askers = new Map(truth.overwatches.map((overwatch) => [overwatch, askerOf(overwatch, findings)]));
  return (outlook) => {
    const [running, serving] = [new Map<string, Ask>(), new Map<string, Ask>()];
    const [names, recovering]: [SeenName[], SeenName[]] = [[], []];
    const services = servicesOf(sources);
    for (const [overwatch, asker] of askers) {
      const probe = truth.dnsOf(overwatch);
      if (probe === undefined || truth.runningSince(overwatch) === undefined) continue;
      const ask = asker(probe);
      const hasData = outlook === 'now' ? !history.mayLackData(overwatch) : history.willHaveData(overwatch);
      running.set(overwatch, ask);
      if (hasData) serving.set(overwatch, ask);
      const own = { truth, ledger, overwatch, hasWholePast: history.hasWholePast(overwatch) };
      for (const service of services) {
        const isKept = (address: string): boolean => history.isKept(overwatch, service, address);
        (hasData ? names : recovering).push(observeName({ ...own, service, isKept, reader: ledger.readerOf(overwatch, outlook) }, ask));
      }
    }
    return { running, serving, names, recovering };
  };
}

/** One for each name and kind of client. */
function answersIn(sources: Sources, observation: Observation, names: readonly SeenName[], recipient: Recipient): readonly Answer[] {
  return names.flatMap((name) => {
    const peers = othersOf(observation, name).filter(({ overwatch }) => sources.truth.areLinked(overwatch, name.overwatch));
    const results = recipient.resultsOf(name.overwatch, name.service);
    return name.views.map((view) => ({ ...sources, name, view, peers, results }));
  });
}

function areUnited(truth: Truth, { names }: Observation): boolean {
  const placesOf = (all: readonly SeenName[]) => new Set(all.map((name) => name.views.map((view) => answeredPlace(name, view)).join()));
  const manual = Map.groupBy(names.filter(mayBeManual), ({ service }) => service);
  const areWhole = runningOverwatches(truth).length === truth.overwatches.length && !truth.overwatches.some(truth.hasDiskFault);
  return areWhole && areAllLinked(truth, truth.overwatches) && [...manual.values()].every((all) => placesOf(all).size === 1);
}

export function createJudge(truth: Truth, findings: Findings): Judge {
  const { configuration, overwatches, now } = truth;
  const hosts = truth.hosts.map(({ name, addresses }) => edit('host', '', name, addresses));
  const ledger = createLedger(truth, [...editsOfConfiguration(configuration), ...hosts]);
  const [history, rest] = [createHistory(truth), createRest(truth, findings)];
  const sources = { truth, ledger, history, findings, rest };
  const observe = createObserver(sources);
  const beginRequest = followRequests(truth, ledger);
  const checkStatus = watchStatus(truth, rest);
  const checkSignatures = createSignatureCheck(truth, rest);
  const [advice, messages, targets] = [createAdvice(sources), watchMessages(sources), watchTargets(sources, checkSignatures)];
  const move = truth.move && watchMove(sources, truth.move);
  const provider = truth.provider && watchProvider(sources, truth.provider);
  const zones = new Map(configuration.dns.zones.map(({ name }) => [name, new Set<string>()]));
  const memories = new Map<string, ReturnType<typeof newAnswerMemory>>();
  const primaries = new Map<string, PrimaryMemory>();
  const memoryOf = ({ name, view }: Answer) => memories.getOrInsertComputed(clientKey(name, view), newAnswerMemory);
  const primaryOf = ({ name, view }: Answer) => primaries.getOrInsertComputed(clientKey(name, view), () => ({ last: undefined }));
  let [delegation, lastCommand] = ['', ''];

  function observeNow(): Observation {
    ledger.deliver();
    const observation = observe('now');
    history.note([...observation.names, ...observation.recovering]);
    return observation;
  }

  function checkAlways(observation: Observation): void {
    const { names, recovering, serving } = observation;
    for (const answer of answersIn(sources, observation, names, findings)) {
      checkRequests(truth, answer.name, answer.view, answer.results);
      checkAgainstMemory(answer, memoryOf(answer));
      checkPrimary(answer, primaryOf(answer));
    }
    // Until an overwatch has its data, it may say nothing, but must deny nothing. It continues with the primary of its peers.
    for (const answer of answersIn(sources, observation, recovering, findings)) {
      const { name, view, peers, results } = answer;
      // With a zone at its provider, no resolver asks the overwatch.
      const isDenied = truth.provider === undefined && name.wildcard === undefined && name.exists && view.responses.A.rcode === 'NXDOMAIN';
      results.check('existing-name-is-not-denied', isDenied && 'it lacks the data of its peers, and denies the name');
      results.reach('recovery from a lost log');
      if (peers.length > 0 && name.listed.every(({ agent }) => agent === undefined)) checkPrimary(answer, primaryOf(answer));
      else primaryOf(answer).last = undefined;
    }
    for (const name of names) checkSignatures(name, serving.get(name.overwatch) as Ask, findings.resultsOf(name.overwatch, name.service));
    checkRecords(sources, observation, 'now', findings);
    checkKeys(sources, observation, zones);
    targets.checkAlways(observation);
    move?.checkCaches(observation);
    provider?.checkWrites(names);
    messages.note(names);
    advice.check(names);
  }

  function checkAtRest(observation: Observation): void {
    const { names, serving } = observation;
    for (const answer of answersIn(sources, observation, names, rest.held)) {
      checkRequests(truth, answer.name, answer.view, answer.results);
      checkReplacements(truth, answer.name, answer.view, answer.results);
      checkAnswer(answer);
      checkBlindness(answer, memoryOf(answer));
    }
    checkRecords(sources, observation, 'eventual', rest.held);
    checkZoneAgreement(sources, observation, [...zones.keys()]);
    checkPublished(sources, observation);
    provider?.check(observation, checkStatus);
    const haveTargets = targets.checkAtRest(observation, checkStatus);
    const isHealed = truth.faults().length === 0 && serving.size === overwatches.length;
    const isWell = isHealed && haveTargets && names.every(isSound) && truth.agents.every(({ name }) => truth.runningSince(name));
    checkLights(sources, observation, isWell, checkStatus);
    messages.check(observation, isWell);
    if (!isHealed) return;
    move?.checkLights(checkStatus);
    for (const answer of answersIn(sources, observation, names, rest.healed)) {
      checkReturns(answer);
      checkTtl(truth, answer.name, answer.view, answer.results);
    }
  }

  function settle(): void {
    ledger.settle();
    history.settle(areUnited(truth, observe('now')));
    observeNow();
  }

  /** Nodes start, changes expire and the operator of a move acts without a step. */
  function noteChanges(): void {
    const nodes = [...overwatches, ...[...truth.agents, ...truth.clusters].map(({ name }) => name)];
    const expiries = truth.steps().map(({ step, since }) => since + (step.certificate?.expires_in ?? 0));
    rest.interrupt(
      Math.max(ledger.expiredAt(), ...nodes.map((node) => truth.runningSince(node) ?? 0), ...expiries.filter((at) => at <= now())),
    );
    const present = JSON.stringify([truth.move?.referrals(), truth.move?.providerCopies()]);
    if (present !== delegation) rest.interrupt(now());
    delegation = present;
  }

  return {
    truth,
    ledger,
    rest,
    settle,
    check(isHolding) {
      noteChanges();
      checkAlways(observeNow());
      const isStarting = history.settledAt() === -Infinity && truth.steps().length === 0;
      const dueInMs = rest.since() + rest.boundMs - now();
      // The output of `status` must be there by the bound.
      if (isHolding || isStarting || dueInMs <= minuteMs) checkAtRest(observe('eventual'));
      if ((isStarting || dueInMs <= 0) && history.settledAt() < rest.since() && rest.rightMs(isStarting) > 0) settle();
    },
    update() {
      observeNow();
      advice.interrupt();
      rest.interrupt(now());
    },
    followCommand(overwatch, line, details) {
      // The operator of a move repeats a command for as long as it fails, which changes nothing.
      const isRepeated = lastCommand === JSON.stringify([overwatch, line]);
      lastCommand = JSON.stringify([overwatch, line]);
      if (!isRepeated) rest.interrupt(now());
      if (line.name === 'zones add') zones.set(line.words[0] ?? '', new Set());
      const followers = [beginRequest(overwatch, line, details), advice.follow(overwatch, line, details.isAdvised === true)];
      return {
        print(text) {
          for (const each of followers) each.print(text);
        },
        end(exitCode) {
          for (const each of followers) each.end(exitCode);
          if (exitCode === 0 || !isRepeated) rest.interrupt(now());
          if (exitCode === 0 && details.services !== undefined && line.name === 'apply')
            findings.resultsOf(overwatch, null).reach('a team has applied its file');
        },
      };
    },
    receiveWebhook(body) {
      messages.receive(messageIn(body));
      provider?.receive(messageIn(body));
    },
    loseEvents(overwatch, since) {
      ledger.lose(overwatch, since);
      history.lose(overwatch, since === 0);
      const isOwn = (key: string): boolean => key.startsWith(`${overwatch} `);
      for (const key of memories.keys()) if (isOwn(key)) memories.set(key, { ...newAnswerMemory(), beforeBlindness: undefined });
      if (since === 0) return;
      for (const key of primaries.keys()) if (isOwn(key)) primaries.delete(key);
      findings.resultsOf(overwatch, null).reach('restart with a full disk');
    },
  };
}
