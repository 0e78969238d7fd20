/** The errors of an applied file that do not depend on what a node has already, and that would get lost in its entries. */
import { jsonBytes } from '../../base/values/json-bytes.ts';
import { type Configuration, configuration as schema } from '../../events/settings/configuration.ts';
import { fileOnlyMask, webhookSecrets } from '../../projections/intent/shared-webhooks.ts';
import { connectionProblems } from '../settings/connections.ts';
import { type ConfigurationProblem, error } from '../settings/problem.ts';
import { errorsOfValidPart } from '../settings/validate.ts';
import { ownerOf } from '../settings/zones.ts';
import type { AppliedFile } from './applied-file.ts';

const secretBytesMax = 8_000;

/** `webhooks`: with their secrets. */
export function* appliedWebhookProblems(webhooks: Configuration['webhooks'] = []): Iterable<ConfigurationProblem> {
  for (const [index, webhook] of webhooks.entries()) {
    const remedy = 'remove it, or write this webhook into the configuration file of each overwatch';
    for (const setting of Object.keys(fileOnlyMask).filter((each) => Reflect.get(webhook, each) !== undefined))
      yield error(['webhooks', index, setting], 'belongs to one host, and cannot be shared', remedy);
    if (jsonBytes(webhookSecrets.parse(webhook)) > secretBytesMax)
      yield error(['webhooks', index], `its URL, headers and secret exceed ${secretBytesMax} bytes`, 'shorten them');
  }
  const configuration = { ...schema.parse({}), webhooks };
  yield* [...errorsOfValidPart(configuration), ...connectionProblems(configuration)].filter(({ severity }) => severity === 'error');
}

export function* appliedFileProblems({ regions = [], domains = [], zones = [] }: AppliedFile): Iterable<ConfigurationProblem> {
  const defaults = schema.parse({});
  yield* errorsOfValidPart({ ...defaults, regions, domains, dns: { ...defaults.dns, zones } });
  const regionsOf = new Map(domains.map((domain) => [domain.name, domain.regions]));
  for (const [index, { name: region, servers }] of regions.entries()) {
    for (const [number, { service, address, dns_name: name }] of servers.entries()) {
      if (regionsOf.get(service)?.includes(region) === false) {
        const message = `name ${service} does not include the region of this server, ${region}`;
        yield error(
          ['regions', index, 'servers', number, 'service'],
          message,
          `add ${region} to the regions of ${service}, or move the server`,
        );
      }
      if ((address === undefined) === (name === undefined))
        yield error(['regions', index, 'servers', number], 'a server has either address or dns_name', 'write one of them');
    }
  }
  for (const [index, zone] of zones.entries()) {
    for (const [number, record] of zone.records.entries()) {
      const owner = ownerOf(record.name, zone.name);
      if ('message' in owner) yield error(['dns', 'zones', index, 'records', number, 'name'], owner.message, owner.remedy);
    }
  }
}
