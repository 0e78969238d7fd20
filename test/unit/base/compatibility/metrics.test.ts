/** Old names, labels and label values of metrics. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { oldMetrics } from '../../../../src/base/compatibility/old-outputs.ts';
import { createExposition } from '../../../../src/outputs/metrics/exposition.ts';
import { withOldMetrics } from '../../../../src/outputs/metrics/old-metrics.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

test('exposes old names beside current ones, and old values in their labels only', async () => {
  const exposition = withOldMetrics(createExposition(machine));
  exposition.counter({ name: 'dns_worker_batches_total', help: '', labels: ['worker'] }, () => [[1, '0']]);
  exposition.counter({ name: 'health_check_results_total', help: '', labels: ['region', 'result'] }, () => [[2, 'healthy', 'healthy']]);
  exposition.counter({ name: 'overwatch_agent_messages_received_total', help: '', labels: ['type'], known: ['leave'] }, () => [
    [3, 'hello'],
    [4, 'enroll'],
  ]);
  exposition.gauge({ name: 'service_candidates', help: '', labels: ['service', 'tier'] }, () => [
    [5, 'unknown', 'healthy'],
    [6, 'unknown', 'out'],
  ]);
  assert.deepEqual((await exposition.render()).join('').match(/(?<=^opengslb_).*/gm), [
    'dns_worker_batches_total{worker="0"} 1',
    'dns_thread_batches_total{thread="0"} 1',
    'health_check_results_total{region="healthy",result="success"} 2',
    'overwatch_agent_messages_received_total{type="greet"} 3',
    'overwatch_agent_messages_received_total{type="hello"} 4',
    'overwatch_agent_messages_received_total{type="farewell"} 0',
    'service_candidates{service="unknown",tier="healthy"} 5',
    'service_candidates{service="unknown",tier="fit"} 5',
    'service_candidates{service="unknown",tier="out"} 6',
  ]);
});

test('the alerts and the Grafana dashboard use no metric whose label values are replaced', () => {
  const queries = ['alerts.yaml', 'dashboard.json'].map((name) =>
    readFileSync(new URL(`../../../../config/monitoring/${name}`, import.meta.url), 'utf8'),
  );
  for (const [name, { was, keepsSeries }] of Object.entries(oldMetrics))
    assert(was !== undefined || keepsSeries || !queries.join().includes(`opengslb_${name}`), `${name} needs keepsSeries`);
});
