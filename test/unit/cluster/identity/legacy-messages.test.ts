import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decodeLegacy } from '../../../../src/cluster/identity/legacy-messages.ts';

const timestamp = '2026-11-21T14:00:00.123456789Z';
const bytesOf = (message: unknown) => Buffer.from(JSON.stringify(message));
const message = (payload: unknown, words: object = {}) => {
  return { type: 'heartbeat', agent_id: 'eu-0123456789ab', region: 'eu', timestamp, payload, ...words };
};
const read = (payload: unknown, words: object = {}) => decodeLegacy(bytesOf(message(payload, words)));
const backend = { service: 'App.Example.com', address: '192.0.2.1', port: 80, weight: 50, healthy: true };
const sender = { type: 'heartbeat', agent: 'eu-0123456789ab', region: 'eu' };
const malformed = { rejected: 'malformed' };

describe('messages of original agents', () => {
  it('reads an empty heartbeat', () => {
    const expected = { ...sender, backends: null, invalidBackends: 0, predictive: undefined };
    assert.deepEqual(read({ backends: null, fingerprint: '' }), expected);
    assert.deepEqual(read(null), expected);
    assert.deepEqual(read({ backends: 'all' }), expected);
  });

  it('reads backends and signals', () => {
    const predictive = {
      bleeding: true,
      bleed_reason: 'cpu',
      bleeding_at: timestamp,
      cpu_percent: 91.5,
      mem_percent: 40,
      error_rate: 0.25,
    };
    assert.deepEqual(read({ backends: [backend], fingerprint: '', predictive }), {
      ...sender,
      backends: [{ ...backend, service: 'app.example.com' }],
      invalidBackends: 0,
      predictive: { bleeding: true, bleedReason: 'cpu', cpuPercent: 91.5, memPercent: 40, errorRate: 0.25 },
    });
  });

  it('treats values of a wrong type as zero', () => {
    const heartbeat = read({ backends: [{ ...backend, weight: '9', healthy: 'yes' }], predictive: { bleeding: 1, cpu_percent: '91' } });
    assert.ok('type' in heartbeat && heartbeat.type === 'heartbeat');
    assert.deepEqual([heartbeat.backends?.[0]?.weight, heartbeat.backends?.[0]?.healthy], [0, false]);
    assert.deepEqual(heartbeat.predictive, { bleeding: false, bleedReason: '', cpuPercent: 0, memPercent: 0, errorRate: 0 });
  });

  it('treats numbers out of range as zero', () => {
    const numbers = [
      [1, 0],
      [65_535, 2 ** 31 - 1],
      [80, -1],
      [80, 2 ** 31],
      [0, 50],
      [65_536, 50],
    ] as const;
    const heartbeat = read({
      backends: numbers.map(([port, weight]) => ({ ...backend, port, weight })),
      predictive: { cpu_percent: 1e9, mem_percent: 1e10, error_rate: -1 },
    });
    assert.ok('type' in heartbeat && heartbeat.type === 'heartbeat');
    const expected = [
      [1, 0],
      [65_535, 2 ** 31 - 1],
      [80, 0],
      [80, 0],
    ];
    assert.deepEqual([heartbeat.invalidBackends, heartbeat.backends?.map(({ port, weight }) => [port, weight])], [2, expected]);
    assert.deepEqual(heartbeat.predictive, { bleeding: false, bleedReason: '', cpuPercent: 1e9, memPercent: 0, errorRate: 0 });
  });

  it('accepts the longest name and a missing region', () => {
    for (const region of ['', null, undefined]) {
      const heartbeat = read(null, { agent_id: 'x'.repeat(128), region });
      assert.ok('type' in heartbeat && heartbeat.type === 'heartbeat');
      assert.deepEqual([heartbeat.agent.length, heartbeat.region], [128, '']);
    }
  });

  const invalidEntries = {
    'another type': 7,
    'an invalid service': { ...backend, service: 1 },
    'a host name as address': { ...backend, address: 'web' },
    'an invalid port': { ...backend, port: '80' },
  };
  for (const [what, entry] of Object.entries(invalidEntries)) {
    it(`skips a backend with ${what} and keeps the others`, () => {
      const heartbeat = read({ backends: [entry, { ...backend, port: 81.9 }] });
      assert.ok('type' in heartbeat && heartbeat.type === 'heartbeat');
      assert.deepEqual([heartbeat.invalidBackends, heartbeat.backends?.length, heartbeat.backends?.[0]?.port], [1, 1, 81]);
    });
  }

  it('ignores other message types', () => {
    for (const type of ['latency_report', 'register', 'deregister', 'agent_auth'])
      assert.deepEqual(read({ backend: 'x', subnets: [] }, { type }), { type: 'ignored', agent: sender.agent, messageType: type });
    assert.deepEqual(read({}, { type: 'predictive' }), { type: 'ignored', agent: sender.agent, messageType: 'unknown' });
  });
});

describe('invalid messages', () => {
  const envelopes = {
    'no name': { agent_id: undefined },
    'an empty name': { agent_id: '' },
    'a name of another type': { agent_id: 7 },
    'a name that is too long': { agent_id: 'x'.repeat(129) },
    'a type of another type': { type: 1 },
    'a region of another type': { region: 1 },
    'a region with a line break': { region: 'e\nu' },
    'a timestamp of another type': { timestamp: 7 },
  };
  for (const [what, words] of Object.entries(envelopes)) it(`rejects ${what}`, () => assert.deepEqual(read({}, words), malformed));

  it('rejects input that is not a JSON object', () => {
    for (const text of ['', '{', 'null', '[]', '"x"', '{"type":"heartbeat"}\u0000'])
      assert.deepEqual(decodeLegacy(Buffer.from(text)), malformed);
    assert.deepEqual(decodeLegacy(Buffer.from([0x7b, 0xff, 0x7d])), malformed);
  });

  it('rejects messages and lists above the limits', () => {
    assert.deepEqual(decodeLegacy(new Uint8Array(256 * 1024 + 1)), { rejected: 'too-large' });
    assert.deepEqual(read({ backends: new Array(1_001).fill(0) }), { rejected: 'too-large' });
    assert.ok('type' in read({ backends: new Array(1_000).fill(0) }));
  });
});

describe('timestamps', () => {
  const rows: readonly (readonly [text: string, isValid: boolean])[] = [
    ['2026-11-21T14:00:00Z', true],
    ['2026-11-21T14:00:00.5+02:30', true],
    ['2026-11-21T23:30:00-01:00', true],
    ['0001-01-01T00:00:00Z', true],
    ['2028-02-29T00:00:00Z', true],
    ['2026-11-21T23:59:59.999+23:59', true],
    ['2027-02-29T00:00:00Z', false],
    ['2026-11-00T00:00:00Z', false],
    ['2026-11-21T14:60:00Z', false],
    ['2026-11-21T14:00:00+24:00', false],
    ['2026-11-21T14:00:00+00:60', false],
    ['2026-13-01T00:00:00Z', false],
    ['2026-11-21T24:00:00Z', false],
    ['2026-11-21T14:00:60Z', false],
    ['2026-11-21T14:00:00.1234567890Z', true],
    ['2026-11-21 14:00:00Z', false],
    ['2026-11-21T14:00:00', false],
    ['', false],
  ];
  for (const [text, expected] of rows) {
    it(JSON.stringify(text), () => {
      assert.equal('type' in read({}, { timestamp: text }), expected);
    });
  }
  it('accepts a missing timestamp', () => {
    for (const missing of [undefined, null]) assert.ok('type' in read({}, { timestamp: missing }));
  });
});
