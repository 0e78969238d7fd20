/** The REST API about changes that overwatches share, with schemas as in `node-api.ts`. */
import { unescape as percentDecode } from 'node:querystring';
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { dryRunShape, yes } from './node-api.ts';

/** The node that responds, then each of its peers. */
const overwatches = z.array(
  z.looseObject({ node: z.string(), status: z.string(), reason: z.string().optional(), cause: z.string().optional() }),
);
export type Confirmation = z.output<typeof overwatches>[number];

const changeShape = z.looseObject({
  id: z.string(),
  node: z.string(),
  at: z.string(),
  actor: z.looseObject({ kind: z.string(), name: z.string() }).optional(),
  reason: z.string().optional(),
  undoes: z.string().optional(),
  only_this_node: z.boolean(),
  status: z.string(),
  status_reason: z.string().optional(),
  entries: z.array(
    z.looseObject({
      section: z.string(),
      name: z.string(),
      setting: z.string().optional(),
      value: z.unknown(),
      previous: z.unknown().optional(),
      configured: z.unknown().optional(),
      expires_at: z.string().optional(),
    }),
  ),
  entry_count: z.number(),
});
export type ShownChange = z.output<typeof changeShape>;

/** Newest first. */
export const changesOf = async (client: NodeClient, limit: number) =>
  (await client.request({ path: '/changes', query: { limit }, shape: z.looseObject({ changes: z.array(changeShape) }) })).changes;

/** The node asks each of its peers. */
export const changeOf = (client: NodeClient, id: string) =>
  client.request({ path: `/changes/${id}`, shape: changeShape.extend({ overwatches }) });

export interface Undo {
  readonly id: string;
  readonly force: boolean;
  readonly reason: string | undefined;
}

const undoRequest = ({ id, force, reason }: Undo, dryRun: boolean) =>
  ({ method: 'POST', path: `/changes/${id}/undo`, query: { reason, force: yes(force), dry_run: yes(dryRun) } }) as const;

export const undoChange = (client: NodeClient, undo: Undo, key: string) =>
  client.request({ ...undoRequest(undo, false), key, shape: z.looseObject({ repeated: z.boolean() }) });

export const tryUndoChange = (client: NodeClient, undo: Undo) => client.request({ ...undoRequest(undo, true), shape: dryRunShape });

/** What the response to a command contains about its change. */
export interface Receipt {
  readonly id: string;
  readonly repeated: boolean;
  /** Undefined: the response has no body, and its headers contain no reasons. */
  readonly overwatches: readonly Confirmation[] | undefined;
}

const receiptShape = z.object({ repeated: z.boolean().optional(), change: z.object({ overwatches }).optional() });

/** The same client, which also reports the changes that its requests make. A node of an earlier release reports none. */
export function withReceipts(client: NodeClient, onReceipt: (receipt: Receipt) => void): NodeClient {
  return {
    ...client,
    request: (options) =>
      client.request({
        ...options,
        onAnswer({ 'opengslb-change': id, 'opengslb-applied': applied, 'opengslb-not-applied': others }, body) {
          if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id)) return;
          const { repeated = false, change } = receiptShape.safeParse(body).data ?? {};
          const named = typeof applied === 'string' && others === '' ? applied.split(', ') : undefined;
          const ofHeaders = named?.map((node) => ({ node: percentDecode(node), status: 'applied' }));
          onReceipt({ id, repeated, overwatches: change?.overwatches ?? ofHeaders });
        },
      }),
  };
}
