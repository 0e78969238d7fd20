/**
 * Sums the recorded traffic of this node and its peers. Steps begin at multiples of their length, so they are the same on all nodes.
 * Queries are added. Connections are not, because every overwatch receives the same reports of agents.
 */
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import { floorTo, minuteMs } from '../../base/values/duration.ts';
import { type Operation, type Peer, PeerError, type Peers } from '../../cluster/peers/operation.ts';
import type { PeerView } from '../../cluster/peers/peer-links.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Time } from '../../platform/host/time.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import type { Demand, ServiceDemand } from '../../projections/readiness/demand.ts';
import { countsIn, type HistoryRequest, historyOf, loadsOf, type MinuteLoad, type NodeHistory, stepFor, stepsBetween } from './queries.ts';
import type { Recorder } from './recorder.ts';
import { type ByService, columns, countsByRegion, demandIn, finestStepMs, ofRegion, type Period, seriesOf, sumOfCounts } from './series.ts';
import { stepsMax, type TrafficHistory, type TrafficStep } from './shapes.ts';

export interface HistoryQuery {
  readonly period: Period;
  readonly steps: number;
  readonly service?: string | undefined;
  readonly isOnlyThisNode?: boolean;
}

export interface RecordedTraffic {
  history(query: HistoryQuery): Promise<TrafficHistory>;
  /** The minute with the most queries for services between two times in milliseconds; undefined: there were none. */
  busiestDemand(from: number, to: number): Promise<Demand | undefined>;
}

export interface TrafficParts {
  readonly node: string;
  readonly recorder: Pick<Recorder, 'read'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly channel: Pick<Peers, 'serve'>;
  readonly peers: () => readonly Pick<PeerView, 'peer' | 'name' | 'connection'>[];
}

const time = z.int().nonnegative();
const count = z.number().nonnegative();
const seriesSchema = z.record(z.string().regex(/^[a-z]/), z.array(count));
const periodSchema = z.object({ from: time, to: time });
const limits = { requestBytesMax: 4_096, responseBytesMax: 64 * 1024 * 1024 };

const historyOperation = {
  path: '/v1/traffic/history',
  request: periodSchema
    .extend({ stepMs: time.min(finestStepMs), until: time, service: z.string().optional() })
    .refine(({ from, to, stepMs }) => from <= to && to - from <= stepsMax * stepMs),
  response: z.object({ stepMs: time.min(finestStepMs), series: seriesSchema, since: time }),
  ...limits,
};
const loadsOperation = { path: '/v1/traffic/loads', request: periodSchema, response: z.array(z.tuple([time, time, count])), ...limits };
/** Each text is a `serviceCounts` in JSON, so that a hundred thousand can be parsed in steps. */
const countsOperation = { path: '/v1/traffic/counts', request: periodSchema, response: z.array(z.string()), ...limits };
const serviceCounts = z.tuple([z.string(), seriesSchema]);

/** A peer that is probably down gets little time, and one that has just responded gets enough for the counts of all services. */
const timeoutsMs = { unreachable: 300, connected: 1_500, counts: 20_000 };

interface Overwatch {
  readonly name: string;
  /** Undefined: this node. */
  readonly peer?: Peer;
  readonly timeoutMs: number;
}

type Missing = TrafficHistory['overwatches']['missing'];

/** Also serves the requests of peers. */
export function sumOverwatches(time: Time, { node, recorder, clock, channel, peers }: TrafficParts): RecordedTraffic {
  /** Returns a function that requests the responses of overwatches, and adds those without one to `missing`. */
  function offer<Request, Response>(operation: Operation<Request, Response>, handle: (message: Request) => Promise<Response>) {
    channel.serve(operation, handle);
    return async (overwatches: readonly Overwatch[], message: Request, missing: Missing): Promise<Map<Overwatch, Response>> => {
      const requests = overwatches.map(async (overwatch): Promise<[Overwatch, Response][]> => {
        const { name, peer, timeoutMs } = overwatch;
        try {
          return [[overwatch, await (peer === undefined ? handle(message) : peer.request(operation, message, timeoutMs))]];
        } catch (error) {
          if (!(error instanceof PeerError)) throw error;
          missing.push({ name, reason: error.message });
          return [];
        }
      });
      return new Map((await Promise.all(requests)).flat());
    };
  }
  const requestHistory = offer(historyOperation, (request: HistoryRequest) =>
    recorder.read(request.until, (chunks) => historyOf(chunks, request)),
  );
  const requestLoads = offer(loadsOperation, ({ from, to }) => recorder.read(to, (chunks) => loadsOf(chunks, [from, to])));
  const requestCounts = offer(countsOperation, ({ from, to }) =>
    recorder.read(0, function* (chunks) {
      const texts: string[] = [];
      yield* countsIn(chunks, [from, to], (service, counts) => texts.push(JSON.stringify([service, counts])));
      return texts;
    }),
  );

  const thisNode: Overwatch = { name: node, timeoutMs: 0 };
  const all = (): Overwatch[] => [
    thisNode,
    ...peers().map(({ peer, name, connection }) => ({
      peer,
      name,
      timeoutMs: timeoutsMs[connection === 'unreachable' ? connection : 'connected'],
    })),
  ];
  const overwatchesOf = (responses: ReadonlyMap<Overwatch, unknown>, missing: Missing) => ({
    included: Array.from(responses.keys(), ({ name }) => name).sort(),
    missing: missing.sort((a, b) => (a.name < b.name ? -1 : 1)),
  });

  return {
    async history({ period, steps, service, isOnlyThisNode }) {
      const [until, missing]: [number, Missing] = [floorTo(clock.now(), finestStepMs), []];
      // The step of ten seconds that has not ended would show a false drop.
      const [from, to] = [period[0], Math.max(period[0], period[1] > clock.now() ? period[1] : Math.min(period[1], until))];
      let stepMs = stepFor(period, steps);
      let responses = await requestHistory(isOnlyThisNode ? [thisNode] : all(), { from, to, stepMs, until, service }, missing);
      const stepLengths = new Set(Array.from(responses.values(), (response) => response.stepMs));
      stepMs = Math.max(...stepLengths);
      if (stepLengths.size > 1) responses = await requestHistory([...responses.keys()], { from, to, stepMs, until, service }, missing);
      const [start, length] = [floorTo(from, stepMs), stepsBetween(from, to, stepMs)];
      const histories = Array.from(responses, ([{ name }, history]) => ({ name, ...history })).filter((each) => each.stepMs === stepMs);
      // Each step has a sum for each region, and each host may be one.
      const sumOf = (step: number) => ({
        from: formatTime(start + step * stepMs),
        ...sumOfStep(histories, step, Math.min(until, start + (step + 1) * stepMs)),
      });
      return {
        from: formatTime(start),
        to: formatTime(start + length * stepMs),
        step_seconds: stepMs / 1_000,
        overwatches: overwatchesOf(responses, missing),
        steps: await runInSlices(time, mapInSteps(Array(length).keys(), sumOf), 1),
      };
    },
    async busiestDemand(start, end) {
      const missing: Missing = [];
      const loads = await requestLoads(all(), { from: Math.max(0, Math.floor(start)), to: Math.ceil(end) }, missing);
      const busiest = busiestOf([...loads.values()].flat());
      if (busiest === undefined) return undefined;
      const [from, to] = busiest;
      const minute = floorTo(from, minuteMs);
      const period = { from: Math.max(minute, Math.floor(start)), to: Math.min(minute + minuteMs, Math.ceil(end)) };
      const responding = Array.from(loads.keys(), (overwatch) => ({ ...overwatch, timeoutMs: timeoutsMs.counts }));
      const counts = await requestCounts(responding, period, missing);
      const services = await runInSlices(time, demandOf([...counts.values()]));
      return { from: formatTime(from), to: formatTime(to), overwatches: overwatchesOf(counts, missing), services };
    },
  };
}

/** A shorter gap in a step is a difference of clocks, or changes no rate visibly. */
const gapMinMs = (stepMs: number): number => Math.max(1_000, stepMs / 100);

/** `end`: of the part of the step that has passed. */
function sumOfStep(histories: readonly (NodeHistory & { readonly name: string })[], step: number, end: number): Omit<TrafficStep, 'from'> {
  const all = histories.map(({ series }) => series);
  const countsOf = (column: string) => all.map((series) => series[column]?.[step] ?? 0);
  const total = (column: string) => countsOf(column).reduce((sum, each) => sum + each, 0);
  const regions = new Map(all.flatMap((series) => countsByRegion(series, ofRegion.answered, step)));
  // The empty name stands for answers without the address of a server.
  regions.delete('');
  const recordedMs = countsOf(columns.recordedMs);
  const longestMs = Math.max(0, ...recordedMs);
  const unrecorded = histories.filter(
    ({ since, stepMs }, index) => Math.min(longestMs, end - since) - recordedMs[index]! >= gapMinMs(stepMs),
  );
  return {
    recorded_seconds: longestMs / 1_000,
    unrecorded: unrecorded.map(({ name }) => name).sort(),
    regions: Object.fromEntries([...regions.keys()].sort().map((region) => [region, total(ofRegion.answered + region)])),
    failed: total(columns.failed),
    other: total(columns.other) + total(ofRegion.answered),
  };
}

/** The latest of equal minutes. It lasts as long as on the node that recorded most of it. */
function busiestOf(loads: readonly MinuteLoad[]): MinuteLoad | undefined {
  const byMinute = new Map<number, MinuteLoad>();
  for (const load of loads) {
    const minute = floorTo(load[0], minuteMs);
    const known = byMinute.get(minute) ?? [0, 0, 0];
    const [from, to] = load[1] - load[0] >= known[1] - known[0] ? load : known;
    byMinute.set(minute, [from, to, known[2] + load[2]]);
  }
  let busiest: MinuteLoad | undefined;
  for (const load of byMinute.values()) if (busiest === undefined || (load[2] - busiest[2] || load[0] - busiest[0]) > 0) busiest = load;
  return busiest;
}

function* demandOf(responses: readonly (readonly string[])[]): Steps<Map<string, ServiceDemand>> {
  const sums: ByService = new Map();
  for (const texts of responses) {
    for (const text of texts) {
      const [service, counts] = serviceCounts.parse(parseJson(text));
      const sum = seriesOf(sums, service);
      for (const [column, [added = 0]] of Object.entries(counts)) {
        const known = sum[column]?.[0] ?? 0;
        sum[column] = [column.startsWith(ofRegion.connections) ? Math.max(known, added) : known + added];
      }
      yield;
    }
  }
  const services = new Map<string, ServiceDemand>();
  for (const [service, sum] of sums) {
    const [located, connections] = [countsByRegion(sum, ofRegion.located, 0), countsByRegion(sum, ofRegion.connections, 0)];
    const unlocated = Math.round(1_000 * (demandIn(sum, 0) - sumOfCounts(located))) / 1_000;
    const queries = [...located, ...(unlocated > 0 ? [[null, unlocated] as const] : [])].map(([client, count]) => ({ client, count }));
    services.set(service, { queries, ...(connections.length > 0 && { connections: new Map(connections) }) });
    sums.delete(service);
    yield;
  }
  return services;
}
