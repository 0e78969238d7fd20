/** DNS workers that answer UDP, on real sockets and under load: crashes, a busy main thread, changes and floods. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { createAnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { workerLimits } from '../../src/dns/protocol/limits.ts';
import { monotonicSeconds } from '../../src/dns/server/reader-counts.ts';
import { createTableReaders } from '../../src/dns/server/table-readers.ts';
import { startTableServer } from '../../src/dns/server/table-server.ts';
import { startThreadWorkers, threadsFor } from '../../src/dns/server/thread-workers.ts';
import { plainUdp } from '../../src/native/udp-batch-plain.ts';
import { systemClock, virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { openStage, passing, type Stage, steady, zonesWith } from '../support/dns-stage.ts';
import { until } from '../support/until.ts';
import { query } from '../unit/dns/authority/demo.ts';

/** Minimum duration of load. */
const loadMs = 3_000;

async function stage(t: TestContext, ...given: Parameters<typeof openStage>): Promise<Stage> {
  const opened = await openStage(...given);
  t.after(() => opened.close());
  return opened;
}

const eachTurn = { withinMs: 20_000, pause: 0 };

/** Sends `count` queries from separate sockets, and returns the responses within `withinMs`. */
async function askAll(port: number, count: number, packet = (id: number) => query(steady, { id }), host = '127.0.0.1'): Promise<Buffer[]> {
  const asking = Array.from({ length: count }, async (_, id) => {
    const socket = createSocket('udp4');
    socket.send(packet(id), port, host);
    try {
      const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
      return [reply];
    } catch {
      return [];
    } finally {
      socket.close();
    }
  });
  return (await Promise.all(asking)).flat();
}

const rcodeOf = (reply: Buffer | undefined) => (reply === undefined ? undefined : reply.readUInt8(3) & 0xf);

describe('number of workers', () => {
  it('is the configured one, or one less than the cores, and at least one', () => {
    assert.deepEqual([threadsFor(30, 8), threadsFor(0, 8), threadsFor(0, 1), threadsFor(0, 64)], [30, 7, 1, 8]);
  });
});

for (const udp of [undefined, plainUdp]) {
  describe(udp === undefined ? 'workers with the fastest sockets of this machine' : 'workers with plain sockets', () => {
    const options = udp === undefined ? {} : { udp };

    it('answer UDP on the same port as TCP, with separate counters', async (t) => {
      const { server } = await stage(t, 2, options);
      const [reply] = await askAll(server.port, 1);
      assert.equal(rcodeOf(reply), 0);
      const socket = connect(server.port, '127.0.0.1');
      t.after(() => socket.destroy());
      const packet = query(passing, { id: 9 });
      socket.write(Buffer.concat([Buffer.from([0, packet.length]), packet]));
      const [framed] = (await once(socket, 'data')) as [Buffer];
      assert.equal(framed.readUInt16BE(2), 9);
      assert.deepEqual(server.numbers.queries(), [
        { service: steady, type: 'A', rcode: 'NOERROR', count: 1 },
        { service: passing, type: 'A', rcode: 'NOERROR', count: 1 },
      ]);
      const { received, serving } = server.numbers.threads();
      assert.equal(
        received.reduce((sum, count) => sum + count, 0),
        1,
      );
      assert.equal(serving, server.numbers.threads().kind === 'plain' ? 1 : 2);
    });

    it('continue while the main thread is blocked', async (t) => {
      const { server, clients } = await stage(t, 1, options);
      const asking = await clients(1);
      await until(() => asking.figures().answered > 100, eachTurn);
      const before = asking.figures();
      const blockedUntil = Date.now() + 2_000;
      while (Date.now() < blockedUntil);
      const during = asking.figures().answered - before.answered;
      const { lost, wrong, slowestMs } = await asking.stop();
      assert.ok(during > 500, `${during} answers in two seconds`);
      assert.deepEqual([lost, wrong], [0, 0]);
      assert.ok(slowestMs < 1_000, `the slowest took ${slowestMs} ms`);
      t.diagnostic(`${during} answers while blocked, the slowest after ${slowestMs} ms`);
      assert.equal(server.pool.crashes, 0);
    });

    it('keep running and lose no query while other addresses come and go', async (t) => {
      const clock = virtualClock(0);
      let addresses = ['127.0.0.1'];
      let changes = 0;
      const following = { clock, listenAddress: ':0', addressesNow: () => addresses, onAddresses: () => (changes += 1) };
      const { server, clients } = await stage(t, 2, { ...options, ...following });
      const asking = await clients(1);
      let started = 0;
      const countStart = () => (started += 1);
      process.on('worker', countStart);
      t.after(() => process.off('worker', countStart));
      for (const [change, others] of [['127.0.0.81'], ['127.0.0.82'], [], ['127.0.0.81']].entries()) {
        addresses = ['127.0.0.1', ...others];
        await clock.moveTo(clock.now() + workerLimits.addressesEveryMs);
        await until(() => changes > change, eachTurn);
        const { answered } = asking.figures();
        await until(() => asking.figures().answered > answered + 100, eachTurn);
        for (const host of others) assert.equal((await askAll(server.port, 20, undefined, host)).length, 20);
      }
      const { lost, wrong } = await asking.stop();
      assert.deepEqual({ lost, wrong, started, crashes: server.pool.crashes }, { lost: 0, wrong: 0, started: 0, crashes: 0 });
    });

    it('are replaced after a crash, which is logged once', async (t) => {
      const { server, lines } = await stage(t, 1, options);
      await server.pool.crash(0);
      await until(() => server.pool.serving === 1, eachTurn);
      assert.equal((await askAll(server.port, 1)).length, 1);
      assert.equal(server.pool.crashes, 1);
      assert.equal(lines.filter((line) => line.includes('DNS worker crashed')).length, 1);
    });

    it('count as answering until one has not looked for queries for seconds', async (t) => {
      const { server } = await stage(t, 2, options);
      assert.equal(server.pool.isAnswering(), true);
      await server.pool.crash(0);
      assert.equal(server.pool.isAnswering(), true, 'a restart is no outage');
      await server.close();
      assert.equal(server.pool.isAnswering(monotonicSeconds() + workerLimits.inactiveSeconds + 1), false);
    });

    it('stop under load within the time limit, and release their port', async (t) => {
      const { server, clients } = await stage(t, 2, options);
      const asking = await clients(1, { giveUpMs: 100 });
      await until(() => asking.figures().answered > 100, eachTurn);
      const startedAt = Date.now();
      await server.close();
      const tookMs = Date.now() - startedAt;
      assert.ok(tookMs < 2_000, `${tookMs} ms`);
      assert.equal(server.pool.serving, 0);
      const { wrong } = await asking.stop();
      assert.equal(wrong, 0);
      const again = createSocket('udp4').bind(server.port, '127.0.0.1');
      await once(again, 'listening');
      again.close();
    });
  });
}

describe('starting worker', () => {
  it('receives changes that are published while it starts', async (t) => {
    const readers = createTableReaders(createAnswerTable(zonesWith(10)), 2);
    const logger = pino({ level: 'silent' });
    const starting = startTableServer(machine.network, {
      listenAddress: '127.0.0.1:0',
      readers,
      workers: startThreadWorkers(0),
      clock: systemClock(machine.time),
      random: Math.random,
      logger,
    });
    let isStarted = false;
    void starting.then(() => {
      isStarted = true;
    });
    let position = 0;
    // The last publication comes before the workers serve, and no later one would inform them.
    while (!isStarted && position < 20) {
      position += 1;
      readers.writer.replaceZones(zonesWith(10 + position), position, position);
      await new Promise((resolve) => setImmediate(resolve));
    }
    const server = await starting;
    t.after(() => server.close());
    const packet = (id: number) => query(`name-${9 + position}.example.com`, { id });
    const replies = await askAll(server.port, 20, packet);
    assert.deepEqual([...new Set(replies.map(rcodeOf))], [2], 'the name exists and has no answer yet');
    assert.ok(position > 1);
  });
});

describe('crashed worker', () => {
  it('leaves pending queries in its socket for the next worker', async (t) => {
    const { server } = await stage(t, 1);
    if (server.numbers.threads().kind === 'plain') return t.skip('plain sockets die with their thread');
    await server.pool.crash(0);
    assert.equal(server.pool.serving, 0, 'no worker answers yet');
    assert.equal((await askAll(server.port, 60)).length, 60);
  });

  it('is replaced immediately, and with increasing delays if it crashes again soon', async (t) => {
    const clock = virtualClock(0);
    const { server, lines } = await stage(t, 1, { clock });
    for (const [livedMs, waitMs] of [
      [0, 0],
      [0, 100],
      [0, 200],
      [workerLimits.stableMs, 0],
    ] as const) {
      await clock.moveTo(clock.now() + livedMs);
      await server.pool.crash(0);
      await clock.moveTo(clock.now() + waitMs);
    }
    await until(() => server.pool.serving === 1, eachTurn);
    const waits = lines.map((line) => JSON.parse(line).againInMs as number | undefined).filter((waitMs) => waitMs !== undefined);
    assert.deepEqual(waits, [0, 100, 200, 0]);
  });

  it('loses only the queries that it was processing', async (t) => {
    const { server, clients } = await stage(t, 2);
    const asking = await clients(1, { sockets: 24 });
    await until(() => asking.figures().answered > 100, eachTurn);
    const crashes = 6;
    for (let crash = 0; crash < crashes; crash += 1) {
      const { answered } = asking.figures();
      await server.pool.crash(Math.random() < 0.5 ? 0 : 1);
      await until(() => asking.figures().answered > answered + 200 && server.pool.serving === 2, eachTurn);
    }
    const { answered, lost, wrong } = await asking.stop();
    t.diagnostic(`${answered} answered, ${lost} lost with ${crashes} threads`);
    assert.equal(server.pool.crashes, crashes);
    assert.equal(wrong, 0);
    // Each socket has one query at a time, which a crashing worker may be processing.
    assert.ok(lost <= crashes * Math.min(24, workerLimits.slots), `${lost} lost`);
    assert.ok(answered > 100 * lost, `${answered} answered, ${lost} lost`);
  });
});

describe('workers under load', () => {
  it('return only answers that were valid between query and response, during any changes', async (t) => {
    const { clients, publishNext, replaceZones, readers, server } = await stage(t, 2);
    const asking = await clients(1);
    const bytes = readers.writer.size().bufferBytes;
    const endAt = Date.now() + loadMs;
    let rounds = 0;
    for (let names = 10; Date.now() < endAt; rounds += 1) {
      for (let count = 0; count < 50; count += 1) publishNext();
      if (rounds % 5 === 4) replaceZones(zonesWith((names += 200), rounds % 2 === 0));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const { answered, lost, wrong } = await asking.stop();
    t.diagnostic(`${rounds} rounds of 50 publications, ${answered} answers`);
    assert.deepEqual([lost, wrong, server.numbers.failed()], [0, 0, 0]);
    assert.ok(answered > 1_000 && rounds > 10, `${answered} answers in ${rounds} rounds`);
    assert.ok(readers.writer.size().bufferBytes > bytes, 'the table has grown');
  });

  it('answer all valid queries during a flood of invalid packets', async (t) => {
    const { clients, server } = await stage(t, 1);
    const asking = await clients(1, { sockets: 2 });
    const flood = await clients(1, { kind: 'garbage', sockets: 2 });
    await until(() => asking.figures().answered > 1_000 && flood.figures().asked > 20_000, { ...eachTurn, withinMs: 60_000 });
    const { asked } = await flood.stop();
    const { answered, lost, wrong } = await asking.stop();
    t.diagnostic(`${asked} packets of garbage, ${answered} answers`);
    assert.deepEqual([lost, wrong, server.numbers.failed()], [0, 0, 0]);
  });
});

describe('query log', () => {
  it('contains the question, the rcode, the addresses, the selection and the publication of a sampled query', async (t) => {
    const { server, lines, readers } = await stage(t, 1, { sample: 1 });
    await askAll(server.port, 1, (id) => query('STEADY.example.com', { id }));
    await askAll(server.port, 1, (id) => query('no\nne.example.com', { id }));
    const logged = () => lines.map((line) => JSON.parse(line) as Record<string, unknown>).filter(({ msg }) => msg === 'query');
    await until(() => logged().length === 2, eachTurn);
    const [first = {}, second = {}] = logged();
    const { number, position } = readers.writer.publication;
    const { name, type, rcode, addresses, selection, publication, position: at, transport, worker, client } = first;
    assert.deepEqual(
      { name, type, rcode, selection, publication, at },
      { name: steady, type: 'A', rcode: 'NOERROR', selection: 0, publication: number, at: position },
    );
    assert.match(String(addresses), /^10\.[\d.]+,11\.[\d.]+$/);
    assert.deepEqual([transport, worker, String(client).split(':')[0]], ['udp', 0, '127.0.0.1']);
    assert.deepEqual([second.name, second.rcode, second.selection], ['no\\010ne.example.com', 'NXDOMAIN', undefined]);
  });
});
