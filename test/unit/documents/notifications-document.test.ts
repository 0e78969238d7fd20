/** `docs/notifications.md`: its configuration is valid, and its example has the fields of real messages. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/configuration/validate.ts';
import { templates } from '../../../src/notifications/templates.ts';
import { at, configurationOf, stateOf } from '../../support/given.ts';
import { monitor, monitorChecked, monitorDefined, shop } from '../../support/given-monitors.ts';

const text = readFileSync(new URL('../../../docs/notifications.md', import.meta.url), 'utf8');
const block = (language: string) => new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(text)?.[1] ?? '';

test('shows a valid configuration', () => {
  const configuration = configurationOf({ mode: 'monitor', monitor: { monitors: [monitor()] }, ...parse(block('yaml')) });
  assert.deepEqual([configuration.webhooks.length, [...configurationProblems(configuration)]], [3, []]);
});

test('shows a message with all fields', () => {
  const state = stateOf(at(0, monitorDefined(), monitorChecked('ok'))).monitors.get(shop);
  const change = { id: '1', monitor: shop, status: 'up', since: 9, reason: '', before: { status: 'down', since: 5 }, state } as const;
  const message = templates.json({ datacenter: 'va', sentAt: 9, changes: [change] });
  assert.deepEqual(fieldsOf(JSON.parse(block('json'))), fieldsOf(message));
});

/** Paths of all fields, in order. */
function fieldsOf(value: unknown, path = ''): readonly string[] {
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([name, inner]) => fieldsOf(inner, `${path}.${name}`));
}
