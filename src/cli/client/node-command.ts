/** A command with its request, so that the dry run tries exactly what would be sent. */
import type { z } from 'zod';
import type { Operation, RequestOf } from '../../api/operations/operation.ts';
import type { Answer, NodeClient } from './client.ts';
import type { Received } from './read-response.ts';

type CommandOperation = Operation & { preview: z.ZodType };

export interface NodeCommand<O extends CommandOperation, Result = Answer<O>> {
  /** `key` is the idempotency key. */
  send(client: NodeClient, key: string): Promise<Result>;
  preview(client: NodeClient): Promise<Received<O['preview']>>;
}

export function nodeCommand<O extends CommandOperation>(operation: O, request: RequestOf<O>): NodeCommand<O> {
  return {
    send: (client, key) => client.call<O>(operation, ...([{ ...(request as object), key }] as never)),
    preview: (client) => client.preview(operation, request),
  };
}
