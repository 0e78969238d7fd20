/**
 * Daily partitions of a table, by UTC. They are named `TABLE_2026_12_24` and created for the days of the rows, and two days ahead. Several
 * nodes may do this at the same time.
 *
 *     the day                               result
 *     has a partition                       nothing
 *     is covered by a larger partition,     nothing
 *     or has rows in the default partition
 *     else                                  a new partition, marked by its comment
 *
 * Only marked partitions are deleted after the retention. The clock of the database decides, so that a wrong clock of one node deletes
 * nothing.
 */
import { dayMs } from '../../base/values/duration.ts';
import { alreadyCreated, type Postgres, type Query } from '../../platform/postgres/postgres.ts';
import type { PostgresError } from '../../platform/postgres/postgres-error.ts';

const daysAhead = 2;
const maintenanceMs = 3_600_000;
const mark = 'daily partition, created and deleted by opengslb';

/** A partition of the same name was created meanwhile, or another one covers the day. */
const alreadyCovered = [...alreadyCreated, '42P17', '23514'];

export interface Partitions {
  /** Creates the partitions that rows with these times need. */
  ensure(postgres: Postgres, times: Iterable<number>): Promise<void>;
  /** Forgets which partitions exist. */
  reset(): void;
}

export interface PartitionOptions {
  readonly table: string;
  readonly retentionMs: number;
  /** Called when a partition cannot be created or deleted. That is tried again after an hour, or after a failure. */
  readonly onProblem: (error: Error) => void;
}

/** A table that does not exist, or is not partitioned, is left as it is. */
export function createPartitions({ table, retentionMs, onProblem }: PartitionOptions): Partitions {
  const known = new Set<number>();
  let maintainedAt = -Infinity;
  let problem = '';

  /** Once for each cause. */
  function report(error: Error): void {
    if (error.message !== problem) onProblem(error);
    problem = error.message;
  }

  async function maintain(postgres: Postgres): Promise<void> {
    const { query, transaction } = postgres;
    const [clock] = await query<{ now: Date }>('select now()');
    const now = clock!.now.getTime();
    for (let ahead = 0; ahead <= daysAhead; ahead++) await ensureDay(postgres, Math.floor(now / dayMs) + ahead);
    const created = await query<{ name: string; relname: string }>(
      `select child.oid::regclass::text as name, relname from pg_inherits join pg_class child on child.oid = inhrelid
       where inhparent = to_regclass($1) and obj_description(child.oid, 'pg_class') = $2`,
      [table, mark],
    );
    // Not longer: all other queries of the table wait meanwhile.
    const drop = (name: string) =>
      transaction(async (within) => {
        await within("set local lock_timeout = '2s'");
        await within(`drop table if exists ${name}`);
      });
    const isExpired = ({ relname }: { readonly relname: string }) => endOf(relname) <= now - retentionMs;
    for (const { name } of created.filter(isExpired)) await drop(name).catch(report);
  }

  async function ensureDay({ query, transaction }: Postgres, day: number): Promise<void> {
    if (known.has(day)) return;
    const [date, next] = [dateOf(day), dateOf(day + 1)];
    const [parent] = await query<Parent>(
      `select quote_ident(nspname) as schema, to_regclass(quote_ident(nspname) || '.' || $2) is not null as "hasDay"
       from pg_class join pg_namespace on pg_namespace.oid = relnamespace where pg_class.oid = to_regclass($1) and relkind = 'p'`,
      [table, nameOf(table, date)],
    );
    if (parent === undefined) return;
    if (!parent.hasDay) {
      await transaction((within) => create(within, { schema: parent.schema, table, date, next })).catch((error: PostgresError) => {
        // Without the permission, an administrator creates partitions.
        if (error.code === 'postgres-permission-denied') report(error);
        else if (!alreadyCovered.includes(error.sqlState ?? '')) throw error;
      });
    }
    known.add(day);
  }

  return {
    async ensure(postgres, times) {
      if (performance.now() - maintainedAt > maintenanceMs) {
        known.clear();
        await maintain(postgres);
        // The table may be created later.
        if (known.size > 0) maintainedAt = performance.now();
      }
      for (const day of new Set(Array.from(times, (at) => Math.floor(at / dayMs)))) await ensureDay(postgres, day);
    },
    reset() {
      maintainedAt = -Infinity;
    },
  };
}

interface Parent {
  readonly schema: string;
  readonly hasDay: boolean;
}

interface NewPartition {
  readonly schema: string;
  readonly table: string;
  readonly date: string;
  readonly next: string;
}

/** Attaches a new table: `create table .. partition of` would wait for all queries of the parent, and block the later ones. */
async function create(query: Query, { schema, table, date, next }: NewPartition): Promise<void> {
  const name = `${schema}.${nameOf(table, date)}`;
  await query("set local lock_timeout = '5s'");
  await query("set local time zone 'UTC'");
  await query(`create table ${name} (like ${schema}.${table} including all)`);
  await query(`comment on table ${name} is '${mark}'`);
  await query(`alter table ${schema}.${table} attach partition ${name} for values from ('${date}') to ('${next}')`);
}

const nameOf = (table: string, date: string) => `${table}_${date.replaceAll('-', '_')}`;
/** The end of the day in the name. If the name was changed, the partition stays. */
const endOf = (name: string) => Date.parse(name.slice(-10).replaceAll('_', '-')) + dayMs;
const dateOf = (day: number) => new Date(day * dayMs).toISOString().slice(0, 10);
