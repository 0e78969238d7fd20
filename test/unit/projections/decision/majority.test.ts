import { isDecided, outcomeOf } from '../../../../src/projections/decision/majority.ts';
import { itFollows } from './rows.ts';

itFollows(outcomeOf, [
  ['fails a server without any vote', 'fails', { works: 0, fails: 0 }],
  ['fails a server if most votes are against it', 'fails', { works: 1, fails: 2 }],
  ['reports a tie', 'tie', { works: 1, fails: 1 }],
  ['keeps a server if most votes are for it', 'works', { works: 2, fails: 1 }],
]);

itFollows(isDecided, [
  ['is decided when no vote is missing', true, { works: 1, fails: 1 }, 0],
  ['is open while a missing vote can break a tie', false, { works: 1, fails: 1 }, 1],
  ['is open while a missing vote for the server can make a tie', false, { works: 0, fails: 1 }, 1],
  ['is open while a missing vote against the server can make a tie', false, { works: 2, fails: 1 }, 1],
  ['is decided when the lead exceeds the missing votes', true, { works: 0, fails: 2 }, 1],
]);
