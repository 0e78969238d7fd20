import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createLossWindow } from '../../../../src/inputs/latency/loss-window.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const report = (sent: number, retransmitted: number, first = 0, length = 20) =>
  Array.from({ length }, (_, index) => ({ hash: first + index, sent, retransmitted }));

function started() {
  const clock = virtualClock(0);
  const window = createLossWindow(clock);
  /** Adds the report to `eu` every 20 seconds. */
  async function reportUntil(seconds: number, networks: ReturnType<typeof report>): Promise<void> {
    while (clock.now() < 1_000 * seconds) {
      window.add('eu', networks);
      await clock.moveTo(clock.now() + 20_000);
    }
  }
  const affected = () => window.affected().map(({ region, lossy, since }) => `${region}: ${lossy} since ${since / 1_000}`);
  return { clock, window, reportUntil, affected };
}

describe('loss window', () => {
  test('counts a network once, with the segments of all agents and reports', async () => {
    const { clock, window, reportUntil, affected } = started();
    window.add('eu', report(3, 1));
    await reportUntil(40, report(4, 1));
    await clock.moveTo(50_000);
    assert.deepEqual(affected(), ['eu: 20 since 30']);
  });

  test('finds loss within a minute, although it slows downloads a thousand times', async () => {
    const { reportUntil, affected } = started();
    await reportUntil(100, report(100_000, 0));
    await reportUntil(160, report(100, 20));
    assert.deepEqual(affected(), ['eu: 20 since 150']);
  });

  test('keeps a region affected for a minute after the loss was last found', async () => {
    const { reportUntil, affected } = started();
    await reportUntil(100, report(100, 20));
    await reportUntil(140, report(100_000, 0));
    assert.deepEqual(affected(), ['eu: 20 since 10']);
    await reportUntil(160, report(100_000, 0));
    assert.deepEqual(affected(), []);
  });

  test('forgets a region whose agents are silent, and judges it again when they return', async () => {
    const { clock, window, reportUntil, affected } = started();
    await reportUntil(20, report(100, 20));
    await clock.moveTo(120_000);
    assert.deepEqual([affected(), window.counts()], [[], []]);
    await reportUntil(140, report(100, 20));
    assert.deepEqual(affected(), ['eu: 20 since 130']);
  });

  test('keeps a sample of the networks of a region, however many agents report', async () => {
    const { clock, window } = started();
    for (let agent = 0; agent < 50; agent++) window.add('eu', report(100, 0, 100 * agent, 100));
    await clock.moveTo(10_000);
    assert.equal(window.counts()[0]?.measured, 100);
  });
});
