/**
 * A large value that is encoded before its event is appended. A configuration of a hundred thousand names takes
 * seconds to encode and decode; a worker thread does both, and the event loop only copies the bytes. This is an
 * optimization and does not change the result.
 */
import { DecodeError, Decoder, Encoder } from '@msgpack/msgpack';
import type { z } from 'zod';
import { ProgramError } from '../base/program-error.ts';

/** How the log writes values: the same value always has the same bytes. */
export const createEncoder = () => new Encoder({ sortKeys: true, ignoreUndefined: true });

/** Maximum elements of one array or map: the decoder allocates as many as a header claims, even if it is damaged. */
export const elementsMax = 1_000_000;

export const createDecoder = (): Decoder => new Decoder({ maxArrayLength: elementsMax, maxMapLength: elementsMax });

/** A value or batch that the log could not read again. Nothing was written. */
export class TooLargeError extends ProgramError<undefined> {
  constructor(message: string, cause?: unknown) {
    super(message, undefined, cause);
  }
}

/** The error, if decoding failed for `elementsMax`. */
export function listTooLong(cause: unknown): TooLargeError | undefined {
  const isTooLong = cause instanceof DecodeError && cause.message.startsWith('Max length exceeded');
  return isTooLong ? new TooLargeError(`a list has more than ${elementsMax} elements`, cause) : undefined;
}

export interface EncodedValue<T> {
  readonly bytes: Uint8Array;
  /** Decoded from these bytes, exactly as a reader of the log decodes it. */
  readonly value: T;
}

/** Throws if the value does not match the schema, and a `TooLargeError`. */
export function encodeValue<T>(schema: z.ZodType<T>, value: unknown): EncodedValue<T> {
  const bytes = createEncoder().encode(schema.parse(value));
  try {
    return { bytes, value: createDecoder().decode(bytes) as T };
  } catch (error) {
    throw listTooLong(error) ?? error;
  }
}
