/** The cache never gives a run the code of other sources, and does not grow for ever. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { compile } from '../../../../scripts/compilation-cache.mjs';

function project(context: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-cache-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const [source, settings, cache] = ['a.ts', 'tsconfig.json', 'cache'].map((name) => join(folder, name));
  /** Returns the path of the output. */
  async function compiled(text: string, compilerOptions = {}): Promise<string> {
    writeFileSync(source, text);
    writeFileSync(settings, JSON.stringify({ compilerOptions }));
    return (await compile([source, settings], cache))[source];
  }
  return { source, cache, compiled };
}

const textOf = (path: string) => readFileSync(path, 'utf8');

test('compiles an unchanged file once', async (context) => {
  const { compiled } = project(context);
  assert.equal(statSync(await compiled('one();')).ino, statSync(await compiled('one();')).ino);
});

test('compiles an edited file again, and leaves an earlier run its output', async (context) => {
  const { compiled } = project(context);
  assert.deepEqual([await compiled('one();'), await compiled('two();')].map(textOf), ['one();\n', 'two();\n']);
});

test('compiles again with other options', async (context) => {
  const { compiled } = project(context);
  const unused = "import { b } from './b.ts';";
  assert.doesNotMatch(textOf(await compiled(unused)), /import/);
  assert.match(textOf(await compiled(unused, { verbatimModuleSyntax: true })), /import/);
});

test('ignores an edit during the compilation', async (context) => {
  const { source, compiled } = project(context);
  const output = compiled('one();');
  writeFileSync(source, 'two();');
  assert.equal(textOf(await output), 'one();\n');
});

test('removes only outputs that no run has used for a day', async (context) => {
  const { cache, compiled } = project(context);
  const outputs = [await compiled('one();'), await compiled('two();')];
  const earlier = new Date(Date.now() - 25 * 3_600_000);
  for (const name of readdirSync(cache)) utimesSync(join(cache, name), earlier, earlier);
  await compiled('two();');
  await compiled('three();');
  assert.deepEqual(outputs.map(existsSync), [false, true]);
});
