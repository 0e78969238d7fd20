/** The example of `src/simulation/world/README.md`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read } from '../house/source.ts';
import { blocksOf, createInstallation, service } from './installation.ts';

test('keeps an override through a power loss', async () => {
  const { world, hosts, setUp, run, answered } = createInstallation(1);
  await setUp();
  await run('ns1', `overrides set ${service} 192.0.2.10 down --reason repair`);
  hosts.ns1.cutPower();
  await world.pass(60_000);
  hosts.ns1.boot();
  await world.pass(5_000);
  assert.deepEqual(await answered('ns1'), ['192.0.2.11', '198.51.100.10', '198.51.100.11']);
});

test('is the example of the page', () => {
  const example = blocksOf(read('src/simulation/world/README.md'), 'ts');
  assert(example !== '' && read('test/simulation/example.test.ts').replaceAll('\n  ', '\n').includes(example));
});
