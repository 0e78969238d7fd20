/** The file that people apply in a scenario: the regions and domains of the configuration, perhaps with a slip. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { AppliedFile } from './judge/subjects.ts';
import type { Step } from './scenario.ts';
import type { Machine } from './world/machine.ts';

export const appliedFileOf = ({ regions, domains }: Configuration): AppliedFile => ({ regions, domains });

export function withSlip(file: AppliedFile, { replace, without }: NonNullable<Step['slip']>): AppliedFile {
  const kept = {
    domains: file.domains.filter(({ name }) => name !== without),
    regions: file.regions.map((region) => ({
      ...region,
      servers: region.servers.filter(({ address, service }) => without === undefined || (address !== without && service !== without)),
    })),
  };
  if (replace === undefined) return kept;
  return JSON.parse(JSON.stringify(kept), (_key, value) => (value === replace[0] ? replace[1] : value));
}

/** Returns its path. It is in memory, like all of /run, so that a full disk does not keep a person from trying. */
export function writeAppliedFile({ disk }: Machine, file: Partial<AppliedFile>): string {
  const path = '/run/gslb.yaml';
  disk.files.writeFileSync(path, JSON.stringify(file), { mode: 0o600 });
  return path;
}
