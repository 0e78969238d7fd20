/** When an agent reports that its containers are unknown: one test for each row of the table in `agent-report.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fixedCountOf } from '../../../../../src/events/agents/heartbeats.ts';
import { createAgentReport } from '../../../../../src/nodes/agent/reports/agent-report.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { a, app, configurationOf } from '../../../../support/given.ts';

async function fixedCount({ docker = {}, isListed = false, drained = [], tailscale, address }): Promise<number | undefined> {
  const agent = {
    identity: { region: 'eu', service_token: 'a token of all services' },
    backends: [{ service: app, address: a, port: 80 }],
    host: {},
    ...(docker && { docker }),
    gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64'), overwatch_nodes: ['127.0.0.1:7946'] },
  };
  const report = createAgentReport(
    { env: {} },
    {
      configuration: configurationOf({ mode: 'agent', agent, ...(tailscale && { tailscale }) }),
      clock: virtualClock(0),
      checks: async () => ({ error: null, status: 200 }),
      drains: { list: () => drained.map((service) => ({ service })), reasonOf: () => null },
      containers: { backends: () => [], restarts: () => [], areListed: () => isListed },
      hostAddress: () => address,
      changed() {},
    },
  );
  const { host } = report.claims();
  await report.stop();
  return fixedCountOf(host);
}

const table = [
  ['it has no engine', { docker: null }, undefined],
  ['it drains its host', { drained: [null] }, undefined],
  ['it drains the service of a fixed backend', { drained: [app] }, undefined],
  ['it drains a service that only containers had', { drained: ['shop.example.com'] }, 1],
  ['its engine has not listed them', {}, 1],
  ['it waits for its Tailscale address', { isListed: true, tailscale: {} }, 1],
  ['it has its Tailscale address', { isListed: true, tailscale: {}, address: '100.64.0.1' }, undefined],
  ['its engine has listed none', { isListed: true }, undefined],
] as const;
for (const [name, situation, expected] of table)
  test(`an agent reports its containers as ${expected === undefined ? 'known' : 'unknown'}: ${name}`, async () =>
    assert.equal(await fixedCount(situation), expected));
