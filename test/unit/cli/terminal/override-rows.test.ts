import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShownOverride } from '../../../../src/cli/client/node-api.ts';
import { appliesText } from '../../../../src/cli/terminal/override-rows.ts';

const override = (authority: 'human' | 'tool', port: number | null): ShownOverride => ({
  service: 'app.example.com',
  address: '192.0.2.7',
  port,
  authority,
  action: 'down',
  reason: 'r',
  source: 's',
  created_at: 'then',
  expires_at: null,
  position: 1,
});
const [person, personOnPort, tool, toolOnPort] = [
  override('human', null),
  override('human', 80),
  override('tool', null),
  override('tool', 80),
];

for (const [name, shown, other, expected] of [
  ['a tool, and a person set another status', tool, person, 'no'],
  ['a person, and a tool set another status', person, tool, 'yes'],
  ['a tool for a port, and a person for the address', toolOnPort, person, 'no'],
  ['a tool for the address, and a person for a port', tool, personOnPort, 'other ports'],
  ['a person for the address, and for a port', person, personOnPort, 'other ports'],
  ['a person for a port, and for the address', personOnPort, person, 'yes'],
  ['a tool for a port, and a person for another one', toolOnPort, override('human', 81), 'yes'],
  ['a tool, and a person for another server', tool, { ...person, address: '192.0.2.8' }, 'yes'],
] as const) {
  test(`an override by ${name}: ${expected}`, () => assert.equal(appliesText(shown, [shown, other]), expected));
}
