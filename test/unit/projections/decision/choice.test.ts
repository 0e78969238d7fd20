import { describe } from 'node:test';
import { applyChoice } from '../../../../src/projections/decision/choice.ts';
import type { Contender, Contest } from '../../../../src/projections/decision/contest.ts';
import { ap, contestOf, drained, eu, eu6, failing, memory, now, pair, unchecked, up, us, us6, waitMs } from './contests.ts';
import { itFollows } from './rows.ts';

describe('the choice of a primary', () => {
  const before = memory(us);
  const ends = (since: number | null = null) => ({ memory: memory(eu, null, pair(since)), endsChoice: true });
  const appliesAndWaits = { memory: memory(eu), endsChoice: false };
  const onlyWaits = { memory: before, endsChoice: false };
  const recovered = (address: string, agoMs: number) => up(address, { since: now - agoMs });
  itFollows(
    (contenders: Contender[], rest?: Partial<Contest>) => applyChoice(before, contestOf(contenders, rest), pair(eu)),
    [
      [
        'ends without an effect on the other of two independent families',
        { memory: before, endsChoice: true },
        [up(us6)],
        { families: ['AAAA'] },
      ],
      ['ends at a healthy server', ends(), [up(eu), up(us)]],
      ['ends at a server that an operator has taken out', ends(), [drained(eu), up(us)]],
      ['ends at a failing server, with a wait since the first recovery', ends(now - 9), [failing(eu), recovered(us, 5), recovered(ap, 9)]],
      ['waits for a failing server if that wait would be over', onlyWaits, [failing(eu), recovered(us, waitMs)]],
      [
        'waits for a failing server if the standby would take over at once',
        onlyWaits,
        [failing(eu, { failure: { isCertain: true } }), recovered(us, 5)],
      ],
      ['waits for a failing server with a delayed failback', onlyWaits, [failing(eu), recovered(us, 5)], { failback: waitMs }],
      ['waits for an unchecked server', onlyWaits, [unchecked(eu), recovered(us, 5)]],
      ['applies to an unchecked server that is answered', appliesAndWaits, [unchecked(eu, { answers: true }), up(us6)]],
      ['applies to a failing server if none is healthy', appliesAndWaits, [failing(eu), failing(us)]],
      ['waits for a region below its minimum share', onlyWaits, [up(eu, { leftAtShare: 0.25 }), up(us)]],
      ['applies to an absent server if all others have failed', appliesAndWaits, [failing(us)]],
      ['waits for an absent server while another is unchecked', onlyWaits, [failing(us), unchecked(ap)]],
    ],
  );
});

describe('the choice of a primary whose IPv4 address was removed', () => {
  const before = memory(null, us6);
  const waitsWith = (primaries: typeof before) => ({ memory: primaries, endsChoice: false });
  itFollows(
    (contenders: Contender[]) => applyChoice(before, contestOf(contenders), pair(eu, eu6)),
    [
      ['applies to its IPv6 address', waitsWith(memory(eu, eu6)), [up(eu6), up(us6)]],
      ['waits while that address fails', waitsWith(before), [failing(eu6), up(us6)]],
    ],
  );
});
