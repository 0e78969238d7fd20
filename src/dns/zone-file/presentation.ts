/** The values that zone files have in many places: escapes, names, numbers and TTLs. Texts have one character for each byte. */
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { escaped, escapedTextOf, type Name, nameOfWire, rootName } from '../protocol/names.ts';
import { RecordError } from './zone-source.ts';

/** What the meaning of a word depends on. */
export interface Notation {
  /** Completes relative names. It throws if the file has not named one. */
  readonly origin: () => Name;
  /** Of `\DDD`. It is decimal in zone files (RFC 1035 section 5.1), and octal in the API of Route 53. */
  readonly radix: 8 | 10;
}

/** A word of the file for a message: short, and without characters that a terminal would interpret. */
export function shownWord(text: string): string {
  return `"${escaped(text.slice(0, 60), /[^ -~]/g)}${text.length > 60 ? '...' : ''}"`;
}

export function withoutEscapes(text: string, radix: Notation['radix']): string {
  if (!text.includes('\\')) return text;
  return text.replace(/\\(\d{1,3}|.|$)/gs, (written, rest: string) => {
    if (/^\D$/.test(rest)) return rest;
    const isByte = radix === 8 ? /^[0-3][0-7]{2}$/.test(rest) : rest.length === 3 && Number(rest) <= 255;
    if (!isByte) throw new RecordError(`${shownWord(written)} is no valid escape`);
    return String.fromCharCode(Number.parseInt(rest, radix));
  });
}

/** Splits at the separators that are not escaped. The parts keep their escapes. */
export function splitUnescaped(text: string, separator: string): string[] {
  if (!text.includes('\\')) return text.split(separator);
  const parts: string[] = [];
  let start = 0;
  for (let at = 0; at < text.length; at += text[at] === '\\' ? 2 : 1) {
    if (text[at] !== separator) continue;
    parts.push(text.slice(start, at));
    start = at + 1;
  }
  return [...parts, text.slice(start)];
}

export function parseName(text: string, { origin, radix }: Notation): Name {
  if (text === '@') return origin();
  if (text === '.') return rootName;
  const labels = splitUnescaped(text, '.').map((label) => withoutEscapes(label, radix));
  const isAbsolute = labels.length > 1 && labels.at(-1) === '';
  if (isAbsolute) labels.pop();
  if (labels.some(({ length }) => length === 0 || length > 63))
    throw new RecordError(`${shownWord(text)} has an empty label, or one of more than 63 bytes`);
  const wire = labels.map((label) => String.fromCharCode(label.length) + label).join('') + (isAbsolute ? rootName : origin());
  if (wire.length > 255) throw new RecordError(`${shownWord(text)} is a name of more than 255 bytes`);
  return /[A-Z]/.test(wire) ? nameOfWire(Buffer.from(wire, 'latin1')) : (wire as Name);
}

/** Without the final dot. Unusual bytes are escaped, so that a dot inside a label never becomes the end of one. */
export const escapedName = (name: Name): string => escapedTextOf(name, /[^\w*/#+-]/g);

/** In network order. */
export function parseUnsigned(text: string, bytes: 1 | 2 | 4): Buffer {
  const maximum = 256 ** bytes - 1;
  if (!/^\d+$/.test(text) || Number(text) > maximum) throw new RecordError(`${shownWord(text)} is no number from 0 to ${maximum}`);
  const buffer = Buffer.alloc(bytes);
  buffer.writeUIntBE(Number(text), 0, bytes);
  return buffer;
}

const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600, d: 86_400, w: 604_800 };

/** Seconds, or BIND's units as in `1h30m`. Undefined: it is no TTL. */
export function parseTtl(text: string): number | undefined {
  if (text.length > 40 || !/^\d+$|^(?:\d+[smhdw])+$/i.test(text)) return undefined;
  const parts = [...text.toLowerCase().matchAll(/(\d+)(\D?)/g)];
  const seconds = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitSeconds[unit] ?? 1), 0);
  return seconds < 2 ** 32 ? seconds : undefined;
}

/** The parser of addresses also accepts `1.2.3` and `010.0.0.1`, which are mistakes here. */
export function parseAddressBytes(text: string, family: 'ipv4' | 'ipv6'): Buffer {
  const isValid = family === 'ipv4' ? z.regexes.ipv4.test(text) : /^[\da-f:.]{2,45}$/i.test(text) && URL.canParse(`http://[${text}]`);
  if (!isValid) throw new RecordError(`${shownWord(text)} is no ${family === 'ipv4' ? 'IPv4' : 'IPv6'} address`);
  if (family === 'ipv4') return Buffer.from(text.split('.').map(Number));
  // The library would read `::192.0.2.1` as `::ffff:192.0.2.1`. A URL has the address in hexadecimal groups.
  return Buffer.from(ipaddr.parse(new URL(`http://[${text}]`).hostname.slice(1, -1)).toByteArray());
}

export function parseBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') !== text) throw new RecordError(`${shownWord(text)} is not base64`);
  return bytes;
}

/** A character-string with its length (RFC 1035 section 3.3). */
export function withLength(text: string): Buffer {
  if (text.length > 255) throw new RecordError(`${shownWord(text)} has more than 255 bytes`);
  return Buffer.from(String.fromCharCode(text.length) + text, 'latin1');
}
