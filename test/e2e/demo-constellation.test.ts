/** `opengslb demo constellation` with the programs that this machine has: a lease store, and if they are installed, Traefik and a nameserver. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConstellationSummary } from '../../src/demo/constellation/messages.ts';
import { etcdMissing } from '../support/etcd-server.ts';
import { assertNothingLeft, linuxOnly, processesOf, startDemo, untilNoneIsLeft } from './running-demo.ts';

const needed = { skip: linuxOnly.skip || etcdMissing };

test('moves leader, routes, DNS answers and records away from a failed host', needed, async (context) => {
  const demo = startDemo('constellation', '--json');
  const [code] = await demo.ended;
  assert.equal(demo.errors(), '');
  const { ok, programs, failover } = JSON.parse(demo.output()) as ConstellationSummary;
  context.diagnostic(JSON.stringify(programs));
  assert.deepEqual([code, ok], [0, true], demo.output());
  assertNothingLeft(demo.temporary);
  assert.ok(failover !== null && failover.leader !== null && failover.leader !== failover.killed);
  const { toLeaderMs, toRoutesMs, toAnswersMs, toRecordsMs } = failover;
  assert.ok(toLeaderMs !== null && toLeaderMs > 1_000, 'the lease of the failed host expires first');
  assert.ok(toRoutesMs !== null && toRoutesMs > 0 && toAnswersMs !== null && toAnswersMs > 0);
  assert.equal(toRecordsMs === null, programs.nameserver === null);
  assert.deepEqual(Object.keys(failover.requests), ['app.demo.local', 'notes.demo.local']);
  for (const { total, failed, longestFailedRow } of Object.values(failover.requests)) {
    assert.ok(failed > 0, 'requests fail until the failure is detected');
    assert.ok(longestFailedRow.requests > 0 && longestFailedRow.requests <= failed);
    assert.ok(total >= failed + 40, 'all requests succeed in the end');
  }
});

test('stops the constellation demo in order on Ctrl-C', needed, async () => {
  const demo = startDemo('constellation');
  await demo.until(/step: start the clients/);
  assert.ok(processesOf(demo.temporary).size > 10, 'the processes are found');
  demo.child.kill('SIGINT');
  assert.deepEqual(await demo.ended, [1, null]);
  assert.match(demo.errors(), /demo interrupted/);
  assertNothingLeft(demo.temporary);
});

test('leaves no process of the constellation demo after SIGKILL', needed, async () => {
  const demo = startDemo('constellation');
  await demo.until(/step: start the clients/);
  demo.child.kill('SIGKILL');
  await demo.ended;
  await untilNoneIsLeft(demo.temporary);
});
