/** The parameters of SVCB and HTTPS records, from their text to the wire form (RFC 9460 section 2.1 and appendix A). */
import type { Word } from './entries.ts';
import {
  type Notation,
  parseAddressBytes,
  parseBase64,
  parseUnsigned,
  shownWord,
  splitUnescaped,
  withLength,
  withoutEscapes,
} from './presentation.ts';
import { parameterNames } from './record-types.ts';
import { RecordError } from './zone-source.ts';

const twoBytes = (value: number): Buffer => parseUnsigned(String(value), 2);

function keyOf(name: string): number {
  const key = /^key\d{1,5}$/.test(name) ? Number(name.slice(3)) : (parameterNames as readonly string[]).indexOf(name);
  if (key === -1) throw new RecordError(`${shownWord(name)} is no known parameter`, 'write it as keyNUMBER, with its value in wire form');
  return key;
}

/** A list has escapes of its own, which remain when those of the zone file are resolved. */
const itemsOf = (value: string): readonly string[] => splitUnescaped(value, ',').map((item) => item.replace(/\\(.)/gs, '$1'));

function bytesOfValue(name: string, value: string): Buffer {
  if (name === 'port') return parseUnsigned(value, 2);
  if (name === 'ech') return parseBase64(value);
  if (name === 'alpn') return Buffer.concat(itemsOf(value).map(withLength));
  if (name === 'mandatory') return Buffer.concat(itemsOf(value).map(keyOf).map(twoBytes).sort(Buffer.compare));
  if (name === 'ipv4hint' || name === 'ipv6hint')
    return Buffer.concat(itemsOf(value).map((item) => parseAddressBytes(item, name === 'ipv4hint' ? 'ipv4' : 'ipv6')));
  return Buffer.from(value, 'latin1');
}

export function parseServiceParameters(words: readonly Word[], radix: Notation['radix']): Buffer {
  const pairs: string[] = [];
  for (const { text, isAttached } of words) pairs.push(isAttached ? `${pairs.pop() ?? ''}${text}` : text);
  const values = new Map<number, Buffer>();
  for (const pair of pairs) {
    const [name = ''] = pair.split('=', 1);
    if (values.has(keyOf(name))) throw new RecordError(`the parameter ${name} occurs twice`);
    values.set(keyOf(name), bytesOfValue(name, withoutEscapes(pair.slice(name.length + 1), radix)));
  }
  const sorted = [...values].sort(([a], [b]) => a - b);
  return Buffer.concat(sorted.flatMap(([key, value]) => [twoBytes(key), twoBytes(value.length), value]));
}
