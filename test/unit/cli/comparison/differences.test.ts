import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShownAgent } from '../../../../src/cli/client/agents.ts';
import type { ShownOverride } from '../../../../src/cli/client/node-api.ts';
import { differencesOfNodes, type NodeValues } from '../../../../src/cli/comparison/differences.ts';

function nodeWith(endpoint: string, answers: Record<string, string>, overrides: readonly Partial<ShownOverride>[] = []): NodeValues {
  const whole = { service: 'a', address: '192.0.2.7', port: null, action: 'down', reason: 'r', source: 's', authority: 'human' };
  const complete = overrides.map((part, index) => ({ ...whole, created_at: endpoint, expires_at: null, position: index, ...part }));
  return { endpoint, answers: new Map(Object.entries(answers)), services: [], overrides: complete, agents: [], zoneKeys: {} };
}

/** An agent as seen by one node; node-specific fields differ. */
function withAgent(endpoint: string, status: string, fingerprint: string | null = 'ab'.repeat(32)): NodeValues {
  const age = endpoint.length;
  const own = { agent_id: 'web-1', region: 'eu', unauthenticated: false, not_after: null, heartbeat_age_seconds: age, position: age };
  const agent: ShownAgent = {
    ...own,
    status,
    fingerprint,
    stale_after_seconds: 30,
    services: ['a'],
    backend_count: 1,
    rejected_backends: [],
    address: '192.0.2.7:7946',
    boot: 1,
    sequence: age,
  };
  return { ...nodeWith(endpoint, {}), agents: [agent] };
}

test('ignores timestamps and log positions', () => {
  const one = nodeWith('one', { a: 'x', b: 'y' }, [{ position: 3, created_at: 'then' }]);
  const two = nodeWith('two', { b: 'y', a: 'x' }, [{ position: 9, created_at: 'now' }]);
  assert.deepEqual(differencesOfNodes([one, two]), []);
  assert.deepEqual(differencesOfNodes([one]), []);
  assert.deepEqual(differencesOfNodes([]), []);
});

test('lists each value with its nodes, most common value first', () => {
  const nodes = [nodeWith('one', { a: 'x', b: 'same' }), nodeWith('two', { a: 'y', b: 'same' }), nodeWith('three', { a: 'y', b: 'same' })];
  assert.deepEqual(differencesOfNodes(nodes), [
    {
      kind: 'answer',
      subject: 'a',
      versions: [
        { value: 'y', nodes: ['two', 'three'] },
        { value: 'x', nodes: ['one'] },
      ],
    },
  ]);
});

test('reports a service that one node does not serve', () => {
  const [difference] = differencesOfNodes([nodeWith('one', { a: 'x' }), nodeWith('two', {})]);
  assert.deepEqual(difference?.versions[1], { value: 'not served', nodes: ['two'] });
});

test('reports a service with other settings, although the answers agree', () => {
  const having = (endpoint: string, ttl: number) => ({
    ...nodeWith(endpoint, { a: 'x' }),
    services: [{ name: 'a', algorithm: 'failover', ttl }],
  });
  assert.deepEqual(differencesOfNodes([having('one', 60), having('two', 60)]), []);
  const [difference] = differencesOfNodes([having('one', 60), having('two', 5)]);
  assert.deepEqual(difference?.versions[1], { value: 'failover, TTL 5 s', nodes: ['two'] });
});

test('reports zones that are signed with different keys', () => {
  const signed = (endpoint: string, tag: number | null) => ({ ...nodeWith(endpoint, {}), zoneKeys: { 'example.com': tag } });
  assert.deepEqual(differencesOfNodes([signed('one', 7), signed('two', 7)]), []);
  const [difference, ...others] = differencesOfNodes([signed('one', 7), signed('two', 8), signed('three', null)]);
  assert.deepEqual([difference?.kind, difference?.subject, others], ['key', 'example.com', []]);
  assert.deepEqual(
    difference?.versions.map(({ value }) => value),
    ['tag 7', 'tag 8', 'not signed'],
  );
});

const down = { action: 'down' };
const rows: readonly (readonly [
  name: string,
  one: readonly Partial<ShownOverride>[],
  two: readonly Partial<ShownOverride>[],
  subjects: readonly string[],
])[] = [
  ['missing on one', [down], [], ['a 192.0.2.7 (human override)']],
  ['another action', [down], [{ action: 'drain' }], ['a 192.0.2.7 (human override)']],
  ['another port', [down], [{ ...down, port: 80 }], ['a 192.0.2.7 (human override)', 'a 192.0.2.7 port 80 (human override)']],
  ['another authority', [down], [down, { ...down, authority: 'tool' }], ['a 192.0.2.7 (tool override)']],
];
for (const [name, one, two, subjects] of rows) {
  test(`compares overrides: ${name}`, () => {
    const found = differencesOfNodes([nodeWith('one', {}, one), nodeWith('two', {}, two)]);
    assert.deepEqual(
      found.map(({ kind, subject }) => [kind, subject]),
      subjects.map((subject) => ['override', subject]),
    );
  });
}

for (const [name, one, two, values] of [
  ['healthy on both', withAgent('one', 'healthy'), withAgent('other', 'healthy'), []],
  ['stale on one', withAgent('one', 'healthy'), withAgent('two', 'stale'), ['healthy, abababababab', 'stale, abababababab']],
  ['revoked on one', withAgent('one', 'revoked'), withAgent('two', 'healthy'), ['revoked, abababababab', 'healthy, abababababab']],
  ['unknown to one', withAgent('one', 'healthy'), nodeWith('two', {}), ['healthy, abababababab', 'left or unknown']],
  ['left on one, unknown to the other', withAgent('one', 'left'), nodeWith('two', {}), []],
  [
    'two certificates for one name',
    withAgent('one', 'healthy'),
    withAgent('two', 'healthy', 'c'.repeat(64)),
    ['healthy, abababababab', 'healthy, cccccccccccc'],
  ],
  ['without a certificate', withAgent('one', 'healthy', null), withAgent('two', 'stale', null), ['healthy', 'stale']],
] as const) {
  test(`compares agents: ${name}`, () => {
    const found = differencesOfNodes([one, two]);
    assert.deepEqual(
      found.flatMap(({ kind, subject, versions }) => versions.map((version) => [kind, subject, version.value])),
      values.map((text) => ['agent', 'web-1', text]),
    );
  });
}

test('leaves out a node with an override of its own, and still compares the others', () => {
  const local = nodeWith('one', { a: 'x' }, [{ only_this_node: true }]);
  assert.deepEqual(differencesOfNodes([local, nodeWith('two', { a: 'y' })]), []);
  assert.equal(differencesOfNodes([local, nodeWith('two', { a: 'y' }), nodeWith('three', { a: 'z' })]).length, 1);
});
