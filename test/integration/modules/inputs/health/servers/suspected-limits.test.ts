import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createSuspectedLimits } from '../../../../../../src/inputs/health/servers/suspected-limits.ts';
import { seededRandom } from '../../../../../../src/simulation/world/seeded-random.ts';
import { a, b } from '../../../../../support/given.ts';
import { bucket, checkedPair, type Response, type Server, type Surroundings } from '../../../../../support/limited-servers.ts';

const well: Server = () => 200;

/** Both servers have passed their checks for a minute. `fail` replaces the next response of the first server. */
async function pairOf(create: () => Server, intervalSeconds = 5, surroundings: Surroundings = {}) {
  const servers = { [a]: create(), [b]: create() };
  const next: Response[] = [];
  function first(now: number): Response {
    const own = servers[a](now);
    return next.shift() ?? own;
  }
  const pair = checkedPair({ [a]: first, [b]: (now) => servers[b](now) }, intervalSeconds, surroundings);
  await pair.wait(62);
  const since = (at: number, address: string) => pair.requests.filter((each) => each.at >= at && each.address === address);
  return { ...pair, servers, since, fail: (response: Response) => next.push(response) };
}

/** As fail2ban does it, so many rejections close the firewall for ten minutes. */
function banning(rejectionsMax: number, server: Server): Server {
  let [rejections, bannedUntil] = [0, 0];
  return (now) => {
    if (now < bannedUntil) return 'refused';
    const response = server(now);
    if (response !== 200 && ++rejections === rejectionsMax) [rejections, bannedUntil] = [0, now + 600_000];
    return response;
  };
}

describe('a rate limit that admits the scheduled checks', () => {
  for (const rejection of [503, 403, 429, 'reset', 'refused', 'dropped', 'delay'] as const) {
    const alike = rejection === 'delay' ? { afterMs: 1_000 } : rejection;
    for (const failure of [404, alike]) {
      it(`harms nobody if it shows as ${rejection}, after one result ${JSON.stringify(failure)}`, async () => {
        for (const [intervalSeconds, perMinute, burst] of [
          [5, 18, 5],
          [5, 60, 0],
          [30, 12, 5],
        ]) {
          const pair = await pairOf(() => bucket(perMinute, burst, rejection), intervalSeconds);
          pair.fail(failure);
          assert.deepEqual(await pair.wait(150), {}, `${perMinute} a minute`);
          const recent = pair.requests.filter(({ at, isBad }) => isBad && at > pair.now() - 45_000);
          assert.deepEqual(recent, [], `${perMinute} a minute`);
        }
      });
    }
  }

  for (const [what, limit, surroundings] of [
    ['delays repetitions too little to make them slow', () => bucket(180, 5, 'delay'), { names: 2, usualMs: 150 }],
    ['passes requests almost as fast as they can follow each other', () => bucket(300, 5, 503), { names: 6, usualMs: 150, jitterMs: 10 }],
    ['has no room for the retries of two names', () => bucket(30, 5, 503), { names: 2, jitterMs: 3 }],
  ] as const) {
    it(`harms nobody if it ${what}`, async () => {
      for (const seed of [1, 2, 3]) {
        const pair = await pairOf(() => well, 5, { ...surroundings, seed });
        pair.servers[a] = limit();
        for (let name = 0; name < (surroundings.names ?? 1); name += 1) pair.fail(503);
        assert.deepEqual(await pair.wait(130), {}, `seed ${seed}`);
      }
    });
  }

  it('rejects too few requests for the ban of fail2ban', async () => {
    for (const failure of [404, 503]) {
      const pair = await pairOf(() => banning(5, bucket(18, 5, 503)));
      pair.fail(failure);
      assert.deepEqual(await pair.wait(120), {});
    }
  });

  it('gets no looks at the end of a ban that they have caused', async () => {
    const pair = await pairOf(() => well);
    pair.servers[b] = banning(1, bucket(18, 5, 503));
    pair.fail(404);
    assert.deepEqual(Object.keys(await pair.wait(590)), [`${b} is out`]);
    await pair.wait(60);
    assert.deepEqual(await pair.wait(120), {});
  });

  it('gets no looks for ten minutes, slower ones after each further rejection, and the usual ones after an hour', async () => {
    const pair = await pairOf(() => well);
    async function looksAfter(seconds: number, limit: Server): Promise<number> {
      await pair.wait(seconds);
      const from = pair.now();
      pair.servers[b] = limit;
      pair.fail(404);
      await pair.wait(60);
      return pair.since(from, b).length - 12;
    }
    await looksAfter(0, bucket(18, 5, 503));
    const counts = [await looksAfter(300, well), await looksAfter(300, well)];
    await looksAfter(200, bucket(15, 2, 503));
    counts.push(await looksAfter(600, well), await looksAfter(3_000, well));
    assert.deepEqual(counts, [0, 10, 4, 30]);
  });
});

describe('a real illness', () => {
  const failing = (share: number, seed: number): Server => {
    const random = seededRandom(seed, 'failures');
    return () => (random() < share ? 503 : 200);
  };

  for (const [illness, server, seconds] of [
    ['refuses connections', () => 'refused', 10],
    ['hangs', () => ({ afterMs: 600_000 }), 20],
    ['responds after 3 s', () => ({ afterMs: 3_000 }), 30],
    ['fails a third of its requests', failing(1 / 3, 1), 45],
  ] as const) {
    it(`removes a server that ${illness} during looks within ${seconds} s`, async () => {
      const pair = await pairOf(() => well);
      pair.fail(404);
      await pair.wait(10);
      pair.servers[b] = server;
      assert.ok(`${b} is out` in (await pair.wait(seconds)));
    });
  }

  it('waits for no queue if a slow server then accepts no connection, and loses none of these failures', () => {
    const [limits, check] = [createSuspectedLimits(() => []), { endpoint: a, intervalMs: 5_000 }];
    const counted: number[] = [];
    function see(now: number, words: object, isLook = false): void {
      const seen = { result: { tlsUs: null, ...words }, isBad: true, isLook, mayWait: true, recordLater: () => counted.push(now) };
      if (limits.weigh(check, seen, now)) counted.push(now);
    }
    limits.started(check, 0);
    see(1_500, { ok: true, error: null, totalUs: 1_500_000 }, true);
    for (const now of [5_000, 7_000, 12_000])
      see(now, { ok: false, error: 'no answer within 2s (connecting)', firstByteUs: null, totalUs: 2_000_000 });
    assert.deepEqual(counted, [1_500, 5_000, 7_000, 12_000]);
  });

  for (const [illness, create] of [
    ['are late', () => () => ({ afterMs: 4_500 })],
    ['are slow', () => () => ({ afterMs: 2_500 })],
    ['fail a third of their requests', (seed: number) => failing(1 / 3, seed)],
  ] as const) {
    it(`is an overload for as long as both servers ${illness}`, async () => {
      const pair = await pairOf(() => well);
      Object.assign(pair.servers, { [a]: create(1), [b]: create(2) });
      await pair.wait(45);
      for (let round = 0; round < 20; round += 1) assert.deepEqual(await pair.wait(10), { overload: 0 });
    });
  }

  it('ends the rest of the looks after a short outage that seemed to be a limit', async () => {
    const pair = await pairOf(() => well);
    pair.fail(404);
    for (const [seconds, server] of [
      [10, () => 'refused'],
      [2, well],
      [60, () => 'refused'],
      [4, well],
    ] as const) {
      await pair.wait(seconds);
      pair.servers[b] = server;
    }
    const from = pair.now();
    await pair.wait(20);
    assert.ok(pair.since(from, b).length >= 20 + 4);
  });

  it('is no limit if it began without looks, although those wait longer for a connection', async () => {
    const pair = await pairOf(() => well);
    pair.servers[a] = () => 'dropped';
    await pair.wait(90);
    pair.servers[a] = well;
    await pair.wait(10);
    const from = pair.now();
    await pair.wait(20);
    assert.equal(pair.since(from, a).length, 20 + 4);
  });

  it('is not kept up by a limit that delays requests', async () => {
    const pair = await pairOf(() => well);
    pair.servers[a] = () => ({ afterMs: 3_000 });
    await pair.wait(40);
    pair.servers[a] = bucket(18, 5, 'delay');
    await pair.wait(400);
    assert.deepEqual(await pair.wait(10), {});
  });
});

it('removes a host by its threshold that refuses connections, and then falls silent', async () => {
  const pair = await pairOf(() => well);
  let refusedAt: number | undefined;
  pair.servers[a] = (now) => (now < (refusedAt ??= now) + 3_500 ? 'refused' : 'dropped');
  const { [`${a} is out`]: second } = await pair.wait(40);
  assert.ok(second <= 20, `it is out after ${second} s`);
});

it('removes a host at its second timeout with a threshold of 2, although it falls silent during a look', async () => {
  const pair = await pairOf(() => well, 5, { failureThreshold: 2 });
  pair.servers[a] = () => 404;
  await pair.wait(1);
  pair.servers[b] = () => 'dropped';
  // Its next check begins after 2 s, and each takes 4 s.
  assert.equal((await pair.wait(40))[`${b} is out`], 10);
});
