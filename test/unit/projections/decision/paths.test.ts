/** What a failed check proves: the rows of the table of `paths.ts`. */
import { describe } from 'node:test';
import {
  balancerResultOf,
  confirmsFailure,
  isAnyPassing,
  isFaultOfServer,
  linkedResultOf,
  provenAddresses,
} from '../../../../src/projections/decision/paths.ts';
import { eu, eu6, eu6B, euB, us } from './contests.ts';
import { itFollows } from './rows.ts';

const silent = { gotReply: false, reachesOther: false };

describe('an own failure', () => {
  itFollows(isFaultOfServer, [
    ['is a vote after a reply', true, { ...silent, gotReply: true }],
    ['is a vote beside a server that is reached', true, { ...silent, reachesOther: true }],
    ['is no vote if nothing is reached', false, silent],
  ]);
  itFollows(confirmsFailure, [
    ['is confirmed by a reply', true, { ...silent, gotReply: true }, true, 2],
    ['is not confirmed without a route', false, { ...silent, reachesOther: true }, false, 1],
    ['is confirmed if no other service has the family', true, silent, true, 1],
    ['is not confirmed if all services of the family fail together', false, silent, true, 2],
  ]);
});

const aged = (result: string) => (address: string, statusAgeMs: number, checkAgeMs: number) => ({
  address,
  result,
  statusAgeMs,
  checkAgeMs,
});
const [passing, failing, undecided] = ['passing', 'failing', 'undecided'].map(aged);

describe('the results of a peer', () => {
  itFollows(isAnyPassing, [
    ['count if one server of the name passes', true, [failing(eu, 0, 0), passing(us, 0, 0)]],
    ['do not count if none passes', false, [failing(eu, 0, 0), undecided(us, 0, 0)]],
  ]);
  const works = passing(us, 100, 10);
  const onlyWorks = { passing: [us], failing: [] };
  const proven = { passing: [us], failing: [eu] };
  itFollows(
    (...results) => provenAddresses(results),
    [
      ['prove a failure between successes', proven, works, failing(eu, 11, 99)],
      ['prove no failure that began with the newest success', onlyWorks, works, failing(eu, 10, 5)],
      ['prove no failure whose check is as old as the successes', onlyWorks, works, failing(eu, 200, 100)],
      ['prove nothing about an undecided server', onlyWorks, works, undecided(eu, 50, 20)],
      ['prove no failure without a success', { passing: [], failing: [] }, failing(eu, 50, 20)],
      ['prove no failure in the other family', onlyWorks, works, failing(eu6, 50, 20)],
      ['prove the failure of an address by one port', proven, works, passing(eu, 100, 10), failing(eu, 50, 20)],
      [
        'use the oldest and the newest of all successes',
        { passing: [us, euB], failing: [eu] },
        passing(us, 100, 60),
        passing(euB, 15, 10),
        failing(eu, 50, 20),
      ],
      ['judge each family', { passing: [us, eu6B], failing: [eu6] }, works, passing(eu6B, 100, 10), failing(eu6, 50, 20)],
    ],
  );
});

describe('a load balancer', () => {
  const sight = { since: 10, newestAt: 100 };
  const [passes, fails, isUndecided] = ['passing', 'failing', 'undecided'].map((result) => ({ result, since: 50 }));
  itFollows(balancerResultOf, [
    ['passes if one server there does', 'passing', [fails, passes], 60, undefined],
    ['fails if all servers fail between successes', 'failing', [fails, fails], 60, sight],
    ['is undecided for a peer without successes', 'undecided', [fails], 60, undefined],
    ['is undecided while one server is', 'undecided', [fails, isUndecided], 60, sight],
    ['is undecided if the successes began with its check', 'undecided', [fails], 10, sight],
    ['is undecided if the successes ended with its failure', 'undecided', [fails], 60, { ...sight, newestAt: 50 }],
  ]);
  itFollows(linkedResultOf, [
    ['fails by a check that began after the peer reached this node', 'failing', failing(eu, 0, 500), 1_501],
    ['is undecided by a check that may be older', 'undecided', failing(eu, 0, 500), 1_500],
    ['passes whatever the link is', 'passing', passing(eu, 0, 500), 0],
  ]);
});
