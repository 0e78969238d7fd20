/**
 * Writes names and record data as a zone file has them (RFC 1035 section 5.1), from a stored record or from a message with compressed names.
 * Names become lower case and nothing else is lost, so two records are equal exactly if their texts are (RFC 4343).
 * Types that the configuration has only by number, and data that do not fit their type, get the generic form (RFC 3597 section 5).
 */

import ipaddr from 'ipaddr.js';
import { escaped, escapedTextOf, type Name, nameOfWire, readCompressedName, rootName } from '../protocol/names.ts';
import { codeOfType, type FieldKind, fieldKindsOf, parameterNames } from '../zone-file/record-types.ts';

const typesWithText = [
  'A',
  'NS',
  'CNAME',
  'SOA',
  'PTR',
  'MX',
  'TXT',
  'AAAA',
  'SRV',
  'NAPTR',
  'DS',
  'SSHFP',
  'TLSA',
  'SVCB',
  'HTTPS',
  'CAA',
];
const mnemonics: ReadonlyMap<number, string> = new Map(typesWithText.map((type) => [codeOfType(type), type]));

/** Types in the generic form whose data contain names: MD, MF, MB, MG, MR and DNAME; MINFO and RP; AFSDB, RT, KX and LP; PX. */
const typesWithNames = new Map<number, readonly FieldKind[]>([
  ...[3, 4, 7, 8, 9, 39].map((type) => [type, ['name']] as const),
  ...[14, 17].map((type) => [type, ['name', 'name']] as const),
  ...[18, 21, 36, 107].map((type) => [type, ['u16', 'name']] as const),
  [26, ['u16', 'name', 'name']],
]);

export function mnemonicOfType(type: number): string {
  return mnemonics.get(type) ?? `TYPE${type}`;
}

/** With the final dot. */
export const absoluteNameText = (name: Name): string => (name === rootName ? '.' : `${escapedTextOf(name, /[^a-z0-9_*/+-]/g)}.`);

/** The data of one record, which lie in `message` from `start` to `end`. */
export function recordDataText(type: number, message: Buffer, start = 0, end = message.length): string {
  const mnemonic = mnemonics.get(type);
  const fields = mnemonic === undefined ? typesWithNames.get(type) : fieldKindsOf(mnemonic);
  const parts = fields && splitFields(fields, message, start, end);
  if (fields === undefined || parts === undefined) return genericText(message.subarray(start, end));
  const texts = mnemonic === undefined ? [undefined] : fields.map((field, at) => fieldText(field, parts[at] as Buffer));
  // The tag of a CAA record has no quotes.
  if (mnemonic === 'CAA') texts[1] = /^"([a-z0-9]+)"$/i.exec(texts[1] ?? '')?.[1];
  return texts.includes(undefined) ? genericText(Buffer.concat(parts)) : texts.join(' ').trimEnd();
}

const genericText = (bytes: Buffer): string => `\\# ${bytes.length} ${bytes.toString('hex')}`.trimEnd();

const fixedBytes: Readonly<Partial<Record<FieldKind, number>>> = {
  u8: 1,
  algorithm: 1,
  'digest-type': 1,
  u16: 2,
  u32: 4,
  seconds: 4,
  ipv4: 4,
  ipv6: 16,
};

/** The bytes of each field, with complete names. Undefined: the fields do not fill the data exactly. */
function splitFields(fields: readonly FieldKind[], message: Buffer, start: number, end: number): readonly Buffer[] | undefined {
  const parts: Buffer[] = [];
  let at = start;
  for (const field of fields) {
    const name = field === 'name' ? readCompressedName(message, at) : undefined;
    if (field === 'name' && name === undefined) return undefined;
    const length = field === 'string' ? 1 + (message[at] ?? 0) : (fixedBytes[field] ?? end - at);
    const next = name?.end ?? at + length;
    if (next > end) return undefined;
    parts.push(name === undefined ? message.subarray(at, next) : Buffer.from(name.name, 'latin1'));
    at = next;
  }
  return at === end ? parts : undefined;
}

/** Undefined: these bytes have no text. */
function fieldText(field: FieldKind, bytes: Buffer): string | undefined {
  switch (field) {
    case 'name':
      return absoluteNameText(nameOfWire(bytes));
    case 'ipv4':
    case 'ipv6':
      return addressText(bytes);
    case 'string':
    case 'strings':
      return stringsIn(bytes)?.map(quoted).join(' ') || undefined;
    case 'text':
      return quoted(bytes.toString('latin1'));
    case 'hex':
      return bytes.toString('hex').toUpperCase() || undefined;
    case 'parameters':
      return parametersText(bytes);
    default:
      // The types with a text have no other fields than numbers.
      return String(bytes.readUIntBE(0, bytes.length));
  }
}

const addressText = (bytes: Buffer): string => (bytes.length === 4 ? bytes.join('.') : ipaddr.fromByteArray([...bytes]).toString());

const quoted = (text: string): string => `"${escaped(text.replace(/["\\]/g, '\\$&'), /[^ -~]/g)}"`;

function stringsIn(bytes: Buffer): readonly string[] | undefined {
  const strings: string[] = [];
  let at = 0;
  for (; at < bytes.length; at += 1 + bytes.readUInt8(at)) strings.push(bytes.toString('latin1', at + 1, at + 1 + bytes.readUInt8(at)));
  return at === bytes.length ? strings : undefined;
}

/* The parameters of SVCB and HTTPS records (RFC 9460 section 2.1). Later keys have their numbers, which every reader accepts. */

const keyNames = parameterNames.slice(0, parameterNames.indexOf('dohpath'));
const keyText = (key: number): string => keyNames[key] ?? `key${key}`;

function parametersText(bytes: Buffer): string | undefined {
  const texts: string[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 4 > bytes.length ? Infinity : at + 4 + bytes.readUInt16BE(at + 2);
    if (end > bytes.length) return undefined;
    const [key, value] = [bytes.readUInt16BE(at), bytes.subarray(at + 4, end)];
    const text = value.length === 0 ? '' : parameterValue(key, value);
    if (text === undefined) return undefined;
    texts.push(text === '' ? keyText(key) : `${keyText(key)}=${text}`);
    at = end;
  }
  return texts.join(' ');
}

function parameterValue(key: number, value: Buffer): string | undefined {
  const list = (itemBytes: number, text: (item: Buffer) => string): string | undefined =>
    value.length % itemBytes === 0
      ? Array.from({ length: value.length / itemBytes }, (_, at) => text(value.subarray(at * itemBytes, (at + 1) * itemBytes))).join(',')
      : undefined;
  switch (keyNames[key]) {
    case 'mandatory':
      return list(2, (item) => keyText(item.readUInt16BE()));
    case 'alpn': {
      // A comma in an item is escaped twice (RFC 9460 appendix A.1).
      const items = stringsIn(value)?.map((item) => item.replace(/[,\\]/g, '\\$&'));
      return items && quoted(items.join(','));
    }
    case 'port':
      return list(2, (item) => String(item.readUInt16BE()));
    case 'ipv4hint':
      return list(4, addressText);
    case 'ech':
      return value.toString('base64');
    case 'ipv6hint':
      return list(16, addressText);
    default:
      return quoted(value.toString('latin1'));
  }
}
