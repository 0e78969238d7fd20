/** What a command advises when its node lacks the operation. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../../../src/cli/client/client.ts';
import { NodeError } from '../../../../src/cli/client/node-error.ts';

const rows = [
  [{ version: '0.7.0', mode: 'overwatch' }, /^ns1 is an overwatch of version 0\.7\.0\. If this command is for a monitor node, /],
  [{ version: '0.7.0', mode: 'monitor' }, /^ns1 is a monitor node of version 0\.7\.0\. If this command is for an overwatch, /],
  [undefined, /^this command needs another kind of node, or a later version/],
] as const;

for (const [body, remedy] of rows) {
  it(`names the node with the version ${JSON.stringify(body)}`, async () => {
    const send = async ({ path }) => {
      if (path === '/version' && body !== undefined) return { status: 200, headers: {}, body };
      throw new NodeError('rejected', 'ns1', 'there is no route', 'check the path', 'unknown-route');
    };
    const client = clientOf({ endpoint: 'ns1', send, open: send });
    const operation = { method: 'GET', path: '/monitors', responses: {} };
    await assert.rejects(client.call(operation), { reason: 'unknown-route', remedy });
    await assert.rejects(client.download(operation, {}), { reason: 'unknown-route', remedy });
  });
}

it('names the pause of monitors as the mute of a monitor node', async () => {
  const send = async ({ path }) => {
    if (path === '/version') return { status: 200, headers: {}, body: { version: '0.7.0', mode: 'monitor' } };
    throw new NodeError('rejected', 'ns1', 'there is no route /api/v1/mutes', 'check the path', 'unknown-route');
  };
  const client = clientOf({ endpoint: 'ns1', send, open: send });
  await assert.rejects(client.call({ method: 'GET', path: '/mutes', responses: {} }), { remedy: /opengslb monitors pause/ });
});
