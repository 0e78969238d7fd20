/** Agents over the API: their status, the expiry of certificates, revocation, and the cluster status. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { makeCertificate } from '../../../../../../src/cluster/identity/certificate.ts';
import { isRejection } from '../../../../../../src/commands/command.ts';
import { commandCheckFails } from '../../../../../../src/events/agents/heartbeats.ts';
import { machine } from '../../../../../../src/platform/host/machine.ts';
import { a, app, b, believing, checked, hostOf, oneDomain, order, times } from '../../../../../support/given.ts';
import { assertError, type RunOptions, runApi, start } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

const day = 86_400_000;
const agent_tokens = { [app]: { token: believing.overwatch.agent_tokens[app], addresses: { 'web-1': [a, b] } } };

/** `web-1` claims `a`, which failed its health checks, and `b`; `legacy` never sent a heartbeat. */
async function running(context: TestContext, readiness = { dns: true, health: true }, agents?: RunOptions['agents']) {
  const configuration = oneDomain([a, b], {}, { overwatch: { agent_tokens } });
  const api = await runApi(context, { configuration, readiness: () => readiness, ...(agents !== undefined && { agents }) });
  const give = async (command: Parameters<typeof order>[0]) => {
    const outcome = await api.engine.execute(order(command));
    assert(!isRejection(outcome), JSON.stringify(outcome));
  };
  const { der, fingerprint } = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: start });
  const pin = { region: 'eu', services: [app] };
  const certificate = Buffer.from(der).toString('base64');
  await give({ kind: 'pinAgent', agent: 'web-1', fingerprint, certificate, ...pin, address: '192.0.2.9:7946', legacy: false });
  await give({ kind: 'pinAgent', agent: 'legacy', fingerprint: null, certificate: null, ...pin, address: '192.0.2.8:7946', legacy: true });
  const backends = [a, b].map((address) => ({ service: app, address, port: 80, weight: 100, healthy: true, draining: null }));
  const claims = { missedThreshold: 3, backends: [...backends, { ...backends[0], service: 'not.proven.example' }] as typeof backends };
  await give({ kind: 'receiveClaims', heartbeat: { agent: 'web-1', boot: 7, sequence: 9, intervalMs: 10_000, claims } });
  for (const result of times(3, checked(a, 'failed'))) api.engine.observe(result);
  api.engine.observe(checked(b, 'ok'));
  await until(() => api.engine.waiting.observations === 0, { pause: 0 });
  return { ...api, fingerprint };
}

interface Listed {
  readonly agents: readonly Record<string, unknown>[];
  readonly rejected: readonly Record<string, unknown>[];
  readonly total: number;
  readonly revoked: number;
  readonly expiring: number;
}

test('lists an agent with its proof, age and status', async (context) => {
  const { ask, clock, fingerprint } = await running(context);
  await clock.moveTo(start + 12_500);
  const { agents, total } = (await ask<Listed>('GET', '/overwatch/agents')).body;
  const [web, legacy] = agents;
  assert.equal(total, 2);
  const { first_seen: _at, position: _position, not_after: end, ...shown } = web ?? {};
  assert.equal(end, new Date(start - 3_600_000 + 365 * day).toISOString());
  assert.deepEqual(shown, {
    agent_id: 'web-1',
    fingerprint,
    region: 'eu',
    last_seen: new Date(start).toISOString(),
    expires_in_hours: 365 * 24 - 2,
    revoked: false,
    status: 'healthy',
    unauthenticated: false,
    connected: null,
    udp_blocked: null,
    heartbeat_age_seconds: 12.5,
    interval_seconds: 10,
    stale_after_seconds: 30,
    stale_since: null,
    services: [app],
    backend_count: 3,
    address: '192.0.2.9:7946',
    boot: 7,
    sequence: 9,
    cordon: null,
    host: null,
    rejected_backends: [
      {
        reason: 'service-not-proven',
        count: 1,
        remedy: 'The agent did not prove the token of the name. Set it in agent.identity.tokens.',
      },
    ],
  });
  assert.deepEqual(
    [legacy?.unauthenticated, legacy?.fingerprint, legacy?.not_after, legacy?.last_seen, legacy?.status],
    [true, null, null, null, 'unknown'],
  );
  await clock.moveTo(start + 30_000);
  const { body } = await ask<Record<string, unknown>>('GET', '/overwatch/agents/web-1');
  assert.deepEqual([body.status, body.stale_since], ['stale', new Date(start + 30_000).toISOString()]);
});

test('shows each claim beside the effective status', async (context) => {
  const { ask } = await running(context);
  const { body } = await ask<{ backends: readonly Record<string, unknown>[] }>('GET', '/overwatch/agents/web-1');
  assert.deepEqual(
    body.backends.map(({ service, address, healthy, accepted, effective_status: status }) => [service, address, healthy, accepted, status]),
    [
      [app, a, true, true, 'unhealthy'],
      [app, b, true, true, 'healthy'],
      ['not.proven.example', a, true, false, null],
    ],
  );
  const { body: listed } = await ask<{ backends: readonly Record<string, unknown>[] }>('GET', '/overwatch/backends');
  assert.deepEqual(
    listed.backends.map(({ agent_id: id, agent_healthy: healthy, agent_last_seen: seen }) => [id, healthy, seen]),
    times(2, ['web-1', true, new Date(start).toISOString()]),
  );
  const { body: stats } = await ask<Record<string, unknown>>('GET', '/overwatch/stats');
  assert.deepEqual([stats.disagreement_count, stats.active_agents], [1, 1]);
});

test('shows a claim outside the allowed networks with its rejection and remedy', async (context) => {
  const { ask, engine } = await running(context);
  const backends = [a, '198.51.100.7'].map((address) => ({ service: app, address, port: 80, weight: 100, healthy: true, draining: null }));
  const heartbeat = { agent: 'web-1', boot: 7, sequence: 10, intervalMs: 10_000, claims: { missedThreshold: 3, backends } };
  assert(!isRejection(await engine.execute(order({ kind: 'receiveClaims', heartbeat }))));
  const { body } = await ask<{ backends: readonly Record<string, unknown>[] }>('GET', '/overwatch/agents/web-1');
  const [allowed, outside] = body.backends;
  assert.deepEqual([allowed?.rejected, allowed?.remedy, outside?.rejected, outside?.accepted], [null, null, 'address-not-allowed', false]);
  assert.match(String(outside?.remedy), /Add it to overwatch\.agent_tokens\.app\.example\.com\.networks/);
});

test('shows a failed command as a failure, and not as a drain', async (context) => {
  const { ask, engine } = await running(context);
  const backends = [{ service: app, address: b, port: 80, weight: 100, healthy: false, draining: commandCheckFails }];
  const heartbeat = { agent: 'web-1', boot: 7, sequence: 10, intervalMs: 10_000, claims: { missedThreshold: 3, backends } };
  await engine.execute(order({ kind: 'receiveClaims', heartbeat }));
  const [shown] = (await ask<{ backends: readonly Record<string, unknown>[] }>('GET', '/overwatch/agents/web-1')).body.backends;
  assert.deepEqual([shown?.healthy, shown?.draining, shown?.effective_status], [false, null, 'unhealthy']);
});

test('names the existing services beside a claim of an unknown one', async (context) => {
  const { ask, engine } = await running(context);
  const service = 'ap.example.com';
  const pin = { agent: 'web-2', fingerprint: '2'.repeat(64), certificate: 'AA==', region: 'eu', services: [service], legacy: false };
  await engine.execute(order({ kind: 'pinAgent', ...pin, address: '192.0.2.9:7946' }));
  const claims = { missedThreshold: 3, backends: [{ service, address: a, port: 80, weight: 100, healthy: true, draining: null }] };
  await engine.execute(order({ kind: 'receiveClaims', heartbeat: { agent: 'web-2', boot: 1, sequence: 1, intervalMs: 10_000, claims } }));
  const { body } = await ask<{ backends: readonly Record<string, unknown>[] }>('GET', '/overwatch/agents/web-2');
  assert.equal(body.backends[0]?.rejected, 'unknown-service');
  assert.match(String(body.backends[0]?.remedy), /Existing: app\.example\.com\.$/);
});

test('lists certificates that expire within a number of days', async (context) => {
  const { ask } = await running(context);
  const within = async (days: number) =>
    (await ask<Listed>('GET', `/overwatch/agents/expiring?threshold_days=${days}`)).body.agents.map(({ agent_id: id }) => id);
  assert.deepEqual([await within(364), await within(365)], [[], ['web-1']]);
  assert.equal((await ask('GET', '/overwatch/agents/expiring?threshold_days=soon')).status, 400);
  await ask('POST', '/overwatch/agents/web-1/revoke', { body: { reason: 'its disk was stolen' } });
  assert.deepEqual(await within(365), [], 'the certificate of a revoked agent needs no replacement');
});

test('revoking an agent removes its claims and lists it with the reason', async (context) => {
  const { ask, engine } = await running(context);
  const revoke = (id: string) => ask('POST', `/overwatch/agents/${id}/revoke`, { body: { reason: 'its disk was stolen' } });
  assert.deepEqual([(await revoke('web-1')).status, engine.state.claims.has('web-1')], [200, false]);
  const { agents, revoked } = (await ask<Listed>('GET', '/overwatch/agents')).body;
  assert.deepEqual([revoked, agents[0]?.status, agents[0]?.revoked_reason], [1, 'revoked', 'its disk was stolen']);
  assert.equal((await ask('DELETE', '/overwatch/agents/legacy')).status, 204);
  const remedy = 'GET /api/v1/overwatch/agents lists the agents';
  assertError(await revoke('web-9'), 404, 'unknown-agent', 'there is no trusted agent web-9', remedy);
  assertError(await ask('GET', '/overwatch/agents/web-9'), 404, 'unknown-agent', 'there is no agent web-9', remedy);
});

test('cordons an agent with the reason, and shows who did it, until it is uncordoned', async (context) => {
  const { ask, engine } = await running(context);
  const post = (verb: string, query = '') => ask('POST', `/overwatch/agents/web-1/${verb}${query}`, { body: { reason: 'new disk' } });
  const shown = async () => {
    const { body } = await ask<{ cordon: { reason: string; by: string } | null; backends: readonly { effective_status: string }[] }>(
      'GET',
      '/overwatch/agents/web-1',
    );
    return [body.cordon?.reason, typeof body.cordon?.by, body.backends[1]?.effective_status];
  };
  const rejected = await post('cordon');
  assert.deepEqual([rejected.status, (rejected.body as { reason?: string }).reason ?? rejected.body], [409, 'would-empty-service']);
  const preview = await post('cordon', '?force=true&dry_run=true');
  assert.deepEqual([preview.status, engine.state.cordons.size], [200, 0]);
  assert.deepEqual((await post('cordon', '?force=true')).body, {
    success: true,
    message: 'agent web-1 cordoned; no effect on 1 of its backends, whose claims are rejected: service-not-proven',
  });
  assert.deepEqual(await shown(), ['new disk', 'string', 'draining']);
  assert.deepEqual((await post('uncordon')).body, { success: true, message: 'agent web-1 uncordoned' });
  assert.deepEqual(await shown(), [undefined, 'undefined', 'healthy']);
  assert.equal((await ask('POST', '/overwatch/agents/web-1/cordon', { body: {} })).status, 400, 'a reason is required');
});

test('shows the description of the host', async (context) => {
  const { ask, engine } = await running(context);
  const restarts = [{ container: 'app', reason: 'unhealthy for 30s', at: start }];
  const claims = { missedThreshold: 3, backends: [], host: hostOf({ restarts }) };
  await engine.execute(order({ kind: 'receiveClaims', heartbeat: { agent: 'web-1', boot: 7, sequence: 10, intervalMs: 10_000, claims } }));
  const { body } = await ask<{ host: object }>('GET', '/overwatch/agents/web-1');
  assert.deepEqual(body.host, {
    public_addresses: ['203.0.113.10'],
    private_address: '100.64.0.1',
    priority: 80,
    capabilities: ['gpu'],
    restarts: [{ container: 'app', reason: 'unhealthy for 30s', at: new Date(start).toISOString() }],
  });
});

test('counts the live gossip members and shows whether each agent is one', async (context) => {
  const members = () => ['alive', 'alive', 'suspect', 'dead', 'left'].map((state) => ({ state }));
  const agents = {
    isConnected: (agent: string) => agent === 'web-1',
    isUdpBlocked: () => false,
    rejectedAgents: () => [{ agent: 'web-9', reason: 'wrong-token', address: '192.0.2.9', at: start, isPinned: false }],
    gossip: { members },
  } as unknown as RunOptions['agents'];
  const { ask } = await running(context, undefined, agents);
  assert.equal((await ask<{ gossip_members: number }>('GET', '/cluster/status')).body.gossip_members, 3);
  const { agents: listed, rejected } = (await ask<Listed>('GET', '/overwatch/agents')).body;
  assert.deepEqual(
    rejected.map(({ agent_id: id, reason, pinned }) => [id, reason, pinned]),
    [['web-9', 'wrong-token', false]],
  );
  assert.deepEqual(
    listed.map(({ connected }) => connected),
    [true, false],
  );
});

test('reports a healthy cluster while no agent is stale and enough are healthy', async (context) => {
  const readiness = { dns: true, health: true };
  const { ask, clock } = await running(context, readiness);
  interface Cluster {
    readonly cluster_healthy: boolean;
    readonly expected_agents: number;
    readonly healthy_agents: number;
    readonly overwatch: object;
    readonly agents: readonly Record<string, unknown>[];
    readonly backend_summary: object;
  }
  const status = async (expected: number) => (await ask<Cluster>('GET', `/cluster/status?expected_agents=${expected}`)).body;
  await clock.moveTo(start + 9_000);
  const { agents, overwatch, backend_summary: summary, healthy_agents: healthy, cluster_healthy: fine } = await status(1);
  assert.deepEqual([fine, healthy, overwatch], [true, 1, { node_id: 'test', status: 'healthy', uptime_seconds: 9 }]);
  assert.deepEqual(summary, { total: 2, healthy: 1, unhealthy: 1, stale: 0, draining: 0 });
  assert.deepEqual(
    agents.map(({ agent_id: id, status: word, heartbeat_age_seconds: age, unauthenticated }) => [id, word, age, unauthenticated]),
    [
      ['web-1', 'healthy', 9, false],
      ['legacy', 'unknown', null, true],
    ],
  );
  const { cluster_healthy: enough, expected_agents: expected } = await status(2);
  assert.deepEqual([enough, expected], [false, 2]);
  for (const missing of [{ dns: false }, { health: false }]) {
    Object.assign(readiness, { dns: true, health: true }, missing);
    const { cluster_healthy: isHealthy, overwatch: node } = await status(1);
    assert.deepEqual([isHealthy, node], [false, { node_id: 'test', status: 'unhealthy', uptime_seconds: 9 }]);
  }
  Object.assign(readiness, { health: true });
  await clock.moveTo(start + 30_000);
  assert.deepEqual([(await status(0)).cluster_healthy, (await status(0)).agents[0]?.status], [false, 'stale']);
});
