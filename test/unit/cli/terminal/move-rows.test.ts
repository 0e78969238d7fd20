/** The table of shifts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ShownShift } from '../../../../src/cli/client/moves.ts';
import { shiftLines } from '../../../../src/cli/terminal/move-rows.ts';

const shift = {
  service: 'app.example.com',
  to: { kind: 'region', name: 'us' },
  state: 'idle',
  percent: 10,
  aborted: null,
  next_step: null,
  reason: 'canary',
  started_at: '2026-11-21T03:12:00.000Z',
  expires_at: null,
};
const textOf = (fields: object) => shiftLines([{ ...shift, ...fields } as ShownShift]).join('\n');

it('shows the requested and the real share of a paused shift, and the reason', () => {
  const text = textOf({ actual_percent: 0, paused: { reason: 'region us is being drained' } });
  assert.match(text, /paused because.*\n.*idle +10 % +0 %.*region us is being drained/);
});

it('shows what the target of an aborted shift still gets', () => {
  assert.match(textOf({ state: 'aborted', actual_percent: 50, aborted: { node: 'fra', reason: 'timeout' } }), /aborted +0 % +50 %/);
});

it('has no column without a value', () => {
  assert.doesNotMatch(textOf({}), /gets|paused/);
});
