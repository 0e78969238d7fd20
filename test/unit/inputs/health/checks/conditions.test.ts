import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCondition } from '../../../../../src/base/values/condition.ts';
import type { CheckTarget } from '../../../../../src/inputs/health/check.ts';
import { evaluateResponse } from '../../../../../src/inputs/health/checks/conditions.ts';

const headers = { 'content-type': 'application/json', age: '12', 'set-cookie': ['session=secret'] };
const json = JSON.stringify({
  status: 'UP',
  ok: true,
  lag: 1.5,
  none: null,
  tags: ['eu-west'],
  'a b': { 'c-d': 1 },
  parts: [
    { n: 'db', up: 1 },
    { n: 'mq', up: 0 },
  ],
});
const mebibyte = 1_048_576;

/** The failure, and the bytes that were read. */
function evaluate(of: Partial<CheckTarget>, text = json, status = 200): readonly [string | null, number] {
  const { failure, body } = evaluateResponse({ method: 'GET', expectedStatus: [[200, 299]], ...of }, status, headers);
  if (body === undefined) return [failure, 0];
  const bytes = Buffer.from(text);
  let read = 0;
  for (let needsMore = true; needsMore && read < bytes.length; read += 65_536) needsMore = body.take(bytes.subarray(read, read + 65_536));
  return [body.finish(null), Math.min(read, bytes.length)];
}
const failureOf = (condition: string, text?: string, status?: number) => evaluate({ conditions: [condition] }, text, status)[0];

test('each condition holds, or fails with the value found', () => {
  const rows: readonly (readonly [holds: string, fails: string, found: string])[] = [
    ['status != 204', 'status != 200', '200'],
    ['header Content-Type contains json', 'header content-type does not contain json', '"application/json"'],
    ['header Age <= 12', 'header Age < 12', '"12"'],
    ['header constructor does not exist', 'header X-Cache != MISS', 'nothing'],
    ['header Set-Cookie exists', 'header Set-Cookie contains Secure', 'a cookie, which is not shown'],
    ['body matches "lag":\\d', 'body does not match (?i)EU-\\w+', '"eu-west"'],
    ['$.status == "UP"', '$.status == up', '"UP"'],
    ['$.ok == true', '$.ok != true', 'true'],
    ['$.lag == 1.50', '$.lag > 1.5', '1.5'],
    ['$.lag >= 1.5', '$.none < 5', 'null'],
    ['$.none exists', '$.none does not exist', 'null'],
    ['$.error does not exist', '$.statsu != DOWN', 'nothing'],
    ['$.tags contains eu-west', '$.tags contains eu', '["eu-west"]'],
    ["$.parts[?@.n == 'db'].up == 1", '$.parts[*].up == 1', '0'],
    ["$['a b']['c-d'] matches ^1$", '$..n does not match ^m', '"mq"'],
    ["$.parts[?search(@.n, 'b')] exists", "$.parts[?match(@.n, 'b')] exists", 'nothing'],
  ];
  for (const [holds, fails, found] of rows)
    assert.deepEqual([failureOf(holds), failureOf(fails)], [null, `expected ${fails}, found ${found}`]);
  assert.equal(failureOf('body == OK', 'OK\n'), null);
  assert.equal(failureOf('body != ""', ''), 'expected body != "", found ""');
  assert.equal(failureOf('$.error does not exist', '<html>'), 'expected $.error does not exist, found a body that is not JSON: "<html>"');
});

test('the keys of expected_json are names or paths', () => {
  assert.equal(evaluate({ expectedJson: { status: 'UP', 'a b.c-d': '1', 'parts[0].n': 'db', '$.tags[0]': 'eu-west' } })[0], null);
  assert.equal(evaluate({ expectedJson: { 'parts[1].up': '1' } })[0], 'expected $.parts[1].up == 1, found 0');
});

test('a condition on the status replaces only the default statuses, and only if it is not negated', () => {
  assert.equal(failureOf('status == 404', '', 404), null);
  assert.equal(failureOf('status != 204', '', 500), 'status 500, expected 200-299');
  assert.equal(evaluate({ expectedStatus: [[401, 403]], conditions: ['status < 500'] }, '', 404)[0], 'status 404, expected 401-403');
});

test('reads only what the conditions need, and passes nothing that the rest of the body could contradict', () => {
  const large = `start${'x'.repeat(11 * mebibyte)}`;
  const cut = (condition: string, size: number) =>
    [condition, `cannot check ${condition}: the body is longer than ${size} MiB`, size * mebibyte + 65_536] as const;
  const rows: readonly (readonly [condition: string, failure: string | null, read: number])[] = [
    ['header Age exists', null, 0],
    ['body contains start', null, 65_536],
    ['body does not contain start', 'body contains "start"', 65_536],
    ['body matches ^sta', null, mebibyte + 65_536],
    cut('body does not contain error', 10),
    cut('body does not match error', 1),
    cut('body matches x$', 1),
    cut('$.error does not exist', 1),
  ];
  for (const [condition, ...expected] of rows) assert.deepEqual(evaluate({ conditions: [condition] }, large), expected);
  assert.equal(failureOf('body does not match error', 'x'.repeat(mebibyte)), null);
  assert.match(String(evaluate({ method: 'HEAD', conditions: ['body does not contain error'] }, '')[0]), /HEAD has no body/);
});

test('patterns do not backtrack, and slow paths are interrupted', () => {
  const text = `${'a'.repeat(100)}!`;
  assert.equal(failureOf('body does not match ^(a+)+$', text), null);
  assert.equal(failureOf("$[?match(@, '(a+)+') || search(@, '(a+)+b')] does not exist", JSON.stringify([text])), null);
  const many = JSON.stringify(Array(5_000).fill(0));
  assert.match(String(failureOf('$[?$[?$[?@ == 1]]] does not exist', many)), /it takes longer than 500 ms$/);
  assert.match(String(failureOf('$..a does not exist', `${'['.repeat(50_000)}${']'.repeat(50_000)}`)), /^cannot check/);
});

test('an invalid pattern fails a check that receives it', () => {
  assert.match(String(failureOf('body does not match (')), /^cannot check body does not match \(: invalid pattern/);
});

test('rejects sentences with a wrong form', () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    ['[STATUS] == 200', /begins with status/],
    ['$.a==1', /operator between spaces/],
    ['body has x', /operator between spaces after body/],
    ['body contains ""', /a value after contains/],
    ['$.a < many', /a number/],
    ['$.a exists now', /nothing after exists/],
    ['status exists', /headers and JSON paths/],
    ['status != 500-599', /use expected_status/],
  ];
  for (const [sentence, problem] of rows) assert.match(parseCondition(sentence) as string, problem);
});

test('large integers are compared exactly, or not at all', () => {
  const text = '{"id":9007199254740993,"s":"9007199254740993","ids":[9007199254740993]}';
  for (const holds of ['$.s > 9007199254740992', '$.s <= 9007199254740993', '$.id > 5', '$.id != 5', '$.id exists', '$ contains ids'])
    assert.equal(failureOf(holds, text), null);
  assert.equal(failureOf('body > 9007199254740992', '9007199254740993'), null);
  assert.equal(failureOf('$.s <= 9007199254740992', text), 'expected $.s <= 9007199254740992, found "9007199254740993"');
  assert.equal(failureOf('$.id == 5', text), 'expected $.id == 5, found about 9007199254740992');
  for (const uncertain of [
    '$.id == 9007199254740992',
    '$.id <= 9007199254740992',
    '$.id matches 2$',
    '$.ids contains 9007199254740992',
    '$ does not contain 993',
    '$.ids[?@ == 9007199254740992] exists',
  ])
    assert.equal(failureOf(uncertain, text), `cannot check ${uncertain}: numbers of 2^53 and above are rounded`);
});
