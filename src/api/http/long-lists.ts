/**
 * Validates and encodes responses with long lists in slices of a few milliseconds. A handler may return a generator in place of a list, whose
 * rows are then computed in these slices too. The text is the same as if it were encoded at once.
 *
 * One response is encoded at a time, so the length of a turn does not depend on the number of clients. After each, the next one waits for
 * as long as it took, as after other reads (`rate-limit.ts`).
 */
import { isGeneratorObject } from 'node:util/types';
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import type { Steps } from '../../base/steps.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { createSequence } from '../../platform/sequence.ts';
import { clientDisconnected } from './errors.ts';
import type { Api } from './server.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** Whether its response was encoded in slices. */
    isEncodedInSlices: boolean;
  }
}

/** Each row is computed when it is read, from the state of that moment. Undefined: a step without a row. */
export type Rows<T> = Generator<T | undefined, void>;

/** A response whose lists may be generators. */
export type WithRows<T> = { readonly [K in keyof T]: T[K] | (T[K] extends readonly (infer Row)[] ? Rows<Row> : never) };

/** For a list that is short, but has large rows. */
export function* inSlices<T>(rows: readonly T[]): Rows<T> {
  yield* rows;
}

type Body = Readonly<Record<string, unknown>>;
type Lists = readonly (readonly [name: string, rows: Iterable<unknown>])[];

/** A shorter array is encoded at once. */
const longRows = 500;
const rowsPerStep = 32;

/** Must be registered before the routes, and before `limitReadTime`. */
export function encodeLongLists(time: Time, api: Api): void {
  const inTurn = createSequence();
  let freeAt = 0;

  async function encode(request: FastifyRequest, steps: Steps<Buffer>): Promise<Buffer> {
    await time.sleep(Math.max(0, freeAt - time.monotonic()));
    if (request.socket.destroyed) throw clientDisconnected();
    const begunAt = time.monotonic();
    const text = await runInSlices(time, steps, 1);
    freeAt = 2 * time.monotonic() - begunAt;
    return text;
  }

  api.decorateRequest('isEncodedInSlices', false);
  api.addHook('preSerialization', async (request, reply, body) => {
    const lists: Lists = Object.entries(body ?? {}).filter(([, value]) => isLongList(value));
    const schema = (request.routeOptions.schema?.response as Readonly<Record<number, z.ZodType>> | undefined)?.[reply.statusCode];
    if (lists.length === 0 || schema === undefined) return;
    const steps = textOf(schema, body as Body, lists);
    // The response to a change does not wait for readers.
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const text = await (isRead ? inTurn(() => encode(request, steps)) : runInSlices(time, steps, 1));
    request.isEncodedInSlices = true;
    // Fastify also sends bytes, for which it needs no copy.
    void reply.serializer(() => text as unknown as string);
  });
}

function isLongList(value: unknown): boolean {
  return Array.isArray(value) ? value.length >= longRows : isGeneratorObject(value);
}

function* textOf(responses: z.ZodType, body: Body, lists: Lists): Steps<Buffer> {
  const withoutRows = { ...body, ...Object.fromEntries(lists.map(([name]) => [name, []])) };
  // An operation with a dry run has two responses.
  const schemas = responses instanceof z.ZodUnion ? (responses.options as readonly z.ZodType[]) : [responses];
  const schema = schemas.find((each) => schemas.length === 1 || z.safeEncode(each, withoutRows).success);
  if (!(schema instanceof z.ZodObject)) return Buffer.from(JSON.stringify(z.encode(responses, body)));
  const fields = z.encode(schema, withoutRows) as Body;
  const parts = new Map<string, Buffer[]>();
  for (const [name, rows] of lists) {
    const texts: Buffer[] = [];
    for (const some of batchesOf(rows)) {
      if (some.length > 0) {
        const text = JSON.stringify(z.encode(schema.shape[name] ?? z.unknown(), some));
        texts.push(Buffer.from(`${texts.length === 0 ? '[' : ','}${text.slice(1, -1)}`));
      }
      yield;
    }
    if (texts.length > 0) parts.set(name, texts);
  }
  return objectOf(fields, parts);
}

/** `lists`: the text of some fields, without the closing bracket. */
function objectOf(fields: Body, lists: ReadonlyMap<string, readonly Buffer[]>): Buffer {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined);
  const members = present.flatMap(([field, value], index) => {
    const name = Buffer.from(`${index === 0 ? '{' : ','}${JSON.stringify(field)}:`);
    const list = lists.get(field);
    return list === undefined ? [name, Buffer.from(JSON.stringify(value))] : [name, ...list, Buffer.from(']')];
  });
  return Buffer.concat([...members, Buffer.from('}')]);
}

function* batchesOf(rows: Iterable<unknown>): Generator<readonly unknown[], void> {
  let batch: unknown[] = [];
  let steps = 0;
  for (const row of rows) {
    if (row !== undefined) batch.push(row);
    steps += 1;
    if (steps % rowsPerStep !== 0) continue;
    yield batch;
    batch = [];
  }
  yield batch;
}
