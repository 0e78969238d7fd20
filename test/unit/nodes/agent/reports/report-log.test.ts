import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createReportLog } from '../../../../../src/nodes/agent/reports/report-log.ts';

const backend = { service: 'app.example.com', address: '192.0.2.1', port: 80 };

/** Returns the lines that each report causes. */
function linesOf(...reports) {
  const lines = [];
  const add = (fields: object, message: string) => lines.push([message, fields]);
  const log = createReportLog({ info: add, warn: add });
  return reports.map(({ drains = [], ...health }) => {
    log({ backends: () => [{ ...backend, healthy: true, ...health }], settings: { drain_file: '/run/drain' } }, { list: () => drains });
    return lines.splice(0);
  });
}

test('logs the failure of a backend once, and its recovery', () => {
  const failed = { healthy: false, error: 'connection refused' };
  assert.deepEqual(linesOf({}, failed, failed, {}), [
    [],
    [['backend unhealthy', { ...backend, error: 'connection refused' }]],
    [],
    [['backend healthy', backend]],
  ]);
});

test('logs a drain once, and its end', () => {
  const drained = { drains: [{ by: 'file', service: null, reason: 'deployment' }] };
  assert.deepEqual(linesOf(drained, drained, {}), [
    [['backends draining', { service: 'all services', reason: 'deployment', remedy: 'delete /run/drain to end it' }]],
    [],
    [['drain ended', { service: 'all services' }]],
  ]);
});

test('logs the drain of a container', () => {
  assert.deepEqual(linesOf({ draining: 'stopping' }, {}), [
    [['backend draining', { ...backend, reason: 'stopping' }]],
    [['drain ended', backend]],
  ]);
});
