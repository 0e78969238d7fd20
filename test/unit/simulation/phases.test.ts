/** Which steps of a seed last beyond its storm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scenario as schema } from '../../../src/simulation/scenario.ts';
import { withPhases } from '../../../src/simulation/search/phases.ts';

/** Every likely choice is taken, so each step is held that may be held. */
const usual = { chance: (probability: number) => probability > 0.5 };

const phased = (steps: readonly object[], written: object = {}) =>
  withPhases(schema.parse({ duration: '150s', random_steps: 3, ...written }), schema.parse({ steps }).steps, usual, false);

const heldIn = ({ steps, duration }): readonly boolean[] => steps.map(({ at, for: forMs = Infinity }) => at + forMs > duration);

const server = 'any';
const clear = [
  { down: server },
  { failing: { server, share: '100%' } },
  { pages_fail: { server, share: '100%', seen_by: { path: '/shop' } } },
  { stall: { part: 'webhook' } },
  { partition: ['ow-1', 'ow-2'] },
  { redirect: server },
];
const unclear = [
  { slow: { server, by: '1s' } },
  { flapping: { server, every: '5s' } },
  { failing: { server, share: '99%' } },
  { pages_fail: { server, share: '100%' } },
  { pages_fail: { server, share: '50%', seen_by: { path: '/shop' } } },
  { too_small: { server, share: '25%' } },
  { rate_limit: { server, every: '2s' } },
  { scanner: '10.0.0.1' },
  { crawler: { address: '10.0.0.1' } },
  { lossy_link: { from: 'ow-1', share: '30%' } },
  { slow_link: { from: 'ow-1', by: '100ms' } },
  { clock_step: { node: 'ow-1', by: '1h' } },
  { stall: { part: 'webhook', by: '8s' } },
  { late_updates: 'ow-1' },
  { container_replaced: '10.0.0.1' },
  { log_lost: 'ow-1' },
  { wrong_token: { cluster: 'eu', of: 'us' } },
  { secret_copied: 'eu' },
];

for (const [isHeld, actions] of [
  [true, clear],
  [false, unclear],
] as const)
  for (const action of actions)
    test(`${isHeld ? 'holds' : 'ends'} ${JSON.stringify(action)}`, () => {
      const steps = [undefined, '10m'].map((length) => ({ at: '10s', for: length, ...action }));
      assert.deepEqual(heldIn(phased(steps)), [isHeld, isHeld]);
    });

test('a short fault keeps its length, and the storm ends with it', () => {
  const { steps, duration } = phased([{ at: '10s', for: '20s', down: server }]);
  assert.deepEqual([steps[0].for, duration], [20_000, 31_000]);
});

test('the storm ends 50 s after the beginning of the last step, and has none that begins much too late', () => {
  const { steps, duration } = phased([
    { at: '10s', ...unclear[0] },
    { at: '100s', down: server },
    { at: '210s', down: server },
  ]);
  assert.deepEqual([steps.length, steps[0].for, duration], [2, 140_000, 151_000]);
});

test('a scenario keeps its written phases and steps, and otherwise gets both phases', () => {
  const phasesOf = ({ hold, heal, duration, steps, random_steps: left }) => [hold, heal, duration, steps.length, left];
  assert.deepEqual(phasesOf(phased([])), [60_000, 30_000, 1_000, 0, 0]);
  const written = { hold: '5s', heal: '6s', steps: [{ at: '1s', down: server }] };
  assert.deepEqual(phasesOf(phased([], written)), [5_000, 6_000, 151_000, 1, 0]);
});
