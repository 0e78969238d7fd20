/** The REST API about changes that overwatches share. */

import { unescape as percentDecode } from 'node:querystring';
import { z } from 'zod';
import { changeFields } from '../../api/operations/command-fields.ts';
import { getChange, listChanges } from '../../api/operations/peers/changes.ts';
import { differencesOf, type ShownDifference } from '../../history/changed-values/change-differences.ts';
import { mergedChanges } from '../../history/changed-values/merged-changes.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { type Answer, clientOf, type NodeClient } from './client.ts';
import { Mismatch, type Received, readResponse } from './read-response.ts';
import type { ApiResponse } from './transport/transport.ts';

export type Confirmation = Answer<typeof getChange>['overwatches'][number];
export type ShownChange = Answer<typeof listChanges>['changes'][number];

export type ChangeFilter = { readonly [Field in 'name' | 'by' | 'since' | 'until']?: string | undefined };

/** Newest first. */
export async function fetchChanges(client: NodeClient, limit: number, filter: ChangeFilter = {}): Promise<readonly ShownChange[]> {
  const { changes, file_changes: ofFiles } = await client.call(listChanges, { query: { limit, ...filter } });
  return mergedChanges(changes, ofFiles).slice(0, limit);
}

/** The node asks each of its peers. */
export const fetchChange = (client: NodeClient, id: string): Promise<Answer<typeof getChange>> =>
  client.call(getChange, { params: { id } });

export interface ChangedValues {
  /** Undefined: the node did not report them. */
  readonly differences?: readonly ShownDifference[] | undefined;
  readonly differences_omitted?: number | undefined;
}

/** For a response that lacks them, because it has no body. Unlike `fetchChange`, it waits for no peer. */
export async function fetchValues(client: NodeClient, id: string): Promise<ChangedValues> {
  const change = (await fetchChanges(client, 10)).find((each) => each.id === id);
  if (change === undefined) return {};
  return { differences: differencesOf(change.entries), differences_omitted: change.entry_count - change.entries.length || undefined };
}

/** What the response to a command contains about its change. */
export interface Receipt {
  readonly id: string;
  readonly repeated: boolean;
  /** As in the body, if it has warnings about zones, the results of a trial, or moved primaries. */
  readonly change?: Received<typeof receiptSchema>['change'];
  readonly values?: ChangedValues;
  /** Undefined: the response has no body, and its headers contain no reasons. */
  readonly overwatches: readonly Confirmation[] | undefined;
}

const receiptSchema = z.object({ repeated: z.boolean().optional(), ...changeFields });

/**
 * The same client, which also reports the changes that its requests make. `onUnconfirmed` receives each peer that may have another value
 * after a request that changed nothing.
 */
export function withReceipts(client: NodeClient, onReceipt: (receipt: Receipt) => void, onUnconfirmed: (peer: string) => void): NodeClient {
  return clientOf({
    ...client,
    async send(request) {
      const response = await client.send(request);
      const receipt = receiptOf(response);
      if (receipt !== undefined) onReceipt(receipt);
      const { 'opengslb-unconfirmed': unconfirmed } = response.headers;
      if (typeof unconfirmed === 'string') for (const peer of unconfirmed.split(', ')) onUnconfirmed(percentDecode(peer));
      return response;
    },
  });
}

function receiptOf({ headers, body }: ApiResponse): Receipt | undefined {
  const { 'opengslb-change': id, 'opengslb-applied': applied, 'opengslb-not-applied': others } = headers;
  if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id)) return undefined;
  const { repeated = false, change } = receiptIn(body);
  const named = typeof applied === 'string' && others === '' ? applied.split(', ') : undefined;
  const ofHeaders = named?.map((node) => ({ node: percentDecode(node), status: 'applied' }));
  const { change: details = change } = receiptIn(warningsAsBody(id, headers));
  const hasDetails = details?.zone_warnings ?? details?.trial ?? details?.moved_primaries;
  const values = change?.differences && { differences: change.differences, differences_omitted: change.differences_omitted };
  return { id, repeated, ...(values && { values }), ...(hasDetails && { change: details }), overwatches: change?.overwatches ?? ofHeaders };
}

/** A response without a body has its first warning, and its first moved primary, in headers. */
function warningsAsBody(id: string, headers: ApiResponse['headers']): object {
  const decode = (header: unknown) => (typeof header === 'string' ? parseJson(percentDecode(header)) : undefined);
  const [warning, moved] = [decode(headers['opengslb-zone-warning']), decode(headers['opengslb-moved-primary'])];
  if (warning === undefined && moved === undefined) return {};
  return { change: { ...Object(moved), id, overwatches: [], ...(warning !== undefined && { zone_warnings: [warning] }) } };
}

/** Empty: the response has no body, or another form. */
function receiptIn(body: unknown): Received<typeof receiptSchema> {
  try {
    return readResponse(receiptSchema, body);
  } catch (error) {
    if (error instanceof Mismatch) return {};
    throw error;
  }
}
