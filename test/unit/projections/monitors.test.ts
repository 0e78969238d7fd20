/** The state of monitors: one row for each row of the truth tables of `monitors.ts`, and what changes between results. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../src/events/event.ts';
import { evaluate, type MonitorState, monitorStatusOf } from '../../../src/projections/monitors.ts';
import { scheduleOf } from '../../../src/projections/schedule.ts';
import { at, stateOf } from '../../support/given.ts';
import {
  monitor,
  monitorChecked,
  monitorDefined,
  monitorMissed,
  monitorPaused,
  monitorRemoved,
  monitorResumed,
  shop,
} from '../../support/given-monitors.ts';

const dayMs = 86_400_000;

/** One event a second, from the definition at 1,000 on. */
function monitorAfter(...events: readonly NewEvent[]): MonitorState | undefined {
  return stateOf(...events.map((event, index) => at(1_000 * (index + 1), event))).monitors.get(shop);
}

function statusAfter(...events: readonly NewEvent[]) {
  return monitorStatusOf(monitorAfter(...events) as MonitorState);
}

const [ok, failed, slow] = [monitorChecked('ok'), monitorChecked('failed'), monitorChecked('ok', { totalUs: 600_000 })];
const limited = monitorDefined({ warning: { total: '500ms' }, critical: { total: '1s', dns: '50ms' } });

describe('results of monitors', () => {
  const { settings } = limited.data;
  const table = [
    ['failed', failed.data, { error: 'status 500, expected 200-299', warning: null }],
    ['over a critical limit', { ...ok.data, totalUs: 1_000_001 }, { error: 'check took 1s1ms, limit 1s', warning: null }],
    ['over the limit of a phase', { ...ok.data, dnsUs: 60_000 }, { error: 'name resolution took 60ms, limit 50ms', warning: null }],
    ['over a warning limit', slow.data, { error: null, warning: 'check took 600ms, limit 500ms' }],
    ['exactly at the limit', { ...ok.data, totalUs: 500_000 }, { error: null, warning: null }],
    ['without the phase', { ...ok.data, dnsUs: null }, { error: null, warning: null }],
  ] as const;
  for (const [name, result, expected] of table) it(name, () => assert.deepEqual(evaluate(settings, result), expected));

  it('warns of a certificate that expires soon: by default after 14 days for tls, else if configured', () => {
    const expiring = { ...ok.data, startedAt: 0, certificateExpiresAt: 10 * dayMs };
    const warning = 'certificate expires at 1970-01-11T00:00:00.000Z';
    assert.equal(evaluate(monitor({ url: 'tls://shop.example.com' }), expiring).warning, warning);
    assert.equal(evaluate(monitor(), expiring).warning, null);
    assert.equal(evaluate(monitor({ certificate_expiry: '11d' }), expiring).warning, warning);
    assert.equal(evaluate(monitor({ certificate_expiry: '10d' }), expiring).warning, null);
  });
});

describe('status of monitors', () => {
  const table = [
    ['no result', [], 'unknown', 1_000],
    ['too few failures', [failed, failed], 'unknown', 1_000],
    ['enough failures', [failed, failed, failed], 'down', 4_000],
    ['one success', [ok], 'up', 2_000],
    ['one slow result', [ok, slow, slow], 'up', 2_000],
    ['enough slow results', [ok, slow, slow, slow], 'degraded', 5_000],
    ['slow results between failures', [slow, slow, failed, slow], 'degraded', 5_000],
    ['fast again', [slow, slow, slow, ok, ok], 'up', 6_000],
    ['down while degraded', [slow, slow, slow, failed, failed, failed], 'down', 7_000],
    ['up again, but still slow', [slow, slow, slow, failed, failed, failed, slow, slow], 'degraded', 9_000],
  ] as const;
  for (const [name, results, status, since] of table) {
    it(`${name}: ${status}`, () => {
      const found = statusAfter(limited, ...results);
      assert.deepEqual([found.status, found.since], [status, since]);
    });
  }

  it('names the reason and the results that caused it', () => {
    assert.deepEqual(statusAfter(limited, ok, slow, slow, slow), {
      status: 'degraded',
      since: 5_000,
      causes: [3, 4, 5],
      reason: 'checks succeed, but check took 600ms, limit 500ms',
    });
    const recovering = statusAfter(limited, failed, failed, failed, ok);
    assert.deepEqual([recovering.reason, recovering.causes], ['checks failed: status 500, expected 200-299', [2, 3, 4]]);
  });
});

describe('events of monitors', () => {
  const nextAt = scheduleOf(monitor()).next(ok.data.scheduledAt) ?? 0;
  const nextHour = 3_600_000;
  const interruptions = [
    ['continues under the same lease token', { token: 1, scheduledAt: nextAt + nextHour }, 'down', 'down'],
    ['continues under another token after a restart', { token: 2, scheduledAt: nextAt + 300_000 }, 'down', 'down'],
    ['begins anew under another token after a long time', { token: 2, scheduledAt: nextAt + 300_001 }, 'unknown', 'up'],
    ['continues under another token at the next time of a rare check', { token: 2, scheduledAt: nextHour }, 'down', 'down', '0 * * * *'],
  ] as const;
  for (const [name, words, afterFailure, afterSuccess, cron] of interruptions) {
    it(name, () => {
      const defined = monitorDefined(cron && { cron });
      assert.equal(statusAfter(defined, ok, failed, failed, monitorChecked('failed', words)).status, afterFailure);
      assert.equal(statusAfter(defined, failed, failed, failed, monitorChecked('ok', words)).status, afterSuccess);
    });
  }

  it('keeps the status when settings change, but not when the URL changes', () => {
    assert.equal(statusAfter(monitorDefined(), ok, monitorDefined({ interval: '5s' })).status, 'up');
    assert.equal(statusAfter(monitorDefined(), ok, monitorDefined({ url: 'tcp://192.0.2.1:80' })).status, 'unknown');
  });

  it('records how far the schedule is complete', () => {
    const scheduled = (scheduledAt: number) => monitorChecked('ok', { scheduledAt });
    const state = monitorAfter(monitorDefined(), scheduled(1_000), monitorMissed({ from: 2_000, to: 4_000, checks: 3 }), scheduled(3_000));
    assert.deepEqual([state?.scheduledUntil, state?.missed], [4_000, 3]);
  });

  it('keeps a pause until it is resumed, also when the URL changes', () => {
    const events = [monitorDefined(), monitorPaused(), ok, monitorDefined({ url: 'tcp://192.0.2.1:80' })];
    assert.deepEqual(monitorAfter(...events)?.pause, { reason: 'deployment', until: 600_000, by: null });
    assert.equal(monitorAfter(...events, monitorResumed())?.pause, undefined);
  });

  it('ignores results of removed monitors', () => {
    assert.equal(monitorAfter(monitorDefined(), monitorRemoved(), ok, monitorMissed()), undefined);
  });

  it('keeps no response, which may be large', () => {
    const response = { bytes: 65_536, contentType: null, server: null, cache: null, body: 'x'.repeat(65_536) };
    assert.ok(JSON.stringify(monitorAfter(monitorDefined(), monitorChecked('ok', { response }))).length < 3_000);
  });
});
