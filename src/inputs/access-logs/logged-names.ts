/** The names that an agent looks for in its access logs. The overwatch lists them, so no host name of a client leaves the agent. */

import { createHash } from 'node:crypto';
import { formerDigestMark } from '../../base/former-fields.ts';
import { memoize } from '../../base/memoize.ts';
import type { MessageOf } from '../../cluster/identity/agent-messages.ts';
import { loggedNamesMax } from '../../cluster/identity/request-fields.ts';
import type { Zone } from '../../events/settings/zones.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { ownerName } from '../../projections/configuration/record-sets.ts';
import { checkSettingsOf } from '../../projections/health/check-settings.ts';
import type { Server } from '../../projections/servers/registry.ts';
import { checkMarksOf } from './own-checks.ts';

export type LoggedNames = Pick<MessageOf<'request-names'>, 'digest' | 'names'>;

const hostNamesMax = 16;

const cnamesByTarget = memoize((zones: readonly Zone[]) =>
  Map.groupBy(
    zones.flatMap(({ name: zone, records }) =>
      records.flatMap((record) =>
        record.type === 'CNAME' && 'target' in record
          ? { owner: ownerName(record.name, zone), target: record.target === '@' ? zone : record.target.replace(/\.$/, '') }
          : [],
      ),
    ),
    ({ target }) => target,
  ),
);

/** Clients reach a name by its aliases, by CNAME records in our zones, and by the host of its check, which may be a CNAME elsewhere. */
function hostNamesOf(active: ActiveConfiguration, server: Server): readonly string[] {
  const own = [server.service, ...(active.domains.get(server.service)?.aliases ?? [])];
  const checked = checkSettingsOf(active, server).host?.toLowerCase().replace(/:\d+$/, '');
  const cnames = own.flatMap((name) => cnamesByTarget(active.configuration.dns.zones).get(name) ?? []).map(({ owner }) => owner);
  const all = new Set([server.service, ...(checked ? [checked] : []), ...own, ...cnames]);
  return [...all].filter((name) => Buffer.byteLength(name) <= 253).slice(0, hostNamesMax);
}

export function loggedNamesOf(active: ActiveConfiguration, byService: ReadonlyMap<string, readonly Server[]>): LoggedNames {
  const names = [...byService.keys()]
    .sort()
    .slice(0, loggedNamesMax)
    .map((name) => {
      const server = byService.get(name)?.[0] as Server;
      return { name, hostNames: hostNamesOf(active, server), checkMarks: checkMarksOf(checkSettingsOf(active, server)) };
    });
  const hash = createHash('sha256').update(JSON.stringify(names)).digest('hex');
  return { names, digest: `${formerDigestMark}${hash}`.slice(0, 16) };
}
