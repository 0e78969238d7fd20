/**
 * The laws for a zone that stays at its provider, where clients get the records of that zone.
 *
 *     the situation                                                 the zone                                  guarantee
 *     a host is dark, and an overwatch that can write has another   lacks the host after 30 s                 dark-host-is-replaced
 *     nothing has changed for two minutes                           has the answers of the overwatches        published-records-follow
 *     one partition is all that happens                             has an address that works, after 30 s     partition-keeps-an-address
 *     the same                                                      changes a name at most three times        partition-changes-little
 *     nothing changes, and no partition is remembered               gets no write                             quiet-zone-is-not-written
 *     the same                                                      is asked at most five times a minute      quiet-zone-is-rarely-asked
 *     a name exists                                                 keeps an address of the name              last-record-stays
 *     the answers have changed in the last 20 s                     keeps each family that works              last-record-stays
 *     a served host works over a family for 20 s                    has that family                           last-record-stays
 *     always                                                        keeps the records of others               foreign-records-stay
 *     a person has set the addresses of a name                      gets no others that are all dark          edited-record-stays
 *     a message says where a name now goes                          has had that host                         claimed-failover-is-served
 *     a nameserver keeps a replaced dark host for two minutes       `status` and a message name it            outdated-nameserver-is-named
 *     a nameserver has never been more than 30 s behind             no message names it                       no-false-alarm
 *     a failover is due, and cannot be written                      `status` has a critical problem           unwritten-failover-is-critical
 */
import { isDeepStrictEqual } from 'node:util';
import { isSameFamily } from '../../../base/values/addresses.ts';
import type { Address } from '../addresses.ts';
import { mayBeKept } from '../illnesses/suspicions.ts';
import type { Findings, Results } from '../laws.ts';
import type { Ledger } from '../ledger.ts';
import { type Expectation, type Message, mayHaveMute, notifiedWithinMs, repeatedWithinMs, type Watch } from '../light-rules.ts';
import { addressIn, isEverywhere, type SeenName, secondsText } from '../names.ts';
import type { Lasting, Links, TrueProvider, Truth, ZoneRecord, ZoneWrite } from '../truth.ts';
import { type Conditions, contactMs, isReliable, longestLagMs, partitionMs, repairedWithinMs, watchConditions } from './conditions.ts';

export interface ProviderWatch {
  readonly check: Watch;
  receive(message: Message): void;
}

/** What the judge remembers of a name. */
interface Memory {
  answered: string;
  /** The addresses at the provider that an overwatch has put there. A person has set the others. */
  written: readonly string[];
  changesInPartition: number;
  mayHaveGone: boolean;
}

interface Context extends Conditions {
  readonly truth: Truth;
  readonly service: string;
  /** The name on each overwatch that runs. */
  readonly all: readonly SeenName[];
  readonly served: readonly string[];
  readonly memory: Memory;
  readonly results: Results;
  /** For how long the condition has been true, in steady conditions and without a change of the name; negative: it is false. */
  readonly lasting: (key: string, isTrue: boolean) => number;
}

/** The checks of `add` need 20 s of this time. Slower checks add to it. */
const replacedWithinMs = ({ leavesMs }: Address): number => Math.max(30_000, leavesMs + 10_000);
const partitionChangesMax = 3;
const familyGapMs = 20_000;
const namedWithinMs = 120_000;
const toleratedLagMs = 30_000;
const queriesPerMinuteMax = 5;
/** A request to a silent provider fails within this time, also if it is repeated. */
const failedWriteMs = 30_000;
/** The writer warns for ten minutes that it has reverted the edit of a person. */
const editReportedMs = 600_000 + repairedWithinMs;

const isAddress = ({ type }: ZoneRecord): boolean => type === 'A' || type === 'AAAA';
export const addressesIn = (records: readonly ZoneRecord[], name: string): readonly string[] =>
  records.flatMap((record) => (record.name === name && isAddress(record) ? record.content : [])).sort();

const isOwned = (records: readonly ZoneRecord[], service: string): boolean =>
  records.some(({ name }) => name.includes('_opengslb-a.') && name.replace('_opengslb-a.', '') === service.replace('*', '_wildcard'));

const isUsable = ({ usableMs, workingMs, weight }: Address): boolean => usableMs >= 0 && workingMs >= 0 && weight > 0;
const editedIn = ({ written }: Memory, addresses: readonly string[]): readonly string[] =>
  addresses.filter((each) => !written.includes(each));
/** The address that the overwatch should give to clients in place of the failed one. */
const spareOf = ({ addresses }: SeenName, { family }: Address): Address | undefined =>
  addresses.find((each) => each.family === family && isUsable(each));

/** An overwatch that reaches neither the provider nor a peer that does has no say. */
function isDark({ truth, all, able }: Context, { address, endpoints, brokenMs }: Address): boolean {
  const heard = all.filter(({ overwatch }) => able.some((each) => each === overwatch || truth.areConnected(each, overwatch)));
  const fails = (name: SeenName): boolean => {
    const own = addressIn(name, address);
    return own?.sight === 'fails' && !own.mayBeUp && !name.mayBeFrozen && !mayBeKept(own, name.addresses);
  };
  return (brokenMs >= 0 || endpoints.every((server) => truth.clientTripTo(server) === undefined)) && heard.every(fails);
}

function checkDarkHosts(context: Context, name: SeenName): void {
  const { served, able, isPrompt, results, lasting } = context;
  for (const each of name.addresses) {
    const spare = able.includes(name.overwatch) ? spareOf(name, each) : undefined;
    const forMs = lasting(`${each.address} is dark for ${name.overwatch}`, spare !== undefined && isDark(context, each));
    if (forMs <= replacedWithinMs(each) + (isPrompt ? 0 : repairedWithinMs)) continue;
    const reason = `the provider serves ${each.address}, which has been dark for ${secondsText(forMs)}, although ${spare?.address} works`;
    results.check('dark-host-is-replaced', served.includes(each.address) && reason);
  }
}

/** The judge does not see all addresses that a name with another algorithm has for some client. */
function checkAnswers({ all, served, memory, mayRemember, results, lasting }: Context, unchangedMs: number): void {
  const [first = '', ...others] = all.map(({ views }) => [...new Set(views.flatMap((view) => view.answered))].sort().join(' '));
  const isPlain = (name: SeenName): boolean =>
    ['failover', 'round-robin'].includes(name.algorithm ?? '') &&
    !name.mayBeShifted &&
    name.views.every(({ isRestricted }) => !isRestricted);
  const isAgreed = first !== '' && others.every((each) => each === first) && all.every(isPlain);
  const answered = first.split(' ');
  const isBroken = (address: string): boolean => isEverywhere(all, address, ({ brokenMs }) => brokenMs >= 0);
  const mayKeepEdit =
    (editedIn(memory, served).length > 0 || served.every(isBroken)) && !answered.every((address) => isEverywhere(all, address, isUsable));
  if (Math.min(unchangedMs, lasting('is agreed', isAgreed && !mayKeepEdit)) <= repairedWithinMs) return;
  const mayBeInUnion = (address: string): boolean =>
    answered.includes(address) ||
    all.some((name) => name.addresses.some((each) => each.address === address && each.mayBeListed && each.outBy === undefined));
  // The provider may keep a family that the answers lack.
  const compared = served.filter((address) => isBroken(address) || answered.some((each) => isSameFamily(each, address)));
  const isRight = mayRemember ? served.length > 0 && served.every(mayBeInUnion) : compared.join(' ') === first;
  results.check('published-records-follow', !isRight && `the provider serves ${served.join(' ') || 'nothing'} instead of ${first}`);
}

function checkPartition({ truth, served, results }: Context, name: SeenName): void {
  const cutMs = partitionMs(truth) ?? 0;
  const [own] = name.addresses.filter((each) => served.includes(each.address));
  if (own === undefined || cutMs <= replacedWithinMs(own) || spareOf(name, own) === undefined) return;
  const works = name.addresses.some((each) => served.includes(each.address) && each.family === own.family && each.workingMs >= 0);
  const reason = `clients reach none of ${served.join(' ')} after a partition of ${secondsText(cutMs)}`;
  results.check('partition-keeps-an-address', !works && reason);
}

/** A host whose address the provider serves has a working address of a family that the provider lacks. */
function checkMissingFamily({ all, served, memory, isPrompt, results, lasting }: Context): void {
  const { addresses } = all[0] as SeenName;
  const regions = addresses.flatMap((each) => (served.includes(each.address) ? each.regions : []));
  const isMissing = (own: Address): boolean =>
    !served.some((address) => isSameFamily(address, own.address)) && own.regions.some((region) => regions.includes(region));
  const missing = addresses.find((each) => isMissing(each) && isEverywhere(all, each.address, isUsable));
  const forMs = lasting('lacks a family', missing !== undefined && editedIn(memory, served).length === 0);
  const reason = `the provider has lacked ${missing?.family} records for ${secondsText(forMs)}, although ${missing?.address} works`;
  results.check('last-record-stays', forMs > familyGapMs + (isPrompt ? 0 : repairedWithinMs) && reason);
}

function* unwrittenFailover({ truth, service, all, served, isUnwritable }: Context): Generator<Expectation> {
  for (const name of isUnwritable ? all : []) {
    const own = served.map((address) => addressIn(name, address));
    const [failed] = own;
    const isLost = own.every((each) => each !== undefined && each.brokenMs >= 0 && !each.mayBeUp);
    if (failed === undefined || !isLost || name.mayBeFrozen || spareOf(name, failed) === undefined) continue;
    const reason = `the provider still serves ${served.join(' ')}, which is down, but status shows no critical problem`;
    yield {
      key: `unwritten ${name.overwatch} ${service} ${served} ${truth.runningSince(name.overwatch)}`,
      afterMs: replacedWithinMs(failed) + failedWriteMs,
      guarantee: 'unwritten-failover-is-critical',
      overwatch: name.overwatch,
      service,
      breach(problems) {
        const claim = problems.find(({ text }) => text.includes(`${service} now goes to`));
        if (claim !== undefined) return `the provider still serves ${served.join(' ')}, but status says: ${claim.text}`;
        return !problems.some(({ severity }) => severity === 'critical') && reason;
      },
    };
  }
}

/** While a fault of another kind lasts, results may change all the time. */
const hasConstantFaults = ({ steps }: Truth): boolean =>
  steps().every(({ step, until }) => until !== Infinity || (step.down ?? step.power_cut ?? step.crash ?? step.record_edited ?? step.run));

/** `answeredMs`: the time since the answers have changed. */
function checkWrite({ truth, service, all, memory, results }: Context, { before, after }: ZoneWrite, answeredMs: number): void {
  const [old, current] = [addressesIn(before, service), addressesIn(after, service)];
  if (String(old) === String(current)) return;
  const hasFailed = (address: string): boolean => isEverywhere(all, address, (each) => each.failingMs > each.leavesMs && !each.mayBeUp);
  const [edited, added] = [editedIn(memory, old), current.filter((address) => !old.includes(address))];
  const isHarmful = added.length > 0 && current.every((address) => edited.includes(address) || hasFailed(address));
  if (!edited.every(hasFailed)) results.check('edited-record-stays', isHarmful && `the failed ${added} replaces the edit ${edited}`);
  memory.written = current.filter((address) => !edited.includes(address));
  // Resolvers cache the lack of a family for much longer than an address.
  const isPassing = all.length === truth.overwatches.length && answeredMs < familyGapMs;
  // An address whose pages may fail would keep the clients that prefer its family away from a working host.
  const isWell = (each: Address): boolean => isUsable(each) && !each.suspicion?.mayBeEjected;
  const lost = old.find((address) => !current.some((each) => isSameFamily(each, address)) && isEverywhere(all, address, isWell));
  const deleted = current.length === 0 ? 'all its addresses' : isPassing && lost && `the family of ${lost}, which works`;
  if (!memory.mayHaveGone) results.check('last-record-stays', deleted && `an overwatch has deleted ${deleted}`);
  if (partitionMs(truth) === undefined) return;
  const count = (memory.changesInPartition += 1);
  results.check('partition-changes-little', count > partitionChangesMax && `one partition has changed its records ${count} times`);
}

export function watchProvider(truth: Truth, links: Links, ledger: Ledger, lasting: Lasting, findings: Findings): ProviderWatch {
  const { overwatches, now } = truth;
  const provider = truth.provider as TrueProvider;
  const conditionsNow = watchConditions(truth, provider, links);
  const resultsOf = (service: string | null): Results => findings.resultsOf(overwatches[0] as string, service);
  const memories = new Map<string, Memory>();
  /** By name and address: when the provider last served it. */
  const servedAt = new Map<string, number>();
  const namedServers = new Set<string>();
  let delayedAt = -Infinity;

  function checkForeignRecords({ before, after }: ZoneWrite): void {
    const isOwn = (record: ZoneRecord): boolean => record.name.includes('_opengslb') || (isAddress(record) && memories.has(record.name));
    const lost = before.find((record) => !isOwn(record) && !after.some((each) => isDeepStrictEqual(each, record)));
    resultsOf(null).check('foreign-records-stay', lost && `an overwatch has changed the ${lost.type} record of ${lost.name}`);
  }

  function checkQuietZone(writes: readonly ZoneWrite[], idleMs: number): void {
    resultsOf(null).check('quiet-zone-is-not-written', writes.length > 0 && 'it is written, although nothing has changed for minutes');
    for (const { name, queriesOf } of provider.nameservers.filter((each) => longestLagMs(truth, each.name) === 0)) {
      const counts = overwatches.map((each) => queriesOf(each).filter((at) => now() - at < Math.min(idleMs, 60_000)).length);
      const reason = `the overwatches have asked ${name} ${counts.join(' and ')} times in a quiet minute`;
      resultsOf(null).check('quiet-zone-is-rarely-asked', Math.max(...counts) > queriesPerMinuteMax && reason);
    }
  }

  function* outdatedNameservers(context: Context, name: SeenName): Generator<Expectation> {
    const { overwatch, service, addresses } = name;
    const isReplaced = (each: Address): boolean =>
      !context.served.includes(each.address) && context.served.includes(spareOf(name, each)?.address ?? '') && isDark(context, each);
    const isSendable = (): boolean => now() - delayedAt > repeatedWithinMs && !mayHaveMute(ledger, overwatch);
    for (const { name: server, records, tripOf } of provider.nameservers) {
      const dark = addresses.find((each) => isReplaced(each) && addressesIn(records(), service).includes(each.address))?.address;
      if (dark === undefined || !isReliable(tripOf(overwatch))) continue;
      const breach: Expectation['breach'] = (problems) => {
        const isShown = problems.some(({ severity, text }) => severity === 'critical' && text.includes(server));
        const silent = isShown ? isSendable() && !namedServers.has(server) && 'the webhook' : 'status';
        return silent && `${server} still serves ${dark}, which is dark, but ${silent} has no alarm with its name`;
      };
      const key = `outdated ${overwatch} ${service} ${server} ${dark} ${truth.runningSince(overwatch)}`;
      yield { key, afterMs: namedWithinMs, guarantee: 'outdated-nameserver-is-named', overwatch, service, breach };
    }
  }

  function checkNamedServers(overwatch: string, text: string): void {
    for (const { name } of provider.nameservers.filter((each) => text.includes(each.name))) {
      namedServers.add(name);
      const follows = longestLagMs(truth, name) <= toleratedLagMs;
      findings.resultsOf(overwatch, null).check('no-false-alarm', follows && `${name} follows, but a message says: ${text}`);
    }
  }

  /** A claim names hosts or addresses. A message may have waited for its receiver. */
  function checkClaims(overwatch: string, text: string): void {
    const withinMs = notifiedWithinMs(truth) + (now() - delayedAt <= repeatedWithinMs ? Infinity : 0);
    for (const [, service = '', target = ''] of text.matchAll(/(\S+) now goes (?:only )?to (\S+?)[.,;]?(?: |$)/g)) {
      const addresses = truth.hosts.find(({ name }) => name === target)?.addresses ?? (/^[\d.]+$|:/.test(target) ? [target] : []);
      const wasServed = addresses.some((address) => now() - (servedAt.get(`${service} ${address}`) ?? -Infinity) < withinMs);
      const isServed = addresses.some((address) => addressesIn(provider.records(), service).includes(address));
      const reason = `the provider does not serve ${target}, but an overwatch says: ${text}`;
      if (addresses.length > 0)
        findings.resultsOf(overwatch, service).check('claimed-failover-is-served', !wasServed && !isServed && reason);
    }
  }

  return {
    check(names) {
      const conditions = conditionsNow();
      if (overwatches.some(truth.mayDelayWebhooks)) delayedAt = now();
      const writes = provider.takeWrites();
      let quietMs = lasting('the faults are constant', hasConstantFaults(truth));
      const expectations: Expectation[] = [];
      let isHarmed = false;
      for (const { service } of ledger.subjects('domain')) {
        const all = names.filter((name) => name.service === service);
        const memory = memories.getOrInsertComputed(service, () => ({
          answered: '',
          written: [],
          changesInPartition: 0,
          mayHaveGone: false,
        }));
        memory.mayHaveGone ||= overwatches.some((each) => ledger.readerOf(each).possible('domain', service, '').includes(undefined));
        const served = addressesIn(provider.records(), service);
        for (const address of served) servedAt.set(`${service} ${address}`, now());
        const steadyMs = Math.min(conditions.steadyMs, ...all.map(({ changedAt }) => now() - changedAt));
        const lastingHere = (key: string, isTrue: boolean): number => Math.min(steadyMs, lasting(`provider ${service} ${key}`, isTrue));
        const context = { ...conditions, truth, service, all, served, memory, results: resultsOf(service), lasting: lastingHere };
        const answered = JSON.stringify(all.map(({ views }) => views.map((view) => view.answered)));
        const answeredMs = lasting(`provider ${service} has its answers`, memory.answered === answered);
        memory.answered = answered;
        for (const write of writes) checkWrite(context, write, answeredMs);
        if (all.length === 0) continue;
        quietMs = Math.min(quietMs, steadyMs, answeredMs);
        const fails = (address: string): boolean => all.some((name) => (addressIn(name, address)?.workingMs ?? -1) < 0);
        const copies = [served, ...provider.nameservers.map(({ records }) => addressesIn(records(), service))];
        isHarmed ||= copies.some((addresses) => addresses.length === 0 || addresses.some(fails));
        checkMissingFamily(context);
        for (const name of all) {
          checkDarkHosts(context, name);
          if (!conditions.able.includes(name.overwatch)) continue;
          checkPartition(context, name);
          expectations.push(...outdatedNameservers(context, name));
        }
        if (all.every((name) => name.exists)) checkAnswers(context, Math.min(steadyMs, answeredMs));
        expectations.push(...unwrittenFailover(context));
      }
      for (const write of writes) checkForeignRecords(write);
      const idleMs = quietMs - repairedWithinMs - (conditions.mayRemember ? contactMs : 0);
      // A write is a reason to ask, also for an overwatch that learns of it later.
      const unwrittenMs = lasting('the zone is not written', writes.length === 0) - repairedWithinMs;
      if (names.length > 0 && idleMs > 0) checkQuietZone(writes, Math.min(idleMs, unwrittenMs));
      const wasEdited = truth.steps().some(({ step, since }) => step.record_edited && now() - since < editReportedMs);
      // A removed name leaves ordinary records, which only `add` takes over again.
      const hasReleasedRecords = [...memories].some(([service, { mayHaveGone }]) => mayHaveGone && !isOwned(provider.records(), service));
      return { expectations, isHarmed, trueCodes: wasEdited || hasReleasedRecords ? ['publisher-failing'] : [] };
    },
    receive({ overwatch, causes }) {
      // A recovery repeats the text of its incident, and claims nothing by that.
      for (const { text } of causes.filter(({ status }) => status === 'firing')) {
        checkClaims(overwatch, text);
        checkNamedServers(overwatch, text);
      }
    },
  };
}
