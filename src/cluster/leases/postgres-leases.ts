/**
 * Leases in PostgreSQL: one row for each, changed by single statements that use the clock of the database. Advisory locks would not do:
 * they end with their connection, without the knowledge of the holder.
 *
 * A token combines the timeline of the server with a counter: a promoted replica may lack the newest counter, but has a higher timeline.
 * Amazon Aurora does not reveal the timeline, and needs none: its replicas share the storage of the primary.
 */

import { formatTime } from '../../base/format-time.ts';
import type { Host } from '../../platform/host/host.ts';
import { openPostgres, type PostgresOptions, withTables } from '../../platform/postgres/postgres.ts';
import type { PostgresError } from '../../platform/postgres/postgres-error.ts';
import type { LeaseAnswer, LeaseStore, Term } from './lease-store.ts';
import { termsTable } from './term-history.ts';

/** `holder` is null after a release. */
export const leasesTable = `
  create table if not exists opengslb_leases (
    lease text primary key,
    holder text,
    token bigint not null,
    began_at timestamptz not null,
    expires_at timestamptz not null,
    note text
  )`;

const timelineOfServer = `('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)`;
/** Aurora's errors for these functions: not in the required state, and not supported. */
const withoutTimeline = ['55000', '0A000'];

const isSameTerm = 'mine.holder = excluded.holder and mine.token >= excluded.token';
/** The release or the last renewal of the previous term. */
const lastSeenAt = `least((select now from clock), mine.expires_at - case when mine.holder is null then 0 else $3::float8 end * interval '1 millisecond')`;

/**
 * Returns no row if another node holds the lease, or after the deadline of the request: a server that hung would otherwise extend the lease of
 * a node that has failed meanwhile.
 *
 * No term begins before the previous one, not even if the clock was set back. Terms that
 * ended over a year ago are deleted. 17 bits for the timeline and 36 for the counter fit into a safe integer.
 */
const grant = (timeline: string) => `
  with clock as materialized (select date_trunc('milliseconds', clock_timestamp()) as now),
  granted as (
    insert into opengslb_leases as mine (lease, holder, token, began_at, expires_at)
    select $1, $2, ${timeline}::bigint << 36, least(now, $4::timestamptz), now + $3 * interval '1 millisecond' from clock
    on conflict (lease) do update set
      holder = excluded.holder,
      token = case when ${isSameTerm} then mine.token else greatest(mine.token + 1, excluded.token) end,
      began_at = case when ${isSameTerm} then mine.began_at else greatest(mine.began_at, ${lastSeenAt}, excluded.began_at) end,
      expires_at = excluded.expires_at
    where (mine.holder is null or mine.holder = excluded.holder or mine.expires_at <= (select now from clock))
      and (select now from clock) <= coalesce($5::timestamptz, 'infinity')
    returning *
  ),
  recorded as (
    insert into opengslb_lease_terms (lease, token, holder, began_at)
    select lease, token, holder, began_at from granted
    on conflict do nothing
    returning lease
  ),
  forgotten as (
    delete from opengslb_lease_terms
    where exists (select from recorded) and lease = $1 and began_at < (
      select max(began_at) from opengslb_lease_terms where lease = $1 and began_at < clock_timestamp() - interval '400 days')
  )
  select holder, token, began_at, $3::float8::bigint as remaining, clock_timestamp() as store_now from granted`;

const current = `
  select holder, token, began_at, greatest(0, ceil(extract(epoch from expires_at - clock_timestamp()) * 1000))::bigint as remaining,
    clock_timestamp() as store_now
  from opengslb_leases where lease = $1 and holder is not null`;

const held = `
  select lease, holder, token, began_at from opengslb_leases
  where left(lease, length($1)) = $1 and holder is not null and expires_at > clock_timestamp()`;

const releasedAt = "least(expires_at, date_trunc('milliseconds', clock_timestamp()))";
const isHeld = 'lease = $1 and token = $2 and holder is not null and expires_at > clock_timestamp()';

interface Row {
  readonly holder: string;
  /** The driver returns 64-bit numbers as text. */
  readonly token: string;
  readonly began_at: Date;
  readonly remaining: string;
  readonly store_now: Date;
}

/** Has connections of its own, so that no other work delays a renewal. Throws a `PostgresError` if the URL is not valid. */
export function openPostgresLeases(host: Host, options: Pick<PostgresOptions, 'url' | 'timeoutMs'>): LeaseStore {
  const postgres = openPostgres(host.network, { ...options, connectionsMax: 2 });
  const query = <R extends object>(statement: string, values: readonly unknown[]) =>
    withTables(postgres.query, [termsTable, leasesTable], () => postgres.query<R>(statement, values));
  let timeline = timelineOfServer;
  /** The clock of the server minus the monotonic one of this process, at the last answer. */
  let clockOffsetMs: number | undefined;

  function received(lease: string, row: Row, isHolder: boolean): LeaseAnswer {
    clockOffsetMs = row.store_now.getTime() - host.time.monotonic();
    return answerOf(lease, row, isHolder);
  }

  async function tryGrant(values: readonly unknown[]): Promise<readonly Row[]> {
    try {
      return await query<Row>(grant(timeline), values);
    } catch (error) {
      if (!withoutTimeline.includes((error as PostgresError).sqlState ?? '')) throw error;
      const rows = await query<Row>(grant('1'), values);
      timeline = '1';
      return rows;
    }
  }

  return {
    async acquire({ lease, holder, ttlMs, activeSince }) {
      for (;;) {
        const deadline = clockOffsetMs === undefined ? undefined : Math.round(host.time.monotonic() + clockOffsetMs + ttlMs);
        const [granted] = await tryGrant([lease, holder, ttlMs, timeOrNull(activeSince), timeOrNull(deadline)]);
        if (granted !== undefined) return received(lease, granted, true);
        const [other] = await query<Row>(current, [lease]);
        if (other !== undefined && other.holder !== holder) return received(lease, other, false);
        // It was released in between, or the clock of the server has jumped.
        clockOffsetMs = undefined;
      }
    },
    async release({ lease, token }) {
      await query(`update opengslb_leases set holder = null, expires_at = ${releasedAt} where lease = $1 and token = $2`, [lease, token]);
    },
    async list(prefix) {
      const rows = await query<Omit<Row, 'remaining' | 'store_now'> & { readonly lease: string }>(held, [prefix]);
      return rows.map((row) => termOf(row.lease, row));
    },
    async readNote(lease) {
      const [row] = await query<{ note: string | null }>('select note from opengslb_leases where lease = $1', [lease]);
      return row?.note ?? undefined;
    },
    async writeNote({ lease, token }, text) {
      const rows = await query(`update opengslb_leases set note = $3 where ${isHeld} returning lease`, [lease, token, text]);
      return rows.length > 0;
    },
    close: postgres.close,
  };
}

const timeOrNull = (time: number | undefined): string | null => (time === undefined ? null : formatTime(time));

function answerOf(lease: string, row: Row, isHolder: boolean): LeaseAnswer {
  return { isHolder, term: termOf(lease, row), remainingMs: Number(row.remaining), storeNow: row.store_now.getTime() };
}

function termOf(lease: string, { holder, token, began_at: beganAt }: Pick<Row, 'holder' | 'token' | 'began_at'>): Term {
  return { lease, holder, token: Number(token), beganAt: beganAt.getTime() };
}
