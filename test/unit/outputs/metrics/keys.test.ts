/** Key metrics, from events applied by a real engine and from stored keys, with a virtual clock. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import type { KeySync } from '../../../../src/dns/dnssec/key-sync/key-sync.ts';
import { openKeys } from '../../../../src/dns/dnssec/keys/zone-keys.ts';
import { createEngine, type Listener } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { keyMetrics } from '../../../../src/nodes/features/dnssec/metrics.ts';
import { createExposition } from '../../../../src/outputs/metrics/exposition.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { initialState } from '../../../../src/projections/state.ts';
import { app, applying, keyImported, oneDomain, order, someone } from '../../../support/given.ts';
import { noKeys, overwatchMetrics } from '../../../support/overwatch-metrics.ts';

async function running(context: TestContext, configuration: Configuration) {
  const secrets = mkdtempSync(join(tmpdir(), 'opengslb-key-metrics-'));
  const clock = virtualClock(1_000);
  const log = openMemoryLog({ node: 'test' });
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, () => {});
  engine.start();
  await engine.execute(order(applying(configuration, { force: true })));
  const keys = await openKeys(machine, { engine, clock, secrets, logger: pino({ level: 'silent' }) });
  const metrics = overwatchMetrics({ engine, log, clock, version: '1.2.3', keys });
  listeners.push(metrics.listener, keys.listener);
  context.after(async () => {
    await keys.stop();
    await engine.stop();
    rmSync(secrets, { recursive: true });
  });
  /** The samples of one metric, by their labels. */
  const samples = async (name: string): Promise<Record<string, number>> => {
    const lines = (await metrics.render())
      .join('')
      .split('\n')
      .filter((line) => new RegExp(`^opengslb_dnssec_${name}[{ ]`).test(line));
    return Object.fromEntries(lines.map((line) => [/\{(.*)\}/.exec(line)?.[1] ?? '', Number(line.slice(line.lastIndexOf(' ')))]));
  };
  return { engine, clock, keys, samples };
}

test('exposes signing status, key age and rotation stage', async (context) => {
  const { clock, keys, samples, engine } = await running(context, oneDomain(['192.0.2.1']));
  const first = engine.state.keys.get(app)?.[0]?.keyTag;
  await clock.moveTo(61_000);
  await keys.rotate(app, { actor: someone });
  const second = engine.state.keys.get(app)?.[1]?.keyTag;
  assert.deepEqual(
    [await samples('enabled'), await samples('managed_zones'), await samples('zones_without_key')],
    [{ '': 1 }, { '': 1 }, { '': 0 }],
  );
  assert.deepEqual(await samples('key_age_seconds'), { '': 60 }, 'the age of the active key');
  const of = (keyTag: number | undefined) => `zone="${app}",key_tag="${keyTag}"`;
  assert.deepEqual(await samples('key_age_by_zone_seconds'), { [of(first)]: 60, [of(second)]: 0 });
  assert.deepEqual(await samples('key_stage'), { [`${of(first)},stage="active"`]: 1, [`${of(second)},stage="published"`]: 1 });
  assert.deepEqual(await samples('key_stage_timestamp_seconds'), {
    [`${of(first)},stage="active"`]: 1,
    [`${of(second)},stage="published"`]: 61,
  });
  assert.deepEqual(await samples('parent_queries_total'), { 'result="published"': 0, 'result="waiting"': 0, 'result="failed"': 0 });
});

test('counts zones without a key, and imported keys', async (context) => {
  const peers = { overwatch: { dnssec: { key_sync: { peers: [{ url: 'https://o.example', fingerprint: 'a'.repeat(64) }] } } } };
  const { engine, samples } = await running(context, oneDomain(['192.0.2.1'], {}, peers));
  assert.deepEqual(
    [await samples('enabled'), await samples('managed_zones'), await samples('zones_without_key')],
    [{ '': 1 }, { '': 0 }, { '': 1 }],
  );
  assert.deepEqual(await samples('key_age_seconds'), { '': 0 });
  const { data } = keyImported(7);
  const { waitSeconds: _none, ...offered } = data;
  await engine.execute(order({ kind: 'importKey', ...offered, signs: true }));
  assert.deepEqual(await samples('keys_imported_total'), { 'peer="overwatch-2"': 1 });
});

test('counts key requests by peer, and rejected requests', async () => {
  const exposition = createExposition(machine);
  const peer = (url: string, successes: number, failures: number, lastSuccess: number | null, rejectedKeys: number) =>
    ({ url, successes, failures, lastSuccess, rejectedKeys }) as ReturnType<KeySync['peers']>[number];
  const peers = [
    peer('https://b.example', 3, 1, 61_500, 0),
    peer('https://c.example', 4, 0, null, 2),
    peer('https://new.example', 0, 0, null, 0),
  ];
  const keySync = { peers: () => peers, unknownPeerRequests: () => 5 } as unknown as KeySync;
  keyMetrics(exposition, { state: initialState(), clock: virtualClock(0), keys: noKeys, keySync });
  const lines = (await exposition.render())
    .join('')
    .split('\n')
    .filter((line) => /^opengslb_dnssec_key(s_rejected|_sync)/.test(line));
  assert.deepEqual(lines, [
    'opengslb_dnssec_key_sync_success_total 7',
    'opengslb_dnssec_key_sync_failures_total{peer="https://b.example"} 1',
    'opengslb_dnssec_key_sync_failures_total{peer="https://c.example"} 0',
    'opengslb_dnssec_key_sync_failures_total{peer="https://new.example"} 0',
    'opengslb_dnssec_key_sync_last_success_timestamp_seconds{peer="https://b.example"} 61.5',
    'opengslb_dnssec_key_sync_last_success_timestamp_seconds{peer="https://c.example"} 0',
    'opengslb_dnssec_key_sync_last_success_timestamp_seconds{peer="https://new.example"} 0',
    'opengslb_dnssec_keys_rejected_total{peer="https://b.example"} 0',
    'opengslb_dnssec_keys_rejected_total{peer="https://c.example"} 2',
    'opengslb_dnssec_keys_rejected_total{peer="https://new.example"} 0',
    'opengslb_dnssec_key_sync_unknown_peers_total 5',
  ]);
});
