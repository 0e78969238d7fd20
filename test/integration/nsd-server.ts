/** NSD with the given zones on loopback, and a client for both servers. */

import { type ChildProcess, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../e2e/overwatch-process.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { query } from '../unit/dns/authority/demo.ts';

const environment = { ...process.env, PATH: pathWithServers };

export const withoutNsd = missing('nsd');

export interface Nsd {
  readonly port: number;
  close(): Promise<void>;
}

/** Resolves when NSD responds. `zones`: zone files by name. */
export async function startNsd(zones: ReadonlyMap<string, string>): Promise<Nsd> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-nsd-'));
  const port = await freePort();
  for (const [zone, text] of zones) await writeFile(join(folder, `${zone}.zone`), text);
  await writeFile(join(folder, 'nsd.conf'), configurationText(folder, port, [...zones.keys()]));
  const child = spawn('nsd', ['-d', '-c', join(folder, 'nsd.conf')], { env: environment, stdio: ['ignore', 'ignore', 'pipe'] });
  let said = '';
  child.stderr.on('data', (bytes: Buffer) => {
    said += bytes.toString();
  });
  const close = async () => {
    await ended(child);
    await rm(folder, { recursive: true });
  };
  const [first = '.'] = zones.keys();
  // The first queries may arrive before it listens. REFUSED means that no zone is loaded.
  const answers = async () => {
    if (child.exitCode !== null) throw new Error(`nsd ended: ${said}`);
    const reply = await askUdp(port, query(first, { type: 6 }), 300).catch(() => undefined);
    return reply !== undefined && (reply.readUInt8(3) & 0xf) === 0;
  };
  await until('nsd answers', answers, { withinMs: 20_000, pause: 0, instead: () => said }).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { port, close };
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null) return;
  const exit = once(child, 'exit');
  child.kill('SIGTERM');
  await exit;
}

function configurationText(folder: string, port: number, zones: readonly string[]): string {
  return [
    'server:',
    `  ip-address: 127.0.0.1@${port}`,
    '  server-count: 1',
    '  username: ""',
    '  chroot: ""',
    ...['database', 'pidfile'].map((key) => `  ${key}: ""`),
    ...['xfrdfile', 'zonelistfile'].map((key) => `  ${key}: "${join(folder, key)}"`),
    `  xfrdir: "${folder}"`,
    `  zonesdir: "${folder}"`,
    '  ipv4-edns-size: 1232',
    '  minimal-responses: yes',
    '  rrl-ratelimit: 0',
    '  round-robin: no',
    'remote-control:',
    '  control-enable: no',
    ...zones.flatMap((zone) => ['zone:', `  name: "${zone}"`, `  zonefile: "${zone}.zone"`]),
    '',
  ].join('\n');
}

export async function askUdp(port: number, packet: Buffer, withinMs = 5_000): Promise<Buffer> {
  const socket = createSocket('udp4');
  try {
    socket.send(packet, port, '127.0.0.1');
    const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(withinMs) })) as [Buffer];
    return reply;
  } finally {
    socket.close();
  }
}

export async function askTcp(port: number, packet: Buffer): Promise<Buffer> {
  const socket = connect(port, '127.0.0.1');
  try {
    const length = Buffer.alloc(2);
    length.writeUInt16BE(packet.length);
    socket.write(Buffer.concat([length, packet]));
    let all = Buffer.alloc(0);
    while (all.length < 2 || all.length < 2 + all.readUInt16BE(0)) {
      const [bytes] = (await once(socket, 'data', { signal: AbortSignal.timeout(5_000) })) as [Buffer];
      all = Buffer.concat([all, bytes]);
    }
    return all.subarray(2);
  } finally {
    socket.destroy();
  }
}
