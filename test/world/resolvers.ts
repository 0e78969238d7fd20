/**
 * Three resolvers of Debian with common additional settings: they validate with the simulated root, answer from cached
 * NSEC records (RFC 8198), and return expired answers while no nameserver responds (RFC 8767).
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import type { Programs } from './programs.ts';
import { type ResolverName, resolverMachines, rootServer } from './sites.ts';
import { shell } from './two-hosts/network.ts';

export interface ResolverFiles {
  /** A writable folder. */
  readonly folder: string;
  /** Root hints as a file of DNS records. */
  readonly hints: string;
  /** DS of the root key: tag, algorithm, digest type, digest. */
  readonly anchor: readonly [string, string, string, string];
}

interface Resolver {
  readonly configuration: (files: ResolverFiles) => readonly string[];
  /** The command that starts it in the foreground. */
  readonly command: (configurationFile: string, folder: string) => readonly string[];
}

const address = (name: ResolverName) => resolverMachines[name].address;
const clients = '10.20.0.0/16';

export const hintsText = `. 3600000 IN NS ns.\nns. 3600000 IN A ${rootServer.address}\n`;

export const resolvers: Readonly<Record<ResolverName, Resolver>> = {
  unbound: {
    configuration: ({ folder, hints, anchor }) => [
      'server:',
      `  directory: "${folder}"`,
      `  interface: ${address('unbound')}`,
      `  access-control: ${clients} allow`,
      `  root-hints: "${hints}"`,
      `  trust-anchor: ". IN DS ${anchor.join(' ')}"`,
      '  aggressive-nsec: yes',
      '  serve-expired: yes',
      // The value of RFC 8767, which unbound's manual recommends: prefer a current answer.
      '  serve-expired-client-timeout: 1800',
      '  username: ""',
      '  chroot: ""',
      '  pidfile: ""',
      '  use-syslog: no',
      'remote-control:',
      '  control-enable: no',
    ],
    command: (file) => ['unbound', '-d', '-c', file],
  },
  bind: {
    configuration: ({ folder, hints, anchor: [tag, algorithm, type, digest] }) => [
      'options {',
      `  directory "${folder}";`,
      `  listen-on { ${address('bind')}; };`,
      '  listen-on-v6 { none; };',
      `  allow-recursion { ${clients}; };`,
      '  dnssec-validation yes;',
      '  synth-from-dnssec yes;',
      '  stale-cache-enable yes;',
      '  stale-answer-enable yes;',
      '  pid-file none;',
      '  session-keyfile none;',
      '};',
      'controls { };',
      `trust-anchors { . static-ds ${tag} ${algorithm} ${type} "${digest}"; };`,
      `zone "." { type hint; file "${hints}"; };`,
    ],
    command: (file) => ['named', '-g', '-c', file],
  },
  knot: {
    configuration: ({ folder, hints, anchor }) => [
      `net.listen('${address('knot')}', 53, { kind = 'dns' })`,
      "modules = { 'hints > iterate', 'serve_stale < cache' }",
      `cache.open(20 * MB, 'lmdb://${folder}')`,
      `hints.root_file('${hints}')`,
      "trust_anchors.remove('.')",
      `trust_anchors.add('. IN DS ${anchor.join(' ')}')`,
    ],
    command: (file, folder) => ['kresd', '-n', '-c', file, folder],
  },
};

interface ResolverSetup {
  readonly folder: string;
  readonly programs: Programs;
  readonly machines: Readonly<Record<'unbound' | 'bind', Machine>>;
  /** The DS record of the root key. */
  readonly anchor: string;
  /** Expired answers would hide a time without a reachable nameserver. */
  readonly servesExpired: boolean;
}

/** Starts unbound and BIND. All machines of the network then use unbound. */
export async function startResolvers({ folder, programs, machines, anchor: record, servesExpired }: ResolverSetup): Promise<void> {
  const anchor = record.replace(/^.*DS /, '').split(' ') as [string, string, string, string];
  const hints = join(folder, 'root.hints');
  await writeFile(hints, hintsText);
  for (const name of ['unbound', 'bind'] as const) {
    const { configuration, command } = resolvers[name];
    const [own, file] = [join(folder, name), join(folder, `${name}.conf`)];
    const lines = configuration({ folder: own, hints, anchor }).filter((line) => servesExpired || !/serve-expired|stale-/.test(line));
    if (name === 'unbound') lines.push('  control-enable: yes', `  control-interface: "${own}/control"`);
    await mkdir(own);
    await writeFile(file, `${lines.join('\n')}\n`);
    programs.add(name, { machine: machines[name], command: command(file, own) });
    programs.start(name);
  }
  await writeFile(join(folder, 'resolv.conf'), `nameserver ${machines.unbound.address}\n`);
  await shell({ within: [] }, [`mount --bind '${folder}/resolv.conf' /etc/resolv.conf`]);
}

/** unbound avoids a silent nameserver for up to 15 minutes. This function ends that time for the unbound of `startResolvers`. */
export const forgetTimeouts = (folder: string): Promise<void> =>
  shell({ within: [] }, [`unbound-control -c '${folder}/unbound.conf' flush_infra all`]);
