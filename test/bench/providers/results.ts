/** Adds up the true latency of the model's connections, and compares it with the latency that geolocation would give. */
import { type Network, type Provider, regions, sum } from './population.ts';
import type { Answer, Resolver } from './resolver.ts';

const kinds = { subnets: 'with subnets', public: 'public, without subnets', provider: 'of the provider' } as const;
export type Kind = keyof typeof kinds;

/** Sums over connections, of the latency to the region that each name describes. */
const noSums = () => ({ connections: 0, explored: 0, receivedMs: 0, usualMs: 0, configuredMs: 0, bestMs: 0 });
type Sums = ReturnType<typeof noSums>;

export interface Results {
  addAnswer(answer: Answer): void;
  addConnection(kind: Kind, resolver: Resolver, network: Network, answer: Answer): void;
  lines(): string[];
}

const percent = (part: number, whole: number, digits = 1): string => `${((100 * part) / whole).toFixed(digits)} %`;
const mean = (ms: number, { connections }: Sums): string => `${(ms / connections).toFixed(2)} ms`;

export function createResults(): Results {
  const all = noSums();
  const byKind = { subnets: noSums(), public: noSums(), provider: noSums() };
  const byProvider = new Map<Provider, Sums>();
  /** The sum for each region, over the clients that must share an answer. */
  const shared = new Map<Resolver | Network, { kind: Kind; ms: number[] }>();
  const answers = { all: 0, exploring: 0 };

  function kindLine(kind: Kind): string {
    const sums = byKind[kind];
    const avoidableMs = sums.configuredMs - sums.bestMs;
    const limitMs = sum([...shared.values()].map((group) => (group.kind === kind ? Math.min(...group.ms) : 0)));
    const gone = [sums.receivedMs, sums.usualMs, limitMs].map((ms) => percent(sums.configuredMs - ms, avoidableMs));
    return `| ${[kinds[kind], sums.connections, mean(avoidableMs, sums), ...gone].join(' | ')} |`;
  }

  return {
    addAnswer({ region, usual }) {
      answers.all += 1;
      if (region !== usual) answers.exploring += 1;
    },
    addConnection(kind, resolver, network, { region, usual }) {
      const { latencyMs, provider } = network;
      for (const sums of [all, byKind[kind], byProvider.getOrInsertComputed(provider, noSums)]) {
        sums.connections += 1;
        if (region !== usual) sums.explored += 1;
        sums.receivedMs += latencyMs[region]!;
        sums.usualMs += latencyMs[usual]!;
        sums.configuredMs += latencyMs[provider.configured]!;
        sums.bestMs += Math.min(...latencyMs);
      }
      const group = shared.getOrInsertComputed(kind === 'subnets' ? network : resolver, () => ({ kind, ms: regions.map(() => 0) }));
      for (const [index, ms] of latencyMs.entries()) group.ms[index]! += ms;
    },
    lines: () => [
      '| resolver | connections | avoidable latency | gone | gone without exploration | limit |',
      '|---|---|---|---|---|---|',
      ...(Object.keys(kinds) as Kind[]).map(kindLine),
      worseLine(byProvider),
      `exploration: ${percent(answers.exploring, answers.all, 2)} of ${answers.all} answers, ${percent(all.explored, all.connections, 2)} of the connections,` +
        ` ${percent(all.receivedMs - all.usualMs, all.receivedMs, 2)} of the clients' time (${mean(all.receivedMs - all.usualMs, all)} a connection)`,
    ],
  };
}

/** Exploration costs `receivedMs - usualMs`, so a provider loses more than that if its usual regions are further than the configured one. */
function worseLine(byProvider: ReadonlyMap<Provider, Sums>): string {
  const lossOf = (sums: Sums): number => (sums.usualMs - sums.configuredMs) / sums.connections;
  const worse = [...byProvider].filter(([, sums]) => lossOf(sums) > 0).sort(([, a], [, b]) => lossOf(b) - lossOf(a));
  const count = `providers that are worse off by more than their exploration: ${worse.length} of ${byProvider.size}`;
  if (worse[0] === undefined) return count;
  const [{ asn, country }, sums] = worse[0];
  return `${count}; the worst is AS${asn} in ${country}, by ${lossOf(sums).toFixed(2)} ms over ${sums.connections} connections`;
}
