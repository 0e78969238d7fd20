/**
 * An installation by `init` and `join` on machines of `network-namespaces.ts`, with clients behind validating unbounds. Two overwatches
 * answer a web name, whose three servers have agents, and a database name with `failback: manual`. It requires `inOwnNetwork`, which
 * also ends its processes.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { parseDocument, stringify } from 'yaml';
import type { Machine } from '../../src/demo/machines.ts';
import { types } from '../../src/dns/protocol/codes.ts';
import { startUnbound, type Unbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { buildNetwork, machine } from './network-namespaces.ts';
import { collectOutput, program } from './overwatch-process.ts';

export const overwatches = [machine('ns1', '10.20.1.1'), machine('ns2', '10.20.1.2')] as const;
export const webs = [machine('web1', '10.20.2.1'), machine('web2', '10.20.2.2'), machine('web3', '10.20.2.3')] as const;
export const [primary, standby] = [machine('primary', '10.20.3.1'), machine('standby', '10.20.3.2')] as const;
export const servers = [...webs, primary, standby] as const;

const zone = 'gslb.test';
export const [app, database] = [`app.${zone}`, `db.${zone}`] as const;
export const removeAfterSeconds = 4;

const check = { interval: '1s', timeout: '1s', failure_threshold: 3, success_threshold: 2 };
const names = {
  regions: [
    { name: 'eu', health_check: check, servers: [{ service: database, address: primary.address, port: 80 }] },
    { name: 'us', health_check: check, servers: [{ service: database, address: standby.address, port: 80 }] },
  ],
  domains: [
    { name: app, regions: ['eu'], ttl: 1, answers: 'all' },
    { name: database, regions: ['eu', 'us'], ttl: 1, routing_algorithm: 'failover', failback: 'manual' },
  ],
};

const nameOf = (address: string) => servers.find((one) => one.address === address)?.name ?? address;

/** The name with which the server responds, or `NAME failed`. */
async function post(address: string): Promise<string> {
  try {
    const [response] = await once(
      request(`http://${address}/`, { method: 'POST', agent: false, signal: AbortSignal.timeout(20_000) }).end(),
      'response',
    );
    return await text(response);
  } catch {
    return `${nameOf(address)} failed`;
  }
}

/** One client for each address of the answer, so that chance hides none. Without addresses, the result is the rcode. */
async function visit(resolver: Unbound, name: string): Promise<string> {
  const { rcode, lines } = await resolver.ask(name, types.A);
  const results = await Promise.all(lines.map((line) => post(line.split(' ')[2] as string)));
  return results.sort().join(', ') || rcode;
}

/** The processes of the machines. Each machine has a folder of its own. */
function hostsIn(folder: string) {
  const running = new Map<string, ChildProcess>();
  const at = ({ name }: Machine, ...path: readonly string[]) => join(folder, name, ...path);

  function launch(host: Machine, args: readonly string[]) {
    mkdirSync(at(host), { recursive: true });
    const [command = '', ...words] = [...host.within, process.execPath, ...args];
    const env = { PATH: process.env.PATH, XDG_CONFIG_HOME: at(host), OPENGSLB_TIMEOUT: '60s' };
    return spawn(command, words, { cwd: at(host), env, stdio: ['ignore', 'pipe', 'pipe'] });
  }

  async function start(host: Machine, role: string, args: readonly string[], ready: string): Promise<void> {
    const child = launch(host, args);
    running.set(`${role} of ${host.name}`, child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece: Buffer) => {
        output += piece;
      });
    await until(`the ${role} of ${host.name} starts`, () => {
      assert.equal(child.exitCode, null, output);
      return output.includes(ready);
    });
  }

  /** All receive the signal before the first has ended. */
  async function kill(...keys: readonly string[]): Promise<void> {
    const ends = keys.map((key) => {
      const child = running.get(key) as ChildProcess;
      running.delete(key);
      assert.ok(child.kill('SIGKILL'), `the ${key} had ended before`);
      return once(child, 'exit');
    });
    await Promise.all(ends);
  }

  const attempt = (host: Machine, ...args: readonly string[]) => collectOutput(launch(host, [program, ...args]));
  return {
    at,
    attempt,
    /** Returns the output of `opengslb`, which must succeed. */
    async run(host: Machine, line: string): Promise<string> {
      const { code, stdout, stderr } = await attempt(host, ...line.split(' '));
      assert.equal(code, 0, `${host.name}: ${stdout}${stderr}`);
      return stdout.trim();
    },
    startNode: (host: Machine, mode: 'overwatch' | 'agent') =>
      start(host, mode, [program, mode, '--config', 'node.yaml'], mode === 'agent' ? '"agent started"' : '"serving"'),
    startServer(host: Machine): Promise<void> {
      const serve = `require('node:http').createServer((_, r) => r.end('${host.name}')).listen(80, () => console.log('serving'))`;
      return start(host, 'server', ['-e', serve], 'serving');
    },
    killServer: (host: Machine) => kill(`server of ${host.name}`),
    /** The overwatches first, so that none of them sees one server end before another. */
    killAll: () => kill(...new Set([...overwatches.map(({ name }) => `overwatch of ${name}`), ...running.keys()])),
  };
}

type Hosts = ReturnType<typeof hostsIn>;

async function install({ at, run, startNode }: Hosts): Promise<void> {
  const [ns1, ns2] = overwatches;
  const place = ({ name, address }: Machine) => `--name ${name} --address ${address} --config node.yaml --data-dir data --no-start`;
  const edit = (host: Machine, path: readonly (string | number)[], value: object) => {
    const file = parseDocument(readFileSync(at(host, 'node.yaml'), 'utf8'));
    file.setIn(path, value);
    writeFileSync(at(host, 'node.yaml'), String(file));
  };
  const startOverwatch = (host: Machine) => {
    edit(host, ['overwatch', 'stale'], { threshold: '3s', remove_after: `${removeAfterSeconds}s` });
    return startNode(host, 'overwatch');
  };
  await run(ns1, `init --zone ${zone} --api-network 10.20.0.0/16 ${place(ns1)}`);
  await startOverwatch(ns1);
  writeFileSync(at(ns1, 'names.yaml'), stringify(names, { aliasDuplicateObjects: false }));
  await run(ns1, 'apply names.yaml');
  await run(ns2, `join ${await run(ns1, 'invite overwatch')} ${place(ns2)}`);
  await startOverwatch(ns2);
  const tokens = (await run(ns1, `invite agent --service ${app}:80 --count ${webs.length}`)).split('\n');
  await Promise.all(
    webs.map(async (web, index) => {
      await run(web, `join ${tokens[index]} --region eu ${place(web)}`);
      edit(web, ['agent', 'heartbeat'], { interval: '1s' });
      edit(web, ['agent', 'backends', 0, 'health_check'], check);
      await startNode(web, 'agent');
    }),
  );
}

export async function openInstallation(folder: string) {
  const network = await buildNetwork('10.20.0.100', [...overwatches, ...servers]);
  const hosts = hostsIn(folder);
  await Promise.all(servers.map(hosts.startServer));
  await install(hosts);

  async function read<Body>(overwatch: Machine, path: string): Promise<Body> {
    const secret = (name: string) => readFileSync(hosts.at(overwatch, 'data', 'credentials', name), 'utf8').trim();
    const options = { ca: secret('api.crt'), headers: { authorization: `Bearer ${secret('admin.token')}` } };
    const [response] = await once(get(`https://${overwatch.address}:8080/api/v1${path}`, options), 'response');
    return (await json(response)) as Body;
  }

  const anchor = await until('the zone has a DS record', async () => {
    const { ds_records } = await read<{ ds_records?: { ds_record: string }[] }>(overwatches[0], '/dnssec/ds');
    return ds_records?.[0]?.ds_record;
  });
  // A busy overwatch does not count as dead, and a dead one is asked again at once.
  const settings = ['infra-cache-min-rtt: 1000', 'infra-host-ttl: 1'];
  // One for each overwatch: a resolver that knows both may never ask the one with the wrong answer.
  const resolvers = await Promise.all(
    overwatches.map(({ name, address }) =>
      startUnbound({ folder, name, anchor, caches: true, settings, nameservers: { [zone]: [address] } }),
    ),
  );
  for (const resolver of resolvers) await until('unbound validates', async () => (await resolver.ask(zone, types.SOA)).isSecure);
  return {
    ...hosts,
    network,
    read,
    /** What the clients of each overwatch get now, such as `web1, web2 failed`. */
    visit: (name: string) => Promise.all(resolvers.map((resolver) => visit(resolver, name))),
  };
}
