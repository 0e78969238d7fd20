/**
 * Plays docs/migrating-from-opengslb.md: every command, on a machine in a folder, while a client queries the new overwatch without a
 * pause. Agents of the original are real gossip members that send its documented messages, in shorter intervals.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startGossip } from '../../src/cluster/gossip/host/start-gossip.ts';
import { readMetadata, writeMetadata } from '../../src/cluster/identity/member-metadata.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { until } from '../support/until.ts';
import { api, freePort, program, type RunningOverwatch, resolve, startOverwatchProcess, startWebServer } from './overwatch-process.ts';

const service = 'app.demo.local';
const key = Buffer.alloc(32, 5).toString('base64');
const token = 'a token of the service';
const hosts = [
  { name: 'web-1', address: '127.0.0.81' },
  { name: 'web-2', address: '127.0.0.82' },
] as const;
type Host = (typeof hosts)[number];
const both = hosts.map(({ address }) => address).join(' ');

const closers: (() => unknown)[] = [];
after(async () => {
  for (const close of closers.toReversed()) await close();
});

const member = (name: string, role: 'agent' | 'overwatch', bind: string) =>
  startGossip(machine, {
    name,
    bind,
    key,
    thread: false,
    meta: writeMetadata({ role, region: 'demo', version: '1.0.0' }, Date.now()),
    listeners: {},
  });

interface RunningAgent {
  stop(): Promise<void>;
}

/** Joins only the given overwatch, and reports to every member with the role of one. */
async function startOriginalAgent({ name, address }: Host, port: number, overwatch: string): Promise<RunningAgent> {
  const gossip = await member(name, 'agent', `${address}:0`);
  const [joined] = await gossip.join([overwatch]);
  assert.equal(joined?.failure, undefined);
  const report = (backends: readonly object[] | null) => {
    const text = {
      type: 'heartbeat',
      agent_id: `demo-${name}`,
      region: 'demo',
      timestamp: new Date().toISOString(),
      payload: { backends },
    };
    for (const { name: to, meta } of gossip.members()) {
      if (readMetadata(meta)?.role === 'overwatch') gossip.send(to, new TextEncoder().encode(JSON.stringify(text)));
    }
  };
  const timer = setInterval(() => report([{ service, address, port, weight: 100, healthy: true }]), 200);
  let stopped = false;
  const stop = async () => {
    if (stopped) return;
    stopped = true;
    clearInterval(timer);
    report(null);
    await gossip.leave(2_000);
    await gossip.close();
  };
  closers.push(stop);
  return { stop };
}

/** A folder in place of a machine. */
async function makeMachine() {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-migration-'));
  closers.push(() => rm(folder, { recursive: true, force: true }));
  for (const path of ['bin', 'etc/opengslb', 'etc/systemd/system', 'usr/local/bin', 'opt'])
    await mkdir(join(folder, path), { recursive: true });
  await writeFile(join(folder, 'bin/opengslb'), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
  await chmod(join(folder, 'bin/opengslb'), 0o755);
  return {
    at: (path: string) => join(folder, path),
    async type(line: string, env: Readonly<Record<string, string>> = {}) {
      const here = line.replaceAll('sudo ', '').replace(/(?<=[ |])\/(?=(?:etc|opt|usr)\/)/g, `${folder}/`);
      const options = { cwd: folder, env: { ...process.env, ...env, PATH: `${folder}/bin:${process.env.PATH}` }, timeout: 30_000 };
      return (await promisify(execFile)('sh', ['-ec', here], options)).stdout;
    },
    async edit(path: string, ...changes: readonly (readonly [from: string | RegExp, to: string])[]) {
      let text = await readFile(join(folder, path), 'utf8');
      for (const [from, to] of changes) {
        assert(typeof from === 'string' ? text.includes(from) : from.test(text), `${from} is not in\n${text}`);
        text = text.replace(from, to);
      }
      await writeFile(join(folder, path), text, { mode: 0o600 });
    },
  };
}

/** Queries without a pause. A correct answer has one or more servers, all of which work. */
function watchAnswers(dnsPort: number) {
  const wrong: string[] = [];
  let count = 0;
  let isOver = false;
  const running = (async () => {
    while (!isOver) {
      const answer = await resolve(dnsPort, service).catch(String);
      count += 1;
      if (!answer.split(' ').every((address) => both.includes(address))) wrong.push(`query ${count}: ${answer}`);
    }
  })();
  const stop = async () => {
    isOver = true;
    await running;
    return { wrong, count };
  };
  closers.push(stop);
  return stop;
}

test('every step works as written, and no query is without a correct answer', async () => {
  const [webPort, dnsPort, apiPort, oldPort, gossipPort] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ];
  for (const { address } of hosts) {
    const server = await startWebServer(address, webPort);
    closers.push(server.close);
  }
  const old = await member('overwatch-old', 'overwatch', `127.0.0.1:${oldPort}`);
  closers.push(() => old.close());
  const startOld = (host: Host) => startOriginalAgent(host, webPort, `127.0.0.1:${oldPort}`);
  const agents = new Map<Host, RunningAgent>();
  for (const host of hosts) agents.set(host, await startOld(host));

  const [site, web] = [await makeMachine(), await makeMachine()];
  const original = `
mode: overwatch
overwatch:
  identity: { node_id: overwatch-old, region: demo }
  gossip: { bind_address: "127.0.0.1:${oldPort}", encryption_key: "${key}" }
  validation: { enabled: true, check_interval: 1s, check_timeout: 5s }
  dnssec: { enabled: false, security_acknowledgment: accepted }
  data_dir: ${site.at('data')}
dns: { listen_address: "127.0.0.1:${dnsPort}", default_ttl: 1, zones: [gslb.example.com] }
regions:
  - { name: demo, health_check: { type: http, interval: 1s, timeout: 5s, path: /, host: "" } }
domains:
  - { name: ${service}, routing_algorithm: latency, regions: [demo], ttl: 0 }
api: { enabled: true, address: "127.0.0.1:${apiPort}", enable_cors: true }
`;
  await writeFile(site.at('original.yaml'), original, { mode: 0o600 });
  const originalAgent = `
mode: agent
agent:
  identity: { service_token: a-token-of-the-original, region: demo, cert_path: ${web.at('agent.crt')}, key_path: ${web.at('agent.key')} }
  backends:
    - { service: ${service}, address: ${hosts[0].address}, port: ${webPort}, health_check: { type: http, interval: 1s, timeout: 1s, path: / } }
  gossip: { encryption_key: "${key}", overwatch_nodes: ["127.0.0.1:${gossipPort}"] }
`;
  await writeFile(web.at('etc/opengslb/config.yaml'), originalAgent, { mode: 0o600 });
  await writeFile(web.at('usr/local/bin/opengslb'), 'the program of the original');
  const unit = `ExecStart=${web.at('usr/local/bin/opengslb')} --mode=agent --config=${web.at('etc/opengslb/config.yaml')}\n`;
  await writeFile(web.at('etc/systemd/system/opengslb-agent.service'), unit);

  let overwatch: RunningOverwatch | undefined;
  let stopWatching: ReturnType<typeof watchAnswers> | undefined;
  const environment = { OPENGSLB_API: `http://127.0.0.1:${apiPort}` };
  const answered = (expected: string) => until(expected, async () => (await resolve(dnsPort, service)) === expected);
  /** Whether the server of a host belongs to a new agent. */
  const ownedBy = (host: Host, isNew: boolean) =>
    until(`${host.name} has the ${isNew ? 'new' : 'old'} agent`, async () => {
      const { body } = await api<{ backends: { address: string; agent_id: string }[] }>(`${overwatch?.apiUrl}/overwatch/backends`);
      return body.backends.some(
        ({ address, agent_id: agent }) => address === host.address && agent === (isNew ? host.name : `demo-${host.name}`),
      );
    });

  async function startNew(host: Host): Promise<RunningAgent> {
    const config = web.at(`${host.name}.yaml`);
    const text = (await readFile(web.at('etc/opengslb/agent.yaml'), 'utf8'))
      .replaceAll(hosts[0].address, host.address)
      .replaceAll(hosts[0].name, host.name);
    await writeFile(config, text, { mode: 0o600 });
    const child: ChildProcess = spawn(process.execPath, [program, 'agent', '--config', config], { stdio: 'ignore' });
    const ended = new Promise<void>((done) => child.once('exit', () => done()));
    closers.push(() => void child.kill('SIGKILL'));
    const stop = () => {
      child.kill('SIGTERM');
      return ended;
    };
    return { stop };
  }

  /** Starts what the installed unit names. */
  async function restartAgent() {
    const [host] = hosts;
    const installed = await readFile(web.at('etc/systemd/system/opengslb-agent.service'), 'utf8');
    const isNew = installed.includes('ExecStart=opengslb agent');
    if (!isNew) assert.equal(installed, unit.replace('usr/local/bin', 'opt/original').replace('etc/opengslb', 'opt/original'));
    await agents.get(host)?.stop();
    agents.set(host, await (isNew ? startNew : startOld)(host));
    await ownedBy(host, isNew);
    await answered(both);
  }

  const onWeb = (line: string) => web.type(line);
  const steps: Readonly<Record<string, (line: string) => Promise<unknown>>> = {
    'opengslb config migrate original.yaml --output /etc/opengslb/config.yaml --force': site.type,
    'sudo systemctl enable --now opengslb-overwatch': async () => {
      await site.edit(
        'etc/opengslb/config.yaml',
        ['node_id: overwatch-old', 'node_id: overwatch-new'],
        [`bind_address: "127.0.0.1:${oldPort}"`, `bind_address: "127.0.0.1:${gossipPort}", join: ["127.0.0.1:${oldPort}"]`],
        ['overwatch:\n', `overwatch:\n  agent_tokens: { ${service}: ${token} }\n`],
        ['routing_algorithm: latency', 'routing_algorithm: round-robin, answers: all'],
      );
      overwatch = await startOverwatchProcess(site.at('etc/opengslb/config.yaml'));
      closers.push(() => overwatch?.end('SIGKILL'));
      const ready = `${overwatch.apiUrl}/ready`;
      await until('the overwatch is ready', async () => (await fetch(ready)).ok);
    },
    'opengslb status': async (line) => assert.match(await site.type(line, environment), /app\.demo\.local/),
    'dig @192.0.2.54 app.example.com': async () => {
      await answered(both);
      stopWatching = watchAnswers(dnsPort);
    },
    'sudo mkdir -p /opt/original': onWeb,
    'sudo cp -r /etc/opengslb/. /etc/systemd/system/opengslb-agent.service /usr/local/bin/opengslb /opt/original/': onWeb,
    "sudo sed -i 's|/usr/local/bin/|/opt/original/|; s|/etc/opengslb/|/opt/original/|' /opt/original/opengslb-agent.service": onWeb,
    'sudo rm /usr/local/bin/opengslb': onWeb,
    'sudo systemctl stop opengslb-agent': async () => agents.get(hosts[0])?.stop(),
    'sudo rm /etc/systemd/system/opengslb-agent.service': onWeb,
    'sudo systemctl start opengslb-agent': restartAgent,
    'sudo systemctl reenable opengslb-agent': async () => {
      const root = fileURLToPath(new URL('../../', import.meta.url));
      await web.type(`cp ${root}config/systemd/opengslb-agent.service /etc/systemd/system/`);
    },
    'opengslb config migrate /opt/original/config.yaml --output /etc/opengslb/agent.yaml --force': async (line) => {
      await web.type(line);
      await web.edit(
        'etc/opengslb/agent.yaml',
        ['a-token-of-the-original', `${token}, agent_id: ${hosts[0].name}`],
        [/agent\.crt/, `${hosts[0].name}.crt`],
        [/agent\.key/, `${hosts[0].name}.key`],
        ['agent:\n', `agent:\n  state_dir: ${web.at(`${hosts[0].name}.state`)}\n`],
        ['gossip: {', `gossip: { bind_address: "${hosts[0].address}:${gossipPort}",`],
      );
    },
    'sudo systemctl daemon-reload': async () => {},
    'sudo systemctl restart opengslb-agent': restartAgent,
    'opengslb agent status --config /etc/opengslb/agent.yaml': async (line) => assert.match(await web.type(line), /web-1/),
    'sudo cp /opt/original/opengslb-agent.service /etc/systemd/system/': onWeb,
    'opengslb agents list': async (line) => {
      // The new agents start while the old ones still run.
      for (const host of hosts) {
        const before = agents.get(host);
        agents.set(host, await startNew(host));
        await ownedBy(host, true);
        await before?.stop();
      }
      await answered(both);
      assert.match(await site.type(line, environment), /web-1 .*\n.*web-2 /);
    },
    'sudo systemctl reload opengslb-overwatch': async () => {
      await site.edit('etc/opengslb/config.yaml', [/, legacy_agents: accept/, '']);
      process.kill(overwatch?.pid as number, 'SIGHUP');
      await until('the reload', () => overwatch?.output().includes('configuration reloaded') || undefined);
      await answered(both);
    },
  };

  const document = await readFile(new URL('../../docs/migrating-from-opengslb.md', import.meta.url), 'utf8');
  const lines = [...document.matchAll(/^```sh\n(.*?)^```/gms)].flatMap(([, block = '']) => block.trim().split('\n'));
  for (const line of lines) {
    assert(line in steps, `the document contains \`${line}\`, which no test runs`);
    await steps[line]?.(line);
  }
  const { wrong, count } = (await stopWatching?.()) ?? { wrong: ['no query'], count: 0 };
  assert.deepEqual(wrong, [], `of ${count} queries`);
  assert(count > 100, `${count} queries`);
});
