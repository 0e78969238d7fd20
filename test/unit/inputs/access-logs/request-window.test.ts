import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRequestWindow } from '../../../../src/inputs/access-logs/request-window.ts';
import { hasErrorPattern } from '../../../../src/projections/decision/request-errors.ts';
import { seededRandom } from '../../../../src/simulation/world/seeded-random.ts';

/** Each of the networks sends one request in each of these seconds. */
function send(window, from, to, isError, networks = 20) {
  for (let second = from; second < to; second += 1)
    for (let network = 0; network < networks; network += 1) window.add(second * 1_000, network, isError ? 'error' : 'success');
}

test('counts requests, errors and networks of the last twenty seconds', () => {
  const window = createRequestWindow();
  send(window, 0, 105, false);
  send(window, 105, 120, true);
  const shares = { failedPercent: 75, lastingPercent: 50 };
  assert.deepEqual(window.counts(119_000), { spanMs: 20_000, requests: 400, errors: 300, networks: 20, failingNetworks: 20, ...shares });
});

test('a restart of five seconds is no pattern, wherever it falls', () => {
  for (let start = 100; start < 105; start += 1) {
    const window = createRequestWindow();
    send(window, 0, start, false);
    send(window, start, start + 5, true);
    send(window, start + 5, 112, false);
    assert.equal(window.counts(111_000).lastingPercent, 0);
  }
});

test('a day with five requests a second, of which 1 % fail, has no pattern', () => {
  const [window, random] = [createRequestWindow(), seededRandom(1, 'a day')];
  for (let atMs = 0; atMs < 86_400_000; atMs += 200) {
    window.add(atMs, Math.floor(20 * random()), random() < 0.01 ? 'error' : 'success');
    if (atMs % 5_000 === 4_800) assert(!hasErrorPattern(window.counts(atMs)), `after ${atMs} ms`);
  }
});

test('lines that a buffer has delayed count at their own time', () => {
  const window = createRequestWindow();
  assert.equal(window.counts(59_000).requests, 0);
  send(window, 0, 30, true);
  const counts = window.counts(60_000);
  assert.deepEqual([hasErrorPattern(counts), counts.spanMs], [true, 80_000]);
});

test('the pattern of a server that has lost its clients ends, and does not return in a longer span', () => {
  const window = createRequestWindow();
  send(window, 0, 60, true);
  const found = Array.from({ length: 140 }, (_, step) => hasErrorPattern(window.counts(59_000 + step * 5_000)));
  assert.deepEqual([found[0], found.lastIndexOf(true) < 8], [true, true]);
});

test('keeps a sample of many networks, and all their requests', () => {
  const window = createRequestWindow();
  send(window, 0, 20, true, 10_000);
  const { requests, networks, failedPercent } = window.counts(19_000);
  assert.deepEqual([requests, networks, failedPercent], [200_000, 128, 100]);
});

test('counts again after the clock was set back', () => {
  const window = createRequestWindow();
  send(window, 5_000, 6_000, false);
  window.counts(6_000_000);
  window.counts(0);
  send(window, 0, 20, true);
  assert.equal(window.counts(19_000).errors, 400);
});

test('errors that are over do not appear in a longer span, also with six networks', () => {
  const window = createRequestWindow();
  send(window, 0, 60, false, 6);
  send(window, 60, 63, true, 6);
  send(window, 63, 100, false, 6);
  assert.equal(window.counts(99_000).errors, 0);
});
