/**
 * The laws for names that have the addresses of a target: ALIAS records, and domains whose only server has a DNS name. The rules of
 * load-balanced names leave such a domain out. The first three rows always hold, and the others at rest.
 *
 *     the target                                        the name
 *     any                                               is not denied
 *     is outside                                        has no address that none of its targets ever had
 *     fails, or has been missing for a short time       keeps its last addresses
 *     is a load-balanced name                           has its addresses
 *     resolves here, or on a linked peer                has exactly its addresses
 *     fails or is missing                               has a problem in `status`
 */
import { hostOf } from '../../../base/values/host-port.ts';
import type { SignatureCheck } from '../dnssec/signature-rules.ts';
import type { Results } from '../laws.ts';
import type { Outlook } from '../ledger.ts';
import type { CheckStatus } from '../lights.ts';
import { askedName, type SeenName } from '../names.ts';
import { networkContains } from '../places.ts';
import { type Ask, anyClient, type Responses } from '../responses.ts';
import { sightOf } from '../sights.ts';
import type { Observation, Sources } from '../sources.ts';
import type { Subject } from '../subjects.ts';
import { hasHappened, type Truth } from '../truth.ts';

export interface TargetWatch {
  /** Call it once a second. */
  checkAlways(observation: Observation): void;
  /** Returns whether each of these names has an address, or does not exist. */
  checkAtRest(observation: Observation, checkStatus: CheckStatus): boolean;
}

interface Follower {
  readonly overwatch: string;
  readonly subject: Subject;
  readonly name: string;
  readonly isAlias: boolean;
  readonly mayExist: boolean;
  /** Undefined: several values are possible, or something keeps the server out of the answers. */
  readonly target: string | undefined;
  readonly responses: Readonly<Record<'A' | 'AAAA', Responses>>;
  readonly texts: readonly string[];
}

const selections = 24;
/** By RFC 1918 and RFC 4193. */
const privateNetworks = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'];
const isPrivate = (address: string): boolean => privateNetworks.some((each) => networkContains(each, address));

export const hasDnsName = (truth: Truth, { name }: Subject): boolean => truth.historyOf(hostOf(name)).length > 0;

function followersOn({ truth, ledger }: Sources, overwatch: string, ask: Ask, outlook: Outlook): readonly Follower[] {
  const reader = ledger.readerOf(overwatch, outlook);
  const observed = (subject: Subject, name: string, mayExist: boolean, target: string | undefined): Follower => {
    const responses = { A: ask(askedName(name), 'A', anyClient, selections), AAAA: ask(askedName(name), 'AAAA', anyClient, selections) };
    const texts = [...responses.A.data, ...responses.AAAA.data];
    return { overwatch, subject, name, isAlias: subject.kind === 'record', mayExist, target, responses, texts };
  };
  const aliasOf = (subject: Subject): Follower => {
    const [target, ...others] = new Set(reader.possible('record', '', subject.name));
    return observed(
      subject,
      subject.name.split(' ')[0] as string,
      [target, ...others].some(Boolean),
      others.length === 0 ? target : undefined,
    );
  };
  function serverOf(subject: Subject): Follower {
    const { service } = subject;
    const [values, domains] = [reader.possible('server', service, subject.name), reader.possible('domain', service, '')];
    const server =
      values.every(Boolean) && domains.every(Boolean) && ledger.subjects('server', service).length === 1 ? values[0] : undefined;
    const { address: target = '', port = 0, region = '' } = server ?? {};
    const servers = truth.historyOf(target).flatMap(({ addresses }) => addresses.map((address) => ({ address, port })));
    const isHeld = [...reader.possible('drain', '', region), ...reader.possible('freeze', '', '')].some(Boolean);
    const isChanged = ledger.entriesOf({ kind: 'region', service: '', name: region }).length > 1;
    const isAllowed = truth.configuration.regions.every(({ allowed_regions: allowed }) => allowed?.includes(region) ?? true);
    const passes = servers.filter(truth.hasServer).every((each) => sightOf(truth, overwatch, each) === 'passes');
    return observed(subject, service, domains.some(Boolean), !isHeld && !isChanged && isAllowed && passes ? server?.address : undefined);
  }
  const aliases = ledger.subjects('record').filter(({ name }) => name.endsWith(' ALIAS'));
  return [
    ...aliases.map(aliasOf),
    ...ledger.subjects('server').flatMap((subject) => (hasDnsName(truth, subject) ? serverOf(subject) : [])),
  ];
}

function checkOwnTarget({ overwatch, name, target }: Follower, ask: Ask, names: readonly SeenName[], results: Results): void {
  const own = names.find((each) => each.overwatch === overwatch && askedName(each.service) === target);
  if (own?.exists !== true || own.domains.some((domain) => domain?.fallback_cname !== undefined)) return;
  for (const view of own.views) {
    const texts = (['A', 'AAAA'] as const).flatMap((type) => ask(name, type, view.client, view.selections).data);
    const reason = `it has ${texts.join(', ') || 'no address'}, although its target ${target} has ${view.texts.join(', ') || 'none'}`;
    results.reach('alias of a load-balanced name');
    results.check('target-is-followed', texts.join() !== view.texts.join() && reason);
  }
}

export function watchTargets(sources: Sources, checkSignatures: SignatureCheck): TargetWatch {
  const { truth, ledger, history, findings, rest } = sources;
  /** The aliases that have had an address of an outside target, with the first such time. */
  const answeredSince = new Map<string, number>();
  const hasResolver = (overwatch: string): boolean => !truth.faults().some((step) => step.resolver_fails?.on === overwatch);

  function checkAlias({ overwatch, subject, name, target, responses, texts }: Follower, results: Results): void {
    const targets = ledger.valuesOf(subject) as readonly (string | undefined)[];
    if (target === undefined || !targets.every((each = '') => truth.historyOf(each).length > 0)) return;
    const past = targets.flatMap((each = '') => truth.historyOf(each));
    const isAllowed = (address: string) =>
      !isPrivate(address) || truth.configuration.dns.alias_networks?.some((each) => networkContains(each, address));
    const foreign = texts.find((address) => !isAllowed(address) || !past.some(({ addresses }) => addresses.includes(address)));
    results.check('target-is-followed', foreign && `it has ${foreign}, which is no allowed address of ${target}`);
    results.check('existing-name-is-not-denied', texts.length === 0 && responses.A.rcode === 'NOERROR' && 'it denies both families');
    const key = `${overwatch} ${name}`;
    if (texts.length > 0) answeredSince.getOrInsert(key, truth.now());
    // A power loss can take the last lookup with it, and a target that stays away loses its addresses.
    const mayHaveLost = !history.hasWholePast(overwatch) || hasHappened(truth, (step) => step.power_cut === overwatch);
    const mayHaveExpired = past.some(
      ({ since, isFailure }) => !isFailure && since > (truth.historyOf(target)[0]?.since ?? 0) && truth.now() - since > rest.boundMs,
    );
    if (!answeredSince.has(key) || mayHaveLost || mayHaveExpired) return;
    if (results.excuses('last-addresses-stay', hasHappened(truth, (step) => step.clock_step) && 'wrong-clock')) return;
    results.check(
      'last-addresses-stay',
      texts.length === 0 && `it has no address (${responses.A.rcode}), although it had addresses for ${target}`,
    );
  }

  function checkFollowing(follower: Follower, all: readonly Follower[], checkStatus: CheckStatus): void {
    const { overwatch, name, isAlias, target = '', responses, texts } = follower;
    const results = rest.held.resultsOf(overwatch, name);
    const resolutions = truth.historyOf(target);
    const addresses = resolutions.at(-1)?.addresses ?? [];
    const answerText = `it has ${texts.join(', ') || responses.A.rcode}`;
    if (addresses.length === 0) {
      const wanted = isAlias ? 'alias-unresolved' : 'dns-name-unresolved';
      const reason = `${target} cannot be resolved and ${answerText}, but status lacks the problem ${wanted}`;
      checkStatus(overwatch, results, 'outage-is-reported', (problems) => !problems.some(({ code }) => code === wanted) && reason);
      return;
    }
    const isInformed = (peer: Follower): boolean =>
      peer.name === name && peer.target === target && hasResolver(peer.overwatch) && truth.areLinked(peer.overwatch, overwatch);
    // Without a setting, an alias has only public addresses, and a server only private ones.
    if (addresses.some((address) => isPrivate(address) === isAlias) || !(hasResolver(overwatch) || all.some(isInformed))) return;
    if (!hasResolver(overwatch)) results.reach('target is followed through a peer');
    if (!isAlias && resolutions.length > 1) results.reach('server follows its DNS name');
    // The name of a server that has changed often may count as one that returns only a part of its addresses.
    const isRight = addresses.every((each) => texts.includes(each)) && (!isAlias || texts.length === addresses.length);
    results.check('target-is-followed', !isRight && `${answerText}, although ${target} has ${addresses.join(', ')}`);
  }

  return {
    checkAlways({ serving }) {
      for (const [overwatch, ask] of serving) {
        for (const follower of followersOn(sources, overwatch, ask, 'now').filter(({ target }) => target !== undefined)) {
          const { name, responses } = follower;
          const results = findings.resultsOf(overwatch, name);
          const denial = Object.values(responses).find(({ rcode }) => rcode === 'NXDOMAIN' || rcode === 'REFUSED');
          results.check('existing-name-is-not-denied', denial && `the response is ${denial.rcode}`);
          checkSignatures({ overwatch, service: name, views: [{ responses }] }, ask, results);
          if (follower.isAlias) checkAlias(follower, results);
        }
      }
    },
    checkAtRest({ serving, names }, checkStatus) {
      const all = [...serving].flatMap(([overwatch, ask]) => followersOn(sources, overwatch, ask, 'eventual'));
      for (const follower of all) {
        const { overwatch, name, target } = follower;
        if (target !== undefined && truth.historyOf(target).length > 0) checkFollowing(follower, all, checkStatus);
        else checkOwnTarget(follower, serving.get(overwatch) as Ask, names, rest.held.resultsOf(overwatch, name));
      }
      return all.every(({ mayExist, target, texts }) => !mayExist || (target !== undefined && texts.length > 0));
    },
  };
}
