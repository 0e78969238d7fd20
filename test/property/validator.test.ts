/** Health checker with any sequence of assignments, requests and server behaviour: nothing waits forever, and limits hold. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { CheckTarget, Measured } from '../../src/inputs/health/check.ts';
import { createHealthChecker } from '../../src/inputs/health/health-checker.ts';
import type { ScheduledCheck } from '../../src/inputs/health/shared-checks.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { tries } from '../support/tries.ts';

const intervalMs = 1_000;
const timeoutMs = 400;

/** Few different servers, so that many share a check or an endpoint. */
const target = fc.record({
  service: fc.integer({ min: 1, max: 40 }).map((number) => `n${number}.example.com`),
  port: fc.constantFrom(80, 80, 80, 81, 82),
  path: fc.integer({ min: 1, max: 20 }).map((number) => `/${number}`),
});
const targets = fc.array(target, { maxLength: 60 });
const step = fc.record({
  assign: fc.option(targets),
  asks: fc.boolean(),
  behaviour: fc.constantFrom('live', 'slow', 'dead', 'stalled'),
  forMs: fc.integer({ min: 0, max: 1_500 }),
});

function validationTarget({ service, port, path }: { service: string; port: number; path: string }): ScheduledCheck {
  const how: CheckTarget = {
    type: 'http',
    address: '192.0.2.1',
    port,
    timeoutMs,
    path,
    method: 'GET',
    headers: {},
    expectedStatus: [[200, 299]],
    verifyTls: true,
  };
  return { service, address: '192.0.2.1', port, intervalMs, check: how };
}

test('every server is checked eventually, and every request is answered', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 8 }), fc.integer({ min: 2, max: 12 }), async (steps, maxConcurrent) => {
      const clock = virtualClock(0);
      let behaviour: (typeof steps)[number]['behaviour'] = 'live';
      let running = 0;
      const check = (_: CheckTarget, signal: AbortSignal): Promise<Measured> => {
        running += 1;
        assert.ok(running <= maxConcurrent, 'the number of concurrent checks is limited');
        const takesMs = { live: 2, slow: 200, dead: timeoutMs, stalled: timeoutMs }[behaviour];
        const ok = behaviour === 'live' || behaviour === 'slow';
        const isStalled = behaviour === 'stalled';
        return new Promise((resolve) => {
          const end = (isOk: boolean) => {
            running -= 1;
            signal.removeEventListener('abort', abort);
            const phases = { dnsUs: null, connectUs: null, tlsUs: null, firstByteUs: null };
            resolve({ ok: isOk, status: null, error: isOk ? null : 'no', ...phases, totalUs: takesMs * 1_000, isStalled });
          };
          const cancel = clock.schedule(clock.now() + takesMs, () => end(ok));
          const abort = () => {
            cancel();
            setImmediate(() => end(false));
          };
          signal.addEventListener('abort', abort);
        });
      };
      const recordedAt = new Map<string, number>();
      const keyOf = ({ service, port }: Pick<ScheduledCheck, 'service' | 'port'>) => `${service} ${port}`;
      const validator = createHealthChecker({
        clock,
        checks: check,
        maxConcurrent,
        record: (validations) => {
          for (const validation of validations) recordedAt.set(keyOf(validation), clock.now());
        },
      });
      let assigned: readonly ScheduledCheck[] = [];
      const answers: Promise<unknown>[] = [];
      for (const { assign, asks, behaviour: next, forMs } of steps) {
        behaviour = next;
        if (assign !== null) validator.setChecks((assigned = assign.map(validationTarget)));
        if (asks) answers.push(validator.checkNow(({ port }) => port === 80));
        await clock.moveTo(clock.now() + forMs);
      }
      behaviour = 'live';
      for (let second = 0; second < 20; second++) {
        await new Promise((resolve) => setImmediate(resolve));
        await clock.moveTo(clock.now() + 1_000);
      }
      const end = clock.now();
      for (const each of assigned) {
        assert.ok(
          end - (recordedAt.get(keyOf(each)) ?? 0) <= 2 * intervalMs,
          `${keyOf(each)} was checked at ${recordedAt.get(keyOf(each))}`,
        );
      }
      await Promise.all(answers);
      const stopped = validator.stop();
      await clock.moveTo(end + 1_000);
      await stopped;
      assert.equal(running, 0);
    }),
    tries(200),
  );
});
