import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { liveScreen, plainScreen, renderProgress } from '../../../../../src/cli/commands/demo/demo-screen.ts';
import type { DemoEvent } from '../../../../../src/demo/demo.ts';
import { emptyProgress, updateProgress } from '../../../../../src/demo/progress.ts';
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
  const screen = plainScreen(
    (line) => lines.push(line),
    () => 0,
  );
  for (const event of events) screen.show(event);
  return lines.map((line) => line.replace(/^ +0\.0 s {2}/, ''));
}

test('prints one line per step without a terminal', () => {
  assert.deepEqual(linesOf({ kind: 'step-began', step: warmUp, at: 0 }, ended(null), ended('timeout')), [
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
  const screen = plainScreen(
    (line) => lines.push(line),
    () => now,
  );
  now = 8_140;
  screen.show({ kind: 'stopping' });
  assert.deepEqual(lines, ['  3.1 s  stopping the overwatch and replaying its log']);
});

test('renders servers, DNS answer, requests and steps', () => {
  const progress = emptyProgress();
  const statuses = [{ address: two, status: 'unhealthy', reason: 'connection refused '.repeat(10) }];
  for (const event of [
    { kind: 'statuses', statuses },
    { kind: 'step-began', step: warmUp, at: 0 },
    seen(answer(1_000, [two, one])),
    seen(served(1_100, one)),
    seen(failed(1_200, two)),
  ] satisfies DemoEvent[]) {
    updateProgress(progress, event);
  }
  const at = (moment: number) => renderProgress(progress, moment, 100);
  const frame = at(1_500);
  assert.match(frame, /^web1 +127\.0\.0\.21 +- +1 +0$/m);
  assert.match(frame, /^web2 +127\.0\.0\.22 +unhealthy +(connection refused )+.*\.\.\. +0 +1$/m);
  assert.match(frame, /DNS answer +127\.0\.0\.21 127\.0\.0\.22 +TTL 2 s, 0\.500 s old/);
  assert.match(at(3_000), /TTL 2 s, expired/);
  assert.match(frame, /requests +2, 1 failed/);
  assert.match(frame, /^\.\.\. +start the client 1\.500 s$/m);
  assert.ok(
    frame.split('\n').every((line) => line.length <= 100),
    'no line is wider than the terminal',
  );
  updateProgress(progress, ended(null));
  assert.match(at(1_500), /^ok +start the client: completed after 1\.500 s$/m);
});

/** Control sequences with their number and letter, and single characters. */
const outputParts = new RegExp(`${'\x1b'}\\[\\??(\\d*)([a-zA-Z])|.`, 'gs');

/** A terminal of the given size that wraps long lines and scrolls. */
function terminal(columns: number, rows: number) {
  let screen: string[] = [''];
  let row = 0;
  let column = 0;
  const next = () => {
    row += 1;
    column = 0;
    screen[row] ??= '';
    if (screen.length > stream.rows) {
      screen.shift();
      row -= 1;
    }
  };
  const put = (character: string) => {
    if (column === stream.columns) next();
    const line = screen[row] ?? '';
    screen[row] = line.slice(0, column).padEnd(column) + character + line.slice(column + 1);
    column += 1;
  };
  const codes: Readonly<Record<string, (count: number) => void>> = {
    A: (count) => {
      row = Math.max(0, row - count);
    },
    H: () => {
      [row, column] = [0, 0];
    },
    J: (kind) => {
      screen = kind === 2 ? screen.map(() => '') : [...screen.slice(0, row), (screen[row] ?? '').slice(0, column)];
    },
  };
  const stream = Object.assign(new EventEmitter(), {
    columns,
    rows,
    write(text: string) {
      for (const [part, count, code] of text.matchAll(outputParts)) {
        if (code !== undefined) codes[code]?.(Number(count));
        else if (part === '\n') next();
        else if (part === '\r') column = 0;
        else put(part);
      }
    },
  });
  return { stream: stream as unknown as NodeJS.WriteStream, text: () => screen.join('\n').trimEnd() };
}

test('leaves one frame on the terminal, at any width and after a resize', () => {
  const reason = 'connection refused '.repeat(10);
  for (const [before, after] of [
    [100, 100],
    [60, 200],
    [200, 60],
  ] as const) {
    const { stream, text } = terminal(before, 30);
    const screen = liveScreen(stream, () => 0);
    screen.note('introduction');
    screen.show({ kind: 'step-began', step: { ...warmUp, action: reason }, at: 0 });
    screen.show({ kind: 'statuses', statuses: [{ address: two, status: 'unhealthy', reason }] });
    screen.note('note');
    Object.assign(stream, { columns: after });
    if (before !== after) stream.emit('resize');
    screen.close();
    screen.close();
    const expected = emptyProgress();
    updateProgress(expected, { kind: 'step-began', step: { ...warmUp, action: reason }, at: 0 });
    updateProgress(expected, { kind: 'statuses', statuses: [{ address: two, status: 'unhealthy', reason }] });
    assert.equal(text(), `introduction\nnote\n${renderProgress(expected, 0, after)}`, `${before} and ${after} columns`);
    assert.equal(stream.listenerCount('resize'), 0);
  }
});

test('redraws a frame that is higher than the terminal', () => {
  const { stream, text } = terminal(100, 6);
  const screen = liveScreen(stream, () => 0);
  screen.note('introduction');
  screen.close();
  assert.equal(text(), renderProgress(emptyProgress(), 0, 100).split('\n').slice(0, 5).join('\n').trimEnd());
});
