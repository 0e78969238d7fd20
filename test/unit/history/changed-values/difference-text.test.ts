import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShownEntry } from '../../../../src/history/change-text.ts';
import { differencesOf, differencesOfUndo } from '../../../../src/history/changed-values/change-differences.ts';
import { changeText } from '../../../../src/history/changed-values/difference-text.ts';

const ttl = { section: 'domain', name: 'a.example', setting: 'ttl' };
const eu = { section: 'region', name: 'eu' };
const ofEu = { settings: { countries: ['FR', 'DE'], health_check: { port: 81 } } };
const txt = { section: 'record', name: 'a.example TXT' };
const text = (value: unknown, seconds?: number) => ({ settings: { records: [{ type: 'TXT', text: value, ttl: seconds }] } });
const hook = (secret: string) => ({ settings: { template: 'slack' }, secret });
const rows: readonly (readonly [ShownEntry, string])[] = [
  [
    { section: 'override', name: 'a.example 192.0.2.1 tool', value: { action: 'drain', reason: 'repair' }, previous: null },
    '+ override of a tool on 192.0.2.1 of a.example: drain ("repair")',
  ],
  [{ section: 'cordon', name: 'web-1', value: null, previous: { reason: 'disk' } }, '~ agent web-1: cordoned ("disk") -> not cordoned'],
  [{ section: 'cordon', name: 'web-1', value: null, previous: null }, ''],
  [{ section: 'revocation', name: 'web-1 ab12', value: { reason: 'stolen', past: [] } }, '~ agent web-1: revoked ("stolen")'],
  [{ ...ttl, value: { to: 60 }, previous: null, configured: { to: 30 } }, '~ name a.example ttl: 30 -> 60'],
  [{ ...ttl, value: {}, previous: null }, '~ name a.example ttl: (as configured) -> (default)'],
  [{ ...eu, value: 'removed', previous: ofEu }, '- region eu was countries=FR,DE health_check.port=81'],
  [{ ...eu, value: ofEu, previous: null }, '+ region eu with countries=FR,DE health_check.port=81'],
  [{ ...eu, value: null, previous: ofEu, configured: ofEu }, '~ region eu: the same values as before'],
  [{ ...txt, value: text('b'), previous: null, configured: text('a') }, '~ record a.example TXT records: "a" -> "b" deletes "a"'],
  [{ ...txt, value: text('ab', 5), previous: text(['a', 'b']) }, '~ record a.example TXT records: "a" "b" -> "ab" (ttl 5)'],
  [
    { ...txt, value: text('b'), previous: null, configured_unknown: true },
    '~ record a.example TXT: the earlier values are unknown now "b"',
  ],
  [{ ...txt, value: text('c') }, '~ record a.example TXT: the earlier values are unknown now "c"'],
  [{ section: 'webhook', name: 'chat', value: hook('cd34'), previous: hook('cd3456') }, '~ webhook chat secrets: (hidden) -> (changed)'],
  [{ section: 'peer', name: 'ab12', value: null }, '~ peer ab12: removed'],
  [
    { section: 'api-token', name: 'cd34', value: { name: 'kim', role: 'admin', secret: 'cd34' } },
    '~ API token kim: created with role admin',
  ],
  [{ section: 'agent-token', name: 'a.example', setting: 'cd34', value: { secret: 'cd34' } }, '~ agent token of a.example: created'],
  [{ section: 'constructor', name: 'x', value: { share: 5 }, previous: 3 }, '~ constructor x: 3 -> share=5'],
];
for (const [entry, line] of rows) test(`describes ${line || 'nothing'}`, () => assert.equal(changeText([entry]), line));

test('contains no digest of a secret', () => assert.doesNotMatch(JSON.stringify(differencesOf(rows.map(([entry]) => entry))), /cd34/));

test('describes an undo with the values exchanged, and the settings of a subject together', () => {
  const entries = [
    { ...eu, setting: 'health_check.port', value: { to: 81 }, previous: { to: 80 } },
    { ...eu, setting: 'health_check.path', value: { to: '/' }, previous: {} },
  ];
  assert.deepEqual(differencesOfUndo(entries), [
    { ...eu, action: 'changed', before: { health_check: { port: 81, path: '/' } }, after: { health_check: { port: 80 } } },
  ]);
});
