/**
 * Leases in etcd. Each has up to three keys below `opengslb/leases/NAME/`:
 *
 *     key      value                             exists
 *     term     holder and beginning of the term  until its release; its revision is the token
 *     held     -                                 until it expires: etcd deletes it
 *     note     text for the next holder          always
 */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import { createEtcdClient, type EtcdOptions } from './etcd-client.ts';
import type { LeaseAnswer, LeaseStore, Term } from './lease-store.ts';

const whole = z.string().regex(/^\d+$/).transform(Number);
const encode = (text: string) => Buffer.from(text).toString('base64');
const folder = 'opengslb/leases/';
const decode = (text: string) => Buffer.from(text, 'base64').toString();

/** `lease`: a 64-bit number that is only sent back. */
const range = z.object({
  kvs: z.array(z.object({ key: z.string(), value: z.string().default(''), mod_revision: whole, lease: z.string().optional() })).default([]),
});
const transaction = z.object({
  header: z.object({ revision: whole }),
  succeeded: z.boolean().default(false),
  responses: z.array(z.object({ response_range: range.optional() })).default([]),
});
const etcdLease = z.object({ ID: z.string(), TTL: whole });
/** Without a TTL, it has expired. */
const renewal = z.object({ result: z.object({ TTL: whole.default(0) }) });
const timeToLive = z.object({ TTL: z.string().transform(Number).default(0) });
export const termValue = z.object({ holder: z.string(), beganAt: z.number() });

interface Stored {
  readonly term: Term | undefined;
  /** The lease of etcd with which it expires; undefined: it has expired. */
  readonly etcdLease: string | undefined;
}

const termOf = (lease: string, { value, mod_revision: token }: { readonly value: string; readonly mod_revision: number }): Term => ({
  lease,
  token,
  ...termValue.parse(JSON.parse(decode(value))),
});
const storeTime = (date: number | undefined) => (date === undefined ? {} : { storeNow: date });

/** `clock`: the time of etcd has whole seconds; the clock of this node adds the milliseconds if it shows the same second. */
export function openEtcdLeases(host: Host, options: EtcdOptions & { readonly clock: Pick<Clock, 'systemNow'> }): LeaseStore {
  const request = createEtcdClient(host, options);
  const keyOf = (lease: string, part: 'term' | 'held' | 'note') => encode(`${folder}${lease}/${part}`);
  const get = (key: string) => ({ request_range: { key } });
  const put = (key: string, value: string, lease = '0') => ({ request_put: { key, value: encode(value), lease } });
  const remove = (key: string) => ({ request_delete_range: { key } });
  /** Whether the key has the revision; 0: it does not exist. */
  const hasRevision = (key: string, revision: number) => ({ key, target: 'MOD', result: 'EQUAL', mod_revision: String(revision) });
  const isHeld = ({ lease, token }: Term) => [
    hasRevision(keyOf(lease, 'term'), token),
    { key: keyOf(lease, 'held'), target: 'CREATE', result: 'GREATER', create_revision: '0' },
  ];
  const transact = async (compare: readonly object[], success: readonly object[]) =>
    (await request('/v3/kv/txn', { compare, success }, transaction)).body;

  async function read(lease: string): Promise<Stored> {
    const { responses } = await transact([], [get(keyOf(lease, 'term')), get(keyOf(lease, 'held'))]);
    const [term, held] = responses.map((response) => response.response_range?.kvs[0]);
    return {
      term: term && termOf(lease, term),
      etcdLease: held?.lease,
    };
  }

  /** Undefined: another node was faster. */
  async function grant(lease: string, holder: string, ttlMs: number, last: Term | undefined): Promise<LeaseAnswer | undefined> {
    const { body, date } = await request('/v3/lease/grant', { TTL: String(Math.ceil(ttlMs / 1_000)) }, etcdLease);
    const isSameTerm = last?.holder === holder;
    const now = options.clock.systemNow();
    const beganAt = Math.max(date === undefined ? now : Math.min(Math.max(now, date), date + 999), last?.beganAt ?? 0);
    const { succeeded, header } = await transact(
      [hasRevision(keyOf(lease, 'held'), 0), hasRevision(keyOf(lease, 'term'), last?.token ?? 0)],
      [
        put(keyOf(lease, 'held'), '', body.ID),
        ...(isSameTerm ? [] : [put(keyOf(lease, 'term'), JSON.stringify({ holder, beganAt } satisfies z.input<typeof termValue>))]),
      ],
    );
    if (succeeded)
      return {
        isHolder: true,
        term: isSameTerm ? last : { lease, holder, token: header.revision, beganAt },
        remainingMs: body.TTL * 1_000,
        ...storeTime(date),
      };
    await request('/v3/lease/revoke', { ID: body.ID }, z.unknown());
    return undefined;
  }

  return {
    async acquire({ lease, holder, ttlMs }) {
      for (;;) {
        const { term, etcdLease: id } = await read(lease);
        if (term !== undefined && id !== undefined && term.holder !== holder) {
          const { body, date } = await request('/v3/lease/timetolive', { ID: id }, timeToLive);
          return { isHolder: false, term, remainingMs: Math.max(0, body.TTL * 1_000), ...storeTime(date) };
        }
        if (term !== undefined && id !== undefined) {
          const { body, date } = await request('/v3/lease/keepalive', { ID: id }, renewal);
          if (body.result.TTL > 0) return { isHolder: true, term, remainingMs: body.result.TTL * 1_000, ...storeTime(date) };
          // It expired in between.
          continue;
        }
        const answer = await grant(lease, holder, ttlMs, term);
        if (answer !== undefined) return answer;
      }
    },
    async release({ lease, token }) {
      await transact([hasRevision(keyOf(lease, 'term'), token)], [remove(keyOf(lease, 'term')), remove(keyOf(lease, 'held'))]);
    },
    async list(prefix) {
      const begin = Buffer.from(folder + prefix);
      // The first key after all with the prefix: UTF-8 has no byte 255.
      const end = Buffer.concat([begin, Buffer.of(255)]).toString('base64');
      const { responses } = await transact([], [{ request_range: { key: begin.toString('base64'), range_end: end } }]);
      const found = (responses[0]?.response_range?.kvs ?? []).map((entry) => ({ ...entry, key: decode(entry.key).slice(folder.length) }));
      const held = new Set(found.flatMap(({ key }) => (key.endsWith('/held') ? [key.slice(0, -'/held'.length)] : [])));
      return found.flatMap((entry) => {
        const lease = entry.key.endsWith('/term') ? entry.key.slice(0, -'/term'.length) : undefined;
        return lease?.startsWith(prefix) && held.has(lease) ? [termOf(lease, entry)] : [];
      });
    },
    async readNote(lease) {
      const { responses } = await transact([], [get(keyOf(lease, 'note'))]);
      const note = responses[0]?.response_range?.kvs[0];
      return note === undefined ? undefined : decode(note.value);
    },
    async writeNote(term, text) {
      return (await transact(isHeld(term), [put(keyOf(term.lease, 'note'), text)])).succeeded;
    },
    close: async () => {},
  };
}
