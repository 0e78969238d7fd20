/** The behaviour of every store of leases, with the real servers. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { LeaseStore } from '../../../src/cluster/leases/lease-store.ts';
import { until } from '../../support/until.ts';
import { places } from './store-servers.ts';

const [shortMs, longMs] = [1_000, 60_000];

for (const [name, skip, openPlace] of places) {
  describe(`leases ${name}`, { skip, timeout: 120_000 }, () => {
    let close: () => Promise<unknown>;
    /** One for each node. */
    let stores: readonly LeaseStore[];
    let count = 0;
    before(async () => {
      const place = await openPlace();
      stores = Array.from({ length: 3 }, place.open);
      close = async () => {
        await Promise.all(stores.map((store) => store.close()));
        await place.remove();
      };
    });
    after(() => close());

    /** A new lease, which the nodes a, b and c request. */
    function makeLease(lease = `lease ${(count += 1)}`) {
      const request = (node: 0 | 1 | 2, ttlMs = longMs) => stores[node]!.acquire({ lease, holder: 'abc'.charAt(node), ttlMs });
      return { lease, request };
    }

    test('grants a free lease, and extends it for its holder', async () => {
      const { lease, request } = makeLease();
      const first = await request(0);
      assert(first.isHolder && first.remainingMs === longMs);
      assert.deepEqual([first.term.lease, first.term.holder], [lease, 'a']);
      assert(Number.isSafeInteger(first.term.token));
      assert(Math.abs(first.term.beganAt - Date.now()) < 10_000);
      const { storeNow = Date.now(), ...extended } = await request(0);
      assert(Math.abs(storeNow - Date.now()) < 10_000);
      assert.deepEqual(extended, { isHolder: true, term: first.term, remainingMs: longMs });
    });

    test('rejects another node and names the holder', async () => {
      const { request } = makeLease();
      const { term } = await request(0);
      const answer = await request(1);
      assert.deepEqual([answer.isHolder, answer.term], [false, term]);
      assert(answer.remainingMs > longMs / 2 && answer.remainingMs <= longMs);
    });

    test('extends an expired lease for its last holder', async () => {
      const { request } = makeLease();
      const { term } = await request(0, shortMs);
      await until('it has expired', async () => !(await stores[0]!.writeNote(term, 'held')));
      assert.deepEqual((await request(0)).term, term);
      assert.equal((await request(1)).isHolder, false);
    });

    test('grants an expired lease to another node, with a higher token and not before it expired', async () => {
      const { request } = makeLease();
      const from = performance.now();
      const { term } = await request(0, shortMs);
      const next = await until('another node is the holder', async () => {
        const answer = await request(1);
        return answer.isHolder ? answer.term : undefined;
      });
      // The clock of a node may be faster than the monotonic one by 1%.
      assert(performance.now() - from > shortMs * 0.98);
      assert(next.token > term.token && next.beganAt > term.beganAt);
      assert.deepEqual([(await request(0)).term, (await request(0)).isHolder], [next, false]);
    });

    test('grants a released lease at once, also to the same node with a new token', async () => {
      const { request } = makeLease();
      const { term: first } = await request(0);
      await stores[0]!.release(first);
      const { term: second } = await request(0);
      await stores[0]!.release(second);
      const { isHolder, term: third } = await request(1);
      assert(isHolder && third.token > second.token && second.token > first.token);
    });

    test('ignores a release and a note of an old holder', async () => {
      const { lease, request } = makeLease();
      assert.equal(await stores[0]!.readNote(lease), undefined);
      const { term: old } = await request(0);
      assert.equal(await stores[0]!.writeNote(old, 'Grüße von a'), true);
      await stores[0]!.release(old);
      assert.equal(await stores[0]!.writeNote(old, 'after the release'), false);
      const { term } = await request(1);
      await stores[0]!.release(old);
      assert.equal(await stores[0]!.writeNote(old, 'too late'), false);
      assert.equal(await stores[2]!.readNote(lease), 'Grüße von a');
      assert.equal(await stores[1]!.writeNote(term, ''), true);
      assert.equal(await stores[2]!.readNote(lease), '');
      assert.deepEqual((await request(2)).term, term);
    });

    test('lists held leases by the beginning of their names', async () => {
      const names = ['listed', 'listed/ü', 'listed%', 'listed/expired', 'listed/released', 'list_d', 'other'];
      const [held, below, percent, expired, released] = await Promise.all(
        names.map((name, index) => makeLease(name).request(index % 2 === 0 ? 0 : 1, name.endsWith('expired') ? shortMs : longMs)),
      );
      await stores[0]!.release(released!.term);
      await until('it has expired', async () => !(await stores[0]!.writeNote(expired!.term, 'held')));
      const list = async (prefix: string) => (await stores[2]!.list(prefix)).toSorted((a, b) => a.token - b.token || a.beganAt - b.beganAt);
      const terms = [held, below, percent].map((answer) => answer!.term);
      assert.deepEqual(new Set(await list('listed')), new Set(terms));
      assert.deepEqual(await list('listed/'), [below!.term]);
      assert.deepEqual(await list('nothing'), []);
    });

    test('has one holder for each of 100 leases that three nodes request at once', async () => {
      const nodes = [0, 1, 2] as const;
      const leases = Array.from({ length: 100 }, (_, index) => makeLease(`one of many/${index} ${'ü'.repeat(index)}`));
      const answers = await Promise.all(leases.map(({ request }) => Promise.all(nodes.map((node) => request(node)))));
      for (const [index, ofLease] of answers.entries()) {
        assert.equal(ofLease.filter(({ isHolder }) => isHolder).length, 1, leases[index]!.lease);
        assert.equal(new Set(ofLease.map(({ term }) => `${term.holder} ${term.token}`)).size, 1);
      }
    });
  });
}
