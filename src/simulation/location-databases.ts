/** The country database and the ASN database of each overwatch, which list the `providers` of a scenario, and the step that deletes them. */
import { join } from 'node:path';
import { mmdbFile } from '../demo/mmdb-file.ts';
import { databasePaths, dataFolder } from './node-configurations.ts';
import type { End, ScenarioNode } from './node-process.ts';
import type { Scenario } from './scenario.ts';
import type { Machine } from './world/machine.ts';

export interface LocationDatabases {
  /** Deletes the files of the overwatch, and the copies in its data folder. The end restores the files. */
  lose(overwatch: ScenarioNode): End;
  /** Whether the process may have started without the files, and may not have loaded them since. */
  mayBeMissing(overwatch: ScenarioNode): boolean;
}

type Provider = Pick<Scenario['providers'][number], 'asn' | 'country'>;

/** An overwatch looks at its files once a minute. */
const loadedWithinMs = 62_000;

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

export function createLocationDatabases({ providers }: Scenario, now: () => number): LocationDatabases {
  const losses: { readonly overwatch: ScenarioNode; readonly from: number; to: number }[] = [];
  return {
    lose(overwatch) {
      const loss = { overwatch, from: now(), to: Infinity };
      losses.push(loss);
      for (const path of [...Object.values(databasePaths), join(dataFolder, 'geolocation')])
        overwatch.machine.disk.files.rmSync(path, { recursive: true, force: true });
      return () => {
        loss.to = now();
        if (!losses.some((each) => each.overwatch === overwatch && each.to === Infinity)) writeDatabases(overwatch.machine, providers);
      };
    },
    mayBeMissing(overwatch) {
      const since = overwatch.runningSince() ?? now();
      // A second loss can begin before the overwatch has seen the files return from the first one.
      const own = losses.filter((loss) => loss.overwatch === overwatch);
      const lastsUntil = own.reduce((until, { from, to }) => (from <= until ? Math.max(until, to + loadedWithinMs) : until), since);
      return now() <= lastsUntil && own.some(({ from, to }) => from <= since && since <= to + loadedWithinMs);
    },
  };
}
