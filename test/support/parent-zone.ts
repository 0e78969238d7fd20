/**
 * A parent zone of another operator, which may be the root: signed with a key of its own, and served by NSD. The test is its
 * operator: it says which DS records the zone has for each child.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { pathWithServers } from './programs.ts';
import { endOf } from './unbound.ts';

export interface ParentZone {
  /** DS of its key: what a validator begins with. */
  readonly anchor: string;
  readonly ports: readonly [number];
  /** Puts these DS records into the zone, signs it anew, and has the server load it. */
  publish(ds: Readonly<Record<string, readonly string[]>>): Promise<void>;
  end(): Promise<void>;
}

export interface ParentOptions {
  readonly folder: string;
  /** `.` is the root. */
  readonly zone: string;
  /** Names of zones below it. */
  readonly children: readonly string[];
  readonly dsTtlSeconds: number;
  /** Of everything else. Default: 2, so that a test need not wait for hours. */
  readonly ttlSeconds?: number;
  /** Of each child: labels below it, and their addresses. Default: `ns1` at 127.0.0.1. */
  readonly nameservers?: Readonly<Record<string, readonly string[]>>;
  /** The machine of its server, where that is in a network namespace: it answers there at port 53. Default: a free port of 127.0.0.1. */
  readonly machine?: Machine;
}

const toolsEnvironment = { ...process.env, PATH: pathWithServers };

function run(program: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { cwd, env: toolsEnvironment, encoding: 'utf8' });
  assert.equal(status, 0, `${program}: ${error?.message ?? stderr}`);
  return stdout;
}

/** It has the zone with these DS records from its first answer on. */
export async function startParentZone(options: ParentOptions, first: Readonly<Record<string, readonly string[]>>): Promise<ParentZone> {
  const { folder, zone, machine } = options;
  await mkdir(folder, { recursive: true });
  const key = run('ldns-keygen', ['-a', 'ECDSAP256SHA256', '-k', zone], folder).trim();
  const anchor = run('ldns-key2ds', ['-n', '-2', `${key}.key`], folder)
    .trim()
    .replaceAll('\t', ' ');
  const port = machine === undefined ? await freePort() : 53;
  const file = join(folder, 'server');
  let running: ChildProcess | undefined;
  let serial = 0;

  async function publish(ds: Readonly<Record<string, readonly string[]>>): Promise<void> {
    serial += 1;
    await writeFile(file, zoneText(options, serial, ds));
    run('ldns-signzone', ['-o', zone, '-f', `${file}.signed`, file, key], folder);
    running?.kill('SIGHUP');
  }

  await publish(first);
  await mkdir(join(folder, 'tmp'));
  await writeFile(`${file}.conf`, serverText(folder, zone, `${machine?.address ?? '127.0.0.1'}@${port}`));
  const [command = '', ...words] = [...(machine?.within ?? []), 'nsd', '-d', '-c', `${file}.conf`];
  running = spawn(command, words, { env: toolsEnvironment, stdio: 'ignore' });
  return { anchor, ports: [port], publish, end: () => endOf(running) };
}

function zoneText(
  { zone, children, dsTtlSeconds, ttlSeconds = 2, nameservers = { ns1: ['127.0.0.1'] }, machine }: ParentOptions,
  serial: number,
  ds: Readonly<Record<string, readonly string[]>>,
): string {
  return [
    `$ORIGIN ${zone === '.' ? '.' : `${zone}.`}`,
    `$TTL ${ttlSeconds}`,
    `@ IN SOA ns hostmaster ${serial} 3600 600 604800 2`,
    '@ IN NS ns',
    `ns IN A ${machine?.address ?? '127.0.0.1'}`,
    ...children.flatMap((child) => [
      ...Object.entries(nameservers).flatMap(([label, addresses]) => [
        `${child}. IN NS ${label}.${child}.`,
        ...addresses.map((address) => `${label}.${child}. IN ${address.includes(':') ? 'AAAA' : 'A'} ${address}`),
      ]),
      ...(ds[child] ?? []).map((record) => `${child}. ${dsTtlSeconds} IN DS ${record}`),
    ]),
    '',
  ].join('\n');
}

function serverText(folder: string, zone: string, address: string): string {
  return [
    'server:',
    `  ip-address: ${address}`,
    '  server-count: 1',
    '  username: ""',
    '  chroot: ""',
    '  pidfile: ""',
    '  database: ""',
    `  zonesdir: "${folder}"`,
    `  zonelistfile: "${join(folder, 'tmp', 'zones')}"`,
    `  xfrdfile: "${join(folder, 'tmp', 'xfrd')}"`,
    `  xfrdir: "${join(folder, 'tmp')}"`,
    'remote-control:',
    '  control-enable: no',
    'zone:',
    `  name: "${zone}"`,
    '  zonefile: "server.signed"',
    '',
  ].join('\n');
}
