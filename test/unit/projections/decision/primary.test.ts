/** `test/property/primary-histories.test.ts` enumerates longer histories. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Contender, Contest, PrimaryMemory } from '../../../../src/projections/decision/contest.ts';
import { next } from '../../../../src/projections/decision/primary.ts';
import {
  absent,
  ap,
  contestOf,
  drained,
  eu,
  eu6,
  euB,
  euC,
  failing,
  memory,
  now,
  pair,
  serving,
  up,
  us,
  us6,
  waiting,
} from './contests.ts';
import { setups } from './histories.ts';
import { judgeHistories } from './primary-invariants.ts';
import { itFollows } from './rows.ts';

it('keeps the invariants of the primary in every history of up to three events', () =>
  assert.deepEqual(judgeHistories(setups, 3).broken, {}));

describe('a manual primary', () => {
  const added = { isSelfRegistered: true };
  const deleted = { deleted: { address: eu, family: 'A' } } as const;
  const afterDrain = (...contenders: Contender[]) => [memory(ap), [...contenders, drained(ap)]] as const;
  itFollows(
    (before: PrimaryMemory, contenders: Contender[], rest?: Partial<Contest>) => next(before, contestOf(contenders, rest)).primaries.A,
    [
      ['keeps the role while it is absent, and no standby is healthy', absent(eu), memory(eu), [failing(us)]],
      ['passes to the servers of agents in the order of their addresses', serving(eu), ...afterDrain(up(euB, added), up(eu, added))],
      ['passes to a server of the file before one of an agent', serving(euB), ...afterDrain(up(eu, added), up(euB))],
      ['passes to the servers of the file in their order', serving(euC), ...afterDrain(up(euC), up(euB), up(eu, added))],
      ['passes to an earlier region first', serving(eu), ...afterDrain(up(eu, added), up(us))],
      [
        'is awaited after its deletion as long as the first IPv4 standby needs',
        waiting(eu, now, now + 7),
        memory(eu),
        [up(ap, { waitMs: 7 }), up(us6)],
        deleted,
      ],
      [
        'is awaited as long as the standby in the first region needs, with servers of agents',
        waiting(eu, now, now + 7),
        memory(eu),
        [up(ap), up(us6, { ...added, waitMs: 7 })],
        deleted,
      ],
      ['is the answered server of a name that has just become manual', serving(euB), memory(), [up(euB, added), up(eu, added)]],
      [
        'is the first by address after the wait for agents',
        serving(eu),
        memory(null, null, pair(now - 3_000)),
        [up(euB, added), up(eu, added)],
      ],
    ],
  );
});

it('prefers a server of the file to one of an agent with the lowest address', () => {
  const contest = contestOf([drained(ap), up('::1', { regions: ['eu'], isSelfRegistered: true }), up(eu6)]);
  assert.deepEqual(next(memory(ap), contest).primaries.AAAA, serving(eu6));
});
