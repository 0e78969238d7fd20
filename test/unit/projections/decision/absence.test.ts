import { describe } from 'node:test';
import { awaitAbsent, awaitDeleted } from '../../../../src/projections/decision/absence.ts';
import type { Contender, Contest, PrimaryMemory } from '../../../../src/projections/decision/contest.ts';
import { ap, contestOf, drained, eu, eu6, euB, euC, failing, memory, now, pair, unchecked, up, us, us6, usB, waitMs } from './contests.ts';
import { itFollows } from './rows.ts';

const forTakeover = (since = now) => ({ since, dueAt: since + waitMs });

describe('a name whose primary was deleted', () => {
  const inPlace = { replacesDeleted: true };
  const weightless = { ...inPlace, fullWeight: 0 };
  const decide = (contenders: Contender[], rest?: Partial<Contest>, before = memory(eu)) =>
    awaitDeleted(before, contestOf(contenders, { deleted: { address: eu, family: 'A' }, ...rest }));

  itFollows(decide, [
    ['does not wait in the other of two independent families', undefined, [up(us6)], { families: ['AAAA'] }],
    ['takes a healthy server in its place', { primary: pair(euB), wait: undefined }, [up(euB, inPlace), up(us)]],
    ['takes a drained server in its place', { primary: pair(eu), wait: undefined }, [drained(eu, inPlace), up(us)]],
    ['takes both families in its place', { primary: pair(eu, eu6), wait: undefined }, [up(eu, inPlace), up(eu6, inPlace)]],
    ['waits without a limit while no standby is healthy', { primary: pair(eu), wait: 'unlimited' }, [failing(us)]],
    ['takes no other family in its place for a standby', { primary: pair(eu, eu6), wait: 'unlimited' }, [up(eu6, inPlace)]],
    [
      'takes IPv4 in the place of an IPv6 primary',
      { primary: pair(eu, eu6), wait: undefined },
      [up(eu, inPlace), up(us), unchecked(eu6, inPlace)],
      { deleted: { address: eu6, family: 'AAAA' } },
    ],
    [
      'waits for no standby that has lost IPv4, while IPv6 works in its place',
      { primary: pair(eu, eu6), wait: 'unlimited' },
      [unchecked(eu, inPlace), failing(us), up(eu6, inPlace), up(us6)],
    ],
    ['waits for a standby that has only IPv6', { primary: pair(eu, eu6), wait: forTakeover() }, [up(eu6, inPlace), up(us6)]],
    ['waits as long as the first standby would', { primary: pair(eu), wait: forTakeover() }, [up(us), up(ap, { waitMs: 1 })]],
    ['waits for a failing server in its place', { primary: pair(euB), wait: forTakeover() }, [failing(euB, inPlace), up(us)]],
    ['ends the wait at its time', { primary: pair(eu), wait: undefined }, [up(us)], {}, memory(eu, null, pair(now - waitMs))],
  ]);

  itFollows(
    (...contenders: Contender[]) => decide(contenders).primary.A,
    [
      ['prefers the old address while it is unchecked', eu, up(euB, inPlace), unchecked(eu, inPlace)],
      ['prefers the first healthy address to the failing old one', euB, failing(eu, inPlace), up(euB, inPlace), up(euC, inPlace)],
      ['prefers the old address if none is healthy', eu, unchecked(euB, inPlace), failing(eu, inPlace)],
      ['otherwise prefers the first address with a weight', euC, failing(euB, weightless), failing(euC, inPlace), failing(us, inPlace)],
      ['otherwise takes the first address', euB, failing(euB, weightless), failing(euC, weightless)],
    ],
  );
});

const decide = (before: PrimaryMemory, contenders: Contender[], rest?: Partial<Contest>) =>
  awaitAbsent(before, contestOf(contenders, rest), contestOf(contenders, rest));
const isNew = { since: now };
const arrived = { ...isNew, isSelfRegistered: true };

describe('a name without a primary', () => {
  const ofOtherClients = { inheritance: { ofOtherClients: pair(us), lastChosen: pair(ap) } };
  const inUs = { inheritance: { region: 'us' } };
  itFollows(
    (contenders: Contender[], rest: Partial<Contest>, before = memory()) => decide(before, contenders, rest).primary,
    [
      ['inherits the primary of the other clients', pair(us), [up(eu), up(us)], ofOtherClients],
      ['inherits the last choice if its clients may not get that primary', pair(ap), [unchecked(eu)], ofOtherClients],
      ['inherits no choice while a server is healthy', pair(), [failing(eu), up(euB)], ofOtherClients],
      ['inherits nothing once one family has a primary', pair(eu), [up(eu), up(us)], ofOtherClients, memory(eu)],
      ['inherits the first server in the region of its wildcard', pair(us), [up(eu, isNew), unchecked(us), unchecked(usB)], inUs],
      ['inherits no region once a server has been healthy', pair(), [up(eu), unchecked(us)], inUs],
      [
        'inherits that region during a wait',
        pair(us, us6),
        [up(eu), unchecked(us), unchecked(us6)],
        inUs,
        memory(null, null, pair(now - 1)),
      ],
    ],
  );
});

describe('the wait for a primary that is none of the servers', () => {
  const brief = { since: now, dueAt: now + 3_000 };
  const inAp = { inheritance: { region: 'ap' } };
  const ofIpv6 = memory(null, eu6);
  itFollows(
    (before: PrimaryMemory, contenders: Contender[], rest?: Partial<Contest>) => decide(before, contenders, rest).wait,
    [
      ['does not begin while the primary is a server', undefined, memory(eu), [failing(eu), up(us, arrived)]],
      ['does not begin while its IPv6 address is a server', undefined, memory(eu, eu6), [up(euB, arrived), up(eu6)]],
      ['has no limit without a healthy server', 'unlimited', memory(eu), [failing(us)]],
      ['does not begin beside a server that was healthy before', undefined, memory(eu), [up(us, arrived), up(ap)]],
      [
        'is that of a takeover if the first standby has just registered itself',
        forTakeover(),
        memory(eu),
        [up(us, arrived), up(ap, isNew)],
      ],
      ['does not begin for a new standby of the file', undefined, memory(eu), [up(us, isNew)]],
      ['goes on if it began in IPv6', forTakeover(now - 5), memory(eu, null, pair(null, now - 5)), [up(us6, { isSelfRegistered: true })]],
      ['is that of a takeover while the inherited region has no server', forTakeover(), memory(), [up(eu, isNew)], inAp],
      ['is that of a takeover while IPv4 is not checked', forTakeover(), memory(), [unchecked(eu), failing(us), up(us6, isNew)]],
      ['does not begin for a first region without IPv4', undefined, memory(), [unchecked(us), up(eu6, isNew)]],
      ['does not begin for a drained IPv6 primary', undefined, ofIpv6, [drained(eu), up(us, arrived), drained(eu6)]],
      ['does not begin for IPv6 once IPv4 has failed', undefined, memory(), [failing(eu), up(us6, isNew)]],
      ['lasts 3 s for the first server that registers itself', brief, memory(), [up(us, arrived)]],
      ['does not begin for the first server of the file', undefined, memory(), [up(us, isNew)]],
      ['lasts 3 s for the first IPv4 server that replaces an IPv6 primary', brief, ofIpv6, [failing(eu), up(us, arrived), up(eu6)]],
      ['does not begin for an IPv6 primary whose region has no IPv4', undefined, ofIpv6, [up(us, arrived), up(eu6)]],
      ['does not begin for an IPv6 primary while IPv4 is out', undefined, ofIpv6, [failing(eu), up(eu6)]],
    ],
  );
});
