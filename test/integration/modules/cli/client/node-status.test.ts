import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeError } from '../../../../../src/cli/client/node-error.ts';
import { fetchAnswerTexts } from '../../../../../src/cli/client/node-status.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { a, app, b, c } from '../../../../support/given.ts';
import { runApi } from '../../../../support/running-api.ts';
import { other, threeRegions } from '../../../../support/traffic-moves.ts';
import { scriptedNode } from '../../../../unit/cli/client/scripted-node.ts';

test('reads the answers of all names in one request, and one by one from an earlier release', async (context) => {
  const { ask } = await runApi(context, { configuration: threeRegions() });
  const bodies = new Map<string, unknown>();
  for (const path of ['/services?answers=true', `/services/${app}/answers`, `/services/${other}/answers`])
    bodies.set(path, (await ask('GET', path)).body);
  const current = scriptedNode('current', ({ path, query }) => bodies.get(`${path}?answers=${query?.answers}`));
  const earlier = scriptedNode('earlier', ({ path }) => {
    if (path === '/services') throw new NodeError('rejected', 'earlier', 'unknown parameter', 'omit it', 'request-invalid');
    return bodies.get(path);
  });
  const expected = new Map([app, other].map((name) => [name, `${a} ${b} ${c}`]));
  for (const node of [current, earlier])
    assert.deepEqual(await fetchAnswerTexts(machine.time, node, [{ name: app }, { name: other }] as never), expected);
  assert.equal(current.asked.length, 1);
});
