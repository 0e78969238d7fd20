/**
 * Where the clients of one answer connect. They use the first address, IPv4 if there is one.
 *
 *     the first address                            counts as
 *     there is none                                none
 *     is in the lost region, unhealthy or unready  dead
 *     is draining or has weight 0: it may stop     drained
 *     is the `fallback_cname`                      served, by no region
 *     any other                                    served by its region; by equal parts if it is in several
 */

import type { FamilyAnswer, ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { answerForRegion, regionAnswersOf } from '../answers/client-answers.ts';
import type { AnswerSet, AnswerVariant } from '../routing/answer-variants.ts';
import { totalWeight } from '../routing/available-regions.ts';
import { bareStatusOf } from '../servers/status.ts';

export const totalFailures = ['dead', 'drained', 'none'] as const;
type TotalFailure = (typeof totalFailures)[number];
/** Worst first. `A` and `AAAA`: only clients that depend on that family have no working address. */
export const failures = [...totalFailures, 'A', 'AAAA'] as const;
export type Failure = (typeof failures)[number];

/** Shares of the clients of one region, from 0 to 1. */
export interface Flow extends Readonly<Record<TotalFailure, number>> {
  /** null: all clients that have no flow of their own. */
  readonly client: string | null;
  readonly regions: readonly (readonly [string, number])[];
}

export type Flows = readonly [Flow, ...Flow[]];

export function flowFor(flows: Flows, client: string | null): Flow {
  return flows.find((flow) => flow.client === client) ?? flows[0];
}

export function unservedShare({ none, dead, drained }: Flow): number {
  return none + dead + drained;
}

/** Undefined: clients can use the address. */
export function failureOf(
  { regions, tier, servers: [{ server, sources }] }: Candidate,
  lost: string | undefined,
): TotalFailure | undefined {
  const { status, failing, unready } = bareStatusOf(sources);
  const hasFailed = status === 'unhealthy' || failing || (unready && server.weight > 0);
  if (hasFailed || (lost !== undefined && regions.includes(lost))) return 'dead';
  return tier === 'draining' || status === 'draining' ? 'drained' : undefined;
}

/** The candidate is undefined for the `fallback_cname`. */
type Targets = { readonly candidate: Candidate | undefined; readonly weight: number }[];

/** Returns the first addresses that a client gets for a family, without NODATA. */
export function targetsIn({ candidates }: ServiceAnswer): (family: FamilyAnswer | undefined, client: string | null) => Targets {
  const byContent = new Map(candidates.map((candidate) => [candidate.address, candidate]));
  for (const candidate of candidates) if (candidate.cname !== undefined) byContent.set(candidate.cname, candidate);
  return (family, client) =>
    (family === undefined ? [] : variantShares(answerForRegion(family, client ?? undefined).answerSet)).flatMap(([variant, weight]) => {
      const content = variant.addresses[0] ?? variant.cname;
      return content === undefined ? [] : [{ candidate: byContent.get(content), weight }];
    });
}

/** The first family in which more queries of one of these clients would get no working address than before. */
export function lostFamily(
  before: ServiceAnswer,
  after: ServiceAnswer,
  lost: string,
  clients: readonly (string | null)[],
): Failure | undefined {
  // With one family, the flows tell everything.
  if (before.families.A === undefined || before.families.AAAA === undefined) return undefined;
  const [now, then] = [targetsIn(before), targetsIn(after)];
  const working = (targets: Targets, without?: string) =>
    totalWeight(targets.filter(({ candidate }) => candidate === undefined || failureOf(candidate, without) === undefined));
  return (['A', 'AAAA'] as const).find((family) =>
    clients.some((client) => working(then(after.families[family], client), lost) < working(now(before.families[family], client)) - 1e-9),
  );
}

/** Returns where the clients of a region connect: to IPv4 if there is one. The weights add up to the share that gets any address. */
export function firstAddressesIn(answer: ServiceAnswer): (client: string | null) => Targets {
  const targetsOf = targetsIn(answer);
  return (client) => {
    const targets = targetsOf(answer.families.A, client);
    const rest = 1 - totalWeight(targets);
    if (rest <= 1e-9) return targets;
    const ipv6 = targetsOf(answer.families.AAAA, client);
    const withIpv4 = new Set(targets.flatMap(({ candidate }) => candidate?.regions ?? []));
    const ipv6Only = ipv6.filter(({ candidate }) => !candidate?.regions.some((region) => withIpv4.has(region)));
    const used = ipv6Only.length > 0 ? ipv6Only : ipv6;
    const total = totalWeight(used);
    return [...targets, ...used.map(({ candidate, weight }) => ({ candidate, weight: (rest * weight) / total }))];
  };
}

export function flowsOf(answer: ServiceAnswer, lost?: string): Flows {
  const { A, AAAA } = answer.families;
  const firstAddressesOf = firstAddressesIn(answer);

  function flowOf(client: string | null): Flow {
    const targets = firstAddressesOf(client);
    const rest = 1 - totalWeight(targets);
    const shares = { none: rest > 1e-9 ? rest : 0, dead: 0, drained: 0 };
    const regions = new Map<string, number>();
    for (const { candidate, weight } of targets) {
      if (candidate === undefined) continue;
      const failure = failureOf(candidate, lost);
      if (failure !== undefined) shares[failure] += weight;
      else for (const region of candidate.regions) regions.set(region, (regions.get(region) ?? 0) + weight / candidate.regions.length);
    }
    return { client, regions: [...regions], ...shares };
  }

  const clients = new Set([A, AAAA].flatMap((family) => (family === undefined ? [] : regionAnswersOf(family).map(({ client }) => client))));
  return [flowOf(null), ...Array.from(clients, flowOf)];
}

/** With leaders, a client selects a group first. */
function variantShares({ variants, leaders, shifted = 0, detours = [] }: AnswerSet): readonly (readonly [AnswerVariant, number])[] {
  if (leaders === undefined) {
    const total = totalWeight(variants);
    return variants.map((variant) => [variant, variant.weight / total]);
  }
  const total = totalWeight(leaders);
  const members = Map.groupBy(variants, ({ group }) => group);
  const shares = Array.from(
    Map.groupBy(leaders, ({ group }) => group),
    ([group, own]) => ({ group, share: ((1 - shifted) * totalWeight(own)) / total }),
  ).flatMap(({ group, share }) => {
    const own = detours.filter(({ from }) => from === group);
    return own.length === 0
      ? [{ group, share }]
      : own.map(({ to, limit }, at) => ({ group: to, share: share * (limit - (own[at - 1]?.limit ?? 0)) }));
  });
  return [...(shifted > 0 ? [{ group: 0, share: shifted }] : []), ...shares].flatMap(({ group, share }) => {
    const ofGroup = members.get(group) ?? [];
    const scale = share / totalWeight(ofGroup);
    return ofGroup.map((variant) => [variant, variant.weight * scale] as const);
  });
}
