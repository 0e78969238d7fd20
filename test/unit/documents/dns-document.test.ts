/** docs/dns.md: its tables cite existing tests and cover each required RFC, and its configurations are valid. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { parse as parseYaml } from 'yaml';
import { configurationProblems } from '../../../src/commands/configuration/validate.ts';
import { configurationOf } from '../../support/given.ts';
import { citationsIn, createCitationCheck, filesNamedIn } from './cited-tests.ts';

const text = readFileSync(new URL('../../../docs/dns.md', import.meta.url), 'utf8');
const files = filesNamedIn(text);
const tables = text.slice(text.indexOf('### RFC 1034'), text.indexOf('## Comparison with NSD'));
const rows = [...tables.matchAll(/^\| ([^|]*?) \| (.*) \| ([^|]*) \|$/gm)]
  .map(([, section = '', done = '', by = '']) => ({ section, done, by }))
  .filter(({ by }) => by !== 'verified by' && by !== '---');

describe('docs/dns.md', () => {
  test('lists existing test files, each with a citation', () => {
    assert(files.size > 20);
    const cited = new Set(rows.filter(({ by }) => by !== '—').flatMap(({ by }) => citationsIn(by).map(({ file }) => file)));
    for (const [name, path] of files) {
      assert(existsSync(new URL(`../../../${path}`, import.meta.url)), path);
      assert(cited.has(name), `no row cites ${name}`);
    }
  });

  test('cites existing tests in each row, or explains why a section is not supported', () => {
    assert(rows.length > 100, `${rows.length} rows`);
    const missingIn = createCitationCheck(files);
    const missing = rows.flatMap(({ section, done, by }) => {
      if (by === '—')
        return /^Not supported.{20}|dnssec\.md|^No subnet is sent/.test(done) ? [] : [`${section}: no test verifies "${done}"`];
      return missingIn(by).map((problem) => `${section}: ${problem}`);
    });
    assert.deepEqual(missing, []);
  });

  test('covers every relevant RFC', () => {
    const wanted = [
      1034, 1035, 2181, 2308, 3597, 4033, 4034, 4035, 4592, 6840, 6891, 7344, 7766, 7871, 7873, 8078, 8198, 8482, 8906, 9018, 9460,
    ];
    const headings = [...tables.matchAll(/^### RFC ([\d, ]+):/gm)].flatMap(([, numbers = '']) => numbers.split(', ').map(Number));
    assert.deepEqual(
      [...headings].sort((a, b) => a - b),
      wanted,
    );
  });

  test('has valid configurations, as docs/dnssec.md does', () => {
    const dnssec = readFileSync(new URL('../../../docs/dnssec.md', import.meta.url), 'utf8');
    const examples = [...`${text}${dnssec}`.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, yaml = '']) => parseYaml(yaml) as object);
    assert(examples.length >= 5);
    for (const example of examples) {
      // An example with a single setting is merged into the first one.
      const problems = configurationProblems(configurationOf({ ...examples[0], ...example })).filter(
        ({ severity }) => severity === 'error',
      );
      assert.deepEqual(problems, [], JSON.stringify(example));
    }
  });
});
