/** The documents about laws and simulations agree with the code. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { excuses, premiseExceptions } from '../../../src/simulation/judge/exceptions.ts';
import { guarantees, laws } from '../../../src/simulation/judge/laws.ts';
import { actionNames } from '../../../src/simulation/scenario.ts';
import { read } from '../../house/source.ts';

const rowsOf = (path: string) => [...read(path).matchAll(/^\| (.*) \|$/gm)].map(([, row = '']) => row.split(' | '));

test('guarantees.md lists the laws', () => {
  const listed = rowsOf('docs/guarantees.md').flatMap(([first = '']) => (/^\d [A-Z]/.test(first) ? first : []));
  assert.deepEqual(
    listed.sort(),
    laws.map((name, index) => `${index + 1} ${name}`),
  );
});

test('guarantees.md lists the exceptions of the judge, each with its laws', () => {
  const listed = rowsOf('docs/guarantees.md').flatMap(([id = '', numbers]) =>
    /^(law|identifier|\d [A-Z].*)$/.test(id) ? [] : `${id} ${numbers}`,
  );
  const known = [...Object.entries(excuses), ...Object.entries(premiseExceptions).map(([id, each]) => [id, each.laws])];
  assert.deepEqual(listed.sort(), known.map(([id, numbers]) => `\`${id}\` ${numbers.join(', ')}`).sort());
});

test('the judge cites each excuse, and has the function of each other exception', () => {
  const files = readdirSync('src/simulation/judge', { recursive: true, encoding: 'utf8' });
  // The list of the exceptions does not count as a citation.
  const all = files
    .flatMap((file) => (file.endsWith('.ts') && file !== 'exceptions.ts' ? read(`src/simulation/judge/${file}`) : []))
    .join();
  const unused = Object.keys(excuses).filter((id) => !all.includes(`'${id}'`));
  const missing = Object.values(premiseExceptions).filter((each) => !all.includes(`${each.in}(`));
  assert.deepEqual([...unused, ...missing], []);
});

test('failures.md lists every guarantee with its law', () => {
  const rows = rowsOf('docs/reference/failures.md');
  const listed = rows.filter(([id, law = '']) => id?.startsWith('`') && /^\d$/.test(law));
  assert.deepEqual(
    listed.map(([id, law]) => `${id} ${law}`),
    Object.entries(guarantees).map(([id, law]) => `\`${id}\` ${law}`),
  );
});

test('simulation.md lists every action', () => {
  const listed = rowsOf('docs/reference/simulation.md').flatMap(([action = '']) => /^`(\w+):/.exec(action)?.[1] ?? []);
  assert.deepEqual(listed, actionNames);
});
