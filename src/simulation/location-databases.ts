/** The country database and the ASN database of each overwatch, which list the `providers` of a scenario, and the step that deletes them. */
import { join } from 'node:path';
import { mmdbFile } from '../demo/mmdb-file.ts';
import type { StepPeriod } from './judge/truth.ts';
import { databasePaths, dataFolder } from './node-configurations.ts';
import type { End } from './node-process.ts';
import type { Scenario } from './scenario.ts';
import type { Machine } from './world/machine.ts';

type Provider = Pick<Scenario['providers'][number], 'asn' | 'country'>;

export function writeDatabases(machine: Machine, providers: Scenario['providers']): void {
  const blocks = providers.flatMap((provider) => provider.networks.map((network) => [network, provider] as const));
  if (providers.length > 0) writeBlocks(machine, databasePaths, blocks);
}

/** `blocks`: networks with their providers. */
export function writeBlocks(
  { disk }: Machine,
  paths: Readonly<Record<keyof typeof databasePaths, string>>,
  blocks: readonly (readonly [string, Provider])[],
  options?: Parameters<typeof mmdbFile>[1],
): void {
  const write = (path: string, recordOf: (provider: Provider) => object): void => {
    const records = blocks.map(([network, provider]) => [network, recordOf(provider)]);
    disk.files.writeFileSync(path, mmdbFile(Object.fromEntries(records), options));
  };
  write(paths.database_path, ({ country }) => ({ country: { iso_code: country } }));
  write(paths.asn_database_path, ({ asn }) => ({ autonomous_system_number: asn }));
}

const lossesOf = (overwatch: string, periods: readonly StepPeriod[]) => periods.filter(({ step }) => step.databases_lost === overwatch);

/** Deletes the files of an overwatch, and the copies in its data folder. The end of the last such step restores the files. */
export function loseDatabases(machine: Machine, { providers }: Scenario, periods: readonly StepPeriod[]): End {
  for (const path of [...Object.values(databasePaths), join(dataFolder, 'geolocation')])
    machine.disk.files.rmSync(path, { recursive: true, force: true });
  return () => {
    if (lossesOf(machine.name, periods).filter(({ until }) => until === Infinity).length === 1) writeDatabases(machine, providers);
  };
}
