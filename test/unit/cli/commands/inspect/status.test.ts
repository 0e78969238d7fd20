import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serviceRows } from '../../../../../src/cli/commands/inspect/status.ts';

test('a service with a kept address is called overloaded only if it has that problem', () => {
  const service = { name: 'app', algorithm: 'weighted', tiers: { A: 'healthy' }, candidates: { healthy: 3 }, dns_names: [], kept: 1 };
  const rowWith = (code: string) => serviceRows({ services: [service as never], total: 1 }, [{ code, subject: 'app' } as never]);
  assert.match(rowWith('service-impaired'), /app +healthy .* 2 healthy, 1 kept/);
  assert.match(rowWith('service-overloaded'), /app +overloaded /);
});
