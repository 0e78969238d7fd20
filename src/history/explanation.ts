/**
 * Explains the answers of a service in any state, of now or of an earlier time: what clients receive, and why each address is included
 * or excluded. The API, the command line and the dashboard show this explanation.
 */

import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { canonicalNetwork } from '../base/values/addresses.ts';
import { answerSetFor } from '../dns/authority/client-answer-set.ts';
import { identityOfAll } from '../dns/geography/databases.ts';
import type { Geography } from '../dns/geography/geography.ts';
import { doubtTtlSeconds } from '../dns/protocol/limits.ts';
import type { Domain } from '../events/settings/domains.ts';
import { type Family, families } from '../projections/answers/address-family.ts';
import { answerOf, type ServiceAnswer } from '../projections/answers/answers.ts';
import { type Candidate, decidingReportOf } from '../projections/answers/candidate-tiers.ts';
import { inactiveRegionsOf, unavailableRegionsOf } from '../projections/answers/client-answers.ts';
import { dnsAnswerOf } from '../projections/answers/dns-answer.ts';
import { doubtedAddressesOf } from '../projections/answers/doubt.ts';
import { primaryWaitOf } from '../projections/answers/primary-wait.ts';
import { answerKeptSeconds } from '../projections/answers/record-ttls.ts';
import { clientViewFor } from '../projections/clients/client-views.ts';
import { clientRegionsOf } from '../projections/clients/geo-mappings.ts';
import type { LatencyGroup } from '../projections/clients/latency-groups.ts';
import { aliasRecordsOf } from '../projections/configuration/alias-records.ts';
import { aliasAddressesOf } from '../projections/configuration/alias-targets.ts';
import type { ActiveConfiguration } from '../projections/configuration/configuration.ts';
import { isAtProvider } from '../projections/configuration/provider-zone.ts';
import { explainCandidate, isSelected, isStandby } from '../projections/explain/candidates.ts';
import { explainClientAnswer } from '../projections/explain/client-answer.ts';
import { clientLatencyOf, explorationText } from '../projections/explain/client-latency.ts';
import { type Compared, comparedOf, presentErrorsText } from '../projections/explain/outliers.ts';
import { explainStages } from '../projections/explain/routing-stages.ts';
import { overruledClaimOf } from '../projections/explain/statuses.ts';
import { clusterNameOf, isSpareLoadBalancer } from '../projections/kubernetes/cluster-names.ts';
import { unlistedClustersOf } from '../projections/kubernetes/cluster-terms.ts';
import { observedZoneOf } from '../projections/provider/observed-records.ts';
import { type AnswerSet, type AnswerVariant, contentsOf, variantAt } from '../projections/routing/answer-variants.ts';
import { variantForClient } from '../projections/routing/rendezvous-hashing.ts';
import { effectiveStatusOf } from '../projections/servers/effective-status.ts';
import type { State } from '../projections/state.ts';
import { explainAlias } from './alias-explanation.ts';
import { clientLocationOf, queryFrom } from './client-location.ts';
import { decidingEvents } from './deciding-events.ts';
import { encodeFamilies, encodeStatus, encodeVariants } from './encode-answers.ts';
import { encodePrimary } from './encode-primary.ts';
import { encodeObserved } from './encode-served.ts';
import type { candidateSchema, clientFamily, clientSchema, comparisonSchema, explanationSchema } from './shapes/explanation.ts';

/** Why the addresses of a DNS name may be outdated. Only the running node knows it. */
export interface DnsNameProblem {
  readonly reason: string;
  readonly since: number;
}

/** A state, and what is not part of it: the contents of the country database, and problems with DNS names. */
export interface Explained {
  readonly state: State;
  readonly geography: Pick<Geography, 'clients' | 'databases'>;
  readonly dnsNameProblems?: ReadonlyMap<string, DnsNameProblem> | undefined;
  /** The explanation is kept until the next change of a status or answer. A doubt can end earlier, so it is left out. */
  readonly isStored?: boolean;
}
export type ClientExplanation = z.output<typeof clientSchema>;
export type Explanation = z.output<typeof explanationSchema>;

/** The client whose answer is explained. */
export interface ExplainedClient {
  /** A network in canonical text; one address has the prefix length 32 or 128. */
  readonly network: string;
  /** The random value that selected the answer, from the query log. */
  readonly selection?: number | undefined;
}

/** `service`: its name, an alias, or the name of an ALIAS record. Undefined: there is no such service. */
export function explainService(explained: Explained, service: string, client?: ExplainedClient): Explanation | undefined {
  const { state } = explained;
  const alias = state.configuration && aliasRecordsOf(state.configuration).get(service);
  const source = alias?.source;
  if (alias && source && source.kind !== 'service')
    return explainAlias(state, alias, aliasAddressesOf(state.aliasTargets, alias.owner, source));
  const answer = answerOf(state, source?.kind === 'service' ? source.service : (state.configuration?.aliases.get(service) ?? service));
  if (answer === undefined) return undefined;
  const received = dnsAnswerOf(state, answer);
  const doubt = doubtOf(explained, received);
  const sent = { ...received, ttlSeconds: doubt?.ttl ?? received.ttlSeconds };
  const ofClient = client && explainForClient(explained, sent, client, service);
  const answering = ofClient?.families.A?.region ?? ofClient?.families.AAAA?.region;
  const primary = encodePrimary(state, received.service);
  const wait = primaryWaitOf(state, received)?.text;
  const missing = unlistedClustersOf(state, answer.service);
  const stages = explainStages(state, received.fromWildcard ?? received.service, ofClient?.region ?? undefined, answering ?? undefined);
  return {
    ...describeService(explained, answer),
    ...encodeObserved(state, observedZoneOf(state, service) ? service : answer.service),
    families: encodeFamilies(received),
    records: exampleRecords(service, sent),
    ...(doubt !== undefined && { doubt }),
    cached_seconds: answerKeptSeconds(state, received.service, received.ttlSeconds),
    candidates: answer.candidates.map((candidate) => encodeCandidate(state, candidate, answer)),
    ...(primary !== undefined && { primary }),
    ...(wait !== undefined && { primary_wait: wait }),
    ...(missing.length > 0 && { missing_clusters: [...missing] }),
    ...(stages.length > 0 && { stages }),
    events: decidingEvents(state, answer),
    ...(ofClient !== undefined && { client: ofClient }),
    position: state.position,
    at: formatTime(state.at),
  };
}

function doubtOf({ state, isStored }: Explained, answer: ServiceAnswer): Explanation['doubt'] {
  const { configuration } = state.configuration as ActiveConfiguration;
  if (isStored || answer.ttlSeconds <= doubtTtlSeconds || isAtProvider(configuration, answer.service)) return undefined;
  const addresses = [...doubtedAddressesOf(state, answer)];
  return addresses.length === 0 ? undefined : { ttl: doubtTtlSeconds, addresses };
}

/** `name`: that of the query. An alias, or a name behind a wildcard, has the answer of another service. */
function recordsOf(name: string, { ttlSeconds }: ServiceAnswer, family: Family, variant: AnswerVariant | undefined): string[] {
  if (variant?.cname !== undefined) return [`${name}. ${ttlSeconds} IN CNAME ${variant.cname}.`];
  return (variant?.addresses ?? []).map((address) => `${name}. ${ttlSeconds} IN ${family} ${address}`);
}

const exampleOf = (answerSet: AnswerSet | undefined) => answerSet?.variants.find((variant) => contentsOf(variant).length > 0);

/** One response for each family. A CNAME cannot be beside other records, so it is listed once, and only without them. */
function exampleRecords(name: string, answer: ServiceAnswer): string[] {
  const examples = families.map((family) => ({ family, variant: exampleOf(answer.families[family]?.answerSet) }));
  const withAddresses = examples.filter(({ variant }) => variant !== undefined && variant.cname === undefined);
  const listed = withAddresses.length > 0 ? withAddresses : examples.slice(0, 1);
  return listed.flatMap(({ family, variant }) => recordsOf(name, answer, family, variant));
}

/** Undefined: it is the same, or no region depends on it. The log contains only its digest. */
function otherDatabaseText(state: State, { databases }: Explained['geography']): string | undefined {
  const database = identityOfAll(databases);
  const recorded = clientRegionsOf(state).database;
  if (recorded === undefined || recorded.digest === database?.digest) return undefined;
  const textOf = ({ type, builtAt }: { type: string; builtAt: number }) => `${type} of ${formatTime(builtAt).slice(0, 10)}`;
  return `${textOf(recorded)} was in use, ${database === undefined ? 'which is not available' : `now it is ${textOf(database)}`}`;
}

/** `name`: that of the query, if it is another one than that of the service. */
export function explainForClient(
  { state, geography }: Pick<Explained, 'state' | 'geography'>,
  answer: ServiceAnswer,
  { network, selection }: ExplainedClient,
  name = answer.service,
): ClientExplanation {
  const hasViews = families.some((family) => answer.families[family]?.views !== undefined);
  const location = clientLocationOf(state, geography, network, hasViews);
  const clientAddress = queryFrom(network);
  const { ip } = location;
  const explorationPercent = (answer.clientRegions?.explorations ?? 0) / 100;
  let group: LatencyGroup | undefined;
  const shown = families.flatMap((family): [Family, z.output<typeof clientFamily>][] => {
    const ofFamily = answer.families[family];
    if (ofFamily === undefined) return [];
    const received = answerSetFor(answer, ofFamily, geography.clients(), clientAddress);
    const { region = null, scope, answerSet, clientNumber, exploration } = received;
    group ??= received.group;
    const variant = selectedVariant(answerSet, selection, clientNumber);
    const selected =
      variant === undefined
        ? {}
        : { selected: [...variant.addresses], ...(variant.cname !== undefined && { selected_cname: variant.cname }) };
    return [
      [
        family,
        {
          region,
          ...((answerSet.isNodata || (variant && contentsOf(variant).length === 0)) && { nodata: true as const }),
          variants: encodeVariants(answerSet),
          scope,
          scope_network: canonicalNetwork(`${ip}/${scope}`) ?? network,
          records: recordsOf(name, answer, family, variant ?? exampleOf(answerSet)),
          ...selected,
          ...(exploration && { exploration: explorationText(explorationPercent, exploration.regions, exploration.candidate) }),
        },
      ],
    ];
  });
  const { region, matched_cidr: matched, source, matched_place: place } = location;
  const latency = clientLatencyOf(state, ip);
  const active = state.configuration as ActiveConfiguration;
  const allowed = clientViewFor(active, active.domains.get(answer.service) as Domain, region ?? undefined).allowed;
  const client = { region, network: matched, source, place, note: location.note, latency, group, ofGroup: location.latency_group, allowed };
  const explanation = explainClientAnswer(
    answer,
    client,
    shown.map(([family, { region }]) => [family, region]),
  );
  const otherDatabase = otherDatabaseText(state, geography);
  const note = otherDatabase === undefined ? {} : { country_database: otherDatabase };
  return { ...location, network, explanation, ...note, families: Object.fromEntries(shown) };
}

/** Undefined: each query selects another one. */
function selectedVariant(answerSet: AnswerSet, selection: number | undefined, clientNumber: number): AnswerVariant | undefined {
  if (answerSet.selection === 'client') return variantForClient(answerSet, selection ?? clientNumber);
  return selection === undefined ? undefined : variantAt(answerSet, selection);
}

/** The settings of a service, and what is wrong with its regions and DNS names. */
export function describeService({ state, dnsNameProblems }: Pick<Explained, 'state' | 'dnsNameProblems'>, answer: ServiceAnswer) {
  const { service, behind } = answer;
  const { configuration } = state;
  const served = dnsAnswerOf(state, answer);
  const { algorithm, ttlSeconds } = served;
  const regions = [...(configuration?.domains.get(service)?.regions ?? [])];
  const names = Map.groupBy(configuration?.named.get(service) ?? [], (server) => server.dns_name);
  return {
    ...(behind !== undefined && { behind }),
    name: service,
    algorithm,
    ttl: ttlSeconds,
    regions,
    inactive_regions: [...inactiveRegionsOf(served)],
    unavailable_regions: [...unavailableRegionsOf(served)],
    ...(names.size > 0 && {
      dns_names: Array.from(names, ([name, servers]) => ({
        ...encodeDnsName(state, name, dnsNameProblems?.get(name)),
        ports: servers.map(({ port }) => port),
      })),
    }),
  };
}

function encodeDnsName(state: State, name: string, problem: DnsNameProblem | undefined) {
  return {
    name,
    addresses: [...(state.dnsNames.get(name)?.addresses ?? [])],
    ...(problem !== undefined && { problem: problem.reason, problem_since: formatTime(problem.since) }),
  };
}

function encodeComparison({ verdict, reason, outlier, evidence }: Compared): z.output<typeof comparisonSchema> {
  const own = outlier?.requests?.own;
  return {
    verdict,
    ...(reason !== undefined && { reason }),
    ...(outlier && { since: formatTime(outlier.since), until: formatTime(outlier.until), others: outlier.others }),
    results: evidence.own,
    seconds: Math.round(evidence.spanMs / 1_000),
    ...(own && { requests: { total: own.requests, errors: own.errors, networks: own.networks, failing_networks: own.failingNetworks } }),
    causes: evidence.causes,
  };
}

function encodeCandidate(state: State, candidate: Candidate, answer: ServiceAnswer): z.output<typeof candidateSchema> {
  const standby = isStandby(candidate, answer);
  const compared = comparedOf(state, answer.service, candidate);
  return {
    address: candidate.address,
    family: candidate.family,
    tier: candidate.tier ?? null,
    rule: candidate.servers[0].rule,
    answers: isSelected(candidate, answer),
    standby,
    weight: candidate.weight,
    explanation: explainCandidate(state, candidate, answer, compared?.text ?? presentErrorsText(state, answer.service, candidate.address)),
    ...(compared && { comparison: encodeComparison(compared) }),
    servers: candidate.servers.map((evaluated) => {
      const { server } = evaluated;
      const effectiveStatus = effectiveStatusOf(state, server);
      const failure = decidingReportOf(evaluated);
      const { address, port, dnsName, region, source, weight, agent } = server;
      const overruled = overruledClaimOf(state, server, effectiveStatus);
      const report = isSpareLoadBalancer(state, server) ? undefined : clusterNameOf(state, server);
      const name = dnsName === undefined ? {} : { dns_name: dnsName };
      return {
        address,
        port,
        ...name,
        region,
        source,
        weight,
        ...(agent !== undefined && { agent }),
        ...(report && { kubernetes: { cluster: agent ?? '', kind: report.kind, namespace: report.namespace, name: report.object } }),
        health: encodeStatus(
          failure === undefined ? effectiveStatus : { ...effectiveStatus, causes: [...effectiveStatus.causes, failure.position] },
        ),
        ...(overruled && { overruled: { ...overruled, since: formatTime(overruled.since) } }),
      };
    }),
  };
}
