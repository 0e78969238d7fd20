/** Two overwatches with real ACME and update clients. Without a network namespace of its own, the file is skipped. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pino } from 'pino';
import { overwatchPaths } from '../../src/cluster/identity/node-identity.ts';
import { openIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { type Name, nameOf } from '../../src/dns/protocol/names.ts';
import { encodeRequest, opcodes, parseResponse } from '../../src/dns/update/message.ts';
import { responseVerifier, signRequest } from '../../src/dns/update/tsig.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { type Overwatch, startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { api, freePort, program } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';

const isAlone = Object.values(networkInterfaces()).every((addresses) => addresses?.every(({ internal }) => internal));
const folder = mkdtempSync(join(tmpdir(), 'opengslb-acme-'));
const secretOf = (key: string) => Buffer.alloc(32, key).toString('base64');
const challenge = '_acme-challenge.example.com';
const nodes: Overwatch[] = [];
const peerPorts: number[] = [];
const metricsPorts: number[] = [];
const warnings: string[] = [];
const logger = pino({ level: 'warn' }, { write: (line) => void warnings.push(line) });

function run(command: string, words: readonly string[], { input = '', env = {} } = {}): Promise<string> {
  return new Promise((resolve) => {
    const options = { env: { PATH: process.env.PATH, HOME: folder, ...env }, cwd: folder, timeout: 25_000 };
    const child = execFile(command, words, options, (error, out, err) =>
      resolve(`${out}${err}${error ? `exit ${error.code}` : ''}`.trim()),
    );
    child.stdin?.on('error', () => {}).end(input);
  });
}

const dig = async (node: number, ...words: readonly string[]) =>
  (await run('dig', ['+short', '@127.0.0.1', '-p', String(nodes[node]!.dnsPort), ...words])).split('\n').filter(Boolean).sort();

function nsupdate(
  node: number,
  key: string | undefined,
  line: string,
  { secret = key, flags = [] as string[], zone = 'example.com' } = {},
) {
  const signing = key === undefined ? [] : ['-y', `hmac-sha256:${key}:${secretOf(secret!)}`];
  return run('nsupdate', [...signing, ...flags], { input: `server 127.0.0.1 ${nodes[node]!.dnsPort}\nzone ${zone}\n${line}\nsend\n` });
}

const identityOf = (index: number) => openIdentity(machine, overwatchPaths(join(folder, `n${index}`, 'secrets'), `n${index}`), Date.now());

async function start(index: number, keys = ['one', 'two']): Promise<void> {
  nodes[index] = await startOverwatch({ ...write(index, keys), version: '1.2.3', logger, environment: {} }, machineNodeHost);
}

function write(index: number, keys: readonly string[]) {
  const path = join(folder, `n${index}.yaml`);
  const peers = [{ url: `https://127.0.0.1:${peerPorts[1 - index]}`, fingerprint: identityOf(1 - index).certificate.fingerprint }];
  const settings = {
    overwatch: {
      data_dir: join(folder, `n${index}`),
      identity: { node_id: `n${index}` },
      validation: { enabled: false },
      peer_address: `127.0.0.1:${peerPorts[index]}`,
      peers,
      dnssec: { bootstrap: index === 0 },
    },
    dns: {
      listen_address: '127.0.0.1:0',
      workers: 1,
      zones: [{ name: 'example.com', nameservers: [{ name: 'ns1.example.com', address: '127.0.0.1' }] }],
      acme_keys: [
        ...keys.map((name) => ({ name, secret: secretOf(name), names: ['*.example.com'] })),
        { name: 'narrow', secret: secretOf('narrow'), names: ['app.example.com'] },
      ],
    },
    regions: [{ name: 'eu', servers: ['127.0.0.2', '127.0.0.3'].map((address) => ({ address, port: 80, service: '*.example.com' })) }],
    domains: [{ name: '*.example.com', regions: ['eu'], answers: 'all' }],
    api: { enabled: true, address: '127.0.0.1:0' },
    metrics: { enabled: true, address: `127.0.0.1:${metricsPorts[index]}` },
  };
  writeFileSync(path, JSON.stringify(settings), { mode: 0o600 });
  return { path, configuration: readConfiguration(machine, { path, environment: {} }).configuration };
}

const apiOf = (node: number) => `http://127.0.0.1:${nodes[node]!.apiPort}`;
const opengslb = (node: number, ...words: readonly string[]) =>
  run(process.execPath, [program, ...words], { env: { OPENGSLB_API: apiOf(node) } });

describe('ACME challenges', { skip: !isAlone && 'needs a network namespace' }, () => {
  before(async () => {
    peerPorts.push(await freePort(), await freePort());
    metricsPorts.push(await freePort(), await freePort());
    await start(0);
    await start(1);
    await until('the second overwatch has the zone key', async () => (await dig(1, 'example.com', 'DNSKEY')).length > 0);
  });
  after(async () => {
    for (const node of nodes) await node.stop('test');
    rmSync(folder, { recursive: true, force: true });
  });

  it('lego gets a wildcard certificate from Pebble, which asks the other overwatch', async (t) => {
    const names = ['-subj', '/CN=pebble', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', 'pebble.key', '-out', 'pebble.crt'];
    await run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', ...names]);
    const listenAddress = `127.0.0.1:${await freePort()}`;
    writeFileSync(
      join(folder, 'pebble.json'),
      JSON.stringify({ pebble: { listenAddress, certificate: 'pebble.crt', privateKey: 'pebble.key' } }),
    );
    const pebble = spawn('pebble', ['-config', 'pebble.json', '-dnsserver', `127.0.0.1:${nodes[1]!.dnsPort}`], {
      cwd: folder,
      env: { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' },
    });
    const closed = once(pebble, 'close');
    t.after(() => pebble.kill() && closed);
    let log = '';
    pebble.stdout.on('data', (text) => (log += text));
    await until('Pebble listens', () => log.includes('ACME directory available'), { instead: () => log, withinMs: 15_000 });

    const nameserver = `127.0.0.1:${nodes[0]!.dnsPort}`;
    const env = {
      LEGO_CA_CERTIFICATES: 'pebble.crt',
      RFC2136_NAMESERVER: nameserver,
      RFC2136_TSIG_KEY: 'one',
      RFC2136_TSIG_ALGORITHM: 'hmac-sha256.',
      RFC2136_TSIG_SECRET: secretOf('one'),
      RFC2136_POLLING_INTERVAL: '1',
    };
    const [ofVersion5, ofVersion4] = readFileSync('docs/certificates.md', 'utf8').match(/(?<=^lego ).*/gm)!;
    const command = (await run('lego', ['--help'])).includes('--dns.disable-cp') ? ofVersion4! : ofVersion5!;
    const order = command.replace('--email', `--server https://${listenAddress}/dir --dns.resolvers ${nameserver} $&`);
    const output = await run('lego', order.replaceAll("'", '').split(' '), { env });
    assert.match(output, /Server responded with a certificate/);
    assert.equal(
      new X509Certificate(readFileSync(join(folder, '.lego/certificates/_.example.com.crt'))).subjectAltName,
      'DNS:*.example.com',
    );
    await until('lego has removed its value', async () => (await dig(1, challenge, 'TXT')).length === 0);
  });

  it('keeps the values of other keys, over UDP and TCP', async () => {
    const replace = (value: string) => `update delete ${challenge} TXT\nupdate add ${challenge} 60 TXT ${value}`;
    assert.deepEqual(await Promise.all([nsupdate(0, 'one', replace('a')), nsupdate(1, 'two', replace('b'), { flags: ['-v'] })]), ['', '']);
    assert.equal(await nsupdate(1, 'one', replace('c')), '');
    assert.deepEqual(await dig(0, challenge, 'TXT'), ['"b"', '"c"']);
    assert.equal(await nsupdate(0, 'two', `update delete ${challenge} TXT b\nupdate delete ${challenge} TXT c`), '');
    assert.deepEqual(await dig(1, challenge, 'TXT'), ['"c"']);
  });

  it('signs the responses to signed queries, so that nsupdate finds the zone', async () => {
    const signing = (secret: string) => ['-y', `hmac-sha256:one:${secretOf(secret)}`];
    const input = `server 127.0.0.1 ${nodes[0]!.dnsPort}\nupdate add _acme-challenge.found.example.com 60 TXT found\nsend\n`;
    assert.equal(await run('nsupdate', signing('one'), { input }), '');
    for (const transport of ['+notcp', '+tcp']) {
      const ask = (secret: string) =>
        run('dig', [
          ...signing(secret),
          transport,
          '@127.0.0.1',
          '-p',
          String(nodes[0]!.dnsPort),
          '_acme-challenge.found.example.com',
          'TXT',
        ]);
      const output = await ask('one');
      assert.match(output, /"found".*TSIG\s+hmac-sha256\. \d+ 300 32 /s);
      assert.doesNotMatch(output, /verify|could not be validated/);
      assert.match(await ask('two'), /status: NOTAUTH.*BADSIG/s);
    }
  });

  it('signs a challenge, and keeps the current answer of the wildcard for its name', async () => {
    assert.match(await opengslb(0, 'acme', 'add', '--', '_acme-challenge.v2.app.example.com', '-proof'), /added/);
    assert.match(await opengslb(1, 'acme', 'list'), /_acme-challenge.v2.app.example.com +api +-proof/);
    const [key] = await dig(0, '+nosplit', 'example.com', 'DNSKEY');
    writeFileSync(join(folder, 'anchor'), `trust-anchors { example.com. static-key ${key!.replace(/\S+$/, '"$&"')}; };`);
    const delv = (...words: string[]) =>
      run('delv', ['-a', 'anchor', '+root=example.com', '@127.0.0.1', '-p', String(nodes[1]!.dnsPort), ...words]);
    assert.match(await delv('_acme-challenge.v2.app.example.com', 'TXT'), /^; fully validated.*"-proof"/s);
    const override = await api(`${apiOf(1)}/api/v1/overrides/*.example.com/127.0.0.3`, 'PUT', {
      healthy: false,
      reason: 'test',
      source: 'test',
    });
    assert.equal(override.status, 200, JSON.stringify(override.body));
    for (const name of ['app', 'v2.app', 'x.app', 'x.v2.app']) {
      assert.match(await delv(`${name}.example.com`, 'A'), /^; fully validated\n\S+\s+\d+\s+IN\s+A\s+127\.0\.0\.2\n\S+\s+\d+\s+IN\s+RRSIG/);
    }
    assert.match(await opengslb(1, 'acme', 'remove', '_acme-challenge.v2.app.example.com'), /removed/);
    assert.deepEqual(await dig(0, '_acme-challenge.v2.app.example.com', 'TXT'), []);
  });

  it('rejects what a key does not permit, with responses that nsupdate verifies', async () => {
    const add = `update add ${challenge} 60 TXT no`;
    assert.equal(await nsupdate(0, undefined, add), 'update failed: REFUSED\nexit 2');
    assert.match(await nsupdate(0, 'other', add), /NOTAUTH\(BADKEY\)/);
    assert.match(await nsupdate(0, 'one', add, { secret: 'two' }), /NOTAUTH\(BADSIG\)/);
    assert.match(await nsupdate(0, 'one', add, { secret: 'two', flags: ['-v'] }), /NOTAUTH\(BADSIG\)/);
    for (const [key, line, rcode, zone] of [
      ['narrow', add, 'REFUSED'],
      ['one', `${add}\nupdate add www.example.com 60 TXT no`, 'REFUSED'],
      ['one', `update add ${challenge} 60 CNAME example.org.`, 'REFUSED'],
      ['one', 'update add _acme-challenge.example.org 60 TXT no', 'NOTZONE'],
      ['one', 'update add _acme-challenge.example.org 60 TXT no', 'NOTAUTH', 'example.org'],
      ['one', `prereq nxdomain ${challenge}\n${add}`, 'NOTIMP'],
    ] as const) {
      assert.equal(await nsupdate(0, key, line, { zone }), `update failed: ${rcode}\nexit 2`, line);
    }
    assert.ok(!(await dig(0, challenge, 'TXT')).includes('"no"'));
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPorts[0]}/metrics`)).text();
    for (const [result, count] of Object.entries({ REFUSED: 4, NOTAUTH: 4, NOTZONE: 1, NOTIMP: 1 }))
      assert.match(metrics, new RegExp(`^opengslb_dns_updates_total{result="${result}"} ${count}$`, 'm'));
  });

  it('logs the required form for the target of a CNAME that is no challenge', async () => {
    // The log has one rejection a second.
    for (let tries = 0; tries < 10 && !warnings.some((line) => line.includes('in.acme')); tries += 1) {
      await new Promise((resolve) => setTimeout(resolve, 300));
      assert.match(await nsupdate(0, 'one', 'update add in.acme.example.com 60 TXT no'), /REFUSED/);
    }
    assert.match(warnings.join(), /in.acme.example.com does not have the form _acme-challenge.NAME/);
  });

  it('gives a repeated update no second effect, also on the peer, and rejects an old one', async (t) => {
    const name = '_acme-challenge.again.example.com';
    const key = { name: nameOf('one') as Name, algorithm: 'hmac-sha256', secret: Buffer.from(secretOf('one'), 'base64') } as const;
    const updates = [{ name: nameOf(name) as Name, type: 16, class: 255, ttlSeconds: 0, rdata: Buffer.alloc(0) }];
    const removal = encodeRequest({ id: 7, opcode: opcodes.update, name: nameOf('example.com') as Name, type: 6, updates });
    const now = Math.floor(Date.now() / 1_000);
    const socket = createSocket('udp4');
    t.after(() => socket.close());
    const send = async (node: number, timeSeconds: number) => {
      const { bytes, mac } = signRequest(removal, key, timeSeconds);
      socket.send(bytes, nodes[node]!.dnsPort, '127.0.0.1');
      const [reply] = await once(socket, 'message');
      return [parseResponse(reply)!.rcode, responseVerifier(key, mac)(reply, parseResponse(reply)!, timeSeconds).result];
    };
    assert.deepEqual(await send(0, now), [0, 'signed']);
    assert.equal(await nsupdate(0, 'one', `update add ${name} 60 TXT stays`), '');
    assert.deepEqual([...(await send(0, now)), ...(await send(1, now))], [0, 'signed', 0, 'signed']);
    assert.deepEqual(await send(0, now - 400), [9, 'clock-differs']);
    assert.deepEqual(await dig(1, name, 'TXT'), ['"stays"']);
  });

  it('accepts the keys of a reloaded file, while the peer is down, which gets the value later', async () => {
    const name = '_acme-challenge.later.example.com';
    await nodes[1]!.stop('test');
    write(0, ['three']);
    assert.equal((await api(`${apiOf(0)}/api/v1/config/reload`, 'POST')).status, 200);
    assert.match(await nsupdate(0, 'one', `update add ${name} 60 TXT no`), /BADKEY/);
    assert.equal(await nsupdate(0, 'three', `update add ${name} 60 TXT later`), '');
    await start(1);
    await until('the peer has the value', async () => (await dig(1, name, 'TXT')).join() === '"later"');
  });
});
