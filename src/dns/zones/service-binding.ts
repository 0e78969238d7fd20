/** Encodes the rdata of SVCB and HTTPS records (RFC 9460 section 2.2): priority, target, and the parameters by their keys. */
import ipaddr from 'ipaddr.js';
import type { ServiceParameters } from '../../events/settings/zones.ts';
import type { Name } from '../protocol/names.ts';

type Key = keyof ServiceParameters;

interface Parameter<K extends Key> {
  /** RFC 9460 section 14.3.2. */
  readonly key: number;
  encode(value: NonNullable<ServiceParameters[K]>): Uint8Array;
}

const number = (value: number) => Buffer.from([value >> 8, value & 0xff]);
/** Texts with their lengths. */
const strings = (texts: readonly string[]) =>
  Buffer.concat(texts.map((text) => Buffer.from(text)).flatMap((text) => [Buffer.from([text.length]), text]));
const addresses = (texts: readonly string[]) => Buffer.from(texts.flatMap((text) => ipaddr.parse(text).toByteArray()));
/** A parameter without a value, which is present or not. */
const flag = () => Buffer.alloc(0);

const parameters: { readonly [K in Key]-?: Parameter<K> } = {
  mandatory: {
    key: 0,
    encode: (keys) => Buffer.concat([...new Set(keys.map((name) => parameters[name].key))].sort((a, b) => a - b).map(number)),
  },
  alpn: { key: 1, encode: strings },
  'no-default-alpn': { key: 2, encode: flag },
  port: { key: 3, encode: number },
  ipv4hint: { key: 4, encode: addresses },
  ech: { key: 5, encode: (text) => Buffer.from(text, 'base64') },
  ipv6hint: { key: 6, encode: addresses },
  dohpath: { key: 7, encode: (text) => Buffer.from(text) },
  ohttp: { key: 8, encode: flag },
};

export function serviceBindingRdata(priority: number, target: Name, values: ServiceParameters): Buffer {
  const encoded = (Object.keys(parameters) as Key[]).flatMap((name) => {
    const value = values[name];
    if (value === undefined || value === false) return [];
    const { key, encode } = parameters[name] as Parameter<Key>;
    const bytes = encode(value as never);
    return [number(key), number(bytes.length), bytes];
  });
  return Buffer.concat([number(priority), Buffer.from(target, 'latin1'), ...encoded]);
}
