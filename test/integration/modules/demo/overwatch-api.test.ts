import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { type OverwatchApi, overwatchApi } from '../../../../src/demo/overwatch-api.ts';

interface Asked {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly body: string;
}

/** A server with a fixed response that records its requests. */
async function withAnswer(status: number, text: string, run: (api: OverwatchApi, asked: Asked[]) => Promise<void>): Promise<void> {
  const asked: Asked[] = [];
  const server = createServer(async (request, response) => {
    let body = '';
    for await (const piece of request) body += String(piece);
    asked.push({ method: request.method, url: request.url, body });
    response.writeHead(status).end(text);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await run(overwatchApi(`http://127.0.0.1:${(server.address() as AddressInfo).port}`), asked);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

test('sets and clears overrides', async () => {
  await withAnswer(204, '', async (api, asked) => {
    await api.setOverride('app.demo.local', '127.0.0.23', 'down', 'why');
    await api.clearOverride('app.demo.local', '127.0.0.23');
    const url = '/api/v1/overrides/app.demo.local/127.0.0.23';
    assert.deepEqual(asked, [
      { method: 'PUT', url, body: '{"action":"down","reason":"why"}' },
      { method: 'DELETE', url, body: '' },
    ]);
  });
});

test('returns the reason of a rejection', async () => {
  await withAnswer(409, '{"reason":"would-empty-service"}', async (api) => {
    const setting = api.setOverride('app.demo.local', '127.0.0.23', 'down', 'why');
    await assert.rejects(setting, { code: 'rejected', message: /PUT .* with status 409: .*would-empty-service/ });
  });
});

test('reports an unreachable overwatch', async () => {
  let closedApi: OverwatchApi | undefined;
  await withAnswer(200, '', async (api) => void (closedApi = api));
  await assert.rejects(async () => closedApi?.clearOverride('app.demo.local', '127.0.0.23'), {
    code: 'rejected',
    message: /did not respond to DELETE/,
  });
  assert.equal(await closedApi?.serverStatuses('app.demo.local'), undefined);
});

test('returns the health status of each server', async () => {
  const health = { status: 'unhealthy', decided_by: 'validation', reason: 'connection refused', causes: [7] };
  const body = { name: 'app.demo.local', candidates: [{ address: '127.0.0.22', servers: [{ address: '127.0.0.22', port: 80, health }] }] };
  await withAnswer(200, JSON.stringify(body), async (api) => {
    const expected = [{ address: '127.0.0.22', status: 'unhealthy', reason: 'connection refused' }];
    assert.deepEqual(await api.serverStatuses('app.demo.local'), expected);
  });
});

for (const { what, status, text } of [
  { what: 'an error', status: 503, text: '{}' },
  { what: 'an unexpected body', status: 200, text: '{"candidates": "none"}' },
  { what: 'invalid JSON', status: 200, text: '<html>' },
]) {
  test(`returns no statuses for ${what}`, async () => {
    await withAnswer(status, text, async (api) => assert.equal(await api.serverStatuses('app.demo.local'), undefined));
  });
}
