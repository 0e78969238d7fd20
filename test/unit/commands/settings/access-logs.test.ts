import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentProblems } from '../../../../src/commands/settings/agents.ts';
import { configurationOf } from '../../../support/given.ts';

test('rejects a log that is listed twice, and warns about a name without a backend', () => {
  const agent = {
    identity: { region: 'eu', service_token: 'x'.repeat(32) },
    backends: [{ service: 'www.example.com', address: '192.0.2.10', port: 80 }],
    gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64'), overwatch_nodes: ['192.0.2.53:7946'] },
    access_logs: [{ path: '/a.log', names: ['www.example.com', 'shop.example.com'] }, { path: '/a.log' }],
  };
  assert.deepEqual(
    Array.from(agentProblems(configurationOf({ mode: 'agent', agent })), ({ message }) => message),
    ['/a.log is listed twice', 'no effect for shop.example.com: no backend has this name'],
  );
});
