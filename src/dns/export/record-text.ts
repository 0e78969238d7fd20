/**
 * Writes names and record data as a zone file has them (RFC 1035 section 5.1), from a stored record or from a message with compressed names.
 * Names become lower case and nothing else is lost, so two records are equal exactly if their texts are (RFC 4343).
 * Types that the configuration has only by number, and data that do not fit their type, get the generic form (RFC 3597 section 5).
 */
import ipaddr from 'ipaddr.js';
import { assertNever } from '../../base/assert-never.ts';
import { type Name, nameOfWire, readCompressedName } from '../protocol/names.ts';

type Field = 'byte' | 'short' | 'long' | 'name' | 'ipv4' | 'ipv6' | 'string' | 'tag' | 'strings' | 'text' | 'hex' | 'parameters';

interface Layout {
  /** Undefined: the type is written in the generic form, and its fields only locate names. */
  readonly mnemonic?: string;
  readonly fields: readonly Field[];
}

const layouts: ReadonlyMap<number, Layout> = new Map<number, Layout>([
  [1, { mnemonic: 'A', fields: ['ipv4'] }],
  [2, { mnemonic: 'NS', fields: ['name'] }],
  [5, { mnemonic: 'CNAME', fields: ['name'] }],
  [6, { mnemonic: 'SOA', fields: ['name', 'name', 'long', 'long', 'long', 'long', 'long'] }],
  [12, { mnemonic: 'PTR', fields: ['name'] }],
  [15, { mnemonic: 'MX', fields: ['short', 'name'] }],
  [16, { mnemonic: 'TXT', fields: ['strings'] }],
  [28, { mnemonic: 'AAAA', fields: ['ipv6'] }],
  [33, { mnemonic: 'SRV', fields: ['short', 'short', 'short', 'name'] }],
  [35, { mnemonic: 'NAPTR', fields: ['short', 'short', 'string', 'string', 'string', 'name'] }],
  [43, { mnemonic: 'DS', fields: ['short', 'byte', 'byte', 'hex'] }],
  [44, { mnemonic: 'SSHFP', fields: ['byte', 'byte', 'hex'] }],
  [52, { mnemonic: 'TLSA', fields: ['byte', 'byte', 'byte', 'hex'] }],
  [64, { mnemonic: 'SVCB', fields: ['short', 'name', 'parameters'] }],
  [65, { mnemonic: 'HTTPS', fields: ['short', 'name', 'parameters'] }],
  [257, { mnemonic: 'CAA', fields: ['byte', 'tag', 'text'] }],
  // MD, MF, MB, MG, MR and DNAME; MINFO and RP; AFSDB, RT, KX and LP; PX.
  ...[3, 4, 7, 8, 9, 39].map((type) => [type, { fields: ['name'] }] as const),
  ...[14, 17].map((type) => [type, { fields: ['name', 'name'] }] as const),
  ...[18, 21, 36, 107].map((type) => [type, { fields: ['short', 'name'] }] as const),
  [26, { fields: ['short', 'name', 'name'] }],
]);

export function mnemonicOfType(type: number): string {
  return layouts.get(type)?.mnemonic ?? `TYPE${type}`;
}

/** The reverse of `mnemonicOfType`. */
export function typeOfMnemonic(text: string): number | undefined {
  if (/^TYPE\d{1,5}$/.test(text)) return Number(text.slice(4));
  for (const [type, { mnemonic }] of layouts) if (mnemonic === text) return type;
  return undefined;
}

/** With the final dot. */
export function absoluteNameText(name: Name): string {
  let text = '';
  for (let at = 0; name.charCodeAt(at) > 0; at += 1 + name.charCodeAt(at))
    text += `${escaped(name.slice(at + 1, at + 1 + name.charCodeAt(at)), /[^a-z0-9_*/+-]/g)}.`;
  return text || '.';
}

/** The data of one record, which lie in `message` from `start` to `end`. */
export function recordDataText(type: number, message: Buffer, start = 0, end = message.length): string {
  const layout = layouts.get(type);
  const parts = layout && splitFields(layout.fields, message, start, end);
  if (layout === undefined || parts === undefined) return genericText(message.subarray(start, end));
  const texts = layout.mnemonic === undefined ? [undefined] : layout.fields.map((field, at) => fieldText(field, parts[at] as Buffer));
  return texts.includes(undefined) ? genericText(Buffer.concat(parts)) : texts.join(' ').trimEnd();
}

const genericText = (bytes: Buffer): string => `\\# ${bytes.length} ${bytes.toString('hex')}`.trimEnd();

const fixedBytes: Readonly<Partial<Record<Field, number>>> = { byte: 1, short: 2, long: 4, ipv4: 4, ipv6: 16 };

/** The bytes of each field, with complete names. Undefined: the fields do not fill the data exactly. */
function splitFields(fields: readonly Field[], message: Buffer, start: number, end: number): readonly Buffer[] | undefined {
  const parts: Buffer[] = [];
  let at = start;
  for (const field of fields) {
    const name = field === 'name' ? readCompressedName(message, at) : undefined;
    if (field === 'name' && name === undefined) return undefined;
    const length = field === 'string' || field === 'tag' ? 1 + (message[at] ?? 0) : (fixedBytes[field] ?? end - at);
    const next = name?.end ?? at + length;
    if (next > end) return undefined;
    parts.push(name === undefined ? message.subarray(at, next) : Buffer.from(name.name, 'latin1'));
    at = next;
  }
  return at === end ? parts : undefined;
}

/** Undefined: these bytes have no text. */
function fieldText(field: Field, bytes: Buffer): string | undefined {
  switch (field) {
    case 'byte':
    case 'short':
    case 'long':
      return String(bytes.readUIntBE(0, bytes.length));
    case 'name':
      return absoluteNameText(nameOfWire(bytes));
    case 'ipv4':
    case 'ipv6':
      return addressText(bytes);
    case 'string':
    case 'strings':
      return stringsIn(bytes)?.map(quoted).join(' ') || undefined;
    case 'tag':
      return /^[a-z0-9]+$/i.exec(bytes.toString('latin1', 1))?.[0];
    case 'text':
      return quoted(bytes.toString('latin1'));
    case 'hex':
      return bytes.toString('hex').toUpperCase() || undefined;
    case 'parameters':
      return parametersText(bytes);
    default:
      return assertNever(field);
  }
}

const addressText = (bytes: Buffer): string => (bytes.length === 4 ? bytes.join('.') : ipaddr.fromByteArray([...bytes]).toString());

const escaped = (text: string, special: RegExp): string =>
  text.replace(special, (character) => `\\${String(character.charCodeAt(0)).padStart(3, '0')}`);

const quoted = (text: string): string => `"${escaped(text.replace(/["\\]/g, '\\$&'), /[^ -~]/g)}"`;

function stringsIn(bytes: Buffer): readonly string[] | undefined {
  const strings: string[] = [];
  let at = 0;
  for (; at < bytes.length; at += 1 + bytes.readUInt8(at)) strings.push(bytes.toString('latin1', at + 1, at + 1 + bytes.readUInt8(at)));
  return at === bytes.length ? strings : undefined;
}

/* The parameters of SVCB and HTTPS records (RFC 9460 section 2.1). Later keys have their numbers, which every reader accepts. */

const keyNames = ['mandatory', 'alpn', 'no-default-alpn', 'port', 'ipv4hint', 'ech', 'ipv6hint'] as const;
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
