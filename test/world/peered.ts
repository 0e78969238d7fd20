/** Overwatches that are peers of each other, without agents or health checks, on machines of the simulated internet. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Machine } from '../../src/demo/machines.ts';
import { program } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';
import { createPrograms } from './programs.ts';
import { addressesOf, zone } from './sites.ts';

export interface Peered {
  /** Returns when all of them serve. */
  start(...machines: readonly Machine[]): Promise<void>;
  /** Waits for a message in the log of the overwatch. */
  logs(machine: Machine, message: string): Promise<unknown>;
  /** Runs the command line on a machine. */
  run(machine: Machine, ...words: readonly string[]): Promise<string>;
  /** Sends a request to the API, and fails unless it succeeds. */
  send(machine: Machine, method: string, path: string, body?: object): Promise<void>;
  end(...machines: readonly Machine[]): Promise<void>;
}

/** Each of the `services` has the servers 10.30.0.1 and 10.30.0.2. The first machine creates the key of the zone. `dnssec`: further settings. */
export async function configurePeers(
  folder: string,
  machines: readonly Machine[],
  services: readonly string[],
  dnssec: object = {},
): Promise<Peered> {
  await mkdir(folder, { recursive: true });
  const programs = createPrograms(folder);
  const token = randomBytes(24).toString('hex');
  const fileOf = ({ name }: Machine) => join(folder, `${name}.yaml`);
  const run: Peered['run'] = ({ name }, ...words) => programs.run(name, [process.execPath, program, ...words]);
  const nameservers = machines.flatMap((each, index) => addressesOf(each).map((address) => ({ name: `ns${index + 1}.${zone}`, address })));
  const records = [
    { name: '@', type: 'MX', preference: 10, target: `mail.${zone}` },
    { name: 'mail', type: 'A', address: '10.30.0.25' },
  ];
  const servers = services.flatMap((service) => ['10.30.0.1', '10.30.0.2'].map((address) => ({ service, address })));
  const configure = (machine: Machine, peers: readonly object[]) => {
    const configuration = {
      overwatch: {
        identity: { node_id: machine.name },
        data_dir: join(folder, machine.name),
        validation: { enabled: false },
        dnssec: { bootstrap: machine === machines[0], ...dnssec },
        peer_address: `${machine.address}:8443`,
        peers,
      },
      dns: { zones: [{ name: zone, nameservers, records }] },
      regions: [{ name: 'eu', servers }],
      domains: services.map((name) => ({ name, regions: ['eu'], answers: 'all' })),
      api: {
        enabled: true,
        address: '0.0.0.0:8080',
        allowed_networks: ['10.20.0.0/16', '127.0.0.0/8'],
        tokens: [{ name: 'world', role: 'admin', kind: 'human', token }],
      },
    };
    return writeFile(fileOf(machine), JSON.stringify(configuration), { mode: 0o600 });
  };
  const peers = await Promise.all(
    machines.map(async (machine) => {
      const command = [process.execPath, program, 'overwatch', '--config', fileOf(machine)];
      programs.add(machine.name, { machine, command, environment: { OPENGSLB_TOKEN: token } });
      await configure(machine, []);
      const fingerprint = (await run(machine, 'dnssec', 'identity', '--config', fileOf(machine))).trim();
      return { url: `https://${machine.address}:8443`, fingerprint };
    }),
  );
  for (const machine of machines) await configure(machine, peers);
  const logs: Peered['logs'] = ({ name }, message) =>
    Promise.race([
      programs.broken,
      until(`${name} logs ${message}`, () => programs.output(name).includes(`"${message}"`), { withinMs: 300_000 }),
    ]);
  return {
    logs,
    run,
    async start(...started) {
      for (const { name } of started) programs.start(name);
      await Promise.all(started.map((machine) => logs(machine, 'serving')));
    },
    async send({ address }, method, path, body) {
      const headers = { authorization: `Bearer ${token}`, ...(body && { 'content-type': 'application/json' }) };
      const sent = request(`http://${address}:8080/api/v1${path}`, { method, headers }).end(body && JSON.stringify(body));
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      const received = await text(response);
      assert(Number(response.statusCode) < 300, `${method} ${path}: ${received}`);
    },
    end: async (...ended) => void (await Promise.all(ended.map(({ name }) => programs.end(name, 'SIGTERM')))),
  };
}
