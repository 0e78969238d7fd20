/** The rows follow the two tables of `verdicts.ts`, and `docs/reference/outliers.md`. */
import { describe } from 'node:test';
import type { Member } from '../../../../src/projections/decision/members.ts';
import { type Pool, verdictsOf } from '../../../../src/projections/decision/verdicts.ts';
import { dead, flaky, holdOf, now, slow, well } from './members.ts';
import { itFollows } from './rows.ts';

/** The members whose address is a capital letter are held, with their present results. */
function verdicts(members: Member[], rest: Partial<Pool> = {}) {
  const outliers = members.filter(({ address }) => /[A-Z]/.test(address));
  return verdictsOf({
    members,
    held: new Map(outliers.map(({ address, evidence }) => [address, holdOf(address, { own: evidence })])),
    spared: new Set(),
    hasManualPrimary: false,
    isRegional: false,
    groupOf: undefined,
    hasCapacityWithout: () => true,
    ...rest,
  });
}

const out = { isWorking: false };
const us = { region: 'us' };
const regional = { isRegional: true };
const sparing = (...addresses: string[]) => ({ spared: new Set(addresses) });
const [A, B, c, d] = [flaky('A', 40), flaky('B', 20), well('c'), well('d')];

describe('an outlier', () => {
  const [heavy, withoutCapacity] = [(weight: number) => flaky('A', 40, {}, { weight }), { hasCapacityWithout: () => false }];
  const [usC, usD] = [well('c', {}, us), well('d', {}, us)];
  itFollows(
    (members: Member[], rest?: Partial<Pool>) => {
      const { ejected, staying } = verdicts(members, rest);
      return [...ejected, ...staying.map(({ address, reason }) => `${address} stays: ${reason}`)];
    },
    [
      ['is ejected beside a better server', ['A'], [A, c]],
      ['stays with a manual failback', ['A stays: manual-failback'], [A, c], { hasManualPrimary: true }],
      ['stays while it is spared', ['A stays: spared'], [A, c], sparing('A')],
      ['stays while it is spared, whatever its status', ['A stays: spared'], [flaky('A', 40, {}, out), c], sparing('A')],
      ['stays if no other server responds', ['A stays: nothing-better'], [dead('A'), dead('c')]],
      ['stays if all others are outliers too', ['A stays: nothing-better', 'B stays: nothing-better'], [A, B]],
      ['stays if all others are half as bad', ['A stays: nothing-better'], [A, flaky('c', 20)]],
      ['is ejected beside bad servers if it does not respond', ['A'], [dead('A'), flaky('c', 20)]],
      ['is ejected whatever the limits if it is out anyway', ['A'], [flaky('A', 40, {}, { ...out, weight: 900 }), c, d], withoutCapacity],
      ['is ejected with half of the weight', ['A'], [heavy(200), c, d]],
      ['stays with more than half of the weight', ['A stays: half-of-weight'], [heavy(201), c, d]],
      ['is ejected with any weight as one of two', ['A'], [heavy(900), c]],
      ['stays if a worse one has used up the half', ['A', 'B stays: half-of-weight'], [B, A, c]],
      ['is worse by its slow results too', ['A', 'B stays: half-of-weight'], [B, slow('A', 40), c]],
      ['is worse by its share, and not by its number', ['A', 'B stays: half-of-weight'], [B, flaky('A', 10, { checks: 20 }), c]],
      ['leaves the half to the next one if it stays', ['B', 'A stays: spared'], [A, B, c], sparing('A')],
      ['leaves the half to the next one if it is out anyway', ['A', 'B'], [flaky('A', 40, {}, out), B, c, d]],
      ['counts only the weight of working servers', ['A stays: half-of-weight'], [heavy(201), c, d, dead('e')]],
      ['counts failed siblings as taken out if it is slow', ['A stays: half-of-weight'], [slow('A', 40), c, dead('e')]],
      ['is ejected if it is slow, and the failed siblings fit into the half', ['A'], [slow('A', 40), c, d, dead('e')]],
      ['is not one of two if it is slow, and the other has failed', ['A stays: half-of-weight'], [slow('A', 40), flaky('c', 2, {}, out)]],
      ['does not count failed siblings if it fails', ['A'], [A, c, dead('e')]],
      ['does not count failed siblings if its clients stay in the region', ['A'], [slow('A', 40), c, dead('e')], regional],
      ['stays if the rest lacks the capacity', ['A stays: capacity'], [A, c], withoutCapacity],
      ['stays with the rest of its region', ['A stays: half-of-weight', 'B stays: half-of-weight'], [A, B, usC], regional],
      ['leaves with the rest of its region', ['A', 'B'], [A, B, usC, usD], regional],
      [
        'stays if another outlier of its region is spared',
        ['A stays: spared', 'B stays: spared'],
        [A, B, usC, usD],
        { ...regional, ...sparing('B') },
      ],
      ['leaves alone if its region has a better server', ['A', 'B stays: half-of-weight'], [A, B, c], regional],
      ['leaves alone if its clients go to all regions', ['A', 'B stays: half-of-weight'], [A, B, usC]],
      [
        'is ejected if it is out anyway, while the weight keeps the rest of its region',
        ['B', 'A stays: half-of-weight'],
        [heavy(201), flaky('B', 20, {}, out), usC, usD],
        regional,
      ],
      [
        'is ejected if it is out anyway, while the capacity keeps the rest of its region',
        ['B', 'A stays: capacity'],
        [A, flaky('B', 20, {}, out), usC],
        { ...regional, ...withoutCapacity },
      ],
      ['is compared as the worst of its region', ['A', 'B'], [A, B, flaky('c', 10, {}, us), flaky('d', 10, {}, us)], regional],
    ],
  );
});

describe('an outlier that has had only outages', () => {
  const failing = (address: string, evidence = {}) => well(address, { failingSince: 1, ...evidence });
  const heldBy = (source: object) => ({ held: new Map([['A', holdOf('A', source)]]) });
  itFollows(
    (members: Member[], rest?: Partial<Pool>) => verdicts(members, rest).staying.map(({ address, reason }) => `${address}: ${reason}`),
    [
      ['returns at the first failure of the only better server', ['A: nothing-better'], [A, failing('c')]],
      ['returns if all better servers begin to fail', ['A: nothing-better'], [A, failing('c'), failing('d')]],
      ['stays out while a better server passes', [], [A, failing('c'), d]],
      ['stays out beside a server that fails now and then', [], [A, failing('c', { isErratic: true })]],
      ['stays out if it fails in part too', [], [flaky('A', 40, { isErratic: true }), failing('c')]],
      ['stays out while it fails itself', [], [flaky('A', 40, { failingSince: 1 }), failing('c')]],
      ['stays out until it is healthy', [], [flaky('A', 40, {}, out), failing('c')]],
      ['stays out if real errors have begun its hold', [], [A, failing('c')], heldBy({ requests: {} })],
      ['stays out if its hold is that of a peer', [], [A, failing('c')], heldBy({ peer: 'ns2' })],
      [
        'stays out with an outlier of its region that fails in part',
        [],
        [A, flaky('B', 20, { isErratic: true }), well('c', { failingSince: 1 }, { ...us, weight: 200 })],
        regional,
      ],
    ],
  );
});

describe('a server', () => {
  const [a, b] = [flaky('a', 10, {}, out), flaky('b', 10, {}, out)];
  const late = (address: string) => well(address, {}, { ...out, isLateForAgent: true });
  const shedding = (address: string) => well(address, {}, { isShedding: true });
  const byRegion = { groupOf: ({ region }: Member) => region };
  const outage = { failingSince: now - 5_000 };
  const silent = (lastServedAt: number, rest: Partial<Member> = out) => flaky('a', 10, { lastServedAt, failingSince: now }, rest);
  const before = now - 5_001;
  itFollows(
    (members: Member[], rest?: Partial<Pool>) => verdicts(members, rest).kept,
    [
      ['is not kept beside one that is well', [], [a, c]],
      ['is kept while it is spared', ['a'], [a, c], sparing('a')],
      ['is not kept once it is dead, although it is spared', [], [dead('a'), c], sparing('a')],
      ['is kept if all that respond are troubled', ['a', 'b'], [a, b, dead('c')]],
      ['is kept as the only one', ['a'], [a]],
      ['is not kept if the best one is clearly better', ['b', 'c'], [flaky('a', 9), flaky('b', 1), flaky('c', 5)]],
      ['is compared with the first of the best ones', ['b', 'c'], [flaky('a', 4), flaky('b', 0), flaky('c', 0, { checks: 10 })]],
      ['is kept beside a slow one that is best, unless it mostly sends errors', ['b'], [flaky('a', 60, { errors: 60 }), slow('b', 50)]],
      ['is not kept after its ejection', ['c'], [flaky('A', 8), flaky('c', 3)]],
      ['is not kept with a manual failback', [], [a, b], { hasManualPrimary: true }],
      ['is kept if the checks of all agents time out', ['a', 'b'], [late('a'), late('b')]],
      ['is not kept against the timeouts of its agent as the only one', [], [late('a')]],
      ['is kept if all shed weight', ['a', 'b'], [shedding('a'), shedding('b')]],
      ['is kept if it sheds weight, and all others are troubled', ['c'], [a, shedding('c')]],
      ['is kept if more than half sheds weight', ['a', 'b'], [shedding('a'), shedding('b'), c]],
      ['is not kept if half sheds weight, and the rest is well', [], [shedding('a'), shedding('b'), c, d]],
      ['is kept with failover if no server works', ['a', 'b'], [a, b], byRegion],
      [
        'is kept with failover only beside a working one of its group',
        ['b', 'c'],
        [a, flaky('b', 10, {}, { ...out, ...us }), flaky('c', 10, {}, us)],
        byRegion,
      ],
      ['is not kept without a success since the outage of a sibling began', [], [silent(before), dead('b', outage)]],
      ['is kept without any success if no sibling has an outage', ['a'], [silent(0)]],
      ['is kept with a success since then', ['a'], [silent(before + 1), dead('b', outage)]],
      ['needs a success since the last of several outages', [], [silent(before), dead('b', outage), dead('c', { failingSince: 1 })]],
      ['is kept without such a success while it works', ['a'], [silent(before, {}), dead('b', outage)]],
      ['is kept without such a success while none of its checks fails', ['a'], [a, dead('b', outage)]],
      ['is kept if another one has such a success', ['a', 'b'], [silent(before), b, dead('c', outage)]],
      ['counts the outage of a sibling that is not dead yet', [], [silent(before), well('b', outage, out)]],
      ['does not count that outage after a slow result', ['a'], [silent(before), well('b', { ...outage, slow: 1 }, out)]],
      ['counts that outage once the slow sibling is dead', [], [silent(before), dead('b', { ...outage, slow: 1 })]],
    ],
  );
});
