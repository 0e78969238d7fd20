import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentSettings } from '../../../../../src/nodes/agent/agent-settings.ts';
import { createProvenTokens, tokensOf, unknownDiscovered } from '../../../../../src/nodes/agent/links/service-tokens.ts';
import { configurationOf } from '../../../../support/given.ts';

const [app, api] = ['app.example.com', 'api.example.com'];
const [common, own] = ['a token for all of it', 'a token of one service'];

function settings(identity: object, docker: object | undefined = {}, backends: readonly string[] = [app]): AgentSettings {
  return configurationOf({
    mode: 'agent',
    agent: {
      identity,
      ...(docker !== undefined && { docker }),
      backends: backends.map((service) => ({ service, address: '192.0.2.7', port: 80 })),
      gossip: { encryption_key: Buffer.alloc(32, 7).toString('base64'), overwatch_nodes: ['192.0.2.53:7946'] },
    },
  }).agent as AgentSettings;
}
const proven = (active: AgentSettings, ...discovered: string[]) =>
  Object.fromEntries(
    tokensOf(
      active,
      discovered.map((service) => ({ service })),
    ),
  );

test('proves the token of a wildcard for a backend that has no other', () => {
  const { docker: _docker, ...withoutDocker } = settings({ tokens: { '*.example.com': own } });
  assert.deepEqual(proven(withoutDocker), { '*.example.com': own });
});

test('proves the token of each service, that of a wildcard above a discovered one, or the common token', () => {
  assert.deepEqual(proven(settings({ tokens: { [app]: own } })), { [app]: own });
  assert.deepEqual(proven(settings({ service_token: common })), { [app]: common });
  assert.deepEqual(proven(settings({ service_token: common, tokens: { [api]: own } }), api), { [app]: common, [api]: own });
  const wildcard = settings({ service_token: common, tokens: { '*.example.com': own } });
  assert.deepEqual(proven(wildcard, api), { [app]: common, '*.example.com': own });
  assert.deepEqual(proven(settings({ service_token: common }), api), { [app]: common, [api]: common, '*.example.com': common });
  const empty = settings({ service_token: common }, { domain: 'example.com' }, []);
  assert.deepEqual(proven(empty), { '*.example.com': common }, 'without any container');
});

test('proves no wildcard that cannot exist, and no more services than a message can contain', () => {
  const active = settings({ service_token: common }, {}, []);
  assert.deepEqual(proven(active, '*.example.com'), { '*.example.com': common });
  assert.deepEqual(proven(active, 'example.com'), { 'example.com': common });
  const many = (prefix: string) => Array.from({ length: 200 }, (_, index) => ({ service: `${prefix}${index}.example.com` }));
  assert.equal(tokensOf(active, [...many('a'), ...many('b')]).size, 256);
  const tokens = createProvenTokens(active);
  tokens.add(active, many('a'));
  tokens.add(active, many('b'));
  assert.equal(tokens.current().size, 201, 'services that ended make room for others');
});

test('enrolls again for a new service, and not for one that returns', () => {
  const active = settings({ service_token: common });
  const tokens = createProvenTokens(active);
  const one = { service: api };
  assert.deepEqual(
    [tokens.add(active, []), tokens.add(active, [one]), tokens.add(active, []), tokens.add(active, [one])],
    [false, true, false, false],
  );
  assert.deepEqual([tokens.replace(active, []), tokens.replace(active, [])], [true, false]);
  assert.deepEqual([...tokens.current().keys()], [app]);
});

test('a discovered service is unknown if neither it nor a wildcard above it was accepted', () => {
  const declined = [{ service: api }, { service: 'a.shops.example.com' }, { service: '*.example.com' }];
  assert.deepEqual(unknownDiscovered(declined, ['*.shops.example.com']), [api]);
  assert.deepEqual(unknownDiscovered(declined, ['*.example.com']), []);
});
