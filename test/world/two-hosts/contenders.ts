/** The installations that are compared. Each installs itself on both hosts, with a name that fails over from the primary to the standby. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../../src/demo/machines.ts';
import { buildCommit, checkout, moduleOf, newestRelease, type Program } from '../../releases/programs.ts';
import { until } from '../../support/until.ts';
import type { Programs } from '../programs.ts';
import { www, zone } from '../sites.ts';
import { hosts, localAddressOf, primary, provider, standby } from './network.ts';
import { ttlSeconds } from './outage.ts';
import { providerFlags, providerToken, startProvider } from './provider.ts';

export const contenders = ['build', 'release', 'gdnsd', 'gdnsd-tuned', 'provider'] as const;
export type Contender = (typeof contenders)[number];

export const nameserversOf = (contender: Contender): readonly Machine[] => (contender === 'provider' ? [provider] : hosts);

export interface Installation {
  readonly folder: string;
  /** The nameserver of a host has the name of the host. */
  readonly programs: Programs;
  readonly hasNat: boolean;
  readonly isStandbyWriter: boolean;
  /** A folder for compiled code, which shortens each start, but takes more memory than the nodes of users need. */
  readonly compileCache?: string;
}

export const installers: Readonly<Record<Contender, (installation: Installation) => Promise<void>>> = {
  build: (installation) => installOverwatches(installation, checkout),
  release: async (installation) => installOverwatches(installation, await buildCommit(newestRelease)),
  // These are the checks of `add`. The defaults of gdnsd need ten failures, which would compare settings instead of programs.
  gdnsd: (installation) => installGdnsd(installation, 'interval => 5, timeout => 4, down_thresh => 3'),
  'gdnsd-tuned': (installation) => installGdnsd(installation, 'interval => 2, timeout => 1, down_thresh => 3'),
  async provider(installation) {
    await startProvider(installation.folder, installation.programs);
    await installOverwatches(installation, checkout, providerFlags);
  },
};

/** Types the commands of the README. */
async function installOverwatches(
  { folder, programs, hasNat, isStandbyWriter, compileCache }: Installation,
  program: Program,
  initFlags: readonly string[] = [],
): Promise<void> {
  const command = [process.execPath, moduleOf(program, 'cli/main')];
  const type = (host: Machine, ...words: readonly string[]) => programs.run(host.name, [...command, ...words]);
  const install = async (host: Machine, ...words: readonly string[]) => {
    const { name, address } = host;
    const home = join(folder, name);
    const configuration = ['--config', join(home, 'node.yaml')];
    await mkdir(home);
    const environment = {
      HOME: home,
      ...(compileCache !== undefined && { NODE_COMPILE_CACHE: compileCache }),
      ...(initFlags.length > 0 && { OPENGSLB_PROVIDER_TOKEN: providerToken }),
    };
    programs.add(name, { machine: host, command: [...command, 'overwatch', ...configuration], environment });
    const listen = hasNat ? ['--listen', localAddressOf(host, hasNat)] : [];
    await type(
      host,
      ...words,
      '--address',
      address,
      ...listen,
      '--name',
      // The first overwatch by name writes.
      isStandbyWriter && host === standby ? 'backup' : name,
      ...configuration,
      '--data-dir',
      join(home, 'data'),
      '--no-start',
    );
    programs.start(name);
    await until(`${name} serves`, () => programs.output(name).includes('"serving"'), { withinMs: 180_000, pause: 200 });
  };
  const patiently = ['--timeout', '60s'];
  await install(primary, 'init', '--zone', zone, ...initFlags);
  const { tokens } = JSON.parse(await type(primary, 'invite', 'overwatch', '--json', ...patiently)) as { tokens: string[] };
  await install(standby, 'join', ...tokens);
  await type(standby, 'add', `http://${www}/healthz`, primary.address, standby.address, '--failover', ...patiently);
}

/** The TTL is fixed, so that all contenders have the same one. By default, gdnsd lowers it to as little as half. */
async function installGdnsd({ folder, programs, hasNat }: Installation, monitoring: string): Promise<void> {
  for (const host of hosts) {
    const home = join(folder, host.name);
    const settings = [
      `options => { listen => ${localAddressOf(host, hasNat)}, udp_threads => 1, tcp_threads => 1, run_dir => ${home}/run, state_dir => ${home}/state }`,
      `service_types => { web => { plugin => http_status, url_path => /healthz, vhost => ${www}, ${monitoring} } }`,
      `plugins => { simplefo => { www => { service_types => web, primary => ${primary.address}, secondary => ${standby.address} } } }`,
    ];
    const records = [
      '@ SOA ns1 hostmaster 1 7200 1800 259200 30',
      ...hosts.flatMap(({ address }, index) => [`@ NS ns${index + 1}`, `ns${index + 1} A ${address}`]),
      `www ${ttlSeconds}/${ttlSeconds} DYNA simplefo!www`,
    ];
    await mkdir(join(home, 'zones'), { recursive: true });
    await writeFile(join(home, 'config'), `${settings.join('\n')}\n`);
    await writeFile(join(home, 'zones', zone), `${records.join('\n')}\n`);
    programs.add(host.name, { machine: host, command: ['gdnsd', '-c', home, 'start'] });
    programs.start(host.name);
  }
}
