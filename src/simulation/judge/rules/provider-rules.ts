/**
 * The laws for records in the zone of another provider, where clients get those records. The first four rows always hold, and the others at rest.
 *
 *     the situation                                                 the zone                                  guarantee
 *     always                                                        keeps the records of others               foreign-records-stay
 *     a name exists                                                 keeps an address of the name              last-record-stays
 *     a person has set the addresses of a name                      gets no others that all fail              edited-record-stays
 *     a message says where a name now goes                          has had that host                         claimed-failover-is-served
 *     a host is dark, and an overwatch that can write has another   lacks the host                            dark-host-is-replaced
 *     overwatches disagree, and one that can write has a server     has an address that works                 partition-keeps-an-address
 *     a nameserver keeps a replaced dark host                       `status` names it                         outdated-nameserver-is-named
 *     a failover is due, and cannot be written                      `status` has a critical problem           unwritten-failover-is-critical
 *     everything is repaired                                        has the answers of the overwatches        published-records-follow
 */
import { isDeepStrictEqual } from 'node:util';
import { isSameFamily } from '../../../base/values/addresses.ts';
import { type Address, isUsable, watchedMs } from '../addresses.ts';
import { type CheckStatus, isCritical, type Message } from '../lights.ts';
import { addressIn, mayBeManual, type SeenName } from '../names.ts';
import { isFailure } from '../sights.ts';
import type { Observation, Sources } from '../sources.ts';
import { isClear, runningOverwatches, type TrueProvider, type Truth, type ZoneRecord, type ZoneWrite } from '../truth.ts';

export interface ProviderWatch {
  /** Call it once a second. */
  checkWrites(names: readonly SeenName[]): void;
  receive(message: Message): void;
  /** Call it at rest. */
  check(observation: Observation, checkStatus: CheckStatus): void;
}

const isAddress = ({ type }: ZoneRecord): boolean => type === 'A' || type === 'AAAA';
const addressesIn = (records: readonly ZoneRecord[], name: string): readonly string[] =>
  records.flatMap((record) => (record.name === name && isAddress(record) ? record.content : [])).sort();

/** The addresses that a client gets for the name. Undefined: the nameservers of the provider differ. */
export function servedAt({ provider }: Truth, { service, views }: SeenName): readonly string[] | undefined {
  if (provider === undefined) return views[0].texts;
  const [served, ...copies] = [provider, ...provider.nameservers].map(({ records }) => addressesIn(records(), service));
  return copies.every((copy) => String(copy) === String(served)) ? served : undefined;
}

const seesFailure = (name: SeenName, address: string): boolean => {
  const own = addressIn(name, address);
  return own?.isListed === true && own.fate === 'fails' && isFailure(own.sight) && !own.mayBeUp && !name.mayBeFrozen;
};

/** The address that the overwatch should give to clients in place of the failed one. */
const spareOf = ({ listed }: SeenName, failed: string): Address | undefined =>
  listed.find((each) => isSameFamily(each.address, failed) && isUsable(each));

export function watchProvider({ truth, ledger, history, findings, rest }: Sources, provider: TrueProvider): ProviderWatch {
  const first = truth.overwatches[0] as string;
  /** Each name and address that the provider has had, and those that an overwatch has put there. A person has set the others. */
  const [served, written] = [new Set<string>(), new Set<string>()];

  function checkWrite({ before, after }: ZoneWrite, names: readonly SeenName[]): void {
    const services = ledger.subjects('domain').map(({ service }) => service);
    const isOwn = (record: ZoneRecord): boolean =>
      record.name.includes('_opengslb') || (isAddress(record) && services.includes(record.name));
    const lost = before.find((record) => !isOwn(record) && !after.some((each) => isDeepStrictEqual(each, record)));
    findings
      .resultsOf(first, null)
      .check('foreign-records-stay', lost && `an overwatch has changed the ${lost.type} record of ${lost.name}`);
    for (const subject of ledger.subjects('domain')) {
      const { service } = subject;
      const results = findings.resultsOf(first, service);
      const [old, current] = [addressesIn(before, service), addressesIn(after, service)];
      if (String(old) === String(current)) continue;
      const mayHaveGone = ledger.valuesOf(subject).includes(undefined);
      if (!mayHaveGone) results.check('last-record-stays', current.length === 0 && 'an overwatch has deleted all its addresses');
      const edit = truth.steps().findLast(({ step }) => step.record_edited?.name === service);
      const edited = old.filter((address) => edit?.step.record_edited?.to.includes(address) && !written.has(`${service} ${address}`));
      // A check may be under way when a server fails, so only a failure that a person has watched counts.
      const isDown = truth
        .steps()
        .some(({ step, since, until }) => step.down === 'all' && until === Infinity && since + watchedMs < truth.now());
      const isHarmful = current.length > 0 && !current.some((address) => edited.includes(address));
      if (isDown && edited.length > 0 && !names.some((name) => name.service === service && name.listed.some(({ mayBeUp }) => mayBeUp)))
        results.check('edited-record-stays', isHarmful && `the failed ${current} replaces the edit ${edited}`);
      for (const address of current) if (!edited.includes(address)) written.add(`${service} ${address}`);
    }
  }

  function checkName(name: SeenName, all: readonly SeenName[], able: readonly string[], checkStatus: CheckStatus): void {
    const { overwatch, service } = name;
    const results = rest.held.resultsOf(overwatch, service);
    const records = addressesIn(provider.records(), service);
    const isLost = records.length > 0 && records.every((address) => seesFailure(name, address));
    const spare = spareOf(name, records[0] ?? '');
    if (able.length === 0 && isLost && spare !== undefined)
      checkStatus(overwatch, results, 'unwritten-failover-is-critical', (problems) => {
        const claim = problems.find(({ text }) => text.includes(`${service} now goes to`));
        const wrong = claim === undefined ? !problems.some(isCritical) && 'shows no critical problem' : `says: ${claim.text}`;
        return wrong && `the provider still serves ${records.join(' ')}, which is down, but status ${wrong}`;
      });
    if (!able.includes(overwatch)) return;
    // An overwatch that reaches neither the provider nor a peer that does has no say.
    const heard = all.filter((each) => able.some((one) => one === each.overwatch || truth.mayBeLinked(one, each.overwatch)));
    const isDark = (address: string): boolean => heard.every((each) => seesFailure(each, address)) && spareOf(name, address) !== undefined;
    const dark = name.listed.find(({ address }) => isDark(address) && records.includes(address));
    if (name.listed.some(({ address }) => isDark(address)))
      results.check('dark-host-is-replaced', dark && `the provider serves ${dark.address}, which is dark, although another server works`);
    if (spare !== undefined && heard.some((each) => each !== name && !truth.areLinked(each.overwatch, overwatch)))
      results.check('partition-keeps-an-address', isLost && `clients reach none of ${records.join(' ')}, although ${spare.address} works`);
    for (const { name: server, records: copy, tripOf } of provider.nameservers) {
      const outdated = addressesIn(copy(), service).find((address) => isDark(address) && !records.includes(address));
      if (outdated === undefined || !isClear(tripOf(overwatch))) continue;
      checkStatus(overwatch, results, 'outdated-nameserver-is-named', (problems) => {
        const isNamed = problems.some((each) => isCritical(each) && each.text.includes(server));
        return !isNamed && `${server} still serves ${outdated}, which is dark, but status has no alarm with its name`;
      });
    }
  }

  /** The judge does not see all addresses that a name with another algorithm has for some client. */
  function checkAnswers(all: readonly SeenName[]): void {
    const [name] = all as [SeenName];
    const { texts, answered } = name.views[0];
    const isPlain = (each: SeenName): boolean =>
      each.exists && (each.algorithm === 'failover' || each.algorithm === 'round-robin') && !each.mayBeShifted && each.views.length === 1;
    if (
      texts.length === 0 ||
      !answered.every(isUsable) ||
      !all.every((each) => isPlain(each) && String(each.views[0].texts) === String(texts))
    )
      return;
    // The provider may keep a family that the answers lack.
    const records = addressesIn(provider.records(), name.service).filter((address) => texts.some((each) => isSameFamily(each, address)));
    const reason = `the provider serves ${records.join(' ') || 'nothing'} instead of ${texts.join(' ')}`;
    rest.healed.resultsOf(first, name.service).check('published-records-follow', String(records) !== String(texts.toSorted()) && reason);
  }

  return {
    checkWrites(names) {
      for (const write of provider.takeWrites()) checkWrite(write, names);
      for (const { name, content } of provider.records()) served.add(`${name} ${content}`);
    },
    receive({ overwatch, causes }) {
      // A recovery repeats the text of its incident, and claims nothing by that.
      const claims = causes.flatMap(({ status, text }) =>
        status === 'firing' ? [...text.matchAll(/(\S+) now goes (?:only )?to (\S+?)[.,;]?(?: |$)/g)] : [],
      );
      for (const [claim, service = '', target = ''] of claims) {
        const addresses = truth.hosts.find(({ name }) => name === target)?.addresses ?? (/^[\d.]+$|:/.test(target) ? [target] : []);
        const wasServed = (address: string) =>
          served.has(`${service} ${address}`) || addressesIn(provider.records(), service).includes(address);
        const reason = `the provider has never served ${target}, but a message says: ${claim}`;
        if (addresses.length > 0)
          findings.resultsOf(overwatch, service).check('claimed-failover-is-served', !addresses.some(wasServed) && reason);
      }
    },
    check({ names }, checkStatus) {
      const faults = truth.faults();
      const reaching = faults.some((step) => step.provider_fails) ? [] : runningOverwatches(truth).filter((name) => provider.tripOf(name));
      const isAble = (name: string): boolean =>
        isClear(provider.tripOf(name)) &&
        !faults.some((step) => step.late_updates === name) &&
        truth.hasRightClock(name) &&
        !truth.hasDiskFault(name) &&
        history.willHaveData(name);
      // An overwatch that writes badly may still hold the zone.
      if (!reaching.every(isAble)) return;
      for (const all of Map.groupBy(names, ({ service }) => service).values()) {
        for (const name of all.filter(({ exists }) => exists)) checkName(name, all, reaching, checkStatus);
        if (faults.length === 0) checkAnswers(all);
      }
    },
  };
}

/** Law 2 at rest for the records that the holder of a lease publishes. Any overwatch that sees all servers may be that holder. */
export function checkPublished({ truth, rest }: Sources, { names }: Observation): void {
  const { published } = truth;
  const roles = runningOverwatches(truth).map((overwatch) => published?.roleOf(overwatch));
  if (published === undefined || !roles.includes('writer') || roles.includes('blocked') || truth.overwatches.some(truth.hasDiskFault))
    return;
  for (const [service, all] of Map.groupBy(names, (name) => name.service)) {
    const hasServer = (name: SeenName): boolean =>
      !name.mayBeFrozen && name.views[0].answered.some((each) => each.family === 'A' && isUsable(each));
    if (all.length < roles.length || !all.every(hasServer)) continue;
    const records = published.addressesOf(service);
    const failed = records.find((address) =>
      all.every((name) => seesFailure(name, address) && (!mayBeManual(name) || !name.views[0].texts.includes(address))),
    );
    const reason =
      records.length === 0 ? 'the published name has no address' : failed && `${failed} is in the published records, although it fails`;
    rest.held.resultsOf(all[0]?.overwatch as string, service).check('published-records-follow', reason);
  }
}
