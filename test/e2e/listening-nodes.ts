/** One node of each kind, from the built program, with all of its listeners switched on. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { freePort, program } from './overwatch-process.ts';

export interface HttpRoutes {
  /** A path to read, and the status of the response. */
  readonly read: readonly [path: string, status: number];
  /** A request with a body, and the status of the response. */
  readonly write: readonly [method: string, path: string, status: number];
  readonly hasEventStream?: boolean;
}

export interface Listener {
  readonly name: string;
  /** A port of 127.0.0.1, or the path of a Unix socket. */
  readonly at: number | string;
  readonly usesTls?: boolean;
  readonly usesUdp?: boolean;
  readonly http?: HttpRoutes;
}

export interface ListeningNode {
  readonly name: string;
  readonly child: ChildProcess;
  readonly listeners: readonly Listener[];
  /** Standard output and standard error so far. */
  output(): string;
}

export const service = 'app.example.com';
export const serverAddress = '127.0.0.1';
export const apiToken = randomBytes(24).toString('hex');

const addressOf = ({ at }: Listener): string => `127.0.0.1:${at}`;
const onPort = async (name: string, traits: Omit<Listener, 'name' | 'at'>): Promise<Listener> => ({
  name,
  at: await freePort(),
  ...traits,
});
const readOnly = (name: string, path: string) => onPort(name, { http: { read: [path, 200], write: ['POST', path, 405] } });

/** The nodes run until the test ends. `webPort` is that of the server which they check. */
export async function startListeningNodes(context: TestContext, webPort: number): Promise<{ nodes: ListeningNode[]; dnsPort: number }> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-listeners-'));
  const nodes: ListeningNode[] = [];
  context.after(async () => {
    for (const { child } of nodes) child.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true, maxRetries: 10 });
  });
  const write = (name: string, text: string | Buffer) => writeFile(join(folder, name), text, { mode: 0o600 });
  function start(name: string, args: readonly string[], listeners: readonly Listener[], env = {}): void {
    const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    nodes.push({ name, child, listeners, output: () => output });
  }
  async function startWithFile(mode: string, listeners: readonly Listener[], settings: object): Promise<void> {
    await write(`${mode}.yaml`, JSON.stringify({ mode, ...settings }));
    start(mode, [mode, '--config', join(folder, `${mode}.yaml`)], listeners);
  }
  const fixture = (name: string) => new URL(`../fixtures/tls/${name}`, import.meta.url);
  await copyFile(fixture('valid.crt'), join(folder, 'ca.crt'));
  await write('api.key', await readFile(fixture('valid.key')));
  const gossipKey = randomBytes(32).toString('base64');
  const agentToken = randomBytes(24).toString('hex');
  const check = { type: 'tcp', interval: '5s' };
  const live = ['/api/v1/live', 200] as const;

  const dns = await onPort('DNS', { usesUdp: true });
  const gossip = await onPort('gossip', { usesUdp: true });
  const override = ['PUT', `/api/v1/overrides/${service}/${serverAddress}?dry_run=true&force=true`, 200] as const;
  const api = await onPort('API', { http: { read: live, write: override, hasEventStream: true } });
  const metrics = await readOnly('metrics', '/metrics');
  const page = await readOnly('status page', '/');
  const traefik = await readOnly('Traefik provider', '/api/providers/http');
  const peers = await onPort('peers', { usesTls: true, http: { read: ['/', 403], write: ['POST', '/v1/join', 400] } });
  await startWithFile('overwatch', [dns, gossip, api, metrics, page, traefik, peers], {
    overwatch: {
      data_dir: join(folder, 'overwatch'),
      agent_tokens: { [service]: agentToken },
      gossip: { bind_address: addressOf(gossip), encryption_key: gossipKey },
      peer_address: addressOf(peers),
      status_page: { address: addressOf(page) },
    },
    dns: { listen_address: addressOf(dns) },
    api: { enabled: true, address: addressOf(api) },
    metrics: { enabled: true, address: addressOf(metrics) },
    publishers: { traefik: { address: addressOf(traefik) } },
    regions: [{ name: 'eu', health_check: check, servers: [{ service, address: serverAddress, port: webPort }] }],
    domains: [{ name: service, regions: ['eu'], public: true }],
  });

  const tlsApi = await onPort('API with TLS', {
    usesTls: true,
    http: { read: ['/manual/', 200], write: ['POST', '/', 405], hasEventStream: true },
  });
  const monitorMetrics = await readOnly('metrics', '/manual/');
  const monitorPage = await readOnly('status page', '/badges/shop/status.svg');
  await startWithFile('monitor', [tlsApi, monitorMetrics, monitorPage], {
    monitor: {
      datacenter: 'eu',
      data_dir: join(folder, 'monitor'),
      monitors: [{ id: 'shop', url: `tcp://${serverAddress}:${webPort}`, public: true }],
      status_page: { address: addressOf(monitorPage) },
    },
    api: {
      enabled: true,
      address: addressOf(tlsApi),
      tls: { cert_path: join(folder, 'ca.crt'), key_path: join(folder, 'api.key') },
      tokens: [{ name: 'test', role: 'admin', kind: 'tool', token: apiToken }],
    },
    metrics: { enabled: true, address: addressOf(monitorMetrics) },
  });

  const agentGossip = await onPort('gossip', { usesUdp: true });
  const agentMetrics = await readOnly('metrics', '/health');
  const control = { name: 'control socket', at: join(folder, 'state', 'agent.sock') };
  await startWithFile('agent', [agentGossip, agentMetrics, control], {
    agent: {
      identity: { region: 'eu', service_token: agentToken, cert_path: join(folder, 'agent.crt'), key_path: join(folder, 'agent.key') },
      state_dir: join(folder, 'state'),
      drain_timeout: '0s',
      backends: [{ service, address: serverAddress, port: webPort, health_check: check }],
      gossip: { bind_address: addressOf(agentGossip), encryption_key: gossipKey, overwatch_nodes: [addressOf(gossip)] },
    },
    metrics: { enabled: true, address: addressOf(agentMetrics) },
  });

  // Without an API server, this agent does not become the leader, which would also open the gossip port of other agents.
  const probes = await readOnly('metrics', '/healthz');
  await Promise.all([write('namespace', 'default'), write('token', 'none')]);
  const flags = ['--secret=identity', '--lease=leader', `--service-account=${folder}`, `--state-dir=${folder}`];
  start(
    'Kubernetes agent',
    ['agent', 'kubernetes', ...flags, `--metrics-address=${addressOf(probes)}`],
    [probes, { name: 'control socket', at: join(folder, 'agent', 'agent.sock') }],
    { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(await freePort()) },
  );

  for (const node of nodes) {
    await until(
      `the ${node.name} has started`,
      () => {
        assertRunning(node);
        return /"(serving|agent started)"/.test(node.output());
      },
      { instead: node.output },
    );
  }
  return { nodes, dnsPort: dns.at as number };
}

export function assertRunning({ name, child, output }: ListeningNode): void {
  assert.equal(child.exitCode ?? child.signalCode, null, `the ${name} has ended: ${output().slice(-3_000)}`);
}

/** The sockets of the listeners of a node, in the form of `socketsInKernel`. */
export function declaredSockets({ listeners }: ListeningNode): string[] {
  const socketsOf = (listener: Listener) =>
    typeof listener.at === 'string'
      ? [`u_str ${listener.at}`]
      : (listener.usesUdp ? ['tcp', 'udp'] : ['tcp']).map((protocol) => `${protocol} ${addressOf(listener)}`);
  return listeners.flatMap(socketsOf).sort();
}

/** The sockets on which the process of a node listens, each as protocol and address. */
export async function socketsInKernel({ child }: ListeningNode): Promise<string[]> {
  const { stdout } = await promisify(execFile)('ss', ['-Hlnptux'], { env: { PATH: pathWithServers } });
  const rows = stdout.split('\n').filter((line) => line.includes(`pid=${child.pid},`));
  const sockets = rows.map((line) => line.split(/\s+/)).map(([protocol, , , , address]) => `${protocol} ${address}`);
  return [...new Set(sockets)].sort();
}
