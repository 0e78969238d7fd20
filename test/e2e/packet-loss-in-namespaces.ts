/**
 * Runs in its own network (see `network-namespaces.ts`), started by `packet-loss.test.ts`. Clients in twenty networks use two regions,
 * whose agents measure latency with the default intervals. The bridge drops a fifth of the packets between one region and some of these
 * networks. Prints the observations as one line of JSON.
 *
 * The intervals of the reports and the window of the overwatch are constants, so the nodes run on a fast clock. TCP keeps its real
 * timeouts. Each network therefore has more clients, by the same factor, so that a window contains as many segments as in real time.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import { fastClock } from '../support/faked-clock.ts';
import { until } from '../support/until.ts';
import { startReceiver } from '../support/webhook-receiver.ts';
import { buildNetwork, machine } from './network-namespaces.ts';
import { acknowledgment, program, resolve, startOverwatchProcess } from './overwatch-process.ts';

export interface Observation {
  /** Since the loss began or ended, on the clock of the nodes. */
  readonly afterMs: number;
  /** Subject and text of each problem about packet loss or failed checks. */
  readonly problems: readonly string[];
  /** The value of `opengslb_region_lossy_networks` in the region with the loss. */
  readonly lossy: number;
  readonly answer: string;
}

export interface LossSeen {
  /** Each time that the metric was read while three networks lost packets. */
  readonly few: readonly Observation[];
  readonly all: Observation;
  readonly notification: string;
  readonly ended: Observation;
}

const [folder = ''] = process.argv.slice(2);
const service = 'app.demo.local';
const ownAddress = '10.20.0.10';
const sites = [machine('eu', '10.20.1.1'), machine('us', '10.20.2.1')] as const;
const clients = Array.from({ length: 20 }, (_, index) => machine('client', `10.20.${100 + index}.1`));
const [key, token] = [randomBytes(32).toString('base64'), randomBytes(24).toString('hex')];
const speed = 5;
/** The servers respond in real time, so these are 5 s and 2 s of it. */
const healthCheck = { type: 'http', path: '/', interval: `${5 * speed}s`, timeout: `${2 * speed}s` };
const limitMs = 90_000;
const watchedCodes = ['packet-loss', 'servers-failed'];

function writeConfiguration(name: string, settings: object): string {
  const file = join(folder, `${name}.yaml`);
  writeFileSync(file, JSON.stringify(settings), { mode: 0o600 });
  return file;
}

function startOverwatch(webhookUrl: string) {
  const settings = {
    overwatch: {
      identity: { node_id: 'overwatch' },
      data_dir: join(folder, 'data'),
      agent_tokens: { [service]: token },
      gossip: { bind_address: `${ownAddress}:7946`, encryption_key: key },
      dnssec: { enabled: false, security_acknowledgment: acknowledgment },
    },
    webhooks: [{ name: 'team', url: webhookUrl, problems: true }],
    dns: { listen_address: '127.0.0.1:53' },
    regions: sites.map(({ name, address }) => ({ name, servers: [{ service, address, port: 80 }], health_check: healthCheck })),
    domains: [{ name: service, regions: sites.map(({ name }) => name), answers: 'all' }],
    api: { enabled: true, address: '127.0.0.1:8080' },
    metrics: { enabled: true, address: '127.0.0.1:9090' },
  };
  return startOverwatchProcess(writeConfiguration('overwatch', settings), { env: fastClock(speed) });
}

/** Starts a web server and its agent. The end of this program ends them. */
function startSite({ name, address, within }: Machine): void {
  const state = join(folder, name);
  const agent = {
    identity: { agent_id: `web-${name}`, region: name, service_token: token, cert_path: `${state}.crt`, key_path: `${state}.key` },
    state_dir: state,
    backends: [{ service, address, port: 80, health_check: healthCheck }],
    gossip: { bind_address: `${address}:7946`, encryption_key: key, overwatch_nodes: [`${ownAddress}:7946`] },
    latency_learning: { enabled: true },
  };
  const web = "require('node:http').createServer((_, response) => response.end(Buffer.alloc(4000))).listen(80)";
  const [command = '', ...words] = [...within, process.execPath];
  const start = (args: readonly string[], env = {}) =>
    spawn(command, [...words, ...args], { stdio: ['ignore', 'ignore', 'inherit'], env: { ...process.env, ...env } });
  start(['--eval', web]);
  start([program, 'agent', '--config', writeConfiguration(name, { mode: 'agent', agent })], fastClock(speed));
}

/** In half of the networks, a client keeps one connection. The others open one for each request. Each waits a second after a response. */
function startClient({ address: localAddress }: Machine, index: number, { address: host }: Machine): void {
  const agent = new Agent({ keepAlive: index % 2 === 0, localAddress });
  let requestsLeft = 600;
  const request = () => {
    get({ host, agent, signal: AbortSignal.timeout(10_000) }, (response) => response.on('error', () => {}).resume())
      .on('error', () => {})
      .on('close', () => requestsLeft-- > 0 && setTimeout(request, 1_000));
  };
  request();
}

/** A node on the fast clock closes an idle connection earlier than it announces, so no connection is used again. */
const read = (url: string) => fetch(url, { headers: { connection: 'close' } });

async function metricOf(name: string, region: string): Promise<number> {
  const text = await (await read('http://127.0.0.1:9090/metrics')).text();
  return Number(RegExp(`^opengslb_region_${name}_networks\\{region="${region}"\\} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
}

/** Returns all observations up to the wanted one. */
async function observeUntil(what: string, isWanted: (seen: Observation) => boolean): Promise<readonly Observation[]> {
  const began = performance.now();
  const observations: Observation[] = [];
  const look = async () => {
    const body = (await (await read(`${apiUrl}/problems`)).json()) as { problems: { code: string; subject: string; text: string }[] };
    const problems = body.problems.flatMap(({ code, subject, text }) => (watchedCodes.includes(code) ? `${subject}: ${text}` : []));
    const seen = {
      afterMs: (performance.now() - began) * speed,
      problems,
      lossy: await metricOf('lossy', 'eu'),
      answer: await resolve(53),
    };
    observations.push(seen);
    return isWanted(seen);
  };
  await until(what, look, { withinMs: limitMs, pause: 500 }).catch((error: Error) => {
    throw new Error(`${error.message}: ${JSON.stringify(observations.at(-1))}`);
  });
  return observations;
}

const network = await buildNetwork(ownAddress, sites);
// Otherwise the bridge itself answers for the addresses of the clients, and packets to them bypass the rules that drop.
execFileSync('ip', ['link', 'set', 'bridge0', 'arp', 'off']);
for (const { address } of clients) execFileSync('ip', ['address', 'add', `${address}/16`, 'dev', 'eth0']);
const webhook = await startReceiver({ after: () => {} });
const { apiUrl } = await startOverwatch(webhook.url);
for (const site of sites) {
  startSite(site);
  for (const [index, client] of clients.entries()) for (let count = 0; count < speed; count++) startClient(client, index, site);
}
const loseIn = (some: readonly Machine[]) => network.cut([sites[0]], some, { family: 4, percent: 20 });
const isMeasured = async (region: string) => (await metricOf('measured', region)) >= clients.length;
await until('all networks are measured', async () => (await isMeasured('eu')) && isMeasured('us'), { withinMs: limitMs, pause: 500 });

const first = await loseIn(clients.slice(0, 3));
const few = await observeUntil('the window has only the loss of three networks', ({ afterMs }) => afterMs > 100_000);
const others = await loseIn(clients.slice(3));
const all = (await observeUntil('the warning appears', ({ problems }) => problems.length > 0)).at(-1);
const notification = await until('the webhook is notified', () => webhook.received.find(({ text }) => text.includes('packet-loss'))?.text, {
  withinMs: limitMs,
});
await Promise.all([first.heal(), others.heal()]);
const ended = (await observeUntil('the warning ends', ({ problems }) => problems.length === 0)).at(-1);
process.stdout.write(`${JSON.stringify({ few, all, notification, ended })}\n`, () => process.exit(0));
