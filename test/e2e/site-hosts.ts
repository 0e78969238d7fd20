/**
 * The two hosts of the README as network namespaces, each with real web servers that write access logs, an overwatch and an agent. The
 * caller is the application behind the web servers, and has the addresses of the clients. It requires `inOwnNetwork`, whose end also
 * ends all processes.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { buildNetwork, machine, type Network } from './network-namespaces.ts';
import { operatorAt, type RunningCommand } from './operator.ts';

export const ownAddress = '10.20.0.10';
export const hosts = [machine('web1', '10.20.1.10'), machine('web2', '10.20.2.10')] as const;
/** Each of these addresses is in a network of its own. */
export const clientAddresses = Array.from({ length: 20 }, (_, index) => `10.20.${100 + index}.77`);
export const crawlerAddresses = Array.from({ length: 10 }, (_, index) => `10.20.${150 + index}.77`);
export const scannerAddress = '10.20.200.77';
export const checkedPath = '/healthz';
export const webPorts = { nginx: 80, caddy: 8000 } as const;
export type WebServer = keyof typeof webPorts;

export interface Site {
  readonly name: string;
  readonly webServer: WebServer;
  /** nginx writes its default format, which has no host name, to a log for this site. Otherwise a web server has one log with host names. */
  readonly hasOwnLog: boolean;
  /** The status with which the application of that host responds now. */
  statusOf(host: Machine, path: string): number;
}

const applicationPort = 3000;

const withHost = '$host $remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" "$http_user_agent"';

export const logOf = ({ name, webServer, hasOwnLog }: Site): string => `${hasOwnLog ? name : webServer}.log`;

const nginxServer = (site: Site): string => `server {
  listen ${webPorts.nginx}; server_name ${site.name}; access_log ${logOf(site)} ${site.hasOwnLog ? 'combined' : 'with_host'};
  location / { proxy_pass http://application; proxy_http_version 1.1; proxy_set_header Host $host; proxy_set_header Connection ""; }
}`;

const webServers = {
  nginx: {
    command: 'nginx -p . -e stderr -c nginx.conf',
    file: (sites: readonly Site[]) => `daemon off; master_process off; pid nginx.pid; events { worker_connections 1024; }
      http {
        access_log off; log_format with_host '${withHost}'; server_names_hash_bucket_size 128;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`).join(' ')}
        upstream application { server ${ownAddress}:${applicationPort}; keepalive 32; }
        ${sites.map(nginxServer).join('\n')}
      }`,
  },
  caddy: {
    command: 'caddy run --adapter caddyfile --config caddy.conf',
    file: (sites: readonly Site[]) => `{\nadmin off\n}
      :${webPorts.caddy} {\nlog {\noutput file ${logOf(sites[0]!)}\n}\nreverse_proxy ${ownAddress}:${applicationPort}\n}`,
  },
};

/** A GET is one segment here. A benchmark sends hundreds in a second, for which `node:http` needs too much of a busy machine. */
async function startApplication(sites: readonly Site[]): Promise<void> {
  const byName = new Map(sites.map((site) => [site.name, site]));
  const application = createServer({ noDelay: true }, (socket) => {
    const host = hosts.find(({ address }) => address === socket.remoteAddress)!;
    socket.on('error', () => socket.destroy());
    socket.on('data', (data) => {
      const [, path = '', name = ''] = /^GET (\S+).*?\r\nhost: ([^:\r]+)/is.exec(data.toString('latin1')) ?? [];
      socket.write(`HTTP/1.1 ${byName.get(name)?.statusOf(host, path) ?? 404} Status\r\ncontent-length: 0\r\n\r\n`);
    });
  });
  await once(application.listen(applicationPort, ownAddress), 'listening');
}

async function startWebServer(host: Machine, home: string, webServer: WebServer, sites: readonly Site[]): Promise<void> {
  const { command, file } = webServers[webServer];
  writeFileSync(join(home, `${webServer}.conf`), file(sites));
  const [first = '', ...words] = [...host.within, ...command.split(' ')];
  const child = spawn(first, words, { cwd: home, env: { PATH: pathWithServers, HOME: home }, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (text) => (log = `${log}${text}`.slice(-2_000)));
  const responds = () => fetch(`http://${host.address}:${webPorts[webServer]}${checkedPath}`).then(Boolean, () => false);
  await until(`${webServer} of ${host.name} responds`, responds, { instead: () => log });
}

export async function buildSiteNetwork(): Promise<Network> {
  const network = await buildNetwork(ownAddress, hosts);
  const addresses = [...clientAddresses, ...crawlerAddresses, scannerAddress].map((address) => `address add ${address}/16 dev eth0\n`);
  execFileSync('ip', ['-batch', '-'], { input: addresses.join('') });
  return network;
}

/**
 * Starts the sites, and the overwatches of `init` and `join`. Each host has a folder of its name, with its logs and its data.
 * `main` is the file of the program, if it is that of another release.
 */
export async function startSiteHosts(folder: string, sites: readonly Site[], main?: string) {
  await buildSiteNetwork();
  await startApplication(sites);
  for (const host of hosts) {
    mkdirSync(join(folder, host.name));
    for (const webServer of new Set(sites.map((site) => site.webServer))) {
      const served = sites.filter((site) => site.webServer === webServer);
      await startWebServer(host, join(folder, host.name), webServer, served);
    }
  }
  return startOverwatches(folder, main);
}

/** The network and the folders of the hosts must exist. */
export async function startOverwatches(folder: string, main?: string) {
  const at = (host: Machine, ...path: readonly string[]) => join(folder, host.name, ...path);
  const on = (host: Machine) => operatorAt(at(host), { OPENGSLB_TIMEOUT: '60s' }, host.within, main);
  const nodes = new Map<string, RunningCommand>();

  /** Returns the output of `opengslb`, which must succeed. */
  async function run(host: Machine, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await on(host).run(...args);
    assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  function start(host: Machine, role: 'overwatch' | 'agent'): RunningCommand {
    const [key, node] = [`${host.name}-${role}`, on(host).start(role, '--config', `${role}.yaml`)];
    nodes.set(key, node);
    node.finished.then(({ stdout, stderr }) => assert(nodes.get(key) !== node, `the ${role} of ${host.name} ended: ${stdout}${stderr}`));
    return node;
  }

  /** Runs `init` or `join`, and starts the node in place of its unit. The further flags replace the defaults of a real host. */
  async function install(host: Machine, role: 'overwatch' | 'agent', ...args: readonly string[]): Promise<string> {
    const place = `--address ${host.address} --name ${host.name} --config ${role}.yaml --data-dir ${role} --no-start`;
    const output = await run(host, ...args, ...place.split(' '));
    const node = start(host, role);
    if (role === 'overwatch') await until(`${host.name} serves`, () => node.output().includes('"serving"'));
    return output;
  }

  const invite = async (role: string) => (await run(hosts[0], 'invite', role)).trim();

  await install(hosts[0], 'overwatch', 'init', '--zone', 'example.com');
  await install(hosts[1], 'overwatch', 'join', await invite('overwatch'));

  return {
    at,
    on,
    run,
    add: ({ name, webServer }: Site, ...words: readonly string[]) =>
      run(hosts[1], 'add', `http://${name}:${webPorts[webServer]}${checkedPath}`, ...hosts.map(({ address }) => address), ...words),
    /** Runs the two commands for an agent, with these values of `--access-log`, and returns the output of `join`. */
    joinAgent: async (host: Machine, logs: readonly string[]) =>
      install(host, 'agent', 'join', await invite('agent'), ...logs.flatMap((log) => ['--access-log', log])),
    async restartAgent(host: Machine): Promise<void> {
      const node = nodes.get(`${host.name}-agent`)!;
      nodes.delete(`${host.name}-agent`);
      node.interrupt('SIGTERM');
      await node.finished;
      start(host, 'agent');
    },
    /** Writes the status, the events and the logs of the nodes into the folder. */
    async saveRecords(): Promise<void> {
      for (const host of hosts) {
        writeFileSync(join(folder, `${host.name}-status.txt`), (await on(host).run('status')).stdout);
        writeFileSync(join(folder, `${host.name}-events.ndjson`), await run(host, 'events', 'export'));
      }
      for (const [name, node] of nodes) writeFileSync(join(folder, `${name}.log`), node.output());
    },
    /** Returns what each node has logged so far, by host and role. */
    logs: () => Object.fromEntries(Array.from(nodes, ([name, node]) => [name, node.output()])),
  };
}
