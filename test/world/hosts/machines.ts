/** The machines of the scenario. Each has both address families, a site, and the files of an overwatch in a folder of its own. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Machine } from '../../../src/demo/machines.ts';
import { checkout, moduleOf } from '../../releases/programs.ts';
import { until } from '../../support/until.ts';
import type { Programs } from '../programs.ts';
import { addressesOf } from '../sites.ts';
import { shell } from '../two-hosts/network.ts';

export type Host = ReturnType<typeof createHost>;

const opengslb = [process.execPath, moduleOf(checkout, 'cli/main')];
const siteProgram = fileURLToPath(new URL('../two-hosts/site.mjs', import.meta.url));
const onInterface = (address: string) => `${address}/${address.includes(':') ? 48 : 16} dev eth0`;

export function createHost(machine: Machine, folder: string, programs: Programs) {
  const { name } = machine;
  const [home, site] = [join(folder, name), `${name}-site`];
  const [file, data] = [join(home, 'node.yaml'), join(home, 'data')];
  mkdirSync(home);
  writeFileSync(join(home, 'site.json'), '{}');
  const environment = { HOME: home, NODE_COMPILE_CACHE: join(folder, 'compiled'), OPENGSLB_TIMEOUT: '60s' };
  programs.add(name, { machine, command: [...opengslb, 'overwatch', '--config', file], environment });
  programs.add(site, { machine, command: [process.execPath, siteProgram, join(home, 'site.json')] });

  /** The machines share one file system and have no systemd, so these commands need more flags than on a real host. */
  const installation = ['--name', name, '--config', file, '--data-dir', data, '--no-start'];
  const flags: Readonly<Record<string, readonly string[]>> = { init: installation, join: installation, config: ['--config', file] };

  async function start(program: string, readyText: string): Promise<void> {
    programs.start(program);
    const before = programs.output(program).length;
    await until(`${program} has started`, () => programs.output(program).includes(readyText, before), { withinMs: 120_000, pause: 200 });
  }

  const addAddresses = (added: readonly string[]) =>
    shell(
      machine,
      added.map((address) => `ip address add ${onInterface(address)} ${address.includes(':') ? 'nodad' : ''}`),
    );
  // Linux would otherwise delete the later IPv4 addresses of the network together with the first one.
  const removeAddresses = (removed: readonly string[]) =>
    shell(machine, [
      'echo 1 > /proc/sys/net/ipv4/conf/eth0/promote_secondaries',
      ...removed.map((address) => `ip address del ${onInterface(address)}`),
    ]);

  const host = {
    name,
    /** Clients should get these addresses. */
    addresses: addressesOf(machine),
    addAddresses,
    removeAddresses,
    /** Runs a command line of `opengslb` without quotes, and returns its output. */
    run(line: string): Promise<string> {
      const words = line.split(' ');
      return programs.run(name, [...opengslb, ...words, ...(flags[words[0] ?? ''] ?? [])]);
    },
    runWords: (...words: readonly string[]) => programs.run(name, [...opengslb, ...words]),
    editConfiguration: (edit: (text: string) => string) => writeFileSync(file, edit(readFileSync(file, 'utf8'))),
    adminToken: () => readFileSync(join(data, 'credentials', 'admin.token'), 'utf8').trim(),
    startSite: () => start(site, 'listening'),
    startOverwatch: () => start(name, '"serving"'),
    stopOverwatch: () => programs.end(name, 'SIGTERM'),
    async switchOff(): Promise<void> {
      await Promise.all([host.stopOverwatch(), programs.end(site, 'SIGTERM')]);
      await removeAddresses(host.addresses);
    },
    async switchOn(): Promise<void> {
      await addAddresses(host.addresses);
      await Promise.all([host.startSite(), host.startOverwatch()]);
    },
  };
  return host;
}
