/**
 * Services that operators left without a healthy server, which a comparison of answers does not find: all nodes agree after concurrent
 * changes, and the answer of a node with an override of its own is not compared.
 */
import { shellCommand } from '../../base/shell-command.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { emptiedWarning, type ShownDrift } from '../client/drift.ts';
import type { ServiceSummary, ShownOverride } from '../client/node-api.ts';

type Service = Pick<ServiceSummary, 'name' | 'candidates' | 'tiers' | 'nodata' | 'unavailable_regions'>;

export interface NodeServices {
  readonly status: {
    readonly endpoint: string;
    readonly services: readonly Service[];
    readonly overrides: readonly Pick<ShownOverride, 'service' | 'address' | 'port' | 'action' | 'only_this_node'>[];
  };
  readonly drift: Pick<ShownDrift, 'emptied'>;
}

export interface EmptiedService {
  readonly service: string;
  readonly text: string;
  readonly remedy: string;
  /** Whether another node still serves it. */
  readonly isDifference: boolean;
}

/** Differences first. Each cause is listed once. */
export function emptiedServices(nodes: readonly NodeServices[]): readonly EmptiedService[] {
  const served = new Set(nodes.flatMap(({ status }) => status.services.flatMap((each) => (shortageOf(each) ? [] : each.name))));
  const byOverrides = nodes.flatMap(({ status: { endpoint, services, overrides } }) =>
    overrides.flatMap(({ service, address, port, action, only_this_node: isLocal }) => {
      const summary = isLocal && action !== 'up' ? services.find(({ name }) => name === service) : undefined;
      const shortage = summary && shortageOf(summary);
      if (shortage === undefined) return [];
      const command = shellCommand`opengslb overrides clear ${service} ${port === null ? address : endpointText(address, port)} --only-this-node`;
      const text = `${shortage} at ${endpoint}, which has an override of its own`;
      return { service, text, remedy: `run "${command}" with --api set to that node`, isDifference: served.has(service) };
    }),
  );
  const byChanges = nodes.flatMap(({ drift }) =>
    drift.emptied.map(emptiedWarning).map(({ subject, text, command }) => {
      return { service: subject, text, remedy: `undo one of them, such as with "${command}"`, isDifference: false };
    }),
  );
  const distinct = new Map([...byOverrides, ...byChanges].map((each) => [`${each.service} ${each.text}`, each]));
  return [...distinct.values()].sort((a, b) => Number(b.isDifference) - Number(a.isDifference));
}

/** Undefined: all clients receive healthy servers. */
function shortageOf({ candidates, tiers, nodata, unavailable_regions: regions }: Service): string | undefined {
  if (!candidates.healthy) return 'no healthy server';
  if (regions.length > 0) return `no address for clients of ${regions.join(', ')}`;
  const family = nodata ? undefined : Object.entries(tiers).find(([, tier]) => tier === null)?.[0];
  return family && `no ${family} address`;
}
