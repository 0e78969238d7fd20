/** The words in which tests tell what was given about monitors: their settings, and events about them. */
import type { z } from 'zod';
import type { DataOf, NewEventOf } from '../../src/events/event.ts';
import { type MonitorSettings, monitorSettings } from '../../src/events/settings/monitor.ts';

/** The monitor that tests speak of where they name none. */
export const shop = 'shop';

/** With the real defaults. */
export function monitor(words: Partial<z.input<typeof monitorSettings>> = {}): MonitorSettings {
  return monitorSettings.parse({ id: shop, url: 'https://shop.example.com/health', ...words });
}

export function monitorDefined(
  words: Partial<z.input<typeof monitorSettings>> = {},
  source: 'configuration' | 'database' = 'configuration',
): NewEventOf<'monitor.defined'> {
  return { type: 'monitor.defined', data: { source, settings: monitor(words) } };
}

export function monitorRemoved(id: string = shop): NewEventOf<'monitor.removed'> {
  return { type: 'monitor.removed', data: { monitor: id } };
}

/** A check that succeeded in 110 ms, or failed with this error. */
export function monitorChecked(result: 'ok' | 'failed', words: Partial<DataOf<'monitor.checked'>> = {}): NewEventOf<'monitor.checked'> {
  const ok = result === 'ok';
  return {
    type: 'monitor.checked',
    data: {
      monitor: shop,
      scheduledAt: 1_000,
      startedAt: 1_001,
      token: 1,
      ok,
      error: ok ? null : 'status 500, expected 200-299',
      status: ok ? 200 : 500,
      address: '192.0.2.7',
      dnsUs: 10_000,
      connectUs: 20_000,
      tlsUs: 30_000,
      firstByteUs: 40_000,
      transferUs: 10_000,
      totalUs: 110_000,
      certificateExpiresAt: null,
      response: null,
      ...words,
    },
  };
}

export function monitorMissed(words: Partial<DataOf<'monitor.missed'>> = {}): NewEventOf<'monitor.missed'> {
  return { type: 'monitor.missed', data: { monitor: shop, from: 1_000, to: 3_000, checks: 3, reason: 'the node was down', ...words } };
}

export function monitorPaused(words: Partial<DataOf<'monitor.paused'>> = {}): NewEventOf<'monitor.paused'> {
  return { type: 'monitor.paused', data: { monitor: shop, reason: 'deployment', until: 600_000, ...words } };
}

export function monitorResumed(id: string = shop): NewEventOf<'monitor.resumed'> {
  return { type: 'monitor.resumed', data: { monitor: id } };
}

export function monitorOutdated(): NewEventOf<'monitor.outdated'> {
  return { type: 'monitor.outdated', data: { monitor: shop } };
}
