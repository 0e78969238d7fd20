/** Leases in etcd, beyond the contract of all stores: several members, TLS, and a login. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { openEtcdLeases } from '../../../src/cluster/leases/etcd-leases.ts';
import { openLeaseStore } from '../../../src/cluster/leases/open-lease-store.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { freePort } from '../../e2e/overwatch-process.ts';
import { type EtcdServer, etcdMissing, startEtcd } from '../../support/etcd-server.ts';
import { newFolder } from '../../unit/inputs/configuration/folder.ts';

const timeoutMs = 2_000;
const request = { lease: 'va', holder: 'a', ttlMs: 60_000 };

describe('leases in etcd', { skip: etcdMissing, timeout: 120_000 }, () => {
  let server: EtcdServer;
  before(async () => {
    server = await startEtcd();
  });
  after(() => server.remove());

  const open = (options: { endpoints?: readonly string[]; username?: string; password?: string } = {}) =>
    openEtcdLeases(machine, { endpoints: [server.url], timeoutMs, clock: systemClock(machine.time), ...options });

  test('use the next member if one is down or hangs', async () => {
    const hanging = await startEtcd();
    try {
      hanging.freeze();
      const store = open({ endpoints: [`http://127.0.0.1:${await freePort()}`, hanging.url, server.url] });
      const { term } = await store.acquire(request);
      assert.deepEqual((await store.acquire(request)).term, term);
    } finally {
      await hanging.remove();
    }
  });

  test('reject with the reason of each member if none answers', async () => {
    const endpoints = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    await assert.rejects(open({ endpoints }).acquire(request), {
      code: 'etcd-unreachable',
      message: `no answer from etcd: ${endpoints.map((endpoint) => `${endpoint}: ECONNREFUSED`).join('; ')}`,
    });
  });

  test('put the beginning of a term into the second of the server, if the clock of the node is wrong', async () => {
    const clock = systemClock({ ...machine.time, wall: () => Date.now() + 3_600_000 });
    const store = openEtcdLeases(machine, { endpoints: [server.url], timeoutMs, clock });
    const { term } = await store.acquire({ ...request, lease: 'wrong clock' });
    assert(Math.abs(term.beganAt - Date.now()) < 60_000);
  });

  test('name the gateway if it is disabled, and use another member', async (context) => {
    const without = await startEtcd(['--enable-grpc-gateway=false']);
    context.after(() => without.remove());
    const expected = { code: 'etcd-request-failed', message: /JSON gateway is disabled/, remedy: /enable-grpc-gateway: true/ };
    await assert.rejects(open({ endpoints: [without.url] }).acquire(request), expected);
    assert.equal((await open({ endpoints: [without.url, server.url] }).acquire(request)).isHolder, true);
  });

  test('use an authority and a client certificate, also a renewed one', async (context) => {
    const fixture = (name: string) => fileURLToPath(new URL(`../../fixtures/tls/${name}`, import.meta.url));
    const [ca, key, url] = [fixture('valid.crt'), fixture('valid.key'), `https://127.0.0.1:${await freePort()}`];
    const secure = await startEtcd([`--cert-file=${ca}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`, '--client-cert-auth'], url);
    context.after(() => secure.remove());
    const folder = newFolder(context);
    const openWith = (files: object) =>
      openLeaseStore(machine, { ttl: '15s', etcd: { endpoints: [url], ...files } }, { clock: systemClock(machine.time), folder });
    await assert.rejects(openWith({}).acquire(request), { message: /SELF_SIGNED/, remedy: /etcd\.ca_path/ });
    await assert.rejects(openWith({ ca_path: ca }).acquire(request), { code: 'etcd-unreachable' });

    const install = (name: string) => ['crt', 'key'].map((type) => copyFileSync(fixture(`${name}.${type}`), join(folder, type)));
    install('expired');
    const store = openWith({ ca_path: ca, client_cert_path: join(folder, 'crt'), client_key_path: join(folder, 'key') });
    await assert.rejects(store.acquire(request), { code: 'etcd-unreachable' });
    install('valid');
    assert.equal((await store.acquire(request)).isHolder, true);

    for (const [path, body] of [
      ['user/add', { name: 'root', password: 'right' }],
      ['role/add', { name: 'root' }],
      ['user/grant', { user: 'root', role: 'root' }],
      ['enable', {}],
    ] as const)
      assert.equal((await fetch(`${secure.url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) })).status, 200);
    await assert.rejects(store.acquire(request), { code: 'etcd-login-rejected', remedy: /without a common name/ });
  });

  // Last, because every request needs a login from then on.
  test('log in, also again after a restart of the server', async () => {
    const send = async (path: string, body: object) => {
      const response = await fetch(`${server.url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
      assert.equal(response.status, 200, await response.text());
    };
    const login = { username: 'monitor', password: 'right' };
    const early = open(login);
    assert.equal((await early.acquire(request)).isHolder, true);
    for (const [name, role] of [
      ['root', 'root'],
      ['monitor', 'leases'],
    ]) {
      await send('user/add', { name, password: 'right' });
      await send('role/add', { name: role });
      await send('user/grant', { user: name, role });
    }
    const [key, range_end] = ['opengslb/leases/', 'opengslb/leases0'].map((text) => Buffer.from(text).toString('base64'));
    await send('role/grant', { name: 'leases', perm: { permType: 'READWRITE', key, range_end } });
    await send('enable', {});

    assert.equal((await early.acquire(request)).isHolder, true);
    await server.kill();
    await server.start();
    assert.equal((await early.acquire(request)).isHolder, true);
    assert.equal((await open(login).acquire({ ...request, holder: 'b' })).isHolder, false);
    await assert.rejects(open().acquire(request), { code: 'etcd-login-rejected' });
    await assert.rejects(open({ ...login, password: 'wrong' }).acquire(request), { code: 'etcd-login-rejected' });
  });
});
