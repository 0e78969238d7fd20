/** The files of the dashboard over HTTP: their headers, compression and caching. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { fastify } from 'fastify';
import { dashboardPages } from '../../../../../src/api/http/dashboard-pages.ts';
import type { Api } from '../../../../../src/api/http/server.ts';

const page = '<!doctype html><script type="module" src="/dashboard/dashboard-ABC.js"></script>';
const script = 'console.log(1);';

async function run(test: TestContext): Promise<Api> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-pages-'));
  test.after(() => rm(folder, { recursive: true }));
  for (const [name, content] of [
    ['index.html', page],
    ['dashboard-ABC.js', script],
  ] as const) {
    await writeFile(join(folder, name), content);
    await writeFile(join(folder, `${name}.gz`), gzipSync(content));
  }
  await writeFile(join(folder, 'report.html'), 'a template for reports');
  const api = fastify() as unknown as Api;
  dashboardPages(api, folder);
  return api;
}

describe('the dashboard', () => {
  it('is a page that may load and contact only its node', async (test) => {
    const { statusCode, headers, body } = await (await run(test)).inject('/');
    assert.deepEqual([statusCode, body, headers['content-type']], [200, page, 'text/html; charset=utf-8']);
    const policy = String(headers['content-security-policy']).split('; ');
    for (const rule of ["default-src 'none'", "script-src 'self'", "connect-src 'self'", "frame-ancestors 'none'"])
      assert(policy.includes(rule), rule);
    assert(!/unsafe|\*|https?:/.test(policy.join(' ')));
  });

  it('is checked for a new version each time, and its other files are kept', async (test) => {
    const api = await run(test);
    assert.equal((await api.inject('/')).headers['cache-control'], 'no-cache');
    const { headers, body } = await api.inject('/dashboard/dashboard-ABC.js');
    assert.deepEqual([body, headers['content-type']], [script, 'text/javascript; charset=utf-8']);
    assert.equal(headers['cache-control'], 'public, max-age=31536000, immutable');
  });

  it('is compressed for clients that accept it', async (test) => {
    const api = await run(test);
    const send = (encodings: string) => api.inject({ url: '/', headers: { 'accept-encoding': encodings } });
    for (const encodings of ['gzip', 'br, gzip;q=0.5', 'deflate, gzip']) {
      const { headers, rawPayload } = await send(encodings);
      assert.deepEqual([headers['content-encoding'], headers.vary], ['gzip', 'accept-encoding'], encodings);
      assert.equal(gunzipSync(rawPayload).toString(), page);
    }
    for (const encodings of ['', 'br', 'gzip;q=0', 'gzip;q=0.0, br']) assert.equal((await send(encodings)).body, page, encodings);
  });

  it('has no other files, and is optional', async (test) => {
    const api = await run(test);
    for (const path of ['/dashboard/report.html', '/dashboard/', '/dashboard/..%2findex.html', '/index.html'])
      assert.equal((await api.inject(path)).statusCode, 404, path);
    const without = fastify() as unknown as Api;
    dashboardPages(without, '/nonexistent');
    assert.equal((await without.inject('/')).statusCode, 404);
  });
});
