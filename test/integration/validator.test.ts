import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Check } from '../../src/inputs/health/check.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { createHealthChecker } from '../../src/inputs/health/health-checker.ts';
import type { ScheduledCheck, ServerCheckResult } from '../../src/inputs/health/shared-checks.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { answerWith, ok, target, tcpServer } from './check-servers.ts';

const intervalMs = 200;
const observedMs = 3_000;
const checks = createChecks();

test('two hundred servers that never respond do not delay ten that do', { timeout: 30_000 }, async (context) => {
  const arrivals = new Map<string, number[]>();
  const live = await tcpServer(
    context,
    answerWith(ok, (request) => {
      const name = /Host: (\S+)/.exec(request)?.[1] as string;
      arrivals.set(name, [...(arrivals.get(name) ?? []), performance.now()]);
    }),
  );
  const dead = await tcpServer(context, () => {});
  let running = 0;
  let mostRunning = 0;
  const checkDead: Check = async (of, signal) => {
    running += 1;
    mostRunning = Math.max(mostRunning, running);
    const result = await checks(of, signal);
    running -= 1;
    return result;
  };
  const backend = (service: string, port: number): ScheduledCheck => ({
    service,
    address: '127.0.0.1',
    port,
    intervalMs,
    check: target({ type: 'http', port, host: service, timeoutMs: 1_000 }),
  });
  const liveOnes = Array.from({ length: 10 }, (_, index) => backend(`live${index}.example`, live.port));
  const deadOnes = Array.from({ length: 200 }, (_, index) => backend(`dead${index}.example`, dead.port));

  const recorded: ServerCheckResult[] = [];
  let onObserved = () => {};
  const observed = new Promise<void>((resolve) => {
    onObserved = resolve;
  });
  const startedAt = performance.now();
  const validator = createHealthChecker({
    clock: systemClock(machine.time),
    checks: (of, signal) => (of.port === dead.port ? checkDead : checks)(of, signal),
    maxConcurrent: 16,
    record: (validations) => {
      recorded.push(...validations);
      // If the machine starves this process, the first failures are discarded.
      const failures = recorded.filter(({ ok }) => !ok).length;
      if (performance.now() - startedAt > observedMs && failures >= 8) onObserved();
    },
  });
  validator.setChecks([...liveOnes, ...deadOnes]);
  await observed;
  await validator.stop();
  await Promise.all([live.allClosed(), dead.allClosed()]);

  assert.equal(arrivals.size, 10);
  for (const [name, moments] of arrivals) {
    const gaps = moments.slice(1).map((moment, index) => moment - (moments[index] as number));
    const average = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
    assert.ok(average > 175 && average < 300, `${name} is checked every ${average} ms`);
    assert.ok(Math.max(...gaps) < 800, `${name} waited ${Math.max(...gaps)} ms`);
  }
  assert.equal(mostRunning, 8);
  const failed = recorded.filter((validation) => !validation.ok);
  assert.ok(failed.length >= 8);
  for (const { error } of failed) assert.equal(error, 'no answer within 1s (waiting for the answer)');
});
