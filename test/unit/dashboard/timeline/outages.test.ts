import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOfCause, timelineCausesOf } from '../../../../src/dashboard/parts/causes.ts';
import { withOutages } from '../../../../src/dashboard/timeline/outages.ts';
import { a, b } from '../../../support/given.ts';

process.env.TZ = 'UTC';

const hostOf = (address: string) => ({ [a]: 'web1', [b]: 'web2' })[address];
const time = (seconds: number) => new Date(1_000 * seconds).toISOString();
const answer = (address: string) => ({ A: { tier: 'healthy', addresses: [{ address, share: 1 }] } });
const names = ['www', 'shop'];

function server(seconds: number, address: string, failed: boolean) {
  const texts = { text: `${address} ${failed}`, cause_text: 'check' };
  return { kind: 'server', at: time(seconds), server: `${address}:80`, server_count: 1, names, name_count: 2, failed, ...texts };
}
function moved(seconds: number, service: string, from: string, to: string, text = 'moved') {
  return { kind: 'answer', at: time(seconds), service, before: answer(from), after: answer(to), cause: { text } };
}
function message(seconds: number, line: string, delivered = true) {
  return { kind: 'message', at: time(seconds), text: line, lines: [line], names: [], delivered };
}
const incident = (from: number, to: number) => ({ from: time(from), to: time(to), error_seconds: to - from, uncertain_seconds: 0 });
const served = (incidents) => [
  { service: 'www', incidents: incidents.map((each) => ({ ...each, error_seconds: 1 })) },
  { service: 'shop', incidents },
];
const rows = (entries, incidents = []) =>
  withOutages(timelineCausesOf(entries), served(incidents), hostOf).map(({ text, parts, details }) =>
    parts ? [text, parts.length, ...details] : text,
  );

test('an outage is one row with its price, also if the repair takes hours', () => {
  const failure = [server(100, a, true), moved(100, 'www', a, b), moved(102, 'shop', a, b), message(110, 'web1 is down.')];
  const repair = [server(7_300, a, false), moved(7_300, 'www', b, a), message(7_330, 'web1 works again.')];
  assert.deepEqual(rows(failure, [incident(90, 115)]), [[`${a} failed for 2 names`, 4, 'Visitors had errors for about 25 s']]);
  assert.deepEqual(rows([...failure, ...repair]), [[`${a} failed for 2 names, and recovered after 2 h`, 7]]);
});

test('another host, a later failure, another subject and a message that failed have rows of their own', () => {
  const first = [server(100, a, true), message(110, 'web1 is down', false), message(120, 'A certificate expires'), server(200, a, false)];
  assert.deepEqual(rows([...first, server(300, b, true), server(900, a, true)], [incident(890, 920)]), [
    [`${a} failed for 2 names`, 1, 'Visitors had errors for about 30 s'],
    `${b} true`,
    'A certificate expires',
    'web1 is down',
    [`${a} failed for 2 names, and recovered after 1 min 40 s`, 2],
  ]);
});

test('an outlier is an outage too, and its sentence has no raw time', () => {
  const ejected = names.map((name, index) => moved(100 + index, name, a, b, `${a} is an outlier: gets clients again at ${time(280)}`));
  assert.deepEqual(rows([...ejected, moved(280, 'www', b, a)]), [[`${a} failed for 2 names`, 3]]);
  assert.equal(textOfCause(timelineCausesOf(ejected)[0], hostOf), `web1 (${a}) is an outlier: gets clients again at 00:04:40`);
});
