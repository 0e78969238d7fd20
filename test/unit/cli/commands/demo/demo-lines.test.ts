import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventPrinter, timedLines } from '../../../../../src/cli/commands/demo/demo-lines.ts';
import type { DemoEvent } from '../../../../../src/demo/demo.ts';
import { servers } from '../../../../../src/demo/machines.ts';
import { warmUp } from '../../../../../src/demo/scenario.ts';
import { answer, failed, one, served, two } from '../../../demo/entries.ts';

const seen = (entry: Extract<DemoEvent, { kind: 'observed' }>['entry']): DemoEvent => ({ kind: 'observed', entry });
const { name, action, answer: wanted } = warmUp;
const ended = (missing: string | null): DemoEvent => ({
  kind: 'step-ended',
  outcome: { name, action, answer: wanted, startedAt: 0, endedAt: 1_500, ok: missing === null, missing },
});

/** The lines printed for these events, without the time. */
function linesOf(...events: readonly DemoEvent[]): string[] {
  const lines: string[] = [];
  const show = eventPrinter(
    timedLines(
      (line) => lines.push(line),
      () => 0,
    ),
    servers,
  );
  for (const event of events) show(event);
  return lines.map((line) => line.replace(/^ +0\.0 s {2}/, ''));
}

test('prints one line per step', () => {
  assert.deepEqual(linesOf({ kind: 'step-began', step: warmUp }, ended(null), ended('timeout')), [
    'step warm-up: start the client',
    'step warm-up: completed after 1.500 s',
    'step warm-up: failed: timeout',
  ]);
});

test('prints only changes', () => {
  const lines = linesOf(
    seen(answer(1, [two, one])),
    seen(answer(2, [one, two])),
    seen(served(3, one)),
    seen(failed(4, two)),
    seen(failed(5, two)),
    seen(served(6, one)),
    seen(served(7, two)),
    seen(answer(8, [one])),
    seen(served(9, two, true)),
  );
  assert.deepEqual(lines, [
    'client: DNS answers 127.0.0.21 127.0.0.22',
    'client: web1 responds',
    'client: web2 failed: refused',
    'client: web2 responds',
    'client: DNS answers 127.0.0.21',
    'client: direct request to web2: 200',
  ]);
});

test('prints status changes of the overwatch', () => {
  const statuses = [{ address: two, status: 'unhealthy', reason: 'connection refused' }];
  assert.deepEqual(linesOf({ kind: 'statuses', statuses }, { kind: 'statuses', statuses }), [
    'overwatch: web2 is unhealthy: connection refused',
  ]);
});

test('starts lines with the elapsed time', () => {
  const lines: string[] = [];
  let now = 5_000;
  const show = eventPrinter(
    timedLines(
      (line) => lines.push(line),
      () => now,
    ),
    servers,
  );
  now = 8_140;
  show({ kind: 'stopping' });
  assert.deepEqual(lines, ['  3.1 s  stopping the overwatch and replaying its log']);
});
