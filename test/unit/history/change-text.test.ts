import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entryText, reversed, type ShownEntry } from '../../../src/history/change-text.ts';

const ttl = { section: 'domain', name: 'a.example', setting: 'ttl' };
const drain = { action: 'drain', reason: 'repair' };
const rows: readonly (readonly [ShownEntry, string])[] = [
  [
    { section: 'override', name: 'a.example 192.0.2.1 tool', value: drain, previous: null },
    'override of a tool on 192.0.2.1 of a.example: from none to drain ("repair")',
  ],
  [{ section: 'cordon', name: 'web-1', value: null, previous: { reason: 'disk' } }, 'agent web-1: from cordoned ("disk") to not cordoned'],
  [{ section: 'revocation', name: 'web-1 ab12', value: { reason: 'stolen', past: [] } }, 'agent web-1: revoked ("stolen")'],
  [{ ...ttl, value: { to: 60 }, previous: null, configured: { to: 30 } }, 'ttl of domain a.example: from 30 (as configured) to 60'],
  [{ ...ttl, value: {}, previous: null }, 'ttl of domain a.example: from its configured value to the default'],
  [
    { section: 'region', name: 'eu', value: 'removed', previous: { settings: { countries: ['FR', 'DE'], health_check: { port: 81 } } } },
    'region eu: from countries=FR,DE health_check.port=81 to removed',
  ],
  [{ section: 'peer', name: 'ab12', value: null }, 'peer ab12: removed'],
  [{ section: 'agent-token', name: 'a.example', setting: 'cd34', value: { secret: 'cd34' } }, 'agent token of a.example: created'],
  [{ section: 'constructor', name: 'x', value: { share: 5 }, previous: 3 }, 'constructor x: from 3 to share=5'],
];
for (const [entry, text] of rows) test(`describes ${text}`, () => assert.equal(entryText(entry), text));

test('describes an undo with the values exchanged', () => {
  assert.equal(entryText(reversed({ ...ttl, value: { to: 60 }, previous: { to: 5 } })), 'ttl of domain a.example: from 60 to 5');
});
