/**
 * An operation of the REST API, described once. A node serves it (`api/serve.ts`), the command line calls it (`cli/client/client.ts`), and
 * the dashboard takes its types (`dashboard/sources/routes.ts`). Each client command loads the files of its operations at its start, so
 * they import little; a schema that needs all settings or events is described by its form, and narrowed by its route.
 */
import type { z } from 'zod';
import type { roles } from '../../base/values/vocabulary.ts';

/** The role that an operation requires. `open`: none, not even the allow-list. `network`: none, but an allowed address. */
export type Access = 'open' | 'network' | (typeof roles)[number];

export interface Operation {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** After `/api/v1`, with `:name` for each of `params`. */
  readonly path: string;
  /** One line for the OpenAPI document. */
  readonly summary: string;
  readonly access: Access;
  readonly params?: z.ZodType;
  /** Default: any parameter is rejected, because a misspelled `dry_run` must not execute the command. */
  readonly query?: z.ZodType;
  readonly headers?: z.ZodType;
  readonly body?: z.ZodType;
  /** By status, without errors. */
  readonly responses: Readonly<Record<number, z.ZodType>>;
  /** The response to `?dry_run=true`, with status 200. */
  readonly preview?: z.ZodType;
  /** Default: `apiLimits.bodyBytesMax`. */
  readonly bodyBytesMax?: number;
  /** For DELETE: an ignored body would remove more than the client meant. Omitted: a body is ignored. */
  readonly rejectsBody?: true;
  /** The handler takes turns with others, so that only the encoding of its response counts as a long read. */
  readonly takesTurns?: true;
  /** It may read the log for minutes, as may any request with `?at=`. The command line then waits while the node runs. */
  readonly readsPast?: true;
  /** The handler needs the client's complete role, not only the required one. */
  readonly tellsRole?: true;
  /** The OpenAPI document lists no error responses. */
  readonly neverFails?: true;
}

/** Keeps the exact types of a description. */
export function operation<const O extends Operation>(description: O): O {
  return description;
}

/** An operation that any viewer may read with GET. */
export function readOperation<const O extends Omit<Operation, 'method' | 'access'>>(description: O): O & typeof reading {
  return { ...description, ...reading };
}
const reading = { method: 'GET', access: 'viewer' } as const;

/** The schemas of an operation's responses, apart from that of a dry run. */
export type ResponseSchema<O extends Operation> = O['responses'][keyof O['responses']];

/** What a node responds. */
export type ResponseOf<O extends Operation> = z.output<ResponseSchema<O>>;

/** A list is sent as a repeated parameter, and undefined is omitted. */
type QueryValue = string | number | boolean | readonly string[] | undefined;

/** What a client sends. */
export type RequestOf<O> = (O extends { params: infer S } ? { readonly params: Record<keyof z.input<S>, string> } : unknown) &
  (O extends { query: infer S } ? { readonly query?: { readonly [K in keyof z.input<S>]: QueryValue } } : unknown) &
  (O extends { body: infer S } ? { readonly body: z.input<S> } : unknown);

/** The request as an argument, which can be left out if nothing in it is required. */
export type RequestArgument<R> = Record<never, never> extends R ? [request?: R] : [request: R];

/** The request of any operation. */
export interface AnyRequest {
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, QueryValue>>;
  readonly body?: unknown;
}

/** The path of an operation with its parameters, percent-encoded. */
export function filledPath(path: string, params: AnyRequest['params'] = {}): string {
  return path.replace(/:(\w+)/g, (_, name: string) => encodeURIComponent(params[name] as string));
}

/** With its question mark; empty without parameters. */
export function queryText(query: AnyRequest['query'] = {}): string {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values ?? []].flat().map((value): [string, string] => [name, String(value)]),
  );
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`;
}
