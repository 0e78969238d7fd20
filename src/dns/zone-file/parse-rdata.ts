/** Converts the words of a record's data to its wire form, by the fields of its type or from the generic form (RFC 3597 section 5). */
import { assertNever } from '../../base/assert-never.ts';
import type { Word } from './entries.ts';
import { parseLocation } from './parse-location.ts';
import { parseServiceParameters } from './parse-service-parameters.ts';
import {
  type Notation,
  parseAddressBytes,
  parseBase64,
  parseName,
  parseTtl,
  parseUnsigned,
  shownWord,
  withLength,
  withoutEscapes,
} from './presentation.ts';
import { codeOfType, type FieldKind, fieldKindsOf, namedNumbers } from './record-types.ts';
import { RecordError } from './zone-source.ts';

export interface ParsedRdata {
  readonly rdata: Buffer;
  /** Whether a text of more than 255 bytes was split. BIND rejects such a text, but some providers export one. */
  readonly isSplit: boolean;
}

/** The finding for `isSplit`. */
export const splitText = {
  action: 'changed',
  message: 'a text of more than 255 bytes is split into several strings',
  remedy: 'nothing: clients join them',
  isRoutine: true,
} as const;

/** Throws a `RecordError`. */
export function parseRdata(type: string, words: readonly Word[], notation: Notation): ParsedRdata {
  if (words[0]?.text === '\\#' && !words[0].isQuoted) return { rdata: parseGeneric(words.slice(1)), isSplit: false };
  const kinds = fieldKindsOf(type);
  if (kinds.length === 0) {
    const remedy = `write it as TYPE${codeOfType(type)} \\# LENGTH HEXADECIMAL; "dig +unknownformat" prints that form`;
    throw new RecordError(`${type} records are read in the generic form only`, remedy);
  }
  const rest = [...words];
  const rdata = Buffer.concat(kinds.map((kind) => takeField(kind, rest, notation)));
  if (rest[0] !== undefined) throw new RecordError(`${shownWord(rest[0].text)} follows the end of the record`);
  if (rdata.length > 65_535) throw new RecordError('the record has more than 65535 bytes');
  const isSplit = kinds[0] === 'strings' && words.some(({ text }) => withoutEscapes(text, notation.radix).length > 255);
  return { rdata, isSplit };
}

function parseGeneric([length, ...digits]: readonly Word[]): Buffer {
  const expected = parseUnsigned(length?.text ?? '', 2).readUInt16BE();
  const bytes = parseHexadecimal(digits.map(({ text }) => text).join(''));
  if (bytes.length !== expected) throw new RecordError(`the generic form announces ${expected} bytes, and has ${bytes.length}`);
  return bytes;
}

function parseHexadecimal(text: string): Buffer {
  if (/[^\da-f]/i.test(text) || text.length % 2 !== 0) throw new RecordError(`${shownWord(text)} is no even number of hexadecimal digits`);
  return Buffer.from(text, 'hex');
}

function chunksOf(text: string): readonly Buffer[] {
  return (text.match(/.{1,255}/gs) ?? ['']).map(withLength);
}

/** Removes the words of the field from `rest`. */
function takeField(kind: FieldKind, rest: Word[], notation: Notation): Buffer {
  if (kind === 'parameters') return parseServiceParameters(rest.splice(0), notation.radix);
  const [first] = rest;
  if (first === undefined) throw new RecordError('the record lacks a field');
  if (first.isQuoted && kind !== 'string' && kind !== 'strings' && kind !== 'text')
    throw new RecordError(`${shownWord(first.text)} must not be in quotes`);
  const one = (): string => rest.shift()?.text ?? '';
  const all = (): string[] => rest.splice(0).map(({ text }) => text);
  switch (kind) {
    case 'u8':
      return parseUnsigned(one(), 1);
    case 'u16':
      return parseUnsigned(one(), 2);
    case 'u32':
      return parseUnsigned(one(), 4);
    case 'seconds':
      return parseUnsigned(String(parseTtl(one()) ?? first.text), 4);
    case 'algorithm':
    case 'digest-type':
    case 'certificate-type':
      return parseUnsigned(String(namedNumbers[kind][one().toUpperCase()] ?? first.text), kind === 'certificate-type' ? 2 : 1);
    case 'name':
      return Buffer.from(parseName(one(), notation), 'latin1');
    case 'ipv4':
    case 'ipv6':
      return parseAddressBytes(one(), kind);
    case 'eui48':
    case 'eui64':
      return parseEui(one(), kind === 'eui48' ? 6 : 8);
    case 'string':
      return withLength(withoutEscapes(one(), notation.radix));
    case 'text':
      return Buffer.from(withoutEscapes(one(), notation.radix), 'latin1');
    case 'strings':
      return Buffer.concat(all().flatMap((text) => chunksOf(withoutEscapes(text, notation.radix))));
    case 'hex':
      return parseHexadecimal(all().join(''));
    case 'base64':
      return parseBase64(all().join(''));
    case 'location':
      return parseLocation(all().join(' '));
    default:
      return assertNever(kind);
  }
}

/** RFC 7043 section 3.2. */
function parseEui(text: string, bytes: number): Buffer {
  const pairs = text.split('-');
  if (pairs.length !== bytes || pairs.some(({ length }) => length !== 2))
    throw new RecordError(`${shownWord(text)} is not ${bytes} bytes with hyphens between them`);
  return parseHexadecimal(pairs.join(''));
}
