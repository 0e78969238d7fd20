/** The policies that options of `opengslb replay` describe. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type PolicyOptions, policiesOf } from '../../../../../src/cli/commands/logs/what-if.ts';
import { machineIo } from '../../../../../src/cli/machine-io.ts';
import { CommandFailure } from '../../../../../src/cli/terminal/failure.ts';
import { oneDomain } from '../../../../support/given.ts';

const namesOf = (options: PolicyOptions) => policiesOf(machineIo, options)?.map(({ name }) => name);

test('a sweep has a policy for each value, with the other settings', () => {
  assert.equal(namesOf({}), undefined, 'a replay alone');
  assert.deepEqual(namesOf({ set: ['ttl=5', 'answers=all'] }), ['ttl=5 answers=all']);
  assert.deepEqual(namesOf({ set: ['ttl=5'], sweep: 'failure_threshold=1..3' }), [
    'ttl=5 failure_threshold=1',
    'ttl=5 failure_threshold=2',
    'ttl=5 failure_threshold=3',
  ]);
  assert.deepEqual(namesOf({ sweep: 'slow_start=0s, 1m' }), ['slow_start=0s', 'slow_start=1m']);
});

test('settings in another form, and too many values, are rejected', () => {
  for (const options of [{ set: ['ttl'] }, { sweep: 'ttl=3..1' }, { sweep: 'ttl=1..21' }]) {
    assert.throws(() => policiesOf(machineIo, options), CommandFailure, JSON.stringify(options));
  }
});

test('a configuration needs no values for its secrets, and must be that of an overwatch', () => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-what-if-'));
  try {
    const path = join(folder, 'other.yaml');
    const read = (text: string) => {
      writeFileSync(path, text);
      return policiesOf(machineIo, { config: path, set: ['ttl=5'] })?.[0]?.configurationFor(oneDomain([]));
    };
    const region = 'regions: [{ name: eu }]\ndomains: [{ name: app.example.com, regions: [eu] }]\n';
    const other = read(`${region}overwatch: { agent_tokens: { app.example.com: "\${OPENGSLB_UNSET_TOKEN}" } }\n`);
    assert.deepEqual([other?.domains[0]?.name, other?.domains[0]?.ttl], ['app.example.com', 5]);
    assert.throws(() => read('regions: [{ nam: eu }]\n'), /unknown key/);
    assert.throws(
      () => read('mode: monitor\nmonitor: { datacenter: va, monitors: [{ id: web, name: web, url: "https://app.example.com" }] }\n'),
      /mode: monitor/,
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
});
