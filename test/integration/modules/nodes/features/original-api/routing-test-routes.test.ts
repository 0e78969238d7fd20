/** The routing test of the original: the same answer as `GET /services/{service}/answers?client=`, in the original's format. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { a, app, b, failing, oneDomain } from '../../../../../support/given.ts';
import { assertError, runApi, startText } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

const servers = [
  { address: a, region: 'eu', weight: 3 },
  { address: b, region: 'us', port: 8080 },
  { address: '192.0.2.4', region: 'us', port: 8080, weight: 300 },
];
const overwatch = (ecs_enabled: boolean) => ({
  validation: { enabled: false },
  geolocation: { ecs_enabled, default_region: 'eu', custom_mappings: [{ cidr: '10.1.0.0/16', region: 'us' }] },
});

interface Result {
  readonly algorithm: string;
  readonly decision: string;
  readonly selected_backend?: { readonly address: string; readonly score: number; readonly healthy: boolean };
  readonly alternatives?: readonly { readonly address: string; readonly score: number }[];
  readonly factors: readonly { readonly name: string; readonly value: string }[];
  readonly decision_time_us: number;
}

async function running(test: TestContext, algorithm: 'geolocation' | 'sticky' | 'weighted', ecsEnabled = true) {
  const { ask, engine } = await runApi(test, {
    configuration: oneDomain(servers, { routing_algorithm: algorithm }, { overwatch: overwatch(ecsEnabled) }),
  });
  const post = (body: object) => ask<Result>('POST', '/routing/test', { body: { domain: app, client_ip: '192.0.2.99', ...body } });
  return { ask, engine, post, selected: async (body: object) => (await post(body)).body.selected_backend?.address };
}

describe('POST /routing/test', () => {
  it('returns the answer of the client region with alternatives and reasons', async (test) => {
    const { post } = await running(test, 'geolocation');
    const { status, body } = await post({ client_ip: '10.1.2.3' });
    const { decision_time_us: duration, ...result } = body;
    assert.ok(status === 200 && Number.isInteger(duration) && duration > 0);
    const backend = { region: 'us', port: 8080, priority: null, healthy: true };
    assert.deepEqual(result, {
      domain: app,
      client_ip: '10.1.2.3',
      client_region: 'us',
      algorithm: 'geolocation',
      selected_backend: { address: '192.0.2.4', ...backend, weight: 300, score: 0.75 },
      alternatives: [{ address: b, ...backend, weight: 100, score: 0.25 }],
      factors: [
        {
          name: 'health',
          type: 'health',
          weight: 1,
          impact: 'positive',
          value: 'active: healthy, registered, health checks are disabled',
        },
        {
          name: 'client',
          type: 'geo',
          weight: 1,
          impact: 'positive',
          value: 'client region us: 10.1.0.0/16, set in the configuration; receives the answer of that region',
        },
      ],
      decision: 'success',
      ttl: 60,
      timestamp: startText,
    });
  });

  for (const [what, body, ecsEnabled, expected] of [
    ['the sender without a client subnet', {}, true, a],
    ['the client subnet', { edns: { client_subnet: '10.1.2.0/24' } }, true, '192.0.2.4'],
    ['the client subnet with a separate prefix length', { edns: { client_subnet: '10.1.2.0', source_scope: 24 } }, true, '192.0.2.4'],
    [
      'the sender, if the subnet contains all addresses',
      { client_ip: '10.1.2.3', edns: { client_subnet: '0.0.0.0/0' } },
      true,
      '192.0.2.4',
    ],
    ['the sender, if client subnets are ignored', { edns: { client_subnet: '10.1.2.0/24' } }, false, a],
  ] as const) {
    it(`uses ${what}`, async (test) => {
      const { selected } = await running(test, 'geolocation', ecsEnabled);
      assert.equal(await selected(body), expected);
    });
  }

  it('returns the only server of a client under sticky, as the explanation does', async (test) => {
    const { ask, post } = await running(test, 'sticky');
    for (const client of ['192.0.2.1', '198.51.100.7', '203.0.113.9', '10.9.8.7']) {
      const { body } = await ask<{ client: { families: { A: { selected: string[] } } } }>(
        'GET',
        `/services/${app}/answers?client=${client}`,
      );
      const { selected_backend: selected, alternatives } = (await post({ client_ip: client })).body;
      assert.deepEqual([[selected?.address], selected?.score, alternatives], [body.client.families.A.selected, 1, []]);
    }
  });

  it('reports missing domains, and families without a server', async (test) => {
    const { post } = await running(test, 'weighted');
    const { body: missing } = await post({ domain: 'other.example.com' });
    assert.deepEqual([missing.decision, missing.algorithm, missing.selected_backend], ['domain_not_found', '', undefined]);
    const { body: without } = await post({ query_type: 'aaaa' });
    assert.deepEqual([without.decision, without.algorithm, without.selected_backend], ['no_healthy_backend', 'weighted', undefined]);
  });

  it('returns an unhealthy server only if DNS does', async (test) => {
    for (const [policy, decision, healthy] of [
      ['all', 'success', false],
      ['servfail', 'no_healthy_backend', undefined],
    ] as const) {
      const { ask, engine } = await runApi(test, { configuration: oneDomain([a], { when_all_unhealthy: policy }) });
      for (const event of failing(a)) engine.observe(event);
      await until(() => engine.waiting.observations === 0, { pause: 0 });
      const { body } = await ask<Result>('POST', '/routing/test', { body: { domain: app, client_ip: '::1' } });
      assert.deepEqual([body.decision, body.selected_backend?.healthy], [decision, healthy]);
    }
  });

  it('rejects invalid parameters', async (test) => {
    const { post } = await running(test, 'weighted');
    const remedy = 'correct the listed fields';
    const subnet = 'body.edns: expected an address or a network of clients, such as 192.0.2.7 or 2001:db8::/56';
    assertError(await post({ edns: { client_subnet: '10.0.0.0/33' } }), 400, 'request-invalid', subnet, remedy);
    assert.deepEqual([(await post({ client_ip: 'invalid' })).status, (await post({ query_type: 'MX' })).status], [400, 400]);
  });
});
