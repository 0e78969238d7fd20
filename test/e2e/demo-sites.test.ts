/** `npm run demo` of the README, with real processes and sockets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNothingLeft, linuxOnly, startNode } from './running-demo.ts';

test('names a lost region, drains another without a failed request, and finds the overload', linuxOnly, async () => {
  const demo = startNode('--run', 'demo');
  const [code] = await demo.ended;
  const output = demo.output();
  assert.deepEqual([code, demo.errors()], [0, ''], output);
  assertNothingLeft(demo.temporary);
  const [table] = /^step +failed requests\n.*?\n\n/ms.exec(output) ?? assert.fail(output);
  assert.deepEqual(table.match(/^.*?(?= +[1-9]\d*$)/gm), ['lose the region sin'], table);
  assert.match(output, /opengslb status.*web-sin (is down|has stopped reporting).*opengslb regions drain/s);
  assert.match(output, /safe to stop region fra; no open connection/);
  assert.match(output, /web-sin \(127\.21\.3\.80\) +sin +no /);
  assert.match(output, /Without fra, sin would be at 1\d\d % of its capacity/);
});
