/** Requests about domains and regions, which have the same operations. */

import {
  addDomain,
  addRegion,
  getDomain,
  getRegion,
  listDomains,
  listRegions,
  removeDomain,
  removeRegion,
  resetDomain,
  resetRegion,
  updateDomain,
  updateRegion,
} from '../../api/operations/configuration/domains-and-regions.ts';
import { type Answer, type ChangeOptions, changeQuery, type NodeClient, type NodeCommand, nodeCommand } from './client.ts';

export type Subject = 'domain' | 'region';

export interface ItemChange {
  readonly action: 'add' | 'set' | 'remove' | 'reset';
  readonly name: string;
  readonly settings: Readonly<Record<string, unknown>>;
}

export type ShownItem = Answer<typeof getRegion>['region'];

/** `removed`: names in the configuration file that were removed at run time. `suspended`: changes that do not fit to the file. */
export async function fetchItems(
  client: NodeClient,
  subject: Subject,
): Promise<{ readonly items: readonly ShownItem[] } & Pick<Answer<typeof listRegions>, 'removed' | 'suspended'>> {
  if (subject === 'domain') return client.call(listDomains).then((list) => ({ ...list, items: list.domains }));
  return client.call(listRegions).then((list) => ({ ...list, items: list.regions }));
}

export async function fetchItem(client: NodeClient, subject: Subject, name: string): Promise<ShownItem> {
  const request = { params: { name } };
  return subject === 'domain' ? (await client.call(getDomain, request)).domain : (await client.call(getRegion, request)).region;
}

const operations = {
  domain: { add: addDomain, set: updateDomain, remove: removeDomain, reset: resetDomain },
  region: { add: addRegion, set: updateRegion, remove: removeRegion, reset: resetRegion },
};

export function itemCommand(
  subject: Subject,
  { action, name, settings }: ItemChange,
  options: ChangeOptions,
): NodeCommand<(typeof operations)[Subject][ItemChange['action']]> {
  const request = { params: { name }, query: changeQuery(options) };
  if (action === 'add') return nodeCommand(operations[subject].add, { ...request, body: { name, ...settings } });
  return action === 'set'
    ? nodeCommand(operations[subject].set, { ...request, body: settings })
    : nodeCommand(operations[subject][action], request);
}
