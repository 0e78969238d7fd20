/** The rules of an election, and elections among many candidates with time that the test moves. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Candidacy, type Candidate, decideCandidacy, joinElection } from '../../../../../src/cluster/leases/election.ts';
import { type LeaseKeeper, startLeaseKeeper } from '../../../../../src/cluster/leases/lease-keeper.ts';
import type { LeaseStore, Term } from '../../../../../src/cluster/leases/lease-store.ts';
import { createLocalLeases } from '../../../../../src/cluster/leases/local-leases.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const ready = (priority: number): Candidate => ({ condition: 'ready', priority });
const cordoned = (priority: number): Candidate => ({ condition: 'cordoned', priority });
const failed = (priority: number): Candidate => ({ condition: 'failed', priority });

describe('a candidate', () => {
  type Row = readonly [
    heldBy: Candidacy['heldBy'],
    isLastHolder: boolean,
    own: Candidate,
    others: readonly Candidate[] | undefined,
    expected: string,
  ];
  const rows: readonly Row[] = [
    ['other', false, ready(10), [ready(90)], 'request'],
    ['other', true, cordoned(10), undefined, 'request'],
    ['self', true, cordoned(90), [ready(10)], 'release'],
    ['none', true, cordoned(90), [ready(10)], 'release'],
    ['self', true, failed(90), [cordoned(10)], 'release'],
    ['self', true, cordoned(10), [cordoned(90), failed(90)], 'request'],
    ['self', true, cordoned(10), undefined, 'request'],
    ['self', true, ready(10), [ready(90)], 'request'],
    ['none', false, ready(90), undefined, 'wait'],
    ['none', false, ready(10), [ready(5), ready(11)], 'wait'],
    ['none', false, cordoned(90), [ready(0)], 'wait'],
    ['none', false, ready(10), [ready(10), cordoned(90)], 'request'],
    ['none', false, cordoned(10), [], 'request'],
  ];
  for (const [heldBy, isLastHolder, own, others, expected] of rows) {
    const text = `${own.condition} ${own.priority}`;
    test(`${text} ${isLastHolder ? 'with' : 'without'} the last term, lease held by ${heldBy}: ${expected}`, () => {
      assert.equal(decideCandidacy({ heldBy, isLastHolder, own, others }), expected);
    });
  }
});

describe('an election', () => {
  const [start, ttlMs] = [1_000_000, 15_000];

  async function elect(candidates: readonly Candidate[], isStoreDown = false) {
    const clock = virtualClock(start);
    const local = createLocalLeases(machine, clock);
    const isolated = new Set<number>(isStoreDown ? candidates.keys() : []);
    const now = [...candidates];
    const leaders = new Set<number>();
    const changes: string[] = [];
    const holderOf = (index: number) => `node ${index}`;

    async function join(index: number, lastTerm?: Term): Promise<LeaseKeeper> {
      const connect =
        <A extends readonly unknown[], R>(send: (...values: A) => Promise<R>) =>
        async (...values: A) => {
          if (isolated.has(index)) throw new Error('unreachable');
          return await send(...values);
        };
      const store: LeaseStore = { ...local, acquire: connect(local.acquire), release: connect(local.release), list: connect(local.list) };
      const election = joinElection({ store, candidate: () => now[index]!, lastTerm, onOther: () => void leaders.delete(index), clock });
      return await startLeaseKeeper({
        store: election,
        lease: 'lb-leader',
        holder: holderOf(index),
        ttlMs,
        clock,
        ...(lastTerm && { lastTerm }),
        // Different for each node, and always the same.
        random: () => ((index * 7) % 20) / 20,
        logger: { info() {}, warn() {} },
        onGained() {
          leaders.add(index);
          changes.push(`${index} gained`);
        },
        onLost: () => void changes.push(`${index} lost`),
      });
    }
    const keepers = await Promise.all(candidates.map((_, index) => join(index)));
    return {
      keepers,
      isolated,
      now,
      leaders,
      changes,
      join,
      wait: (share: number) => clock.moveTo(clock.now() + ttlMs * share),
      /** Those that certainly hold the lease. */
      held: () => keepers.flatMap((keeper, index) => (keeper.isHeld() ? [index] : [])),
    };
  }

  for (const [name, candidates, expected] of [
    ['one candidate', [ready(0)], 0],
    ['two candidates', [ready(10), ready(20)], 1],
    ['three candidates', [ready(10), ready(100), ready(20)], 1],
    // Its priorities are from 0 to 97.
    ['twenty candidates', Array.from({ length: 20 }, (_, index) => ready((index * 37) % 101)), 19],
    ['one that is not cordoned', [cordoned(90), ready(1), cordoned(100)], 1],
    ['only cordoned candidates', [cordoned(20), cordoned(90), cordoned(30)], 1],
  ] as const) {
    test(`among ${name} selects the highest priority within one time to live`, async () => {
      const election = await elect(candidates);
      await election.wait(1);
      assert.deepEqual(election.held(), [expected]);
      await election.wait(20);
      assert.equal(election.changes.length, 1);
    });
  }

  test('among equal priorities has one leader, and keeps it', async () => {
    const election = await elect(Array.from({ length: 5 }, () => ready(50)));
    await election.wait(20);
    assert.deepEqual([election.held().length, election.changes.length], [1, 1]);
  });

  test('replaces a failed leader by the next priority, and does not replace that one when the first returns', async () => {
    const election = await elect([ready(10), ready(90), ready(60)]);
    await election.wait(2);
    election.isolated.add(1);
    await election.wait(1.1);
    assert.deepEqual(election.held(), [2]);
    assert(election.leaders.has(1), 'keeps its ports while it cannot know of another leader');
    election.isolated.delete(1);
    await election.wait(0.4);
    assert.deepEqual([...election.leaders], [2]);
    await election.wait(20);
    assert.deepEqual([election.held(), election.changes], [[2], ['1 gained', '2 gained', '1 lost']]);
  });

  test('replaces a leader and its successor that failed together', async () => {
    const election = await elect([ready(10), ready(90), ready(60)]);
    await election.wait(2);
    election.isolated.add(1).add(2);
    await election.wait(1.5);
    assert.deepEqual(election.held(), [0]);
  });

  test('follows an orderly stop within a third of the time to live', async () => {
    const election = await elect([ready(10), ready(90), ready(60)]);
    await election.wait(2);
    await election.keepers[1]!.stop();
    await election.wait(0.34);
    assert.deepEqual(election.held(), [2]);
  });

  for (const condition of ['cordoned', 'failed'] as const) {
    test(`replaces a leader that is ${condition}, which goes on until then`, async () => {
      const election = await elect([ready(10), ready(90)]);
      await election.wait(2);
      election.now[1] = { condition, priority: 90 };
      for (let step = 0; step < 70; step += 1) {
        await election.wait(0.01);
        assert(election.leaders.size > 0);
      }
      assert.deepEqual([election.held(), [...election.leaders]], [[0], [0]]);
    });
  }

  test('keeps a cordoned leader without interruption if there is no other candidate, or only cordoned ones', async () => {
    for (const others of [[], [cordoned(100), cordoned(100)]]) {
      const election = await elect([ready(50), ...others]);
      await election.wait(2);
      election.now[0] = cordoned(50);
      await election.wait(20);
      assert.deepEqual([election.held(), election.changes], [[0], ['0 gained']]);
    }
  });

  test('has no leader without the store, and one soon after it works', async () => {
    const election = await elect([ready(10), ready(90)], true);
    await election.wait(10);
    assert.equal(election.leaders.size, 0);
    election.isolated.clear();
    await election.wait(1.1);
    assert.deepEqual(election.held(), [1]);
  });

  test('keeps the leader over a long failure of the store, although others have a higher priority', async () => {
    const election = await elect([ready(90)]);
    await election.wait(1);
    election.now.push(ready(100), ready(100));
    election.keepers.push(await election.join(1), await election.join(2));
    for (let round = 0; round < 20; round += 1) {
      for (const index of election.now.keys()) election.isolated.add(index);
      await election.wait(3 + round / 20);
      assert.deepEqual([election.held(), [...election.leaders]], [[], [0]]);
      election.isolated.clear();
      await election.wait(1);
      assert.deepEqual(election.held(), [0]);
    }
    assert.deepEqual(election.changes, ['0 gained']);
  });
});
