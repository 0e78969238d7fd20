/**
 * Validation of message fields in both directions. Inbound, a missing field has its zero value, as in memberlist, and the first
 * invalid field rejects the whole message. Outbound, an invalid field is an internal error and throws before it can spread
 * through the cluster.
 */

import assert from 'node:assert/strict';
import { tryOr } from '../../../base/try-or.ts';
import { truncateTextToBytes } from '../../../platform/truncate-text.ts';
import { bytesOf, type Fields } from './msgpack.ts';
import { type Rejection, type RejectionReason, wireLimits } from './wire-limits.ts';

const u32Max = 0xffff_ffff;
const portMax = 65_535;
const noBytes = new Uint8Array(0);
// A byte order mark is part of the name, so that a decoded name is encoded unchanged.
const strictText = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const lenientText = new TextDecoder('utf-8', { ignoreBOM: true });

export interface FieldReader {
  u32(key: string): number;
  /** An integer from 0 to `max`. `reason`: rejection of a larger one. */
  integer(key: string, max: number, reason?: RejectionReason): number;
  port(key: string): number;
  boolean(key: string): boolean;
  /** A copy. */
  bytes(key: string, max: number): Uint8Array;
  /** Without a copy, for immediate use. */
  view(key: string): Uint8Array;
  /** 1 to 255 bytes of UTF-8. */
  name(key: string): string;
  nameOrEmpty(key: string): string;
  address(key: string): Uint8Array;
  addressOrEmpty(key: string): Uint8Array;
  versions(key: string): Uint8Array;
  /** Descriptive text: invalid UTF-8 is replaced, and long text is truncated. */
  text(key: string, max: number): string;
  /** The first invalid field, after all fields were read. */
  error(): Rejection | undefined;
}

export function createFieldReader(fields: Fields): FieldReader {
  let rejection: Rejection | undefined;
  function fail(rejected: RejectionReason): void {
    rejection ??= { rejected };
  }
  function integer(key: string, max: number, reason: RejectionReason = 'bad-field'): number {
    const value = fields[key] ?? 0;
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) fail('bad-field');
    else if (value <= max) return value;
    else fail(reason);
    return 0;
  }
  function view(key: string): Uint8Array {
    const value = bytesOf(fields[key] ?? noBytes);
    if (value !== undefined) return value;
    fail('bad-field');
    return noBytes;
  }
  function bytes(key: string, max: number): Uint8Array {
    const value = view(key);
    if (value.length <= max) return new Uint8Array(value);
    fail('bad-field');
    return noBytes;
  }
  function nameOrEmpty(key: string): string {
    const value = view(key);
    const name = value.length > wireLimits.nameBytesMax ? undefined : decodeText(value);
    if (name === undefined) fail('bad-field');
    return name ?? '';
  }
  function addressOrEmpty(key: string): Uint8Array {
    const value = view(key);
    if (value.length === 0 || isAddress(value)) return unmapAddress(value);
    fail('bad-field');
    return noBytes;
  }
  return {
    u32: (key) => integer(key, u32Max),
    integer,
    port: (key) => integer(key, portMax),
    boolean(key) {
      const value = fields[key] ?? false;
      if (value === true || value === 1) return true;
      if (value !== false && value !== 0) fail('bad-field');
      return false;
    },
    bytes,
    view,
    name(key) {
      const name = nameOrEmpty(key);
      if (name === '') fail('bad-field');
      return name;
    },
    nameOrEmpty,
    address(key) {
      const address = addressOrEmpty(key);
      if (address.length === 0) fail('bad-field');
      return address;
    },
    addressOrEmpty,
    versions(key) {
      const value = bytesOf(fields[key]);
      if (value?.length === 6) return new Uint8Array(value);
      fail('bad-versions');
      return noBytes;
    },
    // Three more bytes, so that the last character is complete before truncation.
    text: (key, max) => truncateTextToBytes(lenientText.decode(view(key).subarray(0, max + 3)), max),
    error: () => rejection,
  };
}

/** Undefined if the bytes are not UTF-8. */
function decodeText(value: Uint8Array): string | undefined {
  // Most names are ASCII, and `TextDecoder` would take longer than the rest of the message.
  if (value.every((byte) => byte < 0x80)) return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
  return tryOr(() => strictText.decode(value), undefined);
}

const isAddress = (value: Uint8Array) => value.length === 4 || value.length === 16;

/** Converts IPv4-mapped IPv6 to IPv4; copies any other address. */
function unmapAddress(value: Uint8Array): Uint8Array {
  const mapped = value.length === 16 && value.every((byte, index) => index >= 12 || byte === (index < 10 ? 0 : 0xff));
  return new Uint8Array(mapped ? value.subarray(12) : value);
}

/** Outbound fields. Each function returns its argument, or throws if it is invalid. */
export const outgoing = {
  name(value: string): string {
    const size = Buffer.byteLength(value);
    assert(size >= 1 && size <= wireLimits.nameBytesMax, `a member's name has 1 to ${wireLimits.nameBytesMax} bytes, not ${size}`);
    return value;
  },
  nameOrEmpty: (value: string): string => (value === '' ? value : outgoing.name(value)),
  address(value: Uint8Array): Uint8Array {
    assert(isAddress(value), `an address has 4 or 16 bytes, not ${value.length}`);
    return unmapAddress(value);
  },
  port(value: number): number {
    assert(Number.isInteger(value) && value >= 0 && value <= portMax, `a port is an integer up to ${portMax}, not ${value}`);
    return value;
  },
  /** At most `max` bytes. Empty bytes are encoded as nil, as memberlist does. */
  bytes(value: Uint8Array, max: number): Uint8Array | null {
    assert(value.length <= max, `a field has at most ${max} bytes, not ${value.length}`);
    return value.length === 0 ? null : value;
  },
  versions(value: Uint8Array): Uint8Array {
    assert(value.length === 6, `a member has six version numbers, not ${value.length}`);
    return value;
  },
  /** Truncated at a character boundary. */
  text: truncateTextToBytes,
};
