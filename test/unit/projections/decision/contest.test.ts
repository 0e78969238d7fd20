import { describe } from 'node:test';
import {
  type Contender,
  type Contest,
  eligibleIn,
  isAwaited,
  isTakenOut,
  primaryAt,
  sharesRegion,
} from '../../../../src/projections/decision/contest.ts';
import {
  absent,
  ap,
  contestOf,
  disabled,
  drained,
  eu,
  failing,
  none,
  noReports,
  now,
  server,
  serving,
  unchecked,
  unready,
  up,
  us,
  waitMs,
} from './contests.ts';
import { itFollows } from './rows.ts';

describe('the role', () => {
  itFollows(
    (address: string | null) => primaryAt(address, contestOf([failing(eu), up(us)])),
    [
      ['is open without an address', none, null],
      ['is served by one of the servers', serving(eu), eu],
      ['is kept for an absent address', absent(ap), ap],
    ],
  );
});

describe('an address', () => {
  itFollows(isTakenOut, [
    ['is not taken out by a failure', false, failing(eu)],
    ['is taken out by a drain', true, drained(eu)],
    ['is taken out by a drain of one of its ports', true, up(eu, { servers: [...drained(eu).servers, ...up(eu).servers] })],
    ['is taken out by an override', true, server(eu, { administrative: 'down' })],
    ['is taken out by weight 0', true, disabled(eu)],
    ['is not taken out while its agent drains it', false, server(eu, { administrative: 'self-drained', isDisabled: true })],
    ['is not taken out while it is unready', false, server(eu, { isReady: false, isDisabled: true })],
  ]);
  itFollows(sharesRegion, [
    ['shares a region by any of its regions', true, up(eu, { regions: ['eu', 'us'] }), up(us)],
    ['shares no region with a server elsewhere', false, up(eu), up(us)],
  ]);
});

describe('the servers that may take over', () => {
  const answered = { answers: true };
  const empty = server(us, { operational: 'failing', reports: { ...noReports, responds: 'empty' } }, answered);
  itFollows(
    (contenders: Contender[], rest?: Partial<Contest>) => eligibleIn(contestOf(contenders, rest)).map(({ address }) => address),
    [
      ['are the healthy ones', [us], [unready(eu, answered), up(us)]],
      ['are otherwise the unready ones that are answered', [eu], [unready(eu, answered), unready(us)]],
      ['are otherwise those that fail only with a new 404', [us], [failing(eu), empty]],
      ['include no other fallback', [], [drained(eu, answered)]],
      ['include no fallback with a delayed failback', [], [unready(eu, answered)], { failback: waitMs }],
    ],
  );
});

describe('a possible primary', () => {
  const newcomer = unchecked(eu, { hasOnlyFailed: true, registeredAt: now });
  const older = { since: now - 3_001 };
  itFollows(
    (contender: Contender, others: Contender[]) => isAwaited(contender, others),
    [
      ['is not awaited once it has failed', false, failing(eu), []],
      ['is awaited until its first check', true, unchecked(eu, { registeredAt: now }), [up(us)]],
      ['is not awaited if it was added to a working name, and has only failed', false, newcomer, [up(us, older), failing(ap)]],
      ['is awaited if it arrived within 3 s of the first healthy server', true, newcomer, [up(us, { since: now - 3_000 })]],
      ['is awaited if no older server works', true, newcomer, [failing(us, older)]],
    ],
  );
});
