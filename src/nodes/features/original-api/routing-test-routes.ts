/**
 * The route of the original that tests the routing of a client. The answer is the one that `GET /services/{service}/answers` explains;
 * nothing is decided here.
 */

import type { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { type backendSchema, type resultSchema, testRouting } from '../../../api/operations/original-api/routing-test.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { type ClientExplanation, explainForClient } from '../../../history/explanation.ts';
import { answerOf, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { Candidate } from '../../../projections/answers/candidate-tiers.ts';
import { dnsAnswerOf } from '../../../projections/answers/dns-answer.ts';
import { clientRegionsOf } from '../../../projections/clients/geo-mappings.ts';
import { explainCandidate } from '../../../projections/explain/candidates.ts';
import type { State } from '../../../projections/state.ts';

type Backend = z.output<typeof backendSchema>;
type Result = z.output<typeof resultSchema>;

export function originalRoutingRoutes(api: Api, context: OverwatchContext): void {
  serve(api, testRouting, ({ body: { domain, client_ip, query_type: family, edns: subnet } }): Result => {
    const startedAt = context.host.time.monotonic();
    const { state } = context.engine;
    const own = answerOf(state, state.configuration?.aliases.get(domain) ?? domain);
    const answer = own && dnsAnswerOf(state, own);
    const sender = `${client_ip}/${client_ip.includes(':') ? 128 : 32}`;
    const client = clientRegionsOf(state).usesSubnet ? (subnet ?? sender) : sender;
    const decided =
      answer === undefined
        ? notFound
        : decide(state, answer, family, explainForClient({ state, geography: context.geography }, answer, { network: client }));
    const decisionUs = Math.round(1_000 * (context.host.time.monotonic() - startedAt));
    return { domain, client_ip, ...decided, decision_time_us: decisionUs, timestamp: context.generatedAt() };
  });
}

type Decided = Omit<Result, 'domain' | 'client_ip' | 'decision_time_us' | 'timestamp'>;

const notFound: Decided = { algorithm: '', factors: [], decision: 'domain_not_found', ttl: 0 };

function decide(state: State, answer: ServiceAnswer, family: 'A' | 'AAAA', client: ClientExplanation): Decided {
  const { algorithm, ttlSeconds: ttl, candidates } = answer;
  const { variants = [], selected } = client.families[family] ?? {};
  const candidateOf = (found: string) => candidates.find((candidate) => candidate.address === found) as Candidate;
  // With the algorithm sticky, the client gets one variant only.
  const received = selected === undefined ? variants : [{ addresses: selected, share: 1 }];
  const shares = new Map<string, number>();
  for (const { addresses, share } of received)
    for (const first of addresses.slice(0, 1)) shares.set(first, share + (shares.get(first) ?? 0));
  const [best, ...others] = [...shares].sort(([, a], [, b]) => b - a).map(([first, share]) => encodeBackend(candidateOf(first), share));
  const known = {
    ...(client.region !== null && { client_region: client.region }),
    ...(client.country !== undefined && { client_country: client.country }),
  };
  const clientFactor = { name: 'client', type: clientFactors[algorithm] ?? 'custom', value: client.explanation } as const;
  const usesClient = answer.clientRegions !== undefined;
  const factors: Result['factors'] = [{ ...clientFactor, weight: Number(usesClient), impact: usesClient ? 'positive' : 'neutral' }];
  if (best === undefined) return { ...known, algorithm, factors, decision: 'no_healthy_backend', ttl };
  const candidate = candidateOf(best.address);
  const impact = candidate.tier === 'healthy' ? 'positive' : 'negative';
  factors.unshift({ name: 'health', type: 'health', value: explainCandidate(state, candidate, answer), weight: 1, impact });
  return { ...known, algorithm, selected_backend: best, alternatives: others, factors, decision: 'success', ttl };
}

const clientFactors: Readonly<Partial<Record<ServiceAnswer['algorithm'], 'geo' | 'latency'>>> = {
  geolocation: 'geo',
  learned_latency: 'latency',
};

function encodeBackend({ address: of, tier, weight, servers: [{ server }] }: Candidate, score: number): Backend {
  return { address: of, port: server.port, region: server.region, weight, priority: null, healthy: tier === 'healthy', score };
}
