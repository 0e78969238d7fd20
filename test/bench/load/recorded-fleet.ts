/**
 * The events that an overwatch with many agents records, without running them: each agent has one server and sends a heartbeat every
 * 10 s, and the overwatch checks the server as often. Heartbeats of 20 ms are one event, as in `inputs/agents/heartbeats.ts`, and
 * every other event is a batch of its own, because the log writes a result when it arrives. One server in a hundred fails for five
 * minutes, and one agent in a thousand is silent for as long. The same number of agents always gives the same events.
 */

import type { Heartbeat } from '../../../src/events/agents/heartbeats.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { configuration } from '../../../src/events/settings/configuration.ts';
import { configurationDigest } from '../../../src/projections/configuration/configuration.ts';

const intervalMs = 10_000;
const heartbeatBatchMs = 20;
const serversPerService = 10;
/** Number of intervals after which other servers fail. */
const incidentIntervals = 30;

export interface RecordedBatch {
  readonly at: number;
  readonly events: readonly NewEvent[];
}

interface Agent {
  readonly index: number;
  readonly name: string;
  readonly server: { readonly service: string; readonly address: string; readonly port: number };
}

/** Never ends. */
export function* recordedFleet(count: number): Generator<RecordedBatch> {
  let at = Date.UTC(2026, 0, 1);
  const agents = Array.from({ length: count }, (_, index): Agent => {
    const service = `app${Math.floor(index / serversPerService)}.example.com`;
    return { index, name: `host-${index}`, server: { service, address: `10.0.${index >> 8}.${index & 255}`, port: 8080 } };
  });
  yield { at, events: [applied([...new Set(agents.map(({ server }) => server.service))])] };
  for (const agent of agents) yield { at, events: enrolled(agent) };

  const heartbeatsDue = byMoment(agents, heartbeatBatchMs, 7_919);
  const checks = byMoment(agents, 1, 104_729);
  for (let interval = 1; ; interval += 1) {
    for (let ms = 0; ms < intervalMs; ms += 1) {
      at += 1;
      for (const agent of checks.get(ms) ?? []) yield { at, events: [checked(agent, interval)] };
      if (ms % heartbeatBatchMs !== 0) continue;
      const heartbeats = (heartbeatsDue.get(ms) ?? [])
        .filter(({ index }) => !isChosen(index, interval, 1_000))
        .map(({ name }) => heartbeat(name, interval));
      if (heartbeats.length > 0) yield { at, events: [{ type: 'heartbeat.received', data: { heartbeats } }] };
    }
  }
}

/** Spreads the agents over an interval. The keys are multiples of `stepMs`. */
function byMoment(agents: readonly Agent[], stepMs: number, factor: number): ReadonlyMap<number, readonly Agent[]> {
  const moments = new Map<number, Agent[]>();
  for (const agent of agents) {
    const ms = (agent.index * factor) % intervalMs;
    const moment = ms - (ms % stepMs);
    moments.set(moment, [...(moments.get(moment) ?? []), agent]);
  }
  return moments;
}

/** One in `of`, others in each incident. */
function isChosen(index: number, interval: number, of: number): boolean {
  return (index * 31 + Math.floor(interval / incidentIntervals) * 17) % of === 0;
}

function applied(services: readonly string[]): NewEvent {
  const whole = configuration.parse({
    overwatch: { agent_tokens: Object.fromEntries(services.map((service) => [service, 'a token of every service'])) },
    regions: [{ name: 'r', health_check: { interval: '10s' } }],
    domains: services.map((name) => ({ name, regions: ['r'] })),
  });
  return { type: 'configuration.applied', data: { digest: configurationDigest(whole), configuration: whole } };
}

function enrolled({ index, name, server }: Agent): NewEvent[] {
  const fingerprint = index.toString(16).padStart(64, '0');
  const pin = { agent: name, fingerprint, certificate: 'AAAA', region: 'r', services: [server.service], address: `${server.address}:7946` };
  const backends = [{ ...server, weight: 100, healthy: true, draining: null }];
  return [
    { type: 'agent.pinned', data: { ...pin, legacy: false } },
    { type: 'heartbeat.received', data: { heartbeats: [{ ...heartbeat(name, 0), claims: { missedThreshold: 3, backends } }] } },
    { type: 'server.registered', data: { ...server, source: 'agent', region: 'r', weight: 100, agent: name } },
  ];
}

function heartbeat(agent: string, sequence: number): Heartbeat {
  return { agent, boot: 1, sequence: sequence + 1, intervalMs };
}

function checked({ index, server }: Agent, interval: number): NewEvent {
  const ok = !isChosen(index, interval, 100);
  const connectUs = 200 + ((index + interval * 7) % 100);
  const firstByteUs = ok ? 800 + ((index * 3 + interval) % 400) : null;
  const phases = { dnsUs: null, connectUs, tlsUs: null, firstByteUs, totalUs: connectUs + (firstByteUs ?? 0) };
  return {
    type: 'validation.recorded',
    data: { ...server, ok, status: ok ? 200 : null, error: ok ? null : 'connection refused', ...phases },
  };
}
