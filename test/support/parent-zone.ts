/**
 * A parent zone of another operator, which may be the root: signed with a key of its own, and served by NSD, on as many servers
 * as a test wants. The test is its operator: it says which DS records the zone has for each child, and which servers have heard of it.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../src/cli/demo/agents/machines.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { pathWithServers } from './programs.ts';
import { endOf } from './unbound.ts';

export interface ParentZone {
  /** DS of its key: what a validator begins with. */
  readonly anchor: string;
  /** Of each server. */
  readonly ports: readonly number[];
  /** Puts these DS records into the zone, signs it anew, and has these servers load it: all, where none is named. */
  publish(ds: Readonly<Record<string, readonly string[]>>, ...servers: readonly number[]): Promise<void>;
  end(): Promise<void>;
}

export interface ParentOptions {
  readonly folder: string;
  /** `.` is the root. */
  readonly zone: string;
  /** Names of zones below it. */
  readonly children: readonly string[];
  readonly servers: number;
  readonly dsTtlSeconds: number;
  /** Of everything else. Default: 2, so that a test need not wait for hours. */
  readonly ttlSeconds?: number;
  /** Of each child: labels below it, and their addresses. Default: `ns1` at 127.0.0.1. */
  readonly nameservers?: Readonly<Record<string, readonly string[]>>;
  /** The machine of its only server, where that is in a network namespace: it answers there at port 53. Default: a free port of 127.0.0.1. */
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
  const { folder, zone, servers, machine } = options;
  await mkdir(folder, { recursive: true });
  const key = run('ldns-keygen', ['-a', 'ECDSAP256SHA256', '-k', zone], folder).trim();
  const anchor = run('ldns-key2ds', ['-n', '-2', `${key}.key`], folder)
    .trim()
    .replaceAll('\t', ' ');
  const ports = machine === undefined ? await Promise.all(Array.from({ length: servers }, () => freePort())) : [53];
  const running: ChildProcess[] = [];
  let serial = 0;

  async function publish(ds: Readonly<Record<string, readonly string[]>>, ...which: readonly number[]): Promise<void> {
    serial += 1;
    for (const server of which.length === 0 ? ports.keys() : which) {
      const file = join(folder, `server-${server}`);
      await writeFile(file, zoneText(options, serial, ds));
      run('ldns-signzone', ['-o', zone, '-f', `${file}.signed`, file, key], folder);
      running[server]?.kill('SIGHUP');
    }
  }

  await publish(first);
  for (const [server, port] of ports.entries()) {
    const configuration = join(folder, `server-${server}.conf`);
    await mkdir(join(folder, `tmp-${server}`));
    await writeFile(configuration, serverText(folder, zone, server, `${machine?.address ?? '127.0.0.1'}@${port}`));
    const [command = '', ...words] = [...(machine?.within ?? []), 'nsd', '-d', '-c', configuration];
    running.push(spawn(command, words, { env: toolsEnvironment, stdio: 'ignore' }));
  }
  return {
    anchor,
    ports,
    publish,
    async end() {
      await Promise.all(running.map(endOf));
    },
  };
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

function serverText(folder: string, zone: string, server: number, address: string): string {
  return [
    'server:',
    `  ip-address: ${address}`,
    '  server-count: 1',
    '  username: ""',
    '  chroot: ""',
    '  pidfile: ""',
    '  database: ""',
    `  zonesdir: "${folder}"`,
    `  zonelistfile: "${join(folder, `tmp-${server}`, 'zones')}"`,
    `  xfrdfile: "${join(folder, `tmp-${server}`, 'xfrd')}"`,
    `  xfrdir: "${join(folder, `tmp-${server}`)}"`,
    'remote-control:',
    '  control-enable: no',
    'zone:',
    `  name: "${zone}"`,
    `  zonefile: "server-${server}.signed"`,
    '',
  ].join('\n');
}
