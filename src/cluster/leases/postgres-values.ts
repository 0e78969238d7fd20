/**
 * Shared values in PostgreSQL. Each is the note of a row of `opengslb_leases` that has no holder, so a role that may use leases needs no
 * further table or permission.
 */

import type { Network } from '../../platform/host/network.ts';
import { openPostgres, type PostgresOptions, withTables } from '../../platform/postgres/postgres.ts';
import { leasesTable } from './postgres-leases.ts';
import { termsTable } from './term-history.ts';
import type { ValueStore } from './value-store.ts';

const insert = `
  insert into opengslb_leases (lease, note, token, began_at, expires_at) values ($1, $2, 0, now(), now())
  on conflict do nothing returning lease`;
const update = 'update opengslb_leases set note = $3 where lease = $1 and note = $2 returning lease';
const remove = 'delete from opengslb_leases where lease = $1 and note = $2 returning lease';
const below = 'select lease, note from opengslb_leases where left(lease, length($1)) = $1 and note is not null';

/** Has a connection of its own, so that it delays no renewal of a lease. Throws a `PostgresError` if the URL is not valid. */
export function openPostgresValues(network: Network, options: Pick<PostgresOptions, 'url' | 'timeoutMs'>): ValueStore {
  const postgres = openPostgres(network, { ...options, connectionsMax: 1 });
  const query = (statement: string, ...values: readonly string[]) =>
    withTables(postgres.query, [termsTable, leasesTable], () => postgres.query<{ lease: string; note: string }>(statement, values));
  const get = async (key: string) => (await query('select note from opengslb_leases where lease = $1', key))[0]?.note;
  return {
    get,
    list: async (prefix) => new Map((await query(below, prefix)).map(({ lease, note }) => [lease.slice(prefix.length), note])),
    async swap(key, before, after) {
      if (before === undefined) return after === undefined ? (await get(key)) === undefined : (await query(insert, key, after)).length > 0;
      return (await (after === undefined ? query(remove, key, before) : query(update, key, before, after))).length > 0;
    },
    close: postgres.close,
  };
}
