/**
 * The judge of the nine laws (`docs/guarantees.md`). It knows the truth of the world and what people asked for, and sees only what outsiders
 * see: DNS responses, the output of commands, and webhooks. It imports nothing from `projections`, so it shares no mistake with them.
 *
 *     commands ──> ledger ─┐
 *     world ─────> truth ──┼──> names ──> rules ──> findings
 *     DNS ───> responses ──┘
 */
import { createAdvice } from './advice-rules.ts';
import { answerFor, checkAnswer } from './answer-rules.ts';
import { checkMissingReport, checkNewName } from './cluster-rules.ts';
import { watchClusters } from './clusters.ts';
import { createSignatureCheck } from './dnssec/signature-rules.ts';
import { checkFallback, newFallbackMemory } from './fallback-rules.ts';
import { watchHostChanges } from './hosts/change-rules.ts';
import { checkHosts } from './hosts/host-rules.ts';
import { watchHarm } from './illnesses/harm-rules.ts';
import { watchIllnesses } from './illnesses/illness-rules.ts';
import { watchPages } from './illnesses/page-rules.ts';
import type { Findings } from './laws.ts';
import { createLedger, type Ledger } from './ledger.ts';
import { createLights, messageIn } from './light-rules.ts';
import { watchMessages } from './messages/message-rules.ts';
import { watchMove } from './move-rules.ts';
import { observeName, type SeenName } from './names.ts';
import { checkPrimary, checkRecoveredPrimary, checkUntriedPrimary, newPrimaryMemory } from './primary-rules.ts';
import { watchProvider } from './provider/provider-rules.ts';
import { checkPublished, isZoneWritten } from './published-rules.ts';
import { checkRegion, newRegionMemory } from './region-rules.ts';
import { type CommandDetails, followRequests, type RunningCommand } from './requests.ts';
import { type Ask, createAsker } from './responses.ts';
import { checkChosenStandby, checkShift, newShiftMemory } from './shift-rules.ts';
import { type CommandLine, edit, editsOfConfiguration } from './subjects.ts';
import { type Takeovers, watchTakeovers } from './takeover-rules.ts';
import { hasDnsName, watchTargets } from './target-rules.ts';
import { createLasting, type RuleContext, type Truth, watchLinks } from './truth.ts';
import { checkKeys, checkRecords } from './zone-rules.ts';

export interface Judge {
  /** For changes that are no command line. */
  readonly ledger: Ledger;
  /** Checks the laws. Call it once a second. */
  check(): void;
  /** Call it after each step that changes the world. */
  update(): void;
  followCommand(overwatch: string, line: CommandLine, details: CommandDetails): RunningCommand;
  /** A person makes a change without a command line. The lights get the same time to settle as after a command. */
  countCommand(): void;
  receiveWebhook(body: string, circumstances?: { readonly isDuringSetup: boolean }): void;
  /** The overwatch has lost its events since then. 0: its whole log. */
  loseEvents(overwatch: string, since: number): void;
}

/** What the judge remembers of one overwatch. */
interface Watched {
  readonly asker: ReturnType<typeof createAsker>;
  readonly names: Map<string, SeenName>;
  readonly memories: Map<string, ReturnType<typeof newMemory>>;
  runningSince: number | undefined;
}

/** `serving` and `names` leave out the overwatches that may still lack their data. */
interface Observation {
  readonly running: ReadonlyMap<string, Ask>;
  readonly serving: ReadonlyMap<string, Ask>;
  readonly names: readonly SeenName[];
  readonly recoveringNames: readonly SeenName[];
}

const newMemory = () => ({
  fallback: newFallbackMemory(),
  primary: newPrimaryMemory(),
  shift: newShiftMemory(),
  region: newRegionMemory(),
});

function newWatched(overwatch: string, findings: Findings): Watched {
  const asker = createAsker((name, { rcode, isExplained }) => {
    if (rcode !== 'SERVFAIL' && rcode !== 'REFUSED') return;
    findings.resultsOf(overwatch, name).check('failure-is-explained', !isExplained && `its ${rcode} has no extended error`);
  });
  return { asker, names: new Map(), memories: new Map(), runningSince: undefined };
}

function memoriesIn(watched: ReadonlyMap<string, Watched>) {
  return ({ overwatch, service }: SeenName, client: string): ReturnType<typeof newMemory> =>
    (watched.get(overwatch) as Watched).memories.getOrInsertComputed(`${service} ${client}`, newMemory);
}

const editsOfHosts = ({ hosts }: Truth) => hosts.map(({ name, addresses }) => edit('host', '', name, addresses));

/** An overwatch without a log fetches the data of a peer, waits for agents, and checks. */
const recoveredWithinMs = 60_000;

/** DNS answers a name behind proxies with those. A name whose server has a DNS name has rules of its own. */
function servicesOf(truth: Truth, ledger: Ledger): readonly string[] {
  const { configuration, clusters } = truth;
  const all = new Set([...ledger.subjects('domain').map(({ service }) => service), ...clusters.flatMap(({ names }) => names)]);
  for (const server of ledger.subjects('server')) if (hasDnsName(truth, server)) all.delete(server.service);
  return [...all].filter((service) => configuration.domains.find(({ name }) => name === service)?.behind === undefined);
}

function following(followers: readonly RunningCommand[], onSuccess: () => void): RunningCommand {
  return {
    print(text) {
      for (const each of followers) each.print(text);
    },
    end(exitCode) {
      for (const each of followers) each.end(exitCode);
      if (exitCode === 0) onSuccess();
    },
  };
}

type Recovery = RuleContext & { readonly memoryOf: ReturnType<typeof memoriesIn>; readonly takeovers: Takeovers };

/** Until an overwatch has its data, it may say nothing, but must deny nothing. */
function checkRecovering({ links, memoryOf, takeovers }: Recovery, name: SeenName, names: readonly SeenName[]): void {
  const peers = names.filter(({ overwatch, service }) => service === name.service && links(overwatch, name.overwatch) >= 0);
  for (const view of name.views) {
    const denial = view.responses.A.rcode === 'NXDOMAIN' && 'it has lost its log, and denies the name';
    if (name.wildcard === undefined && name.domains.every(Boolean)) name.results.check('existing-name-is-not-denied', denial);
    const [own, ofPeers] = [memoryOf(name, view.client).primary, peers.map((peer) => memoryOf(peer, view.client).primary)];
    checkRecoveredPrimary(answerFor(name, view), own, ofPeers, takeovers.followedAt(name, view) !== undefined);
  }
}

export function createJudge(truth: Truth, findings: Findings): Judge {
  const { configuration, overwatches } = truth;
  const links = watchLinks(truth);
  const lasting = createLasting(truth.now);
  const ledger = createLedger(truth, links, [...editsOfConfiguration(configuration), ...editsOfHosts(truth)]);
  const clusters = watchClusters(truth, ledger, links, lasting);
  const sources = { truth, ledger, links, lasting, findings, clusters, pasts: new Map() };
  const takeovers = watchTakeovers(sources);
  const beginRequest = followRequests(truth, ledger);
  const advice = createAdvice(truth, findings);
  const hostChanges = watchHostChanges(truth);
  const checkSignatures = createSignatureCheck(truth, links);
  const targets = watchTargets(truth, links, ledger, findings, checkSignatures);
  const checkMove = truth.move && watchMove(truth, truth.move, lasting, findings);
  const watches = [watchIllnesses(sources), watchPages(sources)];
  const checkHarm = watchHarm(sources);
  const provider = truth.provider && watchProvider(truth, links, ledger, lasting, findings);
  const lights = createLights(truth, links, ledger, findings);
  const messages = watchMessages(sources, ledger, lights.isFalseAlarm);
  const watched = new Map(overwatches.map((overwatch) => [overwatch, newWatched(overwatch, findings)]));
  const memoryOf = memoriesIn(watched);
  const recovering = new Set<string>();
  const zones = new Map(configuration.dns.zones.map(({ name }) => [name, new Set<string>()]));
  const served = new Set<string>();
  let commands = 0;
  /** A start with a clock that is ahead looks like a long downtime, so it ends waits. */
  let isTimeLost = false;

  function observe(): Observation {
    for (const overwatch of overwatches)
      for (const node of [...overwatches, ...truth.agents.map(({ name }) => name)]) links(node, overwatch);
    clusters.update();
    ledger.deliver();
    const [running, serving] = [new Map<string, Ask>(), new Map<string, Ask>()];
    const [names, recoveringNames]: [SeenName[], SeenName[]] = [[], []];
    for (const [overwatch, own] of watched) {
      const [probe, runningSince] = [truth.dnsOf(overwatch), truth.runningSince(overwatch)];
      if (probe === undefined || runningSince === undefined) continue;
      const ask = own.asker(probe);
      const mayLackData = isRecovering(overwatch);
      const hasStarted = runningSince !== own.runningSince;
      own.runningSince = runningSince;
      isTimeLost ||= hasStarted && truth.isClockAhead(overwatch);
      running.set(overwatch, ask);
      if (!mayLackData) serving.set(overwatch, ask);
      for (const service of servicesOf(truth, ledger)) {
        const before = own.names.get(service);
        const elapsedMs = before === undefined || hasStarted ? 0 : truth.now() - before.now;
        const lastSeenBy = (peer: string) => watched.get(peer)?.names.get(service)?.addresses;
        const context = { ...sources, lastSeenBy, reader: ledger.readerOf(overwatch), overwatch, service, elapsedMs, hasStarted };
        const name = observeName(context, ask, before);
        own.names.set(service, name);
        (mayLackData ? recoveringNames : names).push(name);
      }
    }
    return { running, serving, names, recoveringNames };
  }

  function isRecovering(overwatch: string): boolean {
    if (!recovering.has(overwatch)) return false;
    if (!overwatches.some((peer) => !recovering.has(peer) && links(peer, overwatch) > recoveredWithinMs)) return true;
    findings.resultsOf(overwatch, null).reach('recovery from a lost log');
    // The overwatch may have checked no server before it had its data, so the durations begin again.
    watched.get(overwatch)?.names.clear();
    return !recovering.delete(overwatch);
  }

  function checkName(name: SeenName, others: readonly SeenName[], isWritten: boolean): void {
    if (name.changedAt === name.now && truth.hasFullDisk(name.overwatch)) name.results.reach('change received with a full disk');
    const wildcard = watched.get(name.overwatch)?.names.get(name.wildcard ?? '');
    for (const [index, view] of name.views.entries()) {
      const answer = answerFor(name, view);
      const memory = memoryOf(name, view.client);
      checkAnswer(answer, configuration.dns);
      // The peer had sight when it chose, so law 4 judges this change.
      if (takeovers.followedAt(name, view) === name.now) memory.fallback.kept = [];
      checkFallback(answer, memory.fallback, { ...sources, others });
      checkUntriedPrimary(answer, memory.primary);
      checkPrimary(answer, memory.primary, takeovers.followedAt(name, view) !== undefined);
      checkShift(answer, memory.shift, sources);
      checkChosenStandby(answer);
      checkRegion(answer, memory.region, truth);
      if (wildcard !== undefined) {
        checkNewName(answer, wildcard, served);
        checkMissingReport(answer, truth, clusters);
      }
      if (isWritten && index === 0) checkPublished(answer, others, truth);
    }
  }

  return {
    ledger,
    check() {
      const { running, serving, names, recoveringNames } = observe();
      takeovers.check([...names, ...recoveringNames]);
      const isWritten = isZoneWritten(truth, names, lasting);
      for (const all of Map.groupBy(names, ({ service }) => service).values()) {
        for (const name of all) {
          const others = all.filter((other) => other !== name);
          checkName(name, others, isWritten);
          checkSignatures(name, serving.get(name.overwatch) as Ask, name.results);
        }
      }
      for (const name of recoveringNames) checkRecovering({ ...sources, memoryOf, takeovers }, name, names);
      checkRecords({ ...sources, serving });
      checkKeys({ ...sources, serving }, zones);
      for (const name of names) checkHarm(name);
      const expectations = lights.check(names, commands, [
        targets.check(serving, names, isTimeLost),
        ...watches.map((check) => check(names)),
        checkHosts(sources, names),
        checkMove?.(running, names, isTimeLost) ?? {},
        provider?.check(names) ?? {},
      ]);
      messages.check(names, expectations);
      advice.check(names);
      hostChanges.check(names);
    },
    update() {
      observe();
      advice.interrupt();
      lights.interrupt();
    },
    followCommand(overwatch, line, details) {
      commands += 1;
      hostChanges.follow(line);
      if (line.name === 'zones add') zones.set(line.words[0] ?? '', new Set());
      return following([beginRequest(overwatch, line, details), advice.follow(overwatch, line, details.isAdvised === true)], () => {
        if (details.services !== undefined && line.name === 'apply')
          findings.resultsOf(overwatch, null).reach('a team has applied its file');
      });
    },
    countCommand: () => void (commands += 1),
    receiveWebhook(body, circumstances) {
      messages.receive(messageIn(body), circumstances?.isDuringSetup === true);
      provider?.receive(messageIn(body));
    },
    loseEvents(overwatch, since) {
      ledger.lose(overwatch, since);
      watched.set(overwatch, newWatched(overwatch, findings));
      targets.forget(overwatch);
      takeovers.forget(overwatch, since);
      if (since === 0) recovering.add(overwatch);
      else findings.resultsOf(overwatch, null).reach('restart with a full disk');
    },
  };
}
