/**
 * The route of the original that tests the routing of a client. The answer is the one that `GET /services/{service}/answers` explains;
 * nothing is decided here.
 */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, responses, viewerAccess } from '../../../api/http/shapes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { type ClientExplanation, explainForClient } from '../../../history/explanation.ts';
import { answerOf, type Candidate, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import { dnsAnswerOf } from '../../../projections/answers/dns-answer.ts';
import { clientRegionsOf } from '../../../projections/clients/geo-mappings.ts';
import { explainCandidate } from '../../../projections/explain/candidates.ts';
import { clientNetwork } from '../servers/service-routes.ts';

/** The client subnet of the query; undefined: none, or all addresses, so the sender counts (RFC 7871 section 7.1.2). */
const edns = z
  .strictObject({
    client_subnet: z.string().optional().describe('Client subnet of the query, such as 192.0.2.0/24.'),
    source_scope: z.int().min(0).max(128).optional().describe('Prefix length, if `client_subnet` has none.'),
  })
  .transform(({ client_subnet: subnet, source_scope: prefix }, context) => {
    if (subnet === undefined) return undefined;
    const network = clientNetwork.safeParse(prefix === undefined || subnet.includes('/') ? subnet : `${subnet}/${prefix}`);
    if (network.success) return network.data.endsWith('/0') ? undefined : network.data;
    for (const { message } of network.error.issues) context.issues.push({ code: 'custom', input: subnet, message });
    return z.NEVER;
  });

const body = z.strictObject({
  domain: serviceName,
  client_ip: address.describe('Address of the client, or of its resolver if `edns` has a client subnet.'),
  query_type: z
    .string()
    .toUpperCase()
    .pipe(z.enum(['A', 'AAAA']))
    .default('A'),
  edns: edns.optional(),
});

const backendSchema = z.strictObject({
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int(),
  priority: z.null().describe('Always null.'),
  healthy: z.boolean(),
  score: z.number().describe('Share of the answers for this client that begin with the address, from 0 to 1.'),
});
type Backend = z.output<typeof backendSchema>;

const factorSchema = z.strictObject({
  name: z.string(),
  type: z.enum(['geo', 'health', 'weight', 'latency', 'custom']),
  value: z.string().describe('Explanation.'),
  weight: z.number().describe('1 if it affects the answer, otherwise 0.'),
  impact: z.enum(['positive', 'negative', 'neutral']),
});

const resultSchema = z.strictObject({
  domain: z.string(),
  client_ip: z.string(),
  client_region: z.string().optional(),
  client_country: z.string().optional(),
  algorithm: z.string().describe('Empty if there is no such domain.'),
  selected_backend: backendSchema.optional().describe('The address that the client gets most often, or the first of several.'),
  alternatives: z.array(backendSchema).optional().describe('Other addresses that the client may get.'),
  factors: z.array(factorSchema),
  decision: z.enum(['success', 'no_healthy_backend', 'domain_not_found']),
  decision_time_us: z.int(),
  ttl: z.int(),
  timestamp: isoTime,
});
type Result = z.output<typeof resultSchema>;

export function compatRoutingRoutes(api: Api, context: OverwatchContext): void {
  const schema = {
    summary: 'Test the answer for a client (route of the original)',
    querystring: noQuery,
    body,
    response: responses(resultSchema),
  };
  api.post(
    '/routing/test',
    { config: viewerAccess, schema },
    ({ body: { domain, client_ip, query_type: family, edns: subnet } }): Result => {
      const startedAt = performance.now();
      const { state } = context.engine;
      const own = answerOf(state, state.configuration?.aliases.get(domain) ?? domain);
      const answer = own && dnsAnswerOf(state, own);
      const sender = `${client_ip}/${client_ip.includes(':') ? 128 : 32}`;
      const client = clientRegionsOf(state).usesSubnet ? (subnet ?? sender) : sender;
      const decided =
        answer === undefined
          ? notFound
          : decide(answer, family, explainForClient({ state, geography: context.geography }, answer, { network: client }));
      const decisionUs = Math.round(1_000 * (performance.now() - startedAt));
      return { domain, client_ip, ...decided, decision_time_us: decisionUs, timestamp: context.generatedAt() };
    },
  );
}

type Decided = Omit<Result, 'domain' | 'client_ip' | 'decision_time_us' | 'timestamp'>;

const notFound: Decided = { algorithm: '', factors: [], decision: 'domain_not_found', ttl: 0 };

function decide(answer: ServiceAnswer, family: 'A' | 'AAAA', client: ClientExplanation): Decided {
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
  factors.unshift({ name: 'health', type: 'health', value: explainCandidate(candidate, answer), weight: 1, impact });
  return { ...known, algorithm, selected_backend: best, alternatives: others, factors, decision: 'success', ttl };
}

const clientFactors: Readonly<Partial<Record<ServiceAnswer['algorithm'], 'geo' | 'latency'>>> = {
  geolocation: 'geo',
  learned_latency: 'latency',
};

function encodeBackend({ address: of, tier, weight, servers: [{ server }] }: Candidate, score: number): Backend {
  return { address: of, port: server.port, region: server.region, weight, priority: null, healthy: tier === 'healthy', score };
}
