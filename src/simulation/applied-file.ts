/** The file that people apply in a scenario: the regions and domains of the configuration, perhaps with a slip. */
import type { Configuration } from '../events/settings/configuration.ts';
import { region } from '../events/settings/regions.ts';
import type { AppliedFile } from './judge/subjects.ts';
import type { FileChange } from './people/request-steps.ts';
import type { Machine } from './world/machine.ts';

export const appliedFileOf = ({ regions, domains }: Configuration): AppliedFile => ({ regions, domains });

export function withChange(file: AppliedFile, { replace, without }: FileChange): AppliedFile {
  const kept = {
    domains: file.domains.filter(({ name }) => name !== without),
    regions: file.regions.map((each) => ({
      ...each,
      servers: each.servers.filter(({ address, service }) => without === undefined || (address !== without && service !== without)),
    })),
  };
  if (replace === undefined) return kept;
  return JSON.parse(JSON.stringify(kept), (_key, value) => (value === replace[0] ? replace[1] : value));
}

/** The domains and servers of these names. The regions have none of their settings. */
export function partOfTeam({ regions, domains }: AppliedFile, names: readonly string[], ttl?: number): AppliedFile {
  return {
    domains: domains.filter(({ name }) => names.includes(name)).map((domain) => ({ ...domain, ...(ttl !== undefined && { ttl }) })),
    regions: regions.map(({ name, servers }) => ({
      ...region.parse({ name }),
      servers: servers.filter(({ service }) => names.includes(service)),
    })),
  };
}

/** Returns its path. It is in memory, like all of /run, so that a full disk does not keep a person from trying. */
export function writeAppliedFile({ disk }: Machine, file: Partial<AppliedFile>, name = 'gslb'): string {
  const path = `/run/${name}.yaml`;
  disk.files.writeFileSync(path, JSON.stringify(file), { mode: 0o600 });
  return path;
}
