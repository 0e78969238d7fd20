/** Problems of publishers of records in a configuration. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { a, app, oneDomain } from '../../../support/given.ts';

const zone = { zone: 'example.com', policy: 'sync', token: 'secret' } as const;
/** No other node writes. */
const overwatch = { lease: { store: 'local' } } as const;
type Zones = NonNullable<NonNullable<Parameters<typeof oneDomain>[2]>['publishers']>['cloudflare'];

const rows: readonly (readonly [name: string, zones: Zones & {}, expected: readonly string[]])[] = [
  ['accepts a zone with a domain', [{ ...zone, names: [app] }], []],
  ['accepts two owners in one zone', [zone, { ...zone, owner: 'other' }], []],
  ['rejects two publishers with one owner', [zone, zone], ['error 1.zone: two publishers of example.com have the same owner']],
  ['rejects a name in another zone', [{ ...zone, names: ['app.example.org'] }], ['error 0.names.0: app.example.org is not in the zone']],
  ['rejects a name without a domain', [{ ...zone, names: ['x.example.com'] }], ['error 0.names.0: there is no name x.example.com']],
  ['warns about a zone without domains', [{ ...zone, zone: 'example.org' }], ['warning 0.zone: no name is in example.org']],
];

describe('publishers of records', () => {
  for (const [name, cloudflare, expected] of rows) {
    it(name, () => {
      const problems = configurationProblems(oneDomain([a], {}, { overwatch, publishers: { cloudflare } }));
      const found = problems.map(({ severity, path, message }) => `${severity} ${path.slice(2).join('.')}: ${message}`);
      assert.deepEqual(
        found.map((text, index) => text.slice(0, expected[index]?.length)),
        expected,
      );
    });
  }

  it('rejects a TSIG key that is not base64, and accepts its digest', () => {
    const problemsOf = (secret: string) => {
      const tsig = { name: 'opengslb', secret };
      const publishers = { dns_update: [{ zone: 'example.com', policy: 'sync' as const, server: '192.0.2.53', tsig }] };
      return configurationProblems(oneDomain([a], {}, { overwatch, publishers })).map(
        ({ path, message }) => `${path.join('.')}: ${message}`,
      );
    };
    assert.deepEqual(problemsOf('not base64'), ['publishers.dns_update.0.tsig.secret: expected base64']);
    assert.deepEqual(problemsOf('c2VjcmV0'), []);
    assert.deepEqual(problemsOf(`hmac-sha256:${'0'.repeat(64)}`), []);
  });
});
