/**
 * The environment of a campaign: a folder with a configuration, and real web servers for the overwatch to check. No client
 * changes the steady service, so its answer is always known. The busy services have one server from
 * the configuration, which always works, and servers that clients register.
 *
 *     service    servers                                       answer
 *     steady     two working ones, one that never worked       always the two
 *     busy-N     one working one, and those of clients         according to acknowledgements
 *     flapping   one working one, one that stops and starts    according to health checks
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { acknowledgment, freePort, startWebServer, type WebServer } from '../e2e/overwatch-process.ts';

export const steady = 'steady.torture.local';
export const steadyAnswer = '127.0.7.1 127.0.7.2';
export const busy = ['busy-0.torture.local', 'busy-1.torture.local', 'busy-2.torture.local'] as const;
const flapping = 'flapping.torture.local';
export const anchor = '127.0.7.3';
const steadyServers = ['127.0.7.1', '127.0.7.2'];
const deadServer = '127.0.7.4';
const flappingServers = ['127.0.7.5', '127.0.7.6'] as const;
/** Each client has its own addresses in every busy service. */
const addressesOfClient = 2;
export const clients = 4;

export function addressesOf(client: number): readonly string[] {
  return Array.from({ length: addressesOfClient }, (_, index) => `127.0.7.${10 + client * addressesOfClient + index}`);
}

const all = [...steadyServers, anchor, ...flappingServers, ...Array.from({ length: clients }, (_, client) => addressesOf(client)).flat()];

export interface Stage {
  readonly port: number;
  readonly configFile: string;
  /** The folder of the log. */
  readonly dataFolder: string;
  /** Starts or stops all web servers. */
  light(on: boolean): Promise<void>;
  /** Starts or stops one of them. */
  flap(): Promise<void>;
  close(): Promise<void>;
}

export async function makeStage(parent = tmpdir()): Promise<Stage> {
  const folder = await mkdtemp(join(parent, 'opengslb-torture-'));
  const dataFolder = join(folder, 'data');
  const configFile = join(folder, 'config.yaml');
  const port = await freePort(anchor);
  await writeFile(configFile, configuration(dataFolder, port));
  const running = new Map<string, WebServer>();
  const start = async (address: string) => void running.set(address, await startWebServer(address, port));
  const stop = async (address: string) => {
    const server = running.get(address);
    running.delete(address);
    await server?.close();
  };
  const light = async (on: boolean) => {
    await Promise.all(all.filter((address) => running.has(address) !== on).map(on ? start : stop));
  };
  await light(true);
  return {
    port,
    configFile,
    dataFolder,
    light,
    flap: () => (running.has(flappingServers[1]) ? stop : start)(flappingServers[1]),
    close: async () => {
      await light(false);
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/**
 * Thirty failures take at least fourteen seconds, even with several starts. The first queries after a start are sent
 * long before that, so with stopped web servers the answers follow from the log and not from new health checks.
 */
function configuration(dataFolder: string, port: number): string {
  const server = (service: string, address: string, more = '') =>
    `      - { service: ${service}, address: ${address}, port: ${port}${more} }`;
  const quick = ', health_check: { type: http, path: /, interval: 100ms, timeout: 100ms, failure_threshold: 1, success_threshold: 1 }';
  return [
    'overwatch:',
    '  identity: { node_id: overwatch-1 }',
    `  data_dir: ${dataFolder}`,
    // On a busy machine some checks are late, and the comparison of servers would then change an answer that the ledger predicts.
    '  validation: { outlier_detection: false }',
    `  dnssec: { enabled: false, security_acknowledgment: ${acknowledgment} }`,
    'dns:',
    '  listen_address: 127.0.0.1:0',
    '  zones: [{ name: torture.local, nameservers: [{ name: ns1.torture.local, address: 127.0.0.1 }] }]',
    'regions:',
    '  - name: here',
    '    health_check: { type: http, path: /, interval: 500ms, timeout: 500ms, failure_threshold: 30, success_threshold: 1 }',
    '    servers:',
    ...[...steadyServers, deadServer].map((address) => server(steady, address)),
    ...busy.map((service) => server(service, anchor)),
    ...flappingServers.map((address) => server(flapping, address, quick)),
    'domains:',
    ...[steady, ...busy, flapping].map((name) => `  - { name: ${name}, regions: [here], ttl: 1, answers: all }`),
    'api: { enabled: true, address: "127.0.0.1:0" }',
    '',
  ].join('\n');
}
