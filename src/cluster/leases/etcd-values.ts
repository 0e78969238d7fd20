/** Shared values in etcd: `opengslb/leases/KEY/value`, so that a role that may use leases needs no further permission. */
import { z } from 'zod';
import type { Host } from '../../platform/host/host.ts';
import { createEtcdClient, type EtcdOptions } from './etcd-client.ts';
import type { ValueStore } from './value-store.ts';

const [folder, suffix] = ['opengslb/leases/', '/value'];
const encode = (text: string) => Buffer.from(text).toString('base64');
const decode = (text: string) => Buffer.from(text, 'base64').toString();
const range = z.object({ kvs: z.array(z.object({ key: z.string(), value: z.string().default('') })).default([]) });
const transaction = z.object({ succeeded: z.boolean().default(false) });

export function openEtcdValues(host: Host, options: EtcdOptions): ValueStore {
  const request = createEtcdClient(host, options);
  const keyOf = (name: string) => encode(folder + name + suffix);
  const read = async (keys: object) => (await request('/v3/kv/range', keys, range)).body.kvs;
  return {
    async get(name) {
      const [found] = await read({ key: keyOf(name) });
      return found && decode(found.value);
    },
    async list(prefix) {
      const begin = folder + prefix;
      // The first key after all with the prefix: UTF-8 has no byte 255.
      const end = Buffer.concat([Buffer.from(begin), Buffer.of(255)]).toString('base64');
      const found = (await read({ key: encode(begin), range_end: end })).map(({ key, value }) => [decode(key), decode(value)] as const);
      return new Map(
        found
          .filter(([key]) => key.slice(begin.length).endsWith(suffix))
          .map(([key, value]) => [key.slice(begin.length, -suffix.length), value]),
      );
    },
    async swap(name, before, after) {
      const key = keyOf(name);
      const expected = before === undefined ? { target: 'MOD', mod_revision: '0' } : { target: 'VALUE', value: encode(before) };
      const change = after === undefined ? { request_delete_range: { key } } : { request_put: { key, value: encode(after) } };
      const { body } = await request('/v3/kv/txn', { compare: [{ key, result: 'EQUAL', ...expected }], success: [change] }, transaction);
      return body.succeeded;
    },
    close: async () => {},
  };
}
