/** The states of a lease keeper with time that a test moves, and a store that it makes unreachable. */
import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { type LeaseKeeper, type LeaseKeeperOptions, startLeaseKeeper } from '../../../../src/cluster/leases/lease-keeper.ts';
import type { LeaseStore } from '../../../../src/cluster/leases/lease-store.ts';
import { createLocalLeases } from '../../../../src/cluster/leases/local-leases.ts';
import { type VirtualClock, virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const [start, ttlMs] = [1_000_000, 15_000];

describe('lease keeper', () => {
  let clock: VirtualClock;
  let store: LeaseStore;
  /** Nodes that cannot reach the store. */
  let isolated: Set<string>;
  let news: string[];
  beforeEach(() => {
    clock = virtualClock(start);
    const local = createLocalLeases(machine, clock);
    isolated = new Set();
    news = [];
    const fail = (node: string) => {
      if (isolated.has(node)) throw Object.assign(new Error('connection refused'), { remedy: 'start the server' });
    };
    store = {
      ...local,
      acquire: async (request) => {
        fail(request.holder);
        return await local.acquire(request);
      },
      release: async (term) => {
        fail(term.holder);
        await local.release(term);
      },
    };
  });

  const keep = (holder: string, options: Partial<LeaseKeeperOptions> = {}): Promise<LeaseKeeper> =>
    startLeaseKeeper({
      store,
      lease: 'va',
      holder,
      ttlMs,
      clock,
      random: () => 0.5,
      logger: {
        info: (_details: object, message?: string) => void news.push(`${holder}: ${message}`),
        warn: ({ reason, remedy }: { reason: string; remedy: string }, message?: string) =>
          void news.push(`${holder}: ${message}: ${reason}, ${remedy}`),
      } as LeaseKeeperOptions['logger'],
      onGained: ({ token }) => void news.push(`${holder} gained ${token}`),
      onLost: ({ token }, reason) => void news.push(`${holder} lost ${token}: ${reason}`),
      ...options,
    });
  const rejected = (since: string) => `a: another node took over meanwhile: b holds the lease since ${since}, undefined`;
  const states = (...keepers: readonly LeaseKeeper[]) => keepers.map((keeper) => keeper.status().state);

  test('has one holder and names it to the others', async () => {
    const [a, b] = [await keep('a'), await keep('b')];
    const term = { lease: 'va', holder: 'a', token: start, beganAt: start };
    await clock.moveTo(start + 100 * ttlMs);
    assert.deepEqual([a.status(), a.isHeld()], [{ state: 'holder', term }, true]);
    assert.deepEqual([b.status(), b.isHeld()], [{ state: 'standby', holder: 'a' }, false]);
    assert.deepEqual(news, [`a gained ${start}`]);
  });

  test('begins a provisional term on a standby whose store fails, and ends it with the next answer', async () => {
    const [a, b] = [await keep('a'), await keep('b', { worksWithoutStore: true })];
    isolated = new Set(['b']);
    await clock.moveTo(start + ttlMs / 2);
    assert.deepEqual([states(a, b), b.failure()], [['holder', 'standby'], undefined]);
    await clock.moveTo(start + 2 * ttlMs);
    assert.deepEqual([states(a, b), b.isHeld(), news.at(-1)], [['holder', 'unconfirmed'], false, 'b gained 0']);
    assert.equal(b.failure(), 'connection refused');
    isolated = new Set();
    await clock.moveTo(start + 3 * ttlMs);
    assert.deepEqual([states(a, b), b.failure(), news.at(-1)], [['holder', 'standby'], undefined, 'b lost 0: a holds the lease']);
  });

  test('begins no provisional term at its start before the third failed request', async () => {
    isolated = new Set(['a']);
    const a = await keep('a', { worksWithoutStore: true });
    await clock.moveTo(start + ttlMs / 2);
    assert.deepEqual(states(a), ['unknown']);
    await clock.moveTo(start + (2 * ttlMs) / 3);
    assert.deepEqual(states(a), ['unconfirmed']);
  });

  test('remains active while the store is unreachable, without certainty that it holds the lease', async () => {
    const [a, b] = [await keep('a'), await keep('b')];
    isolated = new Set(['a', 'b']);
    await clock.moveTo(start + ttlMs * 0.9 - 1);
    assert.deepEqual([states(a, b), a.isHeld()], [['holder', 'standby'], true]);
    await clock.moveTo(start + 10 * ttlMs);
    assert.deepEqual(
      [a.status(), a.isHeld()],
      [{ state: 'unconfirmed', term: { lease: 'va', holder: 'a', token: start, beganAt: start }, since: start + ttlMs * 0.9 }, false],
    );
    assert.deepEqual(b.status(), { state: 'unknown' });
    isolated = new Set();
    await clock.moveTo(start + 11 * ttlMs);
    assert.deepEqual(news, [
      `a gained ${start}`,
      ...['a', 'b'].map((node) => `${node}: lease store failed: connection refused, start the server`),
      ...['a', 'b'].map((node) => `${node}: lease store works again`),
    ]);
    assert.deepEqual(states(a, b), ['holder', 'standby']);
  });

  test('permits work for the time that certainly remains, and for one term only', async () => {
    const [a, b] = [await keep('a'), await keep('b')];
    const permission = a.permission()!;
    assert.deepEqual([permission.token, permission.remainingMs(), b.permission()], [start, ttlMs * 0.9, undefined]);
    isolated.add('a');
    await clock.moveTo(start + 1_000);
    assert.equal(permission.remainingMs(), ttlMs * 0.9 - 1_000);
    await clock.moveTo(start + ttlMs * 2);
    assert.deepEqual([permission.remainingMs(), a.permission(), b.permission()?.token !== start], [0, undefined, true]);
    isolated.delete('a');
    await b.stop();
    await clock.moveTo(start + ttlMs * 3);
    assert.deepEqual([permission.remainingMs(), a.permission()!.remainingMs() > 0], [0, true]);
  });

  test('is replaced soon after its lease expires, and learns of it with the next answer', async () => {
    const [a, b] = [await keep('a'), await keep('b')];
    isolated.add('a');
    await clock.moveTo(start + ttlMs);
    assert.deepEqual(states(a, b), ['unconfirmed', 'unknown']);
    await clock.moveTo(start + ttlMs * 1.1);
    assert.deepEqual(states(a, b), ['unconfirmed', 'holder']);
    isolated.delete('a');
    await clock.moveTo(start + ttlMs * 1.5);
    assert.deepEqual(states(a, b), ['standby', 'holder']);
    const gained = news.find((line) => line.startsWith('b gained'));
    assert.deepEqual(
      news.filter((line) => !line.includes('store')),
      [`a gained ${start}`, gained, rejected('1970-01-01T00:16:56.125Z'), `a lost ${start}: b holds the lease`],
    );
  });

  //     the store's clock    the term begins    warning
  //     10 min ahead         now                yes
  //     3 s ahead            now                no
  //     3 s behind           3 s ago            no
  //     10 min behind        one TTL ago        yes
  for (const [aheadMs, beganAt, warnings] of [
    [600_000, start, ['a: clock differs from lease store']],
    [3_000, start, []],
    [-3_000, start - 3_000, []],
    [-600_000, start - ttlMs, ['a: clock differs from lease store']],
  ] as const) {
    test(`begins a term by its own clock if that of the store is ${aheadMs / 1_000} s ahead`, async () => {
      let storeAheadMs: number = aheadMs;
      const remote = createLocalLeases(machine, { now: () => clock.now() + storeAheadMs });
      const acquire: LeaseStore['acquire'] = async (request) => ({
        ...(await remote.acquire(request)),
        storeNow: clock.now() + storeAheadMs,
      });
      const gained: number[] = [];
      const a = await keep('a', { store: { ...remote, acquire }, onGained: (term) => void gained.push(term.beganAt) });
      await clock.moveTo(start + 2 * ttlMs);
      storeAheadMs = 0;
      await clock.moveTo(start + 4 * ttlMs);
      const status = a.status();
      assert.deepEqual([gained, 'term' in status && status.term.beganAt], [[beganAt], beganAt]);
      assert.deepEqual(
        news.map((line) => line.split(': ').slice(0, 2).join(': ')),
        warnings,
      );
    });
  }

  test('warns about its clock once, until the difference is clearly smaller', async () => {
    let storeAheadMs = 0;
    const acquire: LeaseStore['acquire'] = async (request) => ({ ...(await store.acquire(request)), storeNow: clock.now() + storeAheadMs });
    await keep('a', { store: { ...store, acquire } });
    const warnings = [];
    for (const aheadMs of [6_000, 4_000, 6_000, 2_000, 6_000]) {
      storeAheadMs = aheadMs;
      await clock.moveTo(clock.now() + ttlMs);
      warnings.push(news.filter((line) => line.includes('clock differs')).length);
    }
    assert.deepEqual(warnings, [1, 1, 1, 1, 2]);
  });

  //     after a restart, the store    state         events
  //     is unreachable                unconfirmed   -
  //     still has the term            holder        -
  //     has a term of another node    standby       lost
  //     has no such term              holder        lost, gained
  describe('after a restart', () => {
    const lastTerm = { lease: 'va', holder: 'a', token: 7, beganAt: 7 };

    test('is active if the store is unreachable and its log names it as the last holder', async () => {
      isolated.add('a');
      assert.deepEqual((await keep('a', { lastTerm })).status(), { state: 'unconfirmed', term: lastTerm, since: start });
      const warnings = () => news.filter((line) => line.startsWith('a: last lease continues unconfirmed'));
      assert.equal(warnings().length, 1);
      assert.deepEqual((await keep('a')).status(), { state: 'unknown' });
      assert.equal(warnings().length, 1);
    });

    test('begins a term of an older log now, if it would begin in the future', async () => {
      isolated.add('a');
      const status = (await keep('a', { lastTerm: { ...lastTerm, beganAt: start + 5 } })).status();
      assert.equal('term' in status && status.term.beganAt, start);
    });

    test('continues its term', async () => {
      const { term } = await store.acquire({ lease: 'va', holder: 'a', ttlMs });
      assert.deepEqual((await keep('a', { lastTerm: term })).status(), { state: 'holder', term });
      assert.deepEqual(news, []);
    });

    test('reports that it lost its term to another node', async () => {
      await store.acquire({ lease: 'va', holder: 'b', ttlMs });
      assert.deepEqual((await keep('a', { lastTerm })).status(), { state: 'standby', holder: 'b' });
      assert.deepEqual(news, [rejected('1970-01-01T00:16:40.000Z'), 'a lost 7: b holds the lease']);
    });

    test('reports a new term if the store granted one', async () => {
      assert.equal((await keep('a', { lastTerm })).isHeld(), true);
      assert.deepEqual(news, ['a lost 7: the store granted a new term', `a gained ${start}`]);
    });
  });

  test('releases the lease when it stops, and requests it no more', async () => {
    const [a, b] = [await keep('a'), await keep('b')];
    await a.stop();
    assert.deepEqual(states(a), ['unknown']);
    await clock.moveTo(start + ttlMs / 3);
    assert.deepEqual(states(a, b), ['unknown', 'holder']);
    await b.stop();
    await clock.moveTo(start + 10 * ttlMs);
    assert.equal((await store.acquire({ lease: 'va', holder: 'c', ttlMs })).isHolder, true);
    assert.deepEqual(news.slice(0, 2), [`a gained ${start}`, `a lost ${start}: this node stopped`]);
  });

  test('does not report a loss when it stops while the store is unreachable, because it remains the last holder', async () => {
    const a = await keep('a');
    isolated.add('a');
    await a.stop();
    assert.deepEqual([a.isHeld(), news], [false, [`a gained ${start}`, 'a: lease not released: connection refused, start the server']]);
  });

  test('is not certain after a suspension that only the system clock shows', async () => {
    let suspendedMs = 0;
    const a = await keep('a', { clock: { ...clock, systemNow: () => clock.systemNow() + suspendedMs } });
    suspendedMs = 3_600_000;
    assert.deepEqual(states(a), ['unconfirmed']);
    await clock.moveTo(start + ttlMs / 3);
    assert.deepEqual(states(a), ['holder']);
  });
});
