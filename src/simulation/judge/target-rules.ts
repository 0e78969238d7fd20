/**
 * The laws for names that have the addresses of a target: ALIAS records, and domains with a server that has a DNS name. The rules of
 * load-balanced names leave such a domain out. These apply to it while it has no other server, and nothing disturbs its checks.
 *
 *     the target                                        the name
 *     any                                               is not denied
 *     is a load-balanced name                           has its addresses
 *     is outside                                        has no address that none of its targets ever had, or that is not allowed
 *     has had the same addresses since a lookup         has them, and an alias has no others
 *     fails only at the resolver of this overwatch      has them if a connected peer does, and status has a problem
 *     has replaced another one, and has no address      keeps the addresses of the other one
 *     fails, or has been missing for less than an hour  keeps its last addresses, and status has a problem
 *     fails or is missing, and no address is known      has SERVFAIL, and status has a problem, which is critical for an alias
 */
import { hostOf } from '../../base/values/host-port.ts';
import { mistypedPath } from '../world/servers.ts';
import type { SignatureCheck } from './dnssec/signature-rules.ts';
import type { Findings, Results } from './laws.ts';
import type { Entry, Ledger, Reader } from './ledger.ts';
import type { Expectation, LightFacts } from './light-rules.ts';
import { askedName, type SeenName, secondsText } from './names.ts';
import { networkContains } from './places.ts';
import { type Ask, anyClient, type Responses } from './responses.ts';
import type { ListedServer, Subject } from './subjects.ts';
import { type Links, type Resolution, sightOf, type Truth } from './truth.ts';

export interface TargetWatch {
  /** `isTimeLost`: the hour of a missing target may have ended early by a wrong clock. */
  check(serving: ReadonlyMap<string, Ask>, names: readonly SeenName[], isTimeLost: boolean): LightFacts;
  /** The overwatch may have lost the results of its lookups. */
  forget(overwatch: string): void;
}

/** A name on one overwatch, since the change that has given it its target. */
interface Memory {
  readonly entry: Entry | undefined;
  /** Whether it is an alias, and each possible target is outside. It then keeps its addresses from one target to the next. */
  readonly isOutside: boolean;
  readonly certainSince: number;
  /** When the checks of its servers were last disturbed. */
  disturbedAt: number;
  answeredSince: number;
  /** When neither the overwatch nor a connected peer could last look the target up. */
  uninformedAt: number;
}

/** When the resolver of an overwatch last did each. */
interface ResolverTimes {
  workedAt: number;
  failedAt: number;
}

interface Follower {
  readonly name: string;
  readonly isAlias: boolean;
  readonly mayExist: boolean;
  /** Undefined: several values are possible. */
  readonly target: string | undefined;
  /** Those that an alias may have. Undefined: it may not exist. */
  readonly targets?: readonly (string | undefined)[];
  readonly isUndisturbed: boolean;
  readonly entry: Entry | undefined;
}

interface Observed extends Follower {
  readonly overwatch: string;
  readonly memory: Memory;
  /** All that the alias may have had on any overwatch. */
  readonly pastTargets: ReadonlySet<string | undefined>;
  readonly resolver: ResolverTimes;
  readonly responses: Readonly<Record<'A' | 'AAAA', Responses>>;
  readonly answered: readonly string[];
  readonly results: Results;
}

const selections = 24;
/** The world gives its names a TTL of 60 s, and a failed lookup is repeated within that time too. */
const lookedUpWithinMs = 75_000;
/** An overwatch asks soon after the next lookup of its peer, unless lookups were failing or are slowed down. */
const takenWithinMs = 20_000;
/** A start or a change leads to a lookup at once. A new server also needs its checks. */
const settlesMs = { alias: 10_000, server: 60_000 } as const;
const missingMsMax = 3_600_000;
const privateNetworks = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'];

export const hasDnsName = (truth: Truth, { name }: Subject): boolean => truth.historyOf(hostOf(name)).length > 0;

const isIn = (networks: readonly string[], address: string): boolean => networks.some((each) => networkContains(each, address));

/** The history of the target with only the addresses that the name may have. The judge knows only the default of `server_networks`. */
function allowedHistory(truth: Truth, { isAlias, target = '' }: Follower): readonly Resolution[] {
  const isAllowed = (address: string): boolean =>
    isAlias
      ? !isIn(privateNetworks, address) || isIn(truth.configuration.dns.alias_networks ?? [], address)
      : isIn(privateNetworks, address);
  return truth.historyOf(target).map((each) => ({ ...each, addresses: each.addresses.filter(isAllowed) }));
}

function aliasOn(reader: Reader, subject: Subject): Follower {
  const values = reader.possible('record', '', subject.name);
  const [name = ''] = subject.name.split(' ');
  const [entry] = reader.used.keys();
  return {
    name,
    isAlias: true,
    mayExist: values.some(Boolean),
    target: values.length === 1 ? values[0] : undefined,
    targets: values,
    isUndisturbed: true,
    entry,
  };
}

function serverOn(truth: Truth, ledger: Ledger, overwatch: string, { service, name }: Subject): Follower {
  const reader = ledger.readerOf(overwatch);
  const [values, domains] = [reader.possible('server', service, name), reader.possible('domain', service, '')];
  const [entry] = reader.used.keys();
  const isCertain = values.length === 1 && domains.every(Boolean) && ledger.subjects('server', service).length === 1;
  const server = isCertain ? values[0] : undefined;
  const hasCheck = domains.every((domain) => domain?.health_check?.path !== mistypedPath);
  const isUndisturbed =
    server !== undefined && hasCheck && isAllowedForAll(truth, server) && passesChecks(truth, reader, overwatch, server);
  return { name: service, isAlias: false, mayExist: domains.some(Boolean), target: server?.address, isUndisturbed, entry };
}

/** The server is the only one of its name, so clients that may not receive the server really have no address. */
function isAllowedForAll({ configuration }: Truth, { region }: ListedServer): boolean {
  return configuration.regions.every(({ allowed_regions: allowed }) => allowed?.includes(region) ?? true);
}

function passesChecks(truth: Truth, reader: Reader, overwatch: string, { address: target, port, region }: ListedServer): boolean {
  const servers = truth.historyOf(target).flatMap(({ addresses }) => addresses.map((address) => ({ address, port })));
  const isHeld = [...reader.possible('drain', '', region), ...reader.possible('freeze', '', '')].some(Boolean);
  const hasCheck = reader.possible('region', '', region).every((value) => value && value.health_check?.path !== mistypedPath);
  const works = (server: (typeof servers)[number]): boolean => sightOf(truth, overwatch, server, 1_000) === 'works';
  return !isHeld && hasCheck && servers.filter(truth.hasServer).every(works);
}

function checkOwnTarget({ overwatch, name, target, results }: Observed, ask: Ask, names: readonly SeenName[]): void {
  const own = names.find((each) => each.overwatch === overwatch && askedName(each.service) === target);
  if (own?.exists !== true || own.domains.some((domain) => domain?.fallback_cname !== undefined)) return;
  for (const view of own.views) {
    const answered = (['A', 'AAAA'] as const).flatMap((type) => ask(name, type, view.client, view.selections).data);
    const reason = `it has ${answered.join(', ') || 'no address'}, although its target ${target} has ${view.answered.join(', ') || 'none'}`;
    results.reach('alias of a load-balanced name');
    results.check('target-is-followed', answered.join() !== view.answered.join() && reason);
  }
}

/** The name must have what was looked up by `settledAt`. `knownSince`: since when the overwatch has run with this target. */
function checkFollowing(observed: Observed, history: readonly Resolution[], settledAt: number, knownSince: number): void {
  const { isAlias, target, memory, resolver, responses, answered, results } = observed;
  const { since, addresses } = history.at(-1) as Resolution;
  const isSteady = history.length < 5 && history.every((each) => each.addresses.length > 0);
  const relayMs = isSteady ? takenWithinMs : lookedUpWithinMs;
  const hasFailed = resolver.failedAt >= since - settlesMs.alias;
  const from = hasFailed ? Math.max(since + relayMs, memory.uninformedAt, Math.min(knownSince, resolver.failedAt)) : since;
  if (settledAt - from <= lookedUpWithinMs) return;
  // After three changes, the name of a server may count as one that returns only a part of its addresses.
  const mayRotate = !isAlias && history.length > 3;
  const isRight = addresses.every((each) => answered.includes(each)) && (mayRotate || answered.length === addresses.length);
  if (!isAlias && history.length > 1) results.reach('server follows its DNS name');
  if (resolver.workedAt < since) results.reach('target is followed through a peer');
  const reason = `although ${target} has had ${addresses.join(', ')} for more than ${secondsText(settledAt - since)}`;
  results.check('target-is-followed', !isRight && `it has ${answered.join(', ') || responses.A.rcode}, ${reason}`);
}

/** Returns what `status` must show. */
function checkOutsideTarget(observed: Observed, truth: Truth, isTimeLost: boolean): readonly Expectation[] {
  const { overwatch, name, isAlias, target, memory, resolver, responses, answered, results } = observed;
  const [now, runningSince] = [truth.now(), truth.runningSince(overwatch) ?? 0];
  const history = allowedHistory(truth, observed);
  const { since, addresses } = history.at(-1) as Resolution;
  const answerText = `it has ${answered.join(', ') || responses.A.rcode}`;
  const pasts = [...observed.pastTargets].flatMap((past) => allowedHistory(truth, { ...observed, target: past }));
  const foreign = answered.find((address) => !pasts.some((each) => each.addresses.includes(address)));
  if (isAlias) results.check('target-is-followed', foreign && `it has ${foreign}, which is no allowed address of ${target}`);
  if (isAlias)
    results.check('existing-name-is-not-denied', answered.length === 0 && responses.A.rcode === 'NOERROR' && 'it denies both families');

  const settleMs = isAlias ? settlesMs.alias : settlesMs.server;
  if (now - memory.disturbedAt <= settleMs) return [];
  const missingSince = history.find((each) => each.addresses.length === 0 && !each.isFailure)?.since ?? now;
  const mayHaveExpired = isAlias && now - missingSince >= missingMsMax;
  const excuse = isAlias && isTimeLost && missingSince < now && 'early-expiry';
  // A power cut can lose the last moment of lookups.
  if (now - memory.answeredSince > 2_000 && !mayHaveExpired && !results.excuses('last-addresses-stay', excuse)) {
    if (addresses.length === 0 && now - runningSince < now - since) results.reach('restart while a target has no address');
    if (isAlias && answered.some((address) => !history.some((each) => each.addresses.includes(address))))
      results.reach('alias keeps the addresses of its earlier target');
    results.check('last-addresses-stay', answered.length === 0 && `${answerText}, although it had addresses for ${target}`);
  }

  const knownSince = Math.max(memory.certainSince, runningSince);
  if (now - knownSince <= settleMs) return [];
  if (addresses.length > 0) checkFollowing(observed, history, now - settleMs, knownSince);
  const failsSince = Math.min(addresses.length === 0 ? since : now, resolver.workedAt);
  if (now - failsSince <= lookedUpWithinMs + settleMs) return [];
  const [wanted, isCritical] = [isAlias ? 'alias-unresolved' : 'dns-name-unresolved', isAlias && answered.length === 0];
  const breach: Expectation['breach'] = (problems) =>
    !problems.some(({ code, severity }) => code === wanted && (!isCritical || severity === 'critical')) &&
    `${target} cannot be resolved and ${answerText}, but status lacks the ${isCritical ? 'critical ' : ''}problem ${wanted}`;
  const key = `target ${overwatch} ${name} ${since} ${runningSince} ${isCritical}`;
  return [{ key, afterMs: 2_000, guarantee: 'outage-is-reported', overwatch, service: name, breach, isHarmless: answered.length > 0 }];
}

export function watchTargets(truth: Truth, links: Links, ledger: Ledger, findings: Findings, checkSignatures: SignatureCheck): TargetWatch {
  const memories = new Map(truth.overwatches.map((overwatch) => [overwatch, new Map<string, Memory>()]));
  const resolvers = new Map(truth.overwatches.map((overwatch) => [overwatch, { workedAt: truth.now(), failedAt: -Infinity }]));
  const targetsByName = new Map<string, Set<string | undefined>>();

  function followersOn(overwatch: string): readonly Follower[] {
    const aliases = ledger.subjects('record').filter(({ name }) => name.endsWith(' ALIAS'));
    const servers = ledger.subjects('server').filter((subject) => hasDnsName(truth, subject));
    return [
      ...aliases.map((each) => aliasOn(ledger.readerOf(overwatch), each)),
      ...servers.map((each) => serverOn(truth, ledger, overwatch, each)),
    ];
  }

  function hasInformedPeer(overwatch: string, { name, target }: Follower): boolean {
    return [...resolvers].some(
      ([peer, { failedAt }]) =>
        truth.now() - failedAt > lookedUpWithinMs &&
        links(peer, overwatch) > settlesMs.alias &&
        followersOn(peer).some((each) => each.name === name && each.target === target),
    );
  }

  function observe(overwatch: string, follower: Follower, ask: Ask): Observed {
    const { name, target, targets = [], entry, isUndisturbed } = follower;
    const [now, own] = [truth.now(), memories.get(overwatch) as Map<string, Memory>];
    const known = own.get(name);
    const isSame = target !== undefined && known !== undefined && known.entry === entry;
    const isOutside = follower.isAlias && targets.every((each = '') => truth.historyOf(each).length > 0);
    const answeredSince = isOutside && known?.isOutside ? known.answeredSince : Infinity;
    const memory = isSame ? known : { entry, isOutside, certainSince: now, disturbedAt: 0, answeredSince, uninformedAt: -Infinity };
    if (!truth.hasResolver(overwatch) && !hasInformedPeer(overwatch, follower)) memory.uninformedAt = now;
    const pastTargets = targetsByName.getOrInsertComputed(name, () => new Set());
    for (const each of targets) pastTargets.add(each);
    own.set(name, memory);
    const responses = { A: ask(askedName(name), 'A', anyClient, selections), AAAA: ask(askedName(name), 'AAAA', anyClient, selections) };
    const answered = [...responses.A.data, ...responses.AAAA.data];
    if (!isUndisturbed) memory.disturbedAt = now;
    if (answered.length > 0 && target !== undefined) memory.answeredSince = Math.min(memory.answeredSince, now);
    const resolver = resolvers.get(overwatch) as ResolverTimes;
    return { ...follower, overwatch, memory, pastTargets, resolver, responses, answered, results: findings.resultsOf(overwatch, name) };
  }

  return {
    forget: (overwatch) => memories.get(overwatch)?.clear(),
    check(serving, names, isTimeLost) {
      const expectations: Expectation[] = [];
      let isHarmed = false;
      for (const [overwatch, times] of resolvers) times[truth.hasResolver(overwatch) ? 'workedAt' : 'failedAt'] = truth.now();
      for (const [overwatch, ask] of serving) {
        for (const observed of followersOn(overwatch).map((follower) => observe(overwatch, follower, ask))) {
          const { name, mayExist, target, isUndisturbed, responses, answered, results } = observed;
          isHarmed ||= mayExist && (answered.length === 0 || !isUndisturbed);
          if (target === undefined) continue;
          const denial = Object.values(responses).find(({ rcode }) => rcode === 'NXDOMAIN' || rcode === 'REFUSED');
          results.check('existing-name-is-not-denied', denial && `the response is ${denial.rcode}`);
          checkSignatures({ overwatch, service: name, views: [{ responses }] }, ask, results);
          if (truth.historyOf(target).length === 0) checkOwnTarget(observed, ask, names);
          else expectations.push(...checkOutsideTarget(observed, truth, isTimeLost));
        }
      }
      return { expectations, isHarmed };
    },
  };
}
