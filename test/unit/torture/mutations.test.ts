/** The judge of the mutation campaign. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { definitionsOf, missingAddress, remainingKindOf, remainingKinds } from '../../torture/mutations/judge.ts';

const definitions = (server: string, mail: string, target: string) =>
  definitionsOf({
    name: 'example',
    names: [`regions: [{ servers: [{ service: app.test, address: ${server} }] }]`, 'domains: [{ name: app.test }]'],
    zones: [
      `dns: { zones: [{ name: test, records: [{ name: mail, type: A, address: ${mail} }, { name: www, type: CNAME, target: ${target} }] }] }`,
    ],
  });
const [before, after] = [definitions('192.0.2.1', '192.0.2.25', 'app.test'), definitions('192.0.2.9', '192.0.2.26', 'apq.test')];
const kindOf = (name: string, answer: string, passing = []) =>
  remainingKindOf({ before: before.get(name), after: after.get(name), answer: [answer], passing });

test('excuses only the answers that the slip states, and no server that fails', () => {
  assert.match(kindOf('mail.test', '192.0.2.26'), /static address/);
  assert.match(kindOf('www.test', 'apq.test'), /CNAME/);
  for (const name of before.keys()) assert.equal(kindOf(name, 'SERVFAIL'), undefined, name);
  assert.equal(kindOf('app.test', '192.0.2.9'), undefined);
  assert.match(kindOf('app.test', '192.0.2.9', ['192.0.2.9']), /only server/);
});

test('asks again after a wrong address, but not after an error', async () => {
  const missing = (...answers: string[]) =>
    missingAddress('app.test', ['192.0.2.1'], async (_, type) => (type === 'A' ? (answers.shift() ?? '192.0.2.9') : 'NOERROR'));
  assert.equal(await missing('192.0.2.9', '192.0.2.1'), undefined);
  assert.deepEqual(await missing('SERVFAIL', '192.0.2.1'), ['SERVFAIL']);
  assert.deepEqual(await missing(), ['192.0.2.9']);
});

test('the manual lists the kinds that remain', () => {
  const page = readFileSync(new URL('../../../docs/reference/failures.md', import.meta.url), 'utf8');
  for (const kind of Object.keys(remainingKinds)) assert(page.includes(`| ${kind} |`), kind);
});
