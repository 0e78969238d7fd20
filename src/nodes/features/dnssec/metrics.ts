/** Metrics of zone keys: signing status, key age, rotation stage and the DS records that parents publish. */
import type { KeySync } from '../../../dns/dnssec/key-sync/key-sync.ts';
import type { Keys } from '../../../dns/dnssec/keys/keys.ts';
import { createLabelledCounter, type Exposition } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { Clock } from '../../../platform/clock.ts';
import { activeKeyOf } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';

export interface KeyMetricsOptions {
  readonly state: State;
  readonly clock: Pick<Clock, 'now'>;
  readonly keys: Keys;
  readonly keySync: KeySync;
}

export function keyMetrics(exposition: Exposition, { state, clock, keys, keySync }: KeyMetricsOptions): MetricHooks {
  const imported = createLabelledCounter();
  const all = () => [...state.keys.values()].flat();
  const ageOf = ({ createdAt }: { readonly createdAt: number }) => Math.max(0, clock.now() - createdAt) / 1_000;
  const isEnabled = () => state.configuration?.configuration.overwatch.dnssec.enabled === true;
  const signed = () => [...(state.configuration?.zones ?? [])].filter((zone) => keys.signingOf(zone) !== undefined);

  exposition.gauge({ name: 'dnssec_enabled', help: '1 if this node signs its zones.' }, () => [[isEnabled() ? 1 : 0]]);
  exposition.gauge({ name: 'dnssec_managed_zones', help: 'Signed zones with a key on this node.' }, () => [[signed().length]]);
  exposition.gauge(
    { name: 'dnssec_zones_without_key', help: "Zones that cannot be signed: a peer's key has not arrived, or the key file is missing." },
    () => [[isEnabled() ? keys.withoutKey().length : 0]],
  );
  exposition.gauge({ name: 'dnssec_key_age_seconds', help: 'Age of the oldest active key; 0 without one.' }, () => {
    const active = [...state.keys.values()].flatMap((ofZone) => activeKeyOf(ofZone) ?? []);
    return [[active.reduce((oldest, key) => Math.max(oldest, ageOf(key)), 0)]];
  });
  exposition.gauge({ name: 'dnssec_key_age_by_zone_seconds', help: 'Age of each key.', labels: ['zone', 'key_tag'] }, () =>
    all().map((key) => [ageOf(key), key.zone, String(key.keyTag)]),
  );
  exposition.gauge(
    {
      name: 'dnssec_key_stage',
      help: 'Always 1; stage is published, announced, trusted, active or retiring.',
      labels: ['zone', 'key_tag', 'stage'],
    },
    () => all().map(({ zone, keyTag, stage }) => [1, zone, String(keyTag), stage]),
  );
  exposition.gauge(
    { name: 'dnssec_key_stage_timestamp_seconds', help: 'When the key entered its stage.', labels: ['zone', 'key_tag', 'stage'] },
    () => all().map(({ zone, keyTag, stage, since }) => [since / 1_000, zone, String(keyTag), stage]),
  );
  exposition.counter(
    { name: 'dnssec_keys_imported_total', help: 'Keys received from peers; file for keys that were missing in the log.', labels: ['peer'] },
    imported.samples,
  );
  exposition.counter(
    {
      name: 'dnssec_parent_queries_total',
      help: 'Queries to parents for a new DS record: published, waiting, failed.',
      labels: ['result'],
    },
    () => Object.entries(keys.parentChecks).map(([result, count]) => [count, result]),
  );

  syncMetrics(exposition, keySync);

  return {
    onEvent(event) {
      if (event.type === 'key.imported') imported.add(event.data.from);
    },
  };
}

/** Results of key requests to peers and from peers. */
function syncMetrics(exposition: Exposition, keySync: KeySync): void {
  const peers = () => keySync.peers();
  exposition.counter({ name: 'dnssec_key_sync_success_total', help: 'Successful key requests to peers.' }, () => [
    [peers().reduce((sum, { successes }) => sum + successes, 0)],
  ]);
  exposition.counter({ name: 'dnssec_key_sync_failures_total', help: 'Failed key requests to peers.', labels: ['peer'] }, () =>
    peers().map(({ url, failures }) => [failures, url]),
  );
  exposition.gauge(
    {
      name: 'dnssec_key_sync_last_success_timestamp_seconds',
      help: 'Last successful key request to the peer; 0 if none since the start.',
      labels: ['peer'],
    },
    () => peers().map(({ url, lastSuccess }) => [(lastSuccess ?? 0) / 1_000, url]),
  );
  exposition.counter(
    { name: 'dnssec_keys_rejected_total', help: 'Rejected keys of peers, because they are unrelated to the active key.', labels: ['peer'] },
    () => peers().map(({ url, rejectedKeys }) => [rejectedKeys, url]),
  );
  exposition.counter({ name: 'dnssec_key_sync_unknown_peers_total', help: 'Rejected key requests from unknown peers.' }, () => [
    [keySync.unknownPeerRequests()],
  ]);
}
