/** `docs/monitor-checks.md`: explains every type of check, and its URLs and configuration are valid. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { monitorSchemes } from '../../../src/base/values/check-types.ts';
import { parseMonitorUrl } from '../../../src/base/values/monitor-url.ts';
import { configurationOf } from '../../support/given.ts';

const text = readFileSync(new URL('../../../docs/monitor-checks.md', import.meta.url), 'utf8');

test('explains every scheme with a valid URL', () => {
  const rows = [...text.matchAll(/^\| (`[a-z\d]+`(?:, `[a-z\d]+`)*) \| `([^`]+:\/\/[^`]+)` \|/gm)];
  const explained = rows.flatMap(([, schemes = '']) => schemes.replaceAll('`', '').split(', '));
  assert.deepEqual(explained.sort(), [...monitorSchemes].sort());
  for (const [, , url = ''] of rows) assert.equal(typeof parseMonitorUrl(url), 'object', url);
});

test('shows a valid configuration', () => {
  const [, yaml = ''] = /^```yaml\n(.*?)^```$/ms.exec(text) ?? [];
  assert.equal(configurationOf(parse(yaml)).monitor?.monitors.length, 3);
});
