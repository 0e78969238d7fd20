/** The truth table of `drained-servers.ts`: why clients can receive a drained server. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { unsafeReason } from '../../../../src/cli/drains/drained-servers.ts';

const server = { service: 'app.example.com', address: '192.0.2.7' };
const rows: readonly (readonly [answers: boolean, status: string, expected: RegExp | undefined])[] = [
  [false, 'draining', undefined],
  [true, 'draining', /still answers .* no other server is healthy/],
  [true, 'healthy', /not draining: it is healthy, a reason/],
  [false, 'healthy', /not draining/],
];

for (const [answers, status, expected] of rows) {
  it(`${status}, ${answers ? '' : 'not '}answered: ${expected === undefined ? 'withdrawn' : 'unsafe'}`, () => {
    const health = { status, decided_by: 'human-override', since: '', reason: 'a reason', causes: [], votes: [] };
    const common = { family: 'A', tier: null, explanation: '', answers };
    const candidates = [
      {
        ...common,
        address: '192.0.2.70',
        servers: [{ address: '192.0.2.70', port: 80, region: 'eu', health: { ...health, status: 'healthy' } }],
      },
      { ...common, address: '192.0.2.7', servers: [{ address: '192.0.2.7', port: 80, region: 'eu', health }] },
    ];
    const reason = unsafeReason({ candidates }, server);
    if (expected === undefined) assert.equal(reason, undefined);
    else assert.match(reason ?? '', expected);
  });
}

it('draining, not answered, but all others fail their health checks: unsafe', () => {
  const shown = (address: string, answers: boolean, status: string, failing = false) => {
    const health = { status, decided_by: 'human-override', since: '', reason: 'a reason', causes: [], votes: [], failing };
    return { address, family: 'A', tier: null, explanation: '', answers, servers: [{ address, port: 80, region: 'eu', health }] };
  };
  const drained = shown('192.0.2.7', false, 'draining');
  const failed = shown('192.0.2.8', true, 'healthy', true);
  assert.match(
    unsafeReason({ candidates: [drained, failed] }, server) ?? '',
    /health checks of all other servers .* fail.*: 192\.0\.2\.8$/,
  );
  assert.equal(unsafeReason({ candidates: [drained, failed, shown('192.0.2.9', true, 'healthy')] }, server), undefined);
});

it('a removed server is withdrawn', () => assert.equal(unsafeReason({ candidates: [] }, server), undefined));
