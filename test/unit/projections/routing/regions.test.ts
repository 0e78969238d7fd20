/** The stages that select regions, one row for each row of their tables. Expected: the percent of the clients of each address. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answerForRegion } from '../../../../src/projections/answers/client-answers.ts';
import { variantForClient } from '../../../../src/projections/routing/rendezvous-hashing.ts';
import { routed, sharesOf } from '../../../support/routing.ts';

function received(candidates, { client, ...settings }) {
  const route = routed(candidates, settings);
  const textOf = (family) =>
    [...sharesOf(answerForRegion(route(family), client).answerSet)]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([address, share]) => (share > 0.9999 ? address : `${address}:${Math.round(1_000 * share) / 10}`))
      .join(' ');
  return /[A-Z]/.test(candidates) ? `${textOf('A')} | ${textOf('AAAA')}` : textOf('A');
}

const check = (rows) => {
  for (const [what, candidates, settings, expected] of rows) it(what, () => assert.equal(received(candidates, settings), expected));
};
const uses = (algorithm) => (settings) => ({ routing_algorithm: algorithm, ...settings });
const [weighted, latency, standby] = ['weighted', 'latency', 'failover'].map(uses);
const geo = (settings) => ({ routing_algorithm: 'geolocation', client: 'eu', nearest: { eu: ['us', 'ap'] }, ...settings });
const failover = (settings) => standby({ failover_between: 'regions', ...settings });

describe('address families', () => {
  check([
    ['a primary without IPv6 gives NODATA', 'a@eu b@us B@us', standby(), 'a | -'],
    ['so does a near region', 'a@eu b@us B@us', geo(), 'a | -'],
    ['other clients still get IPv6', 'a@eu b@us B@us', geo({ client: 'us', byDefault: 'eu' }), 'b | B'],
    ['so do those of learned_latency', 'a@eu b@us B@us', geo({ routing_algorithm: 'learned_latency' }), 'a | -'],
    ['the fastest region decides for both', 'a@eu b@us- A@eu- B@us', latency(), 'a | A'],
    ['failed IPv6 moves no client', 'a@eu b@us A@eu! B@us', standby(), 'a | -'],
    ['failed IPv4 moves both families', 'a@eu! b@us A@eu B@us', standby(), 'b | B'],
    ['IPv6 remains if IPv4 failed everywhere', 'a@eu! b@us! A@eu B@us', standby(), '- | A'],
    ['a region with only IPv6 is selected too', 'b@us A@eu B@us', geo(), '- | A'],
    ['round-robin treats all regions as one', 'a@eu b@us B@us', {}, 'a:50 b:50 | B'],
    ['unless they have weights', 'a@eu b@us B@us', { regions: { eu: { weight: 9 }, us: { weight: 1 } } }, 'a:90 b:10 | -:90 B:10'],
  ]);

  it('gives a sticky client one region, and the IPv4 server that it has without IPv6', () => {
    const settings = { routing_algorithm: 'sticky' };
    const [both, ipv4] = [routed('a@eu b@eu c@us d@ap A@eu C@us D@us', settings), routed('a@eu b@eu c@us d@ap', settings)];
    const pairs = new Set();
    for (let client = 0; client < 500; client += 1) {
      const selected = (route) => variantForClient(route.answerSet, client).addresses.join() || '-';
      assert.equal(selected(both('A')), selected(ipv4('A')));
      pairs.add(selected(both('A')) + selected(both('AAAA')));
    }
    assert.deepEqual([...pairs].sort(), ['aA', 'bA', 'cC', 'cD', 'd-']);
  });
});

describe('places of an answer', () => {
  check([
    ['a canary gets its weight', 'a:100 b:100 c:100 d:1', weighted({ answers: 2 }), 'a:33.2 b:33.2 c:33.2 d:0.3'],
    ['also with more places than servers', 'a:90 b:9 c:1', weighted({ answers: 16 }), 'a:90 b:9 c:1'],
    ['also within a region', 'a:9 b:1 c@us', geo({ answers: 2 }), 'a:90 b:10'],
    ['also with sticky', 'a:100 b:100 c:100 d:1', { routing_algorithm: 'sticky', answers: 2 }, 'a:33.2 b:33.2 c:33.2 d:0.3'],
  ]);
});

describe('weight of a region', () => {
  const regions = { eu: { weight: 1 }, us: { weight: 3 } };
  check([
    ['is independent of its servers', 'a b c@us', weighted({ regions }), 'a:12.5 b:12.5 c:75'],
    ['and of their failures', 'a b! c@us', weighted({ regions }), 'a:25 c:75'],
    ['ends with its last server', 'a b c@us!', weighted({ regions }), 'a:50 b:50'],
    ['is that of its servers by default', 'a:10 b:20 c@us', weighted({ regions: { us: { weight: 70 } } }), 'a:10 b:20 c:70'],
    ['0 gets no clients', 'a c@us', weighted({ regions: { us: { weight: 0 } } }), 'a'],
    ['unless it is the last', 'a! c@us', weighted({ regions: { us: { weight: 0 } } }), 'c'],
    ['applies to clients without a region', 'a c@us', geo({ regions, client: undefined }), 'a:25 c:75'],
  ]);
});

describe('min_healthy_share', () => {
  const half = { min_healthy_share: 0.5 };
  for (const [name, uses] of Object.entries({ geo, failover })) {
    check([
      [`${name}: moves clients to as much capacity`, 'a:4 b:6! c:4@us', uses(half), 'c'],
      [`${name}: not to less`, 'a:4 b:6! c:1@us', uses(half), 'a'],
      [`${name}: passes over a small region`, 'a:4 b:6! c:1@us d:5@ap', uses(half), 'd'],
      [`${name}: not to a weak region`, 'a:4 b:6! c:9@us d:90@us!', uses(half), 'a'],
      [`${name}: counts capacity`, 'a:4 b:6! c:1@us', uses({ ...half, regions: { us: { capacity: 4 } } }), 'c'],
      [`${name}: counts the weaker family`, 'a c@us A:1 B:9! C@us', uses(half), 'c | C'],
      [`${name}: ignores a family without healthy servers`, 'a c@us A! C@us', uses(half), 'a | -'],
    ]);
  }
  check([['moves clients to all other regions together', 'a:4 b:6! c:2@us d:2@ap', geo({ ...half, nearest: {} }), 'c:50 d:50']]);

  it('keeps measured clients of learned_latency from a smaller region', () => {
    const route = routed('a:4 b:6! c:1@us d:5@ap', { ...half, routing_algorithm: 'learned_latency', nearest: { eu: ['us', 'ap'] } })('A');
    assert.deepEqual(route.regionAnswerSets.find(({ region }) => region === 'eu').answerSet.variants[0].addresses, ['d']);
  });
});

describe('overflow', () => {
  const on = { overflow: 'proportional' };
  const roomy = { ...on, regions: { us: { capacity: '150%' }, ap: { capacity: 150 } } };
  const others = 'c:100@us d:100@ap';
  check([
    ['moves no client of a healthy region', `a:100 ${others}`, geo(roomy), 'a'],
    ['moves only the excess', `a:60 b:40! ${others}`, geo(roomy), 'a:60 c:40'],
    ['fills the next regions in order', `a:40 b:60! ${others}`, geo(roomy), 'a:40 c:50 d:10'],
    ['also from a failed region', `a:100! ${others}`, geo(roomy), 'c:50 d:50'],
    ['spreads what finds no room by capacity', `a:50 b:50! ${others}`, geo(on), 'a:60 c:20 d:20'],
    ['keeps the clients of the other regions', `a:50 b:50! ${others}`, geo({ ...on, client: 'us' }), 'c'],
    ['uses spare capacity first', `a:50 b:50! ${others}`, geo({ ...on, regions: { eu: { capacity: '200%' } } }), 'a'],
    ['gives room away once', 'a:100! c:100@us! d:100@ap e:100@sa', geo({ ...roomy, client: 'us' }), 'd:60 e:40'],
    ['counts all of a standby as room', `a:40 b:60! ${others}`, failover(on), 'a:40 c:60'],
    ['fills a small standby, then the next', 'a:100! c:10@us d:100@ap', failover(on), 'c:10 d:90'],
    [
      'reduces the weight of a region',
      'a:1 b:1! c@us',
      weighted({ ...on, regions: { eu: { weight: 50 }, us: { weight: 50, capacity: 99 } } }),
      'a:25 c:75',
    ],
  ]);
});

describe('gradual drain', () => {
  const kept = { eu: 0.6 };
  check([
    ['moves clients to the next region', 'a b@us c@ap', geo({ kept }), 'a:60 b:40'],
    ['and no other clients', 'a b@us c@ap', geo({ kept, client: 'ap' }), 'c'],
    ['reduces a share', 'a b@us', { kept }, 'a:30 b:70'],
    ['moves both families', 'a b@us A', standby({ kept }), 'a:60 b:40 | -:40 A:60'],
    ['keeps clients without another region', 'a b@us!', standby({ kept }), 'a'],
    ['limits each of two regions', 'a b@us c@ap', standby({ kept: { eu: 0.2, us: 0.5 } }), 'a:20 b:30 c:50'],
    ['leaves the rest in the last healthy region', 'a b@us c@ap!', standby({ kept: { eu: 0.2, us: 0.5 } }), 'a:20 b:80'],
  ]);
});

describe('shift', () => {
  const shift = (to, percent = 10) => ({ shift: { to, percent } });
  check([
    ['gives a region its share, whatever its weights', 'a b c@us', shift('us'), 'a:45 b:45 c:10'],
    ['the same for a server', 'a b c', { ...shift('c'), answers: 'all' }, 'a:45 b:45 c:10'],
    ['the same for a standby', 'a c@us', standby(shift('us', 0.5)), 'a:99.5 c:0.5'],
    ['can move all clients', 'a c@us', standby(shift('us', 100)), 'c'],
    ['keeps the own clients of the target', 'a c@us', geo({ ...shift('us'), client: 'us' }), 'c'],
    ['keeps clients from the target after an abort', 'a b c', shift('c', 0), 'a:50 b:50'],
    ['unless no other server is healthy', 'a! c', shift('c', 0), 'c'],
    ['ends while the target is down', 'a c@us!', shift('us'), 'a'],
    ['gives NODATA where the target lacks IPv6', 'a c A', shift('c'), 'a:90 c:10 | -:10 A:90'],
    ['keeps IPv4 for a server with IPv6', 'a A C', shift('C'), 'a | A:90 C:10'],
    ['yields to a drain of the target', 'a c@us', standby({ ...shift('us'), kept: { us: 0.5 } }), 'a:95 c:5'],
  ]);
});
