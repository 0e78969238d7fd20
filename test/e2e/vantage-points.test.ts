/** Nodes in three datacenters, and servers that some of them cannot reach, in network namespaces with real packet loss. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';
import type { VantageSeen } from './vantage-in-namespaces.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

describe('an overwatch with vantage points', { skip: whyNoNamespaces() ?? false }, () => {
  let seen: VantageSeen;
  before(async () => {
    await promisify(execFile)(process.execPath, [`${root}scripts/ready.mjs`, '--build'], { cwd: root });
    const program = `${root}test/e2e/vantage-in-namespaces.ts`;
    const { code, stdout, stderr } = await inOwnNetwork([program]);
    assert.equal(code, 0, stderr);
    seen = JSON.parse(stdout) as VantageSeen;
  });

  test('keeps a server in DNS that only this overwatch cannot reach', () => {
    const [both, second] = ['10.20.4.1 10.20.4.2', '10.20.4.2'];
    assert.deepEqual(seen.answers, {
      start: both,
      'only this overwatch is cut off': both,
      'all are cut off': second,
      'the others reach it again': both,
      'the vantage points are unreachable': both,
    });
    assert.ok(seen.failures >= 10);
  });

  test('explains the votes, and names unreachable vantage points', () => {
    assert.match(seen.explain, /failing from this overwatch only: no answer.*; works from va, ny/);
    assert.match(seen.explain, /vantage point va: check succeeded\n +vantage point ny: check succeeded/);
    assert.match(seen.status, /vantage point va unreachable: no response within /);
  });
});
