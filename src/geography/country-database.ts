/**
 * Reads a country database in MaxMind format into sorted address ranges. The library finds one address at a time, which
 * would take seconds for all of them, so this module walks the search tree itself and decodes each distinct record once.
 *
 * | record of                | country              | continent         |
 * |--------------------------|----------------------|-------------------|
 * | GeoLite2, GeoIP2, DB-IP  | `country.iso_code`   | `continent.code`  |
 * | IPinfo, ip-location-db   | `country_code`       | `continent_code`  |
 * | IPinfo, older            | `country`            | `continent`       |
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { type CountryResponse, Reader } from 'mmdb-lib';
import { CodedError } from '../errors/program-error.ts';
import { continentOf } from '../events/continents.ts';
import type { AddressLength } from '../projections/network-bits.ts';
import { type AddressRanges, createRangeBuilder, type RangesByLength } from './address-ranges.ts';

export interface Country {
  /** ISO 3166 alpha-2. */
  readonly code: string;
  /** `AF`, `AN`, `AS`, `EU`, `NA`, `OC` or `SA`; undefined: unknown. */
  readonly continent: string | undefined;
}

export interface CountryDatabase {
  /** The name in the file, such as `GeoLite2-Country`. */
  readonly type: string;
  /** Milliseconds since 1970. */
  readonly builtAt: number;
  /** SHA-256 of the file. */
  readonly digest: string;
  /** Addresses with the number n are in `countries[n - 1]`. */
  readonly countries: readonly Country[];
  readonly ranges: RangesByLength;
}

export type CountryDatabaseErrorCode = 'country-database-unreadable' | 'country-database-invalid' | 'country-database-without-countries';

export class CountryDatabaseError extends CodedError<CountryDatabaseErrorCode, undefined> {
  constructor(code: CountryDatabaseErrorCode, message: string, cause?: unknown) {
    super(code, message, undefined, cause);
  }
}

/** City databases with all details have up to 400 MiB. A sparse file could have any size. */
export const fileBytesMax = 512 * 2 ** 20;
/** Values that are kept while records are decoded. */
const cachedValuesMax = 10_000;

/** Throws a `CountryDatabaseError`. Takes some hundred milliseconds for all countries. */
export function readCountryDatabase(path: string): CountryDatabase {
  const bytes = readBytes(path);
  try {
    const reader = new Reader<CountryResponse>(bytes, { cache: createValueCache() });
    const { databaseType: type, buildEpoch } = reader.metadata;
    const countries = createCountryNumbers(reader);
    const ranges = { 32: rangesOf(32, reader, bytes, countries), 128: rangesOf(128, reader, bytes, countries) };
    const digest = createHash('sha256').update(bytes).digest('hex');
    if (countries.all.length > 0) return { type, builtAt: buildEpoch.getTime(), digest, countries: countries.all, ranges };
    throw new CountryDatabaseError('country-database-without-countries', `${path} (${type}) contains no countries`);
  } catch (error) {
    if (error instanceof CountryDatabaseError) throw error;
    throw invalid(path, error);
  }
}

/** Databases of other data that the provider sells beside it. */
const otherTypes = /ASN|ISP|Domain|Connection-Type|Anonymous/i;

/**
 * Finds a missing, truncated or wrong file without decoding its records, which could take any time. Throws a
 * `CountryDatabaseError`.
 */
export function checkCountryDatabase(path: string): void {
  const bytes = readBytes(path);
  const { databaseType: type, searchTreeSize } = metadataOf(bytes, path);
  if (searchTreeSize >= bytes.length) throw invalid(path);
  if (otherTypes.test(type))
    throw new CountryDatabaseError('country-database-without-countries', `${path} (${type}) contains no countries`);
}

function metadataOf(bytes: Buffer, path: string): Reader<CountryResponse>['metadata'] {
  try {
    return new Reader<CountryResponse>(bytes).metadata;
  } catch (error) {
    throw invalid(path, error);
  }
}

/** The metadata is at the end of the file, so a truncated file has none. */
function invalid(path: string, cause?: unknown): CountryDatabaseError {
  return new CountryDatabaseError('country-database-invalid', `${path} is not a complete MaxMind database (.mmdb)`, cause);
}

/** Values that others refer to are decoded once: with nested references, a file of one kilobyte could take years. */
function createValueCache() {
  const values = new Map<string | number, unknown>();
  return {
    get: (key: string | number) => values.get(key),
    set(key: string | number, value: unknown) {
      if (values.size >= cachedValuesMax) values.clear();
      values.set(key, value);
    },
  };
}

function readBytes(path: string): Buffer {
  try {
    const status = statSync(path);
    if (!status.isFile()) throw new Error('it is not a file');
    if (status.size > fileBytesMax) throw new Error(`it is larger than ${fileBytesMax / 2 ** 20} MiB`);
    return readFileSync(path);
  } catch (error) {
    throw new CountryDatabaseError('country-database-unreadable', `cannot read ${path}: ${(error as Error).message}`, error);
  }
}

/** Numbers countries in the order of their first address. Equal records are stored once, so each is decoded once. */
function createCountryNumbers(reader: Reader<CountryResponse>) {
  const all: Country[] = [];
  const byRecord = new Map<number, number>();
  const byText = new Map<string, number>();
  const numberOf = ({ code, continent }: Country): number => {
    const text = `${code} ${continent}`;
    const number = byText.get(text) ?? all.push({ code, continent });
    byText.set(text, number);
    return number;
  };
  return {
    all,
    /** `address`: one with this record. */
    numberOf(record: number, address: Uint32Array): number {
      let number = byRecord.get(record);
      if (number === undefined) {
        const country = countryOf(reader.get(textOf(address)));
        number = country === undefined ? 0 : numberOf(country);
        byRecord.set(record, number);
      }
      return number;
    },
  };
}

function textOf(address: Uint32Array): string {
  const halves = Array.from(address, (word) => [word >>> 16, word & 0xffff]).flat();
  if (halves.length > 2) return halves.map((half) => half.toString(16)).join(':');
  return halves.flatMap((half) => [half >> 8, half & 0xff]).join('.');
}

const letters = /^[A-Z]{2}$/;

function countryOf(record: unknown): Country | undefined {
  const { country, continent, country_code, continent_code } = (record ?? {}) as Record<string, unknown>;
  const code = text(country, 'iso_code') ?? text(country_code) ?? text(country);
  if (code === undefined) return undefined;
  return { code, continent: text(continent, 'code') ?? text(continent_code) ?? text(continent) ?? continentOf(code) };
}

function text(value: unknown, field?: string): string | undefined {
  const found = field === undefined ? value : (value as Record<string, unknown> | undefined)?.[field];
  return typeof found === 'string' && letters.test(found) ? found : undefined;
}

/**
 * Walks the binary tree from the lowest address to the highest. A database of IPv6 contains IPv4 below ::/96. Other networks that embed
 * IPv4 addresses (such as 2002::/16) refer to the same nodes and are omitted.
 */
function rangesOf(
  length: AddressLength,
  reader: Reader<CountryResponse>,
  bytes: Buffer,
  countries: ReturnType<typeof createCountryNumbers>,
): AddressRanges {
  const { nodeCount, nodeByteSize, ipVersion } = reader.metadata;
  const child = childReader(bytes, nodeByteSize);
  let ipv4Root = 0;
  if (ipVersion === 6) for (let depth = 0; depth < 96 && ipv4Root < nodeCount; depth += 1) ipv4Root = child(ipv4Root, 0);
  const builder = createRangeBuilder(length);
  const address = new Uint32Array(length / 32);
  let visited = 0;
  const visit = (record: number, depth: number): void => {
    const isEmbedded = length === 128 && record === ipv4Root;
    if (record >= nodeCount || isEmbedded) {
      builder.add(address, record > nodeCount ? countries.numberOf(record, address) : 0);
      return;
    }
    visited += 1;
    if (depth === length || visited > nodeCount) throw new Error('the search tree is damaged');
    visit(child(record, 0), depth + 1);
    const word = depth >> 5;
    const bit = 2 ** (31 - (depth & 31));
    address[word] = (address[word] as number) + bit;
    visit(child(record, 1), depth + 1);
    address[word] = (address[word] as number) - bit;
  };
  if (length === 128 && ipVersion === 4) builder.add(address, 0);
  else visit(length === 32 ? ipv4Root : 0, 0);
  return builder.build();
}

/** Reads the left (0) or right (1) record of a node: 24, 28 or 32 bits. With 28, the middle byte has the high bits of both. */
function childReader(bytes: Buffer, nodeBytes: number): (node: number, side: 0 | 1) => number {
  if (nodeBytes === 7) {
    return (node, side) => {
      const at = 7 * node;
      const middle = bytes.readUInt8(at + 3);
      return side === 0 ? ((middle & 0xf0) << 20) | bytes.readUIntBE(at, 3) : ((middle & 0x0f) << 24) | bytes.readUIntBE(at + 4, 3);
    };
  }
  const recordBytes = nodeBytes / 2;
  return (node, side) => bytes.readUIntBE(nodeBytes * node + recordBytes * side, recordBytes);
}
