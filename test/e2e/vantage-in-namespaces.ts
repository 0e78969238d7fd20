/**
 * Runs in its own network (see `network-namespaces.ts`), started by `vantage-points.test.ts`. An overwatch, two vantage points (a monitor
 * node and another overwatch) and two web servers are machines of their own. Prints the observations as one line of JSON.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Machine } from '../../src/demo/machines.ts';
import { createResolver } from '../../src/demo/resolver.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine as realMachine } from '../../src/platform/host/machine.ts';
import { until } from '../support/until.ts';
import { buildNetwork, machine } from './network-namespaces.ts';
import { acknowledgment, collectOutput, program } from './overwatch-process.ts';

export interface VantageSeen {
  /** The DNS answer after each action. */
  readonly answers: Readonly<Record<string, string>>;
  /** Failed checks of the overwatch while the others reached the server. */
  readonly failures: number;
  /** Output of the commands during the first fault, and while the vantage points are unreachable. */
  readonly explain: string;
  readonly status: string;
}

const [home, va, ny] = [machine('home', '10.20.1.1'), machine('va', '10.20.2.1'), machine('ny', '10.20.3.1')] as const;
const [web1, web2] = [machine('web1', '10.20.4.1'), machine('web2', '10.20.4.2')] as const;
const service = 'app.demo.local';
const token = 'a-token-for-every-node';
const clock = systemClock(realMachine.time);

const api = { enabled: true, address: '0.0.0.0:8080', allowed_networks: ['10.20.0.0/16', '127.0.0.0/8'] };
const access = (role: string) => ({ ...api, tokens: [{ name: 'test', role, kind: 'tool', token }] });

function overwatchOf({ name }: Machine, folder: string, validation: object, role: string): object {
  return {
    overwatch: {
      identity: { node_id: name },
      data_dir: join(folder, name),
      validation,
      dnssec: { enabled: false, security_acknowledgment: acknowledgment },
    },
    dns: { listen_address: '0.0.0.0:53' },
    regions: [
      {
        name: 'eu',
        health_check: { path: '/', interval: '300ms', timeout: '200ms' },
        servers: [web1, web2].map(({ address }) => ({ service, address })),
      },
    ],
    domains: [{ name: service, regions: ['eu'], ttl: 1, answers: 'all' }],
    api: access(role),
  };
}

const children: ChildProcess[] = [];
const run = ({ within }: Machine, ...args: readonly string[]) => {
  const [command = '', ...words] = [...within, process.execPath, ...args];
  const child = spawn(command, words, { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, OPENGSLB_TOKEN: token } });
  children.push(child);
  return child;
};

/** Resolves when the process has printed the text. */
async function printed(child: ReturnType<typeof run>, text: string): Promise<void> {
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (piece: string) => {
    output += piece;
  });
  await until(`${child.spawnargs.join(' ')} prints ${text}`, () => output.includes(text), { instead: () => output });
}

function startWeb(web: Machine): Promise<void> {
  const serve = `require('node:http').createServer((_, r) => r.end('ok')).listen(80, '${web.address}', () => console.log('serving'))`;
  return printed(run(web, '-e', serve), 'serving');
}

/** Resolves when the API is open, which is later than the first DNS answer. */
async function start(one: Machine, folder: string, configuration: object): Promise<void> {
  const file = join(folder, `${one.name}.yaml`);
  await writeFile(file, stringify(configuration), { mode: 0o600 });
  const mode = 'monitor' in configuration ? 'monitor' : 'overwatch';
  await printed(run(one, program, mode, '--config', file), '"serving"');
}

const command = async (...args: readonly string[]) => (await collectOutput(run(home, program, ...args))).stdout;

async function play(folder: string): Promise<VantageSeen> {
  const network = await buildNetwork('10.20.0.100', [home, va, ny, web1, web2]);
  const monitor = { node_id: 'va', data_dir: join(folder, 'va'), monitors: [{ id: 'own', url: 'tcp://127.0.0.1:8080' }] };
  // Before the overwatch: a vantage point that fails its first test has no vote until the next one.
  await Promise.all([
    startWeb(web1),
    startWeb(web2),
    start(va, folder, { mode: 'monitor', monitor, api: access('probe') }),
    start(ny, folder, overwatchOf(ny, folder, {}, 'probe')),
  ]);
  const points = [va, ny].map(({ name, address }) => ({ name, url: `http://${address}:8080`, token }));
  await start(home, folder, overwatchOf(home, folder, { vantage_points: points }, 'viewer'));

  const server = { address: home.address, port: 53 };
  const { query } = createResolver({ server, name: service, clock, by: 'witness', onResult: () => {} });
  const answer = async () => {
    const result = await query();
    return result.kind === 'answer' ? [...result.addresses].sort().join(' ') : result.error;
  };
  const answered = (what: string, wanted: readonly Machine[]) => {
    const text = wanted.map(({ address }) => address).join(' ');
    return until(what, async () => ((await answer()) === text ? text : undefined));
  };
  const checksOfWeb1 = async () => {
    const headers = { authorization: `Bearer ${token}` };
    const { servers } = (await (await fetch(`http://${home.address}:8080/api/v1/health/servers`, { headers })).json()) as {
      servers: { address: string; healthy: boolean; consecutive_failures: number; health: { votes?: { ok: unknown }[] } }[];
    };
    return servers.find(({ address }) => address === web1.address);
  };
  const answers: Record<string, string> = {};
  answers.start = await answered('both servers are healthy', [web1, web2]);
  await until('the first check of web1 succeeds', async () => (await checksOfWeb1())?.healthy);

  const own = await network.cut([home], [web1]);
  const seen = await until('ten checks fail', async () => {
    const found = await checksOfWeb1();
    return found !== undefined && found.consecutive_failures >= 10 ? found : undefined;
  });
  answers['only this overwatch is cut off'] = await answer();
  const explain = await command('explain', service);

  const others = await network.cut([va, ny], [web1]);
  answers['all are cut off'] = await answered('web1 is unhealthy', [web2]);
  await others.heal();
  answers['the others reach it again'] = await answered('web1 is healthy again', [web1, web2]);

  await network.cut([home], [va, ny]);
  const status = await until('the vantage points are unreachable', async () => {
    const text = await command('status');
    return /va unreachable.*ny unreachable/s.test(text) ? text : undefined;
  });
  answers['the vantage points are unreachable'] = await answer();
  await own.heal();
  return { answers, failures: seen.consecutive_failures, explain, status };
}

const folder = await mkdtemp(join(tmpdir(), 'opengslb-vantage-'));
try {
  process.stdout.write(`${JSON.stringify(await play(folder))}\n`);
} finally {
  for (const child of children) child.kill('SIGKILL');
  await rm(folder, { recursive: true, force: true, maxRetries: 5 });
}
process.exit();
