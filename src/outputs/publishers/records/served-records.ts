/** Compares the last read of a zone at its provider, and its nameservers, with the wanted records, and remembers since when they differ. */

import { isProxied, type PlainRecord } from '../../../base/values/plain-record.ts';
import { families } from '../../../projections/answers/address-family.ts';
import { answerOf, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { Candidate } from '../../../projections/answers/candidate-tiers.ts';
import { isAtProvider, providerZoneFor, proxiedTtlSeconds, servedTtlSecondsOf } from '../../../projections/configuration/provider-zone.ts';
import { isFailure } from '../../../projections/decision/condition.ts';
import { ranks } from '../../../projections/decision/ranks.ts';
import { handoverOf } from '../../../projections/intent/handovers.ts';
import type { NameserverLag, ServedName, ServedZone } from '../../../projections/provider/served-zone.ts';
import type { State } from '../../../projections/state.ts';
import type { NameserverWatch } from '../nameservers/nameserver-watch.ts';
import type { PeerViews } from '../nameservers/peer-views.ts';
import { type ProviderView, shownUnion } from '../writer/provider-publisher.ts';
import { heldAddresses } from '../writer/shared-addresses.ts';
import type { DesiredRecords } from './desired-records.ts';
import { recordsOfWildcard, withProxyOfTarget } from './handover-changes.ts';
import type { FoundRecords } from './record-target.ts';
import { hintsAt } from './zone-contents.ts';
import { unknownTtlSeconds } from './zone-memory.ts';

type Names = ServedZone['names'];

interface Observers {
  readonly watch: NameserverWatch;
  readonly peers: PeerViews;
}

export interface ServedRecords {
  /** It sends no request. */
  current(view: ProviderView): ServedZone;
  /** An answer may have changed. */
  outdate(): void;
}

export function followServedRecords(state: State, node: string, { watch, peers }: Observers, now: () => number): ServedRecords {
  let names: Names = new Map();
  /** The same without the nameservers. */
  let inZone = names;
  let compared: { readonly records: ProviderView['records']; readonly selection: string } | undefined;
  let watched: number | undefined;
  let [revision, hasHarm] = [0, false];
  return {
    outdate: () => void (compared = undefined),
    current(view) {
      const { zone, publisher, role, writer, awaited, notes, held, failure, records, inspection, delegation } = view;
      const [union, at] = [shownUnion(view), now()];
      const contents = notes.map(({ content }) => content);
      const ofFailure = failure && [failure.isRejection, watch.revision()];
      const selection = JSON.stringify([role, awaited, union, held, contents, ofFailure, view.nameservers, delegation.nameservers]);
      if (compared?.selection !== selection || compared.records !== records) {
        const next = servedNames(state, view, watch, view.desired(), inZone, at);
        if (next !== undefined && records !== undefined) watch.expect(view, next);
        [compared, inZone, watched] = [next && { records, selection }, next ?? new Map(), undefined];
      }
      const observed = watch.revision() + peers.revision();
      if (watched !== observed) {
        names = withNameservers(state, view, inZone, { watch, peers }, names, at);
        [watched, revision, hasHarm] = [observed, revision + 1, [...names.values()].some(({ isHarmful }) => isHarmful)];
      }
      const [managed, isReady] = [names, compared !== undefined];
      function recordsOf(name: string): ServedName | undefined {
        const configuration = state.configuration?.configuration;
        const isOfZone = () =>
          configuration && isAtProvider(configuration, name) && providerZoneFor(configuration, name)?.settings.zone === zone.settings.zone;
        if (isReady || !isOfZone()) return managed.get(name);
        return servedNames(state, view, watch, { names: new Set([name]), sets: [] }, managed, at)?.get(name);
      }
      const isStatic = (name: string) => !managed.has(name) && !inspection?.nameservers.includes(name);
      return {
        at,
        publisher,
        provider: zone.provider === 'cloudflare' ? 'Cloudflare' : 'the DNS provider',
        role,
        writer,
        awaited,
        union: union && { hosts: [node, ...union.peers].sort(), isCutOff: union.reason !== 'contact' },
        readAt: records?.at,
        failure: failure?.isRejection ? undefined : failure,
        moved: delegation.moved,
        nameservers: watch.nameservers(),
        names,
        recordsOf,
        hasHarm,
        revision,
        worksForPeer: (service, address) => union !== undefined && notes.some((note) => note.works(service, address)),
        staticNamesAt: (addresses) => [
          ...(records?.found.sets ?? []).flatMap(({ name, values, owner }) =>
            owner !== zone.settings.owner && isStatic(name) && values.some((value) => addresses.has(value)) ? name : [],
          ),
          ...(records === undefined ? [] : hintsAt(records.found, addresses)),
        ],
      };
    },
  };
}

/** The hold of an outlier outlasts its failures, and the writer may never have seen them. So only the writer takes its own holds for a harm. */
const fails = ({ tierRank, servers }: Candidate, { role }: ProviderView): boolean =>
  (tierRank === ranks.outlier && role !== 'standby') ||
  servers.some(({ condition: { operational } }) => isFailure(operational) || operational === 'stale');

/** A name without servers has the answer of its wildcard. */
function answerFor(state: State, service: string): ServiceAnswer {
  const own = answerOf(state, service) as ServiceAnswer;
  return (own.fromWildcard === undefined ? undefined : answerOf(state, own.fromWildcard)) ?? own;
}

/** Returns the failing addresses of a name that the wanted ones would replace. Undefined: those fail too. */
function replacedAddresses(state: State, view: ProviderView, service: string, wanted: readonly string[]): readonly string[] | undefined {
  const failing = answerFor(state, service).candidates.flatMap((each) => (fails(each, view) ? each.address : []));
  const wouldHelp = wanted.some((address) => !failing.includes(address) || view.notes.some((note) => note.works(service, address)));
  return wouldHelp ? failing.filter((address) => !wanted.includes(address)) : undefined;
}

function withNameservers(state: State, view: ProviderView, inZone: Names, { watch, peers }: Observers, before: Names, now: number): Names {
  const names = new Map<string, ServedName>();
  for (const [name, records] of inZone) {
    const [found, known] = [[...watch.lagsOf(name), ...(records.isOwned ? peers.lagsOf(name) : [])], before.get(name)];
    const service = state.configuration?.aliases.get(name) ?? name;
    const replaced = (found.length > 0 && replacedAddresses(state, view, service, records.wanted)) || [];
    const lags = found.map((lag) => ({ ...lag, dead: replaced.filter((address) => lag.addresses.includes(address)) }));
    const dead = [...new Set([records, ...lags].flatMap((each) => each.dead))];
    const lasts = (lag: NameserverLag) =>
      lags.some((each) => each.nameserver === lag.nameserver && isSameList(each.addresses, lag.addresses));
    const followedAt = known?.lags.every(lasts) === false ? now : (known?.followedAt ?? 0);
    // A new name has no address until a nameserver gets its first write, which is no harm.
    const hasLostAddresses = lags.some(
      ({ addresses, isOwned, staleSince }) => addresses.length === 0 && isOwned && staleSince !== undefined,
    );
    names.set(name, { ...records, lags, followedAt, dead, isHarmful: records.isHarmful || dead.length > 0 || hasLostAddresses });
  }
  return names;
}

const isSameList = (one: readonly string[], other: readonly string[]): boolean => one.join() === other.join();

/** Directly after the first write of a name, the last read still has what has answered for it before. */
function presentRecordsOf(name: string, found: FoundRecords): readonly PlainRecord[] {
  const own = found.recordsOf?.(name) ?? [];
  return own.length > 0 ? own : recordsOfWildcard(name, found);
}

/** An unread zone may have an earlier failover. If requests fail, no read will show that, so a failed standby counts as served too. */
function assumedAddresses({ algorithm, candidates }: ServiceAnswer, view: ProviderView): readonly string[] {
  const primaries = families.flatMap((type) => candidates.find(({ family }) => family === type) ?? []);
  const mayBeServed = (candidate: Candidate): boolean =>
    algorithm !== 'failover' || primaries.includes(candidate) || (view.failure !== undefined && fails(candidate, view));
  return candidates.filter(mayBeServed).map(({ address }) => address);
}

/** Undefined: the wanted records are not known yet. Only a name that differs costs an answer. */
function servedNames(
  state: State,
  view: ProviderView,
  watch: NameserverWatch,
  desired: DesiredRecords | undefined,
  before: Names,
  now: number,
) {
  const [active, found] = [state.configuration, view.records?.found];
  if (desired === undefined || active === undefined) return undefined;
  const [wantedSets, foundSets] = [Map.groupBy(desired.sets, ({ name }) => name), Map.groupBy(found?.sets ?? [], ({ name }) => name)];
  const [names, isHeld] = [new Map<string, ServedName>(), heldAddresses(view)];
  for (const name of desired.names) {
    const domain = active.domains.get(active.aliases.get(name) ?? name);
    if (domain === undefined) continue;
    const answerNow = () => answerFor(state, domain.name);
    const sets = (foundSets.get(name) ?? []).filter(({ values }) => values.length > 0);
    // While the zone cannot be read, a nameserver that changes is ahead of the last read, and must not be blamed for a lag.
    const newer = view.failure?.isRejection === false ? watch.newerThan(view, name) : undefined;
    const addresses = (
      found === undefined ? assumedAddresses(answerNow(), view) : (newer ?? sets.flatMap(({ values }) => values))
    ).toSorted();
    const wanted = (wantedSets.get(name) ?? []).flatMap(({ values }) => values).sort();
    const differs = wanted.length > 0 && !isSameList(addresses, wanted);
    const replaced = differs ? replacedAddresses(state, view, domain.name, wanted) : undefined;
    const dead = addresses.filter((address) => replaced?.includes(address));
    const isHarmful = dead.length > 0 || (replaced !== undefined && addresses.length === 0 && !found?.aliases.has(name));
    const ttls = sets.map(({ ttlSeconds = unknownTtlSeconds }) => ttlSeconds);
    const present = found === undefined ? [] : presentRecordsOf(name, found);
    const proxied = found !== undefined && isProxied(withProxyOfTarget(present, found));
    const wantedTtlSeconds = proxied ? proxiedTtlSeconds : servedTtlSecondsOf(active.configuration, domain);
    const known = before.get(name);
    const isKept = known !== undefined && isSameList(known.addresses, addresses);
    const isOwned = sets.length > 0 && sets.every(({ owner }) => owner === view.zone.settings.owner);
    const isUntaken = !isOwned && found !== undefined && wanted.length > 0 && handoverOf(state.intent, name)?.action === 'take';
    names.set(name, {
      addresses,
      ttlSeconds: ttls.length > 0 && !proxied ? Math.max(...ttls) : wantedTtlSeconds,
      wantedTtlSeconds,
      ...(addresses.length === 0 && present.length > 0 && { instead: present }),
      isProxied: proxied,
      wanted,
      held: isHeld ? answerNow().candidates.flatMap(({ address }) => (isHeld(address) && !wanted.includes(address) ? address : [])) : [],
      isOwned,
      untakenSince: isUntaken ? (known?.untakenSince ?? now) : undefined,
      rejection: view.failure?.isRejection && (differs || isUntaken) ? view.failure : undefined,
      lags: [],
      followedAt: 0,
      dead,
      isHarmful,
      differsSince: differs ? ((known?.isHarmful === isHarmful ? known.differsSince : undefined) ?? now) : undefined,
      changedAt: isKept ? known.changedAt : now,
      former: (isKept ? known.former : known?.addresses) ?? [],
    });
  }
  return names;
}
