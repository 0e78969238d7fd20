/**
 * Three overwatches on a machine whose cores are all busy. Pebble validates through a relay that returns the worst answer of the three, so
 * an order fails if one of them lacks its challenge.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { overwatchPaths } from '../../src/cluster/identity/node-identity.ts';
import { openIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { missing } from '../support/programs.ts';
import { traefikMissing } from '../support/traefik-server.ts';
import { until } from '../support/until.ts';
import { startPebble } from './constellation-outside.ts';
import { composeMissing, findProgram } from './docker-hosts.ts';
import { type RunningOverwatch, resolve, runProgram, startOverwatchProcess } from './overwatch-process.ts';

const run = promisify(execFile);
const isAlone = Object.values(networkInterfaces()).every((addresses) => addresses?.every(({ internal }) => internal));
const skip = (!isAlone && 'needs a network namespace') || missing('pebble') || missing('lego') || traefikMissing || composeMissing;
const orders = 20;
const ordersAtOnce = 5;
const secret = Buffer.alloc(32, 'k').toString('base64');
const relayAddress = '127.0.0.53';
const nodes: RunningOverwatch[] = [];
const folder = mkdtempSync(join(tmpdir(), 'opengslb-certificates-'));
after(() => rmSync(folder, { recursive: true, force: true }));

function startNode(index: number): Promise<RunningOverwatch> {
  const peers = [0, 1, 2].map((each) => ({
    url: `https://127.0.0.1:${8443 + each}`,
    fingerprint: openIdentity(machine, overwatchPaths(join(folder, `n${each}`, 'secrets'), `n${each}`), Date.now()).certificate.fingerprint,
  }));
  const node = { data_dir: join(folder, `n${index}`), identity: { node_id: `n${index}` }, dnssec: { bootstrap: index === 0 } };
  const settings = {
    overwatch: { ...node, peer_address: `127.0.0.1:${8443 + index}`, peers },
    dns: {
      listen_address: '127.0.0.1:0',
      workers: 1,
      zones: [{ name: 'example.com', nameservers: [{ name: 'ns1.example.com', address: '127.0.0.1' }] }],
      acme_keys: Array.from({ length: orders + 2 }, (_, order) => ({ name: `key${order}`, secret, names: ['*.example.com'] })),
    },
    api: { enabled: true, address: '127.0.0.1:0' },
  };
  const path = join(folder, `n${index}.yaml`);
  writeFileSync(path, JSON.stringify(settings), { mode: 0o600 });
  return startOverwatchProcess(path, { limitMs: 120_000 });
}

async function ask(query: Buffer, { dnsPort }: RunningOverwatch): Promise<Buffer[]> {
  const socket = createSocket('udp4');
  socket.send(query, dnsPort, '127.0.0.1');
  const reply = await once(socket, 'message', { signal: AbortSignal.timeout(1_500) }).catch(() => []);
  socket.close();
  return reply.slice(0, 1);
}

const relay = createSocket('udp4').on('message', async (query, { address, port }) => {
  const replies = (await Promise.all(nodes.map((node) => ask(query, node)))).flat();
  const [worst] = replies.sort((one, other) => one.readUInt16BE(6) - other.readUInt16BE(6));
  if (worst !== undefined) relay.send(worst, port, address);
});

/** For the client of this order, which has its own key, and sends to the overwatches in turn. */
const variablesOf = (order: number) => ({
  PATH: process.env.PATH,
  LEGO_CA_CERTIFICATES: join(folder, 'pebble.crt'),
  RFC2136_NAMESERVER: `127.0.0.1:${nodes[order % 3]!.dnsPort}`,
  RFC2136_TSIG_KEY: `key${order}`,
  RFC2136_TSIG_SECRET: secret,
});

describe('certificates from three overwatches', { skip }, () => {
  let pebble: Awaited<ReturnType<typeof startPebble>>;
  before(async () => {
    for (const index of [0, 1, 2]) nodes.push(await startNode(index));
    for (const { dnsPort } of nodes)
      await until('it has the zone key', async () => (await resolve(dnsPort, 'ns1.example.com')) === '127.0.0.1', { withinMs: 60_000 });
    await once(relay.bind(53, relayAddress).unref(), 'listening');
    pebble = await startPebble(folder, '127.0.0.1', relayAddress);
  });
  after(async () => {
    pebble?.stop();
    await Promise.all(nodes.map((node) => node.end('SIGKILL')));
  });

  /** Asks for validation as soon as its update is confirmed. */
  async function orderByLego(order: number): Promise<void> {
    const [ofVersion5, ofVersion4] = readFileSync('docs/certificates.md', 'utf8').match(/(?<=^lego ).*/gm)!;
    const command = (await run('lego', ['--help'])).stdout.includes('--dns.disable-cp') ? ofVersion4! : ofVersion5!;
    const line = command
      .replace('--email', `--path ${order} --server ${pebble.url} --dns.resolvers ${relayAddress}:53 $&`)
      .replace("'*.example.com'", `app${order}.example.com`);
    const settings = { RFC2136_TSIG_ALGORITHM: 'hmac-sha256.', RFC2136_DNS_TIMEOUT: '60', RFC2136_POLLING_INTERVAL: '0' };
    await run('lego', line.split(' '), { cwd: folder, env: { ...variablesOf(order), ...settings }, timeout: 120_000 });
    assert.ok(existsSync(join(folder, `${order}/certificates/app${order}.example.com.crt`)));
  }

  async function orderByTraefik(signal: AbortSignal): Promise<void> {
    const acme = '--certificatesResolvers.letsencrypt.acme';
    const TRAEFIK_OPTIONS = `${acme}.caServer=${pebble.url} ${acme}.dnsChallenge.resolvers=${relayAddress}:53`;
    const env = { DOMAIN: 'example.com', ACME_EMAIL: 'admin@example.com', TRAEFIK_OPTIONS };
    const { stdout } = await run(findProgram('docker-compose'), ['-f', 'docker-compose.containers.yml', 'config', '--format=json'], {
      env,
    });
    const { command, environment } = JSON.parse(stdout).services.traefik;
    const words = command.map((word: string) => word.replace(/=(\/data|\/etc\/traefik\/dynamic)/, `=${folder}/traefik`));
    await run('mkdir', [join(folder, 'traefik')]);
    const router = { rule: 'Host(`app.example.com`)', service: 'ping@internal' };
    writeFileSync(join(folder, 'traefik/app.yml'), JSON.stringify({ http: { routers: { app: router } } }));
    const shipped = Object.fromEntries(Object.entries(environment).filter(([name]) => !name.endsWith('_FILE')));
    const traefik = spawn(findProgram('traefik'), words, { env: { ...shipped, ...variablesOf(orders) }, signal }).on('error', () => {});
    let log = '';
    traefik.stdout.on('data', (text) => (log += text));
    await until('Traefik has a certificate', () => pebble.serialAt('127.0.0.1').catch(() => undefined), {
      withinMs: 120_000,
      instead: () => log,
    });
    assert.doesNotMatch(log, /Unable to obtain/);
  }

  it('20 orders of lego and one of the shipped Traefik succeed while all cores are busy', async (t) => {
    const ending = new AbortController();
    t.after(() => ending.abort());
    const { signal } = ending;
    for (let each = 0; each < 2 * availableParallelism(); each += 1)
      spawn('timeout', ['300', 'sh', '-c', 'while :; do :; done'], { signal, stdio: 'ignore' }).on('error', () => {});
    const left = Array.from({ length: orders }, (_, order) => order).values();
    const client = async () => {
      for (const order of left) await orderByLego(order);
    };
    await Promise.all([orderByTraefik(signal), ...Array.from({ length: ordersAtOnce }, client)]);
  });

  it('a peer that hangs fails the command with its name, and delays an order only until it counts as down', async () => {
    process.kill(nodes[1]!.pid, 'SIGSTOP');
    const add = () => runProgram('acme', 'add', '--api', new URL(nodes[0]!.apiUrl).origin, '_acme-challenge.example.com', 'value');
    const [failed] = await Promise.all([add(), orderByLego(orders + 1)]);
    assert.notEqual(failed.code, 0);
    assert.match(failed.stdout + failed.stderr, /not yet served by n1/);
    assert.equal((await add()).code, 0);
  });
});
