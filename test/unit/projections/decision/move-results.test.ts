import { describe } from 'node:test';
import { afterLeaving, afterReturning, beginMove, didBetterElsewhere } from '../../../../src/projections/decision/move-results.ts';
import { minutes, now } from './members.ts';
import { itFollows } from './rows.ts';

const groupsOf = (count: number, from = 0) => Array.from({ length: count }, (_, index) => from + index);
const logOf = (percent: number, groups = groupsOf(6), visitors = groups) => ({
  shares: groups.map((group) => [group, percent]),
  visitors,
  usualPercent: 100,
});

/** Reports come every second. Returns the move when the visitors return, or after five minutes. */
function follow(own, sibling, departure = {}, earlier = undefined) {
  let move = beginMove('a', now, earlier);
  for (let at = now + 1_000; move.returnedAt < now && at <= now + minutes(5); at += 1_000) {
    const observed = { now: at, own, siblings: sibling === undefined ? [] : [{ address: 'b', ...sibling }] };
    move = afterLeaving(move, { since: now, servedPercent: 50, isInLog: true, ...departure }, observed);
  }
  return move;
}

describe('visitors who have left', () => {
  const nothing = logOf(0, groupsOf(6), []);
  const mixed = { ...logOf(0), shares: groupsOf(6).map((group) => [group, 100 * (group % 2)]) };
  const byChecks = { isInLog: false, servedPercent: 100 };
  itFollows(
    (...given) => Math.max(0, follow(...given).returnedAt - now) / 1_000 || 'never',
    [
      ['return after 6 s of errors if the outlier served them well', 7, logOf(100), nothing],
      ['return after the errors of one hold on the outlier', 11, logOf(95), nothing],
      ['return after at most 15 s of errors', 36, logOf(50), nothing],
      ['return later from a sibling that is only a little worse', 50, logOf(100), logOf(80)],
      ['stay if the difference may be chance', 'never', logOf(100), logOf(92)],
      ['stay if a few requests to the outlier may have been lucky', 'never', mixed, logOf(24)],
      ['return from a sibling that no luck explains', 36, mixed, logOf(0)],
      ['stay on a better sibling', 'never', logOf(0), logOf(50)],
      ['stay without a sibling', 'never', logOf(100), undefined],
      ['stay while only five groups have arrived', 'never', logOf(100), logOf(0, groupsOf(5), [])],
      ['stay if only strangers fail', 'never', logOf(100), logOf(0, groupsOf(20, 50), [])],
      ['count new visitors like the earlier ones', 7, logOf(100), logOf(0, groupsOf(6, 50))],
      ['are compared with the counts of the hold if the outlier has no successes', 36, undefined, logOf(0)],
      ['are compared with the checks if those have begun the hold', 8, logOf(0), nothing, byChecks],
      ['need a larger difference from the checks', 'never', logOf(100), logOf(80), byChecks],
      ['expect the ordinary rejections of the outlier', 'never', { ...logOf(100), usualPercent: 50 }, logOf(30), byChecks],
      ['or else those of the sibling', 'never', undefined, { ...logOf(30), usualPercent: 50 }, byChecks],
    ],
  );
  itFollows(
    (returns) => {
      const { staysUntil, returnedAt } = follow(logOf(100), nothing, {}, { ...beginMove('a', 0, undefined), returns });
      return (staysUntil - returnedAt) / minutes(1);
    },
    [
      ['stay for six minutes after their first return', 6, 0],
      ['stay twice as long after the next one', 12, 1],
      ['stay for at most half an hour', 30, 9],
    ],
  );
  itFollows(
    (percent) => didBetterElsewhere(follow(logOf(0), logOf(60)), percent),
    [
      ['did far better with 25 points more', true, 35],
      ['did not with less', false, 36],
    ],
  );
});

describe('visitors who have returned from 20 % of successes to 100 %', () => {
  function secondsOfStay(own) {
    let move = follow(logOf(100), logOf(20));
    for (let at = move.returnedAt + 1_000; at < move.staysUntil; at += 1_000) move = afterReturning(move, { now: at, own, siblings: [] });
    return (move.staysUntil - move.returnedAt) / 1_000;
  }
  itFollows(secondsOfStay, [
    ['stay while their server is nearer to what it was', 360, logOf(60)],
    ['may leave soon if it fails completely', 10, logOf(0)],
    ['may leave later if it is only a little nearer to the sibling', 60, logOf(50)],
    ['stay if only strangers fail', 360, logOf(0, groupsOf(20, 50), [])],
    ['stay if its log is silent', 360, undefined],
  ]);
});
