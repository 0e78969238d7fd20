/**
 * Domain names in wire form and lower case, as a string with one character for each byte: `app.demo` is
 * `\x03app\x04demo\x00`. Labels may contain any byte; equal names are equal strings, and suffixes are slices. Such a name has no compression pointers.
 */
import { isRecordName } from '../../base/values/dns-name.ts';

declare const wireForm: unique symbol;
export type Name = string & { readonly [wireForm]: true };

export const rootName = '\0' as Name;

const labelBytesMax = 63;
const nameBytesMax = 255;

/** Converts ASCII letters to lower case (RFC 4343). Length octets are not affected: they are at most 63, and letters start at 65. */
function foldCase(wire: string): Name {
  return wire.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) as Name;
}

/**
 * Parses a name that a record may have, perhaps below a first label `*`, with or without the final dot; `.` is the root. Undefined:
 * invalid.
 */
export function nameOf(text: string): Name | undefined {
  if (text === '.') return rootName;
  const plain = text.toLowerCase().replace(/\.$/, '');
  return isRecordName(plain) ? wireNameOf(plain) : undefined;
}

/** The same for a text that is known to be valid, in lower case and without the final dot. */
export function wireNameOf(text: string): Name {
  const codes = new Array<number>(text.length + 2);
  let labelBytes = 0;
  codes[text.length + 1] = 0;
  for (let at = text.length - 1; at >= 0; at -= 1) {
    const isDot = text[at] === '.';
    codes[at + 1] = isDot ? labelBytes : text.charCodeAt(at);
    labelBytes = isDot ? 0 : labelBytes + 1;
  }
  codes[0] = labelBytes;
  return String.fromCharCode(...codes) as Name;
}

/** The text of a name from `nameOf`, without the final dot. */
export const textOf = (name: Name): string => labelsOf(name).join('.') || '.';

/** The same for any name. `special`: the characters to escape. */
export function escapedTextOf(name: Name, special: RegExp): string {
  const labels = labelsOf(name).map((label) => escaped(label, special));
  return labels.join('.') || '.';
}

function labelsOf(name: Name): string[] {
  const labels: string[] = [];
  for (let at = 0; name.charCodeAt(at) > 0; at += 1 + name.charCodeAt(at)) labels.push(name.slice(at + 1, at + 1 + name.charCodeAt(at)));
  return labels;
}

/** Writes these characters as `\DDD`, as a zone file does (RFC 1035 section 5.1). */
export function escaped(text: string, special: RegExp): string {
  return text.replace(special, (character) => `\\${String(character.charCodeAt(0)).padStart(3, '0')}`);
}

/** Reads a name from rdata that this program encoded: complete, uncompressed, without further bytes. */
export function nameOfWire(wire: Buffer): Name {
  return foldCase(wire.toString('latin1'));
}

/** Reads the name at `offset`. Undefined: truncated, too long, or with a pointer or an unsupported label. */
export function readName(bytes: Buffer, offset: number): { readonly name: Name; readonly end: number } | undefined {
  let at = offset;
  for (;;) {
    const length = bytes[at];
    if (length === undefined || length > labelBytesMax) return undefined;
    at += 1 + length;
    if (at > bytes.length || at - offset > nameBytesMax) return undefined;
    if (length === 0) return { name: foldCase(bytes.toString('latin1', offset, at)), end: at };
  }
}

/** The same for a name that may have pointers. Each pointer must lead further back, so none can form a loop. */
export function readCompressedName(message: Buffer, offset: number): { readonly name: Name; readonly end: number } | undefined {
  let wire = '';
  let end: number | undefined;
  for (let at = offset, from = offset; wire.length < 255;) {
    const length = message[at];
    if (length === undefined || (length > 63 && length < 0xc0)) return undefined;
    if (length > 0 && length <= 63) {
      at += 1 + length;
      if (at - from < 255) continue;
      return undefined;
    }
    wire += message.toString('latin1', from, at);
    if (length === 0) return wire.length < 255 ? { name: foldCase(`${wire}\0`), end: end ?? at + 1 } : undefined;
    const target = ((length & 0x3f) << 8) | (message[at + 1] ?? 0);
    if (at + 2 > message.length || target >= from) return undefined;
    end ??= at + 2;
    at = from = target;
  }
  return undefined;
}

/** Returns the end. For texts as short as names, a loop is faster than `Buffer.write`. */
export function writeName(bytes: Uint8Array, offset: number, name: Name): number {
  for (let at = 0; at < name.length; at += 1) bytes[offset + at] = name.charCodeAt(at);
  return offset + name.length;
}

/** Returns the end of the name at `offset`, which may end with a pointer. Undefined: malformed. */
export function skipName(bytes: Buffer, offset: number): number | undefined {
  let at = offset;
  for (;;) {
    const length = bytes[at];
    if (length === undefined) return undefined;
    if (length >= 0xc0) return at + 2 <= bytes.length ? at + 2 : undefined;
    if (length > labelBytesMax) return undefined;
    at += 1 + length;
    if (at - offset > nameBytesMax) return undefined;
    if (length === 0) return at;
  }
}

/** The parent name; undefined: the name is the root. */
export function parentOf(name: Name): Name | undefined {
  return name === rootName ? undefined : (name.slice(1 + name.charCodeAt(0)) as Name);
}

/** The wildcard that matches names below this one. */
export function wildcardBelow(name: Name): Name {
  return `\x01*${name}` as Name;
}

export function isWildcard(name: Name): boolean {
  return name.startsWith('\x01*');
}

/** The name itself, its parent, and so on up to the root. */
export function suffixesOf(name: Name): readonly Name[] {
  const suffixes: Name[] = [];
  for (let suffix: Name | undefined = name; suffix !== undefined; suffix = parentOf(suffix)) suffixes.push(suffix);
  return suffixes;
}

/** Whether `name` is `ancestor` or below it. */
export function isAtOrBelow(name: Name, ancestor: Name): boolean {
  for (const suffix of suffixesOf(name)) {
    if (suffix.length <= ancestor.length) return suffix === ancestor;
  }
  return false;
}
