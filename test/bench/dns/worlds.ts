/**
 * The measured data: names in one zone, each with three servers without health checks, as a configuration of
 * an overwatch, as a zone file for other servers, and as a list for the load generators. Large configurations are split into several
 * files, because file size is limited. If answers depend on the client, there is a region for each continent, the country database of
 * the development dependencies, and with `learned_latency` a log with the latencies of as many client networks as possible.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { continents, latencyReports } from './client-networks.ts';

export const zoneName = 'bench.example';
const namesPerFile = 10_000;
const nodeId = 'bench';
/** Networks with their own region, in addition to the country database. */
const mappings = 1_024;

export interface World {
  readonly names: number;
  readonly routing: 'round-robin' | 'weighted' | 'geolocation' | 'learned_latency';
  readonly workers: number;
}

export const nameAt = (index: number) => `svc-${index}.${zoneName}`;

/** Three addresses per name, without duplicates below one million names. */
export function addressesAt(index: number): readonly string[] {
  return [1, 2, 3].map((last) => `10.${(index >> 14) & 255}.${(index >> 6) & 255}.${(index & 63) * 4 + last}`);
}

function allNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => nameAt(index));
}

/** One name per line. */
export async function writeNames(folder: string, count: number): Promise<string> {
  const file = join(folder, `names-${count}`);
  await writeFile(file, `${allNames(count).join('\n')}\n`);
  return file;
}

/** A zone file (RFC 1035 section 5) with one address per name, because responses of the overwatch have one address. */
export async function writeZoneFile(folder: string, count: number): Promise<string> {
  const file = join(folder, zoneName);
  const head = [`$ORIGIN ${zoneName}.`, '$TTL 60', `@ IN SOA ns1 hostmaster 1 3600 600 86400 30`, '@ IN NS ns1', 'ns1 IN A 127.0.0.1'];
  const lines = Array.from({ length: count }, (_, index) => `svc-${index} IN A ${addressesAt(index)[0]}`);
  await writeFile(file, `${[...head, ...lines].join('\n')}\n`);
  return file;
}

const dependsOnClient = ({ routing }: World) => routing === 'geolocation' || routing === 'learned_latency';

function partOf(world: World, part: number): object {
  const { names, routing } = world;
  const from = part * namesPerFile;
  const indices = Array.from({ length: Math.min(namesPerFile, names - from) }, (_, index) => from + index);
  const servers = indices.flatMap((index) =>
    addressesAt(index).map((address, place) => ({
      service: nameAt(index),
      address,
      port: 443,
      ...(routing === 'weighted' && { weight: [50, 30, 20][place] }),
    })),
  );
  const places = (dependsOnClient(world) ? continents : []).map((continent, place) => ({
    name: continent,
    continents: [continent],
    servers: indices.map((index) => ({ service: nameAt(index), address: `192.0.${place}.${1 + (index % 254)}`, port: 443 })),
  }));
  const regions = [{ name: `r${part}`, servers }, ...places];
  const regionNames = regions.map(({ name }) => name);
  return { regions, domains: indices.map((index) => ({ name: nameAt(index), routing_algorithm: routing, regions: regionNames })) };
}

const geolocation = {
  database_path: 'builtin',
  default_region: 'r0',
  custom_mappings: Array.from({ length: mappings }, (_, index) => ({ cidr: `10.${index >> 2}.${(index & 3) * 64}.0/24`, region: 'EU' })),
};

/** JSON is valid YAML. DNSSEC has its default settings. Returns the main file. */
export async function writeConfiguration(folder: string, world: World): Promise<string> {
  await mkdir(join(folder, 'parts'), { recursive: true });
  const parts = Math.ceil(world.names / namesPerFile);
  for (let part = 0; part < parts; part += 1) {
    await writeFile(join(folder, 'parts', `${part}.yaml`), JSON.stringify(partOf(world, part)), { mode: 0o600 });
  }
  if (world.routing === 'learned_latency') await writeLatencies(join(folder, 'data', 'log'));
  const main = {
    includes: ['parts/*.yaml'],
    overwatch: {
      identity: { node_id: nodeId },
      data_dir: join(folder, 'data'),
      validation: { enabled: false },
      ...(dependsOnClient(world) && { geolocation, agent_tokens: { [nameAt(0)]: 'a token of the first name' } }),
      ...(world.routing === 'learned_latency' && { latency_learning: { services: [nameAt(0)] } }),
    },
    dns: {
      listen_address: '127.0.0.1:0',
      zones: [{ name: zoneName, nameservers: [{ name: `ns1.${zoneName}`, address: '127.0.0.1' }] }],
      workers: world.workers,
    },
    api: { enabled: true, address: '127.0.0.1:0' },
  };
  const file = join(folder, 'config.yaml');
  await writeFile(file, JSON.stringify(main), { mode: 0o600 });
  return file;
}

/** The log of a node to which agents reported latencies. */
async function writeLatencies(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const log = await openLevelLog({ directory, node: nodeId });
  for (const event of latencyReports(nameAt(0))) await log.append([event], Date.now(), { sync: false });
  await log.close();
}
