/** The collector with a simulated kernel and clock: intervals, states, and that no client address leaves it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';
import { configuration } from '../../../../src/events/settings/configuration.ts';
import { startLatencyCollector } from '../../../../src/inputs/latency/latency-collector.ts';
import type { TcpInfoOptions, TcpInfoStatus } from '../../../../src/native/tcp-info.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { latencyCounters, type Measured, samplesOf } from '../../../support/tcp-samples.ts';
import { seed } from '../../../support/tries.ts';
import { drawsFrom } from '../../../torture/chance.ts';

const ok: TcpInfoStatus = { state: 'ok' };
const failed: TcpInfoStatus = { state: 'degraded', reason: 'the kernel did not answer in time', remedy: 'none needed' };

/** `results` are those of the polls in turn; the last one repeats. */
function started(results: readonly (readonly [TcpInfoStatus, readonly Measured[]])[], learning: object = {}) {
  const agent = {
    identity: { service_token: 'a token for all of it' },
    backends: [{ service: 'app.example.com', address: '192.0.2.1', port: 443 }],
    gossip: { encryption_key: Buffer.alloc(32, 7).toString('base64'), overwatch_nodes: ['192.0.2.53:7946'] },
    latency_learning: { enabled: true, min_samples: 1, ...learning },
  };
  const settings = configuration.parse({ mode: 'agent', agent }).agent!.latency_learning;
  const clock = virtualClock(0);
  const [polledAt, reported, opened]: [number[], TcpInfoStatus[], TcpInfoOptions[]] = [[], [], []];
  let isClosed = false;
  const collector = startLatencyCollector({
    settings,
    ports: [443],
    clock,
    random: drawsFrom(seed).fraction,
    counters: latencyCounters(),
    onStatus: (status) => reported.push(status),
    open: async (options) => {
      opened.push(options);
      return {
        kind: 'none',
        async poll() {
          const [status, measured] = results[Math.min(polledAt.length, results.length - 1)]!;
          polledAt.push(clock.now());
          return { status, samples: samplesOf(measured), connections: measured.length };
        },
        async close() {
          isClosed = true;
        },
      };
    },
  });
  /** Lets the collector schedule its next poll after each one. */
  const moveTo = async (to: number) => {
    for (let at = clock.now(); at <= to; at += 10_000) {
      await clock.moveTo(at);
      await nextTurn();
    }
  };
  return { collector, moveTo, polledAt, reported, opened, isClosed: () => isClosed };
}

describe('latency collector', () => {
  test('returns segments once, and none that connections sent before its start', async () => {
    const client = { from: '198.51.100.77', rttUs: 20_000 };
    const run = started([
      [ok, []],
      [ok, [{ ...client, sent: 90_000, retransmitted: 9_000 }]],
      [ok, [{ ...client, sent: 10, retransmitted: 1 }]],
    ]);
    await run.moveTo(30_000);
    const taken = () => run.collector.takeSegments().map(({ sent, retransmitted }) => `${retransmitted} of ${sent}`);
    assert.deepEqual([taken(), taken()], [['2 of 20'], []]);
    await run.collector.stop();
  });

  test('polls at its interval, and less often after failures', async () => {
    const client = { from: '198.51.100.77', rttUs: 20_000 };
    const run = started([
      [ok, []],
      [failed, []],
      [failed, []],
      [failed, [client]],
      [ok, [client]],
    ]);
    await run.moveTo(100_000);
    assert.deepEqual(run.polledAt.slice(0, 7), [0, 10_000, 30_000, 70_000, 80_000, 90_000, 100_000]);
    assert.deepEqual(run.reported, [ok, failed, ok]);
    assert.deepEqual(run.opened, [{ ports: [443], minConnectionAgeMs: 5_000 }]);
    await run.collector.stop();
    assert.deepEqual([run.isClosed(), run.collector.status().tcpInfo], [true, { state: 'off' }]);
  });

  test('waits at most five minutes', async () => {
    const run = started([[failed, []]]);
    await run.moveTo(2_000_000);
    assert.deepEqual(
      run.polledAt.slice(-2).reduce((before, at) => at - before),
      300_000,
    );
    await run.collector.stop();
  });

  test('does nothing when it is disabled', async () => {
    const run = started([[ok, []]], { enabled: false });
    await run.moveTo(60_000);
    assert.deepEqual([run.opened, run.collector.status().tcpInfo], [[], { state: 'off' }]);
    await run.collector.stop();
  });

  test('never returns the address of a client', async () => {
    const clients = ['198.51.100.77', '2001:db8:aaaa:bbbb:cccc:dddd:eeee:ffff'];
    // The longest prefixes that the configuration accepts.
    const run = started([[ok, clients.map((from) => ({ from, rttUs: 20_000 }))]], { ipv4_prefix: 28, ipv6_prefix: 64 });
    await run.moveTo(1);
    const outputs = [run.collector.status(), run.collector.takeChanged(), run.reported, run.collector];
    const text = inspect(outputs, { depth: Infinity, showHidden: true, maxArrayLength: Infinity });
    assert.match(text, /198\.51\.100\.64\/28/);
    assert.match(text, /2001:db8:aaaa:bbbb::\/64/);
    // As text, and as the number in a column.
    for (const part of ['198.51.100.77', 'cccc', `${0xc633_644d}`, `${0xcccc_dddd}`]) assert(!text.includes(part), part);
    await run.collector.stop();
  });
});
