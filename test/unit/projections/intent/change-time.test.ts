import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timeOfChange } from '../../../../src/projections/intent/change-time.ts';
import { historyAfter, mergeInto, noHistory, versionOf } from '../../../../src/projections/intent/intent.ts';

const now = Date.UTC(2027, 0, 31);
const future = now + 10 * 86_400_000;
const entry = (section: string, name: string, value: unknown = 'x') => ({ section, name, value });
const [www, mail] = [entry('record', 'www.example.com A'), entry('record', 'mail.example.com A')];

function given(...all: readonly (readonly [number, object])[]) {
  const changes = all.map(([time, each], id) => ({ id: String(id), version: versionOf(time, 'a'), node: 'ns1', at: now, entries: [each] }));
  return { intent: mergeInto(new Map(), changes), history: historyAfter(noHistory, changes, 1) };
}

test('follows the clock, and all changes of the present', () => {
  assert.equal(timeOfChange([www], given([now - 5, mail]), now), now);
  assert.equal(timeOfChange([www], given([now + 500, mail]), now), now + 501);
  assert.equal(timeOfChange([www], given([now + 500, mail], [future, entry('cordon', 'web1')]), now), now + 501);
});

test('ignores future versions of other subjects and of serials', () => {
  const state = given([future, mail], [future + 1, entry('serial', '.', 1)]);
  assert.equal(timeOfChange([www, entry('serial', '.', 2)], state, now), now);
});

test('directly follows a rival that is slightly ahead', () => {
  assert.equal(timeOfChange([www], given([now + 30_000, www]), now), now + 30_001);
});

test('orders concurrent changes after a future rival by the clock, not by their number', () => {
  let time = future;
  for (const ms of [0, 1, 2, 4_000]) {
    const next = timeOfChange([www], given([time, www]), now + ms);
    assert(next > time);
    time = next;
  }
  const concurrent = (ms: number) => timeOfChange([www], given([future, www]), now + ms);
  assert(concurrent(3_000) < time && time < concurrent(5_000));
});

test('exceeds each version that it is compared with', () => {
  const pairs = [
    [entry('override', 'a'), entry('local-override', 'a')],
    [entry('primary', 'db'), entry('serial', '.primary db', {})],
    [entry('serial', '.primary db', {}), entry('primary', 'db')],
    [entry('peer', 'a'), entry('peer', 'b')],
    [entry('forced-check', 'eu', { services: ['app'] }), entry('server', 'app 192.0.2.1:80')],
    [www, entry('serial', '.applied 1', { digest: '', subjects: { 'record www.example.com A': '' } })],
  ];
  for (const [own, other] of pairs) assert(timeOfChange([own], given([future, other]), now) > future, own.section);
});
