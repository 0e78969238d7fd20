/**
 * The nameserver of the demo, to which opengslb publishes the addresses of the hosts: BIND or Knot DNS, if one of them is installed. It has
 * a zone of its own in the demo's folder.
 */

import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServerAddress } from '../../dns/resolution/query-server.ts';
import type { Clock } from '../../platform/clock.ts';
import { DemoError } from '../demo-error.ts';
import { freePort } from '../ports.ts';
import { untilReady } from '../processes.ts';
import { createResolver } from '../resolver.ts';
import { zone } from './hosts.ts';
import type { ServerOptions } from './lease-store.ts';
import { findProgram, type OtherProgram, startProgram } from './other-program.ts';

const key = { name: 'opengslb', algorithm: 'hmac-sha256' } as const;
const zoneText = (address: string) => `$ORIGIN ${zone}.
$TTL 1
@   SOA ns hostmaster 1 3600 600 86400 1
@   NS  ns
ns  A   ${address}
`;

export interface Nameserver extends ServerAddress {
  readonly name: 'BIND' | 'Knot DNS';
  /** Settings of `publishers.dns_update`. */
  readonly settings: object;
}

interface NameserverOptions extends Omit<ServerOptions, 'password'> {
  readonly clock: Clock;
}

interface Place {
  readonly address: string;
  readonly folder: string;
  readonly port: number;
  readonly secret: string;
}

interface Software {
  readonly name: Nameserver['name'];
  readonly command: string;
  readonly configurationText: (place: Place) => string;
  readonly argumentsOf: (configurationPath: string) => readonly string[];
}

const software: readonly Software[] = [
  {
    name: 'BIND',
    command: 'named',
    configurationText: ({ folder, address, port, secret }) => `options {
  directory "${folder}"; pid-file none; session-keyfile "${folder}/session.key"; managed-keys-directory "${folder}";
  listen-on port ${port} { ${address}; }; listen-on-v6 { none; }; recursion no; notify no; dnssec-validation no;
};
controls { };
key "${key.name}" { algorithm ${key.algorithm}; secret "${secret}"; };
zone "${zone}" {
  type primary;
  file "${folder}/zone";
  allow-transfer { key "${key.name}"; };
  update-policy { grant ${key.name} zonesub A AAAA TXT; };
};
`,
    argumentsOf: (path) => ['-g', '-n', '1', '-c', path],
  },
  {
    name: 'Knot DNS',
    command: 'knotd',
    configurationText: ({ folder, address, port, secret }) => `server:
    rundir: "${folder}"
    listen: ${address}@${port}
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
database:
    storage: "${folder}"
    journal-db-max-size: 64M
log:
  - target: stderr
    any: warning
key:
  - { id: ${key.name}, algorithm: ${key.algorithm}, secret: "${secret}" }
acl:
  - { id: ${key.name}, key: ${key.name}, action: [transfer, update], update-type: [A, AAAA, TXT] }
zone:
  - { domain: ${zone}, file: "${folder}/zone", acl: ${key.name} }
`,
    argumentsOf: (path) => ['-c', path],
  },
];

/** Undefined: none is installed, or none works here, for example because its system profile permits only its usual folders. */
export async function startNameserver(options: NameserverOptions): Promise<Nameserver | undefined> {
  for (const each of software) {
    const file = findProgram(each.command);
    if (file === undefined) continue;
    try {
      return await start(each, file, options);
    } catch (error) {
      if (!(error instanceof DemoError) || error.code !== 'child-failed') throw error;
    }
  }
  return undefined;
}

async function start({ name, command, ...each }: Software, file: string, options: NameserverOptions): Promise<Nameserver> {
  const { children, address, clock, signal } = options;
  const secret = randomBytes(32).toString('base64');
  const place = { folder: join(options.folder, command), address, port: await freePort([address]), secret };
  const path = join(place.folder, 'configuration');
  await mkdir(place.folder);
  await writeFile(join(place.folder, 'zone'), zoneText(address));
  await writeFile(path, each.configurationText(place), { mode: 0o600 });
  const program: OtherProgram = { file, args: each.argumentsOf(path), stopSignal: 'SIGKILL' };
  const child = startProgram(children, program);
  const server = { address, port: place.port };
  const { query } = createResolver({ server, name: `ns.${zone}`, clock, by: 'witness', onResult: () => {} });
  try {
    await untilReady(name, child, signal, async () => (await query()).kind === 'answer');
  } catch (error) {
    await child.stop();
    throw error;
  }
  return { ...server, name, settings: { server: address, port: place.port, tsig: { ...key, secret: place.secret } } };
}
