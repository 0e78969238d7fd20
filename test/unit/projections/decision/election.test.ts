import { describe } from 'node:test';
import type { Contender, Contest, PrimaryMemory } from '../../../../src/projections/decision/contest.ts';
import { elect } from '../../../../src/projections/decision/election.ts';
import {
  absent,
  ap,
  ap6,
  contestOf,
  drained,
  eu,
  eu6,
  euB,
  euC,
  failing,
  memory,
  none,
  now,
  pair,
  serving,
  unchecked,
  unready,
  up,
  us,
  us6,
  usB,
  waiting,
  waitMs,
} from './contests.ts';
import { itFollows } from './rows.ts';

const delayMs = 300_000;
const delayed = { failback: delayMs };
const elected = (before: PrimaryMemory, contenders: Contender[], rest?: Partial<Contest>) => elect(before, contestOf(contenders, rest));
const inIpv4 = (...given: Parameters<typeof elected>) => elected(...given).A;
const waitedFor = (address: string | null) => memory(address, null, pair(now - waitMs));

describe('the primary of one family', () => {
  const afterUnresolved = up(us, { followsUnresolved: true });
  const certain = { failure: { isCertain: true } };
  const belowShare = { ...certain, leftAtShare: 0.25 };
  const mayReachShare = { ...belowShare, mayReachShare: true };
  itFollows(inIpv4, [
    ['stays while it is healthy', serving(us), memory(us), [up(eu), up(us)]],
    [
      'passes at once to the first healthy server of its region',
      serving(us),
      memory(ap),
      [up(eu), up(us), up(usB), failing(ap, { regions: ['us'] })],
      { isBetweenRegions: true },
    ],
    ['does not prefer its region by default', serving(eu), memory(us), [up(eu), drained(us), up(usB)]],
    [
      'does not pass to a later server that has been healthy for longer',
      serving(eu),
      memory(eu),
      [up(eu, { since: now }), up(us)],
      delayed,
    ],
    ['stays while no server is healthy', serving(us), memory(us), [failing(eu), failing(us)]],
    ['is not selected while an earlier server has no address', none, memory(), [afterUnresolved], delayed],
    ['waits for that address with a manual failback', waiting(null), memory(), [afterUnresolved]],
    ['is the first healthy server after that wait', serving(us), waitedFor(null), [afterUnresolved]],
    ['is replaced although an earlier server has no address', serving(us), memory(eu), [drained(eu), afterUnresolved], delayed],
    ['waits while its region lacks checks', waiting(eu), memory(eu), [up(eu, mayReachShare), up(us)]],
    ['waits at first while an earlier region lacks checks', waiting(null), memory(), [up(eu, mayReachShare), up(us)]],
    ['is replaced at once if its region is checked and below its share', serving(us), memory(eu), [up(eu, belowShare), up(us)]],
    [
      'is replaced at once if it is drained, although its region lacks checks',
      serving(us),
      memory(eu),
      [drained(eu, mayReachShare), up(us)],
    ],
    ['is at first the first healthy server', serving(us), memory(), [failing(eu), up(us), up(ap)]],
    [
      'waits at first as long as the first unchecked server needs',
      waiting(null, now, now + 7),
      memory(),
      [unchecked(eu, { waitMs: 7 }), unchecked(us), up(ap)],
    ],
    ['is replaced at once after a certain failure', serving(us), memory(eu), [failing(eu, certain), up(us)]],
    ['waits after any other failure', waiting(eu), memory(eu), [failing(eu), up(us)]],
    ['is replaced after that wait', serving(us), waitedFor(eu), [failing(eu), up(us)]],
    [
      'waits beyond that time for the votes of peers',
      waiting(eu, now - waitMs, null),
      waitedFor(eu),
      [failing(eu, { failure: { awaitsVotes: true } }), up(us)],
    ],
  ]);
});

describe('a delayed failback', () => {
  const healthyFor = (address: string, ms: number) => up(address, { since: now - ms });
  const arrived = (ms: number, isSelfRegistered = true) => up(eu, { since: now - 10_000 + ms, isSelfRegistered });
  const dueFor = (ms: number) => serving(ap, now - 10_000 + ms + delayMs);
  itFollows(
    (earlier: Contender[], rest?: Partial<Contest>) =>
      inIpv4(memory(ap), [...earlier, up(ap, { registeredAt: now - 10_000 })], { ...delayed, ...rest }),
    [
      ['is not due without a healthy earlier server', serving(ap), [failing(eu)]],
      ['selects the first server that was healthy long enough', serving(eu), [healthyFor(eu, delayMs), up(us)]],
      ['is due when the earliest server is', serving(ap, now + 1), [healthyFor(eu, 5), healthyFor(us, delayMs - 1)]],
      ['remains due for a server before the new primary', serving(us, now + 1), [healthyFor(eu, delayMs - 1), up(us)]],
      ['selects a server at once that registered itself within 3 s of the primary', serving(eu), [arrived(3_000)]],
      ['waits for a server that arrived later', dueFor(3_001), [arrived(3_001)]],
      ['waits for a server that arrived earlier', dueFor(-3_001), [arrived(-3_001)]],
      ['waits for a server of the file', dueFor(0), [arrived(0, false)]],
      ['is stopped by a freeze that began during the delay', serving(ap), [healthyFor(eu, delayMs)], { frozenAt: now - delayMs }],
      ['runs for a server that recovered during the freeze', serving(eu), [healthyFor(eu, delayMs)], { frozenAt: now - delayMs - 1 }],
      ['happens if the delay was over when the freeze began', serving(eu), [healthyFor(eu, delayMs)], { frozenAt: now }],
    ],
  );
});

describe('the two families', () => {
  const onlyIpv6 = [up(us), up(eu6)];
  itFollows(elected, [
    ['follow IPv4', pair(serving(us), serving(us6)), memory(), [failing(eu), up(us), up(eu6), up(us6)]],
    [
      'follow IPv4 if one region of the IPv6 address has IPv4',
      pair(serving(us), none),
      memory(),
      [failing(eu), up(us), up(eu6, { regions: ['eu', 'ap'] })],
    ],
    ['follow IPv6 in a region without IPv4', pair(none, serving(eu6)), memory(), onlyIpv6],
    ['follow IPv6 while IPv4 has failed everywhere', pair(none, serving(us6)), memory(), [failing(eu), failing(us), failing(eu6), up(us6)]],
    [
      'follow an unready cluster in IPv4 if nothing is healthy',
      pair(serving(us), none),
      memory(),
      [failing(eu), unready(us, { answers: true }), failing(eu6)],
    ],
    [
      'add the first IPv4 address in the region of an IPv6 primary',
      pair(serving(eu), serving(eu6)),
      memory(null, eu6),
      [up(eu), up(euB), up(eu6)],
    ],
    ['follow the IPv4 primary if their primaries are in different regions', pair(serving(eu), none), memory(eu, ap6), [up(eu), up(ap6)]],
    [
      'stay in their region while IPv4 is out everywhere',
      pair(serving(eu), serving(eu6)),
      memory(eu, eu6),
      [failing(eu), failing(us), up(eu6), up(us6)],
    ],
    [
      'wait for a primary without IPv6 while IPv4 is out everywhere',
      pair(waiting(eu), none),
      memory(eu),
      [failing(eu), failing(us), up(us6)],
    ],
    ['wait at first for an IPv4 address without a check', pair(waiting(null), none), memory(), [unchecked(eu), failing(us), up(us6)]],
    [
      'continue the wait in the family of the primary',
      pair(waiting(us, now - 5), none),
      memory(us, null, pair(now - 5)),
      [failing(us), up(eu6)],
    ],
    [
      'continue the first wait in the family of the first region',
      pair(none, waiting(null, now - 5)),
      memory(null, null, pair(null, now - 5)),
      [up(us), unchecked(eu6)],
    ],
    [
      'continue the first wait in IPv6 if all IPv4 addresses have failed',
      pair(none, waiting(null, now - 5)),
      memory(null, null, pair(null, now - 5)),
      [failing(eu), failing(us), failing(ap), unchecked(us6), up(ap6)],
    ],
    [
      'forget an IPv4 primary that is a server of another region',
      pair(none, serving(eu6)),
      memory(us, eu6),
      [failing(eu), failing(us), up(eu6), failing(us6)],
    ],
    [
      'replace an absent IPv4 primary by a server that may take over',
      pair(serving(euB), serving(eu6)),
      memory(eu, eu6),
      [unready(euB, { answers: true }), up(eu6)],
    ],
    [
      'keep an absent IPv4 primary while its successor waits',
      pair(waiting(eu), serving(eu6)),
      memory(eu, eu6),
      [unchecked(euB), unready(euC, { answers: true }), up(eu6)],
    ],
    ['keep an absent IPv4 primary while IPv6 keeps its region', pair(absent(eu), serving(eu6)), memory(eu, eu6), onlyIpv6],
    ['forget that address when IPv6 moves', pair(none, serving(ap6)), memory(eu, eu6), [drained(eu6), up(ap6)]],
    ['forget that address with a delayed failback', pair(none, serving(eu6)), memory(eu, eu6), onlyIpv6, delayed],
  ]);
});
