/**
 * Delivers events to PostgreSQL. The checkpoint is a row that changes in the same transaction as the other tables, so after a failed
 * connection, a crash or a failover it always matches them. A delivery changes the checkpoint only from the expected position: a
 * transaction of a broken connection that the server completes late cannot repeat it or set it back.
 */

import { formatTime } from '../../base/format-time.ts';
import type { Event } from '../../events/event.ts';
import type { Network } from '../../platform/host/network.ts';
import { openPostgres, type Postgres, type Query, withTables } from '../../platform/postgres/postgres.ts';
import { PostgresError } from '../../platform/postgres/postgres-error.ts';
import type { Checkpoint, Delivery, ExportedEvent, ExportTarget, Receipt } from './export-target.ts';
import type { LogId } from './log-id.ts';

const checkpointsTable = `
  create table if not exists opengslb_exports (
    exporter text not null,
    log uuid not null,
    node text not null,
    position bigint not null,
    at timestamptz not null,
    updated_at timestamptz not null,
    primary key (exporter, log)
  )`;

const gapsTable = `
  create table if not exists opengslb_export_gaps (
    exporter text not null,
    log uuid not null,
    node text not null,
    first_position bigint not null,
    last_position bigint not null,
    since timestamptz not null,
    until timestamptz not null,
    primary key (exporter, log, first_position)
  )`;

/** The tables of one kind of export. */
export interface PostgresTable {
  readonly name: string;
  readonly failureMessage: string;
  /** Statements that create missing tables. */
  readonly tables: readonly string[];
  encode(event: Event): string | undefined;
  /** Called before the transaction of each delivery, for example to create partitions. */
  prepare(postgres: Postgres, items: readonly ExportedEvent[]): Promise<void>;
  /** Called after a failure: what is known about the database may have changed. */
  reset(): void;
  insert(query: Query, items: readonly ExportedEvent[], log: string): Promise<Receipt & { readonly onCommitted?: () => void }>;
}

export interface PostgresTargetOptions {
  readonly url: string;
  readonly logId: LogId;
  /** Name of the node. */
  readonly node: string;
  readonly table: PostgresTable;
  /** For each statement. Default 30 s. */
  readonly timeoutMs?: number;
}

/**
 * Data exceptions, violated constraints, exceeded limits, and errors that a trigger raises. A missing partition has the code of a violated
 * check, 23514, and is no fault of the event.
 */
const contentErrors = /^(22|23(?!514)|54|P0001)/;

/** Throws a `PostgresError` if the URL is not valid. */
export function openPostgresTarget(network: Network, { url, logId, node, table, timeoutMs = 30_000 }: PostgresTargetOptions): ExportTarget {
  const postgres = openPostgres(network, { url, timeoutMs, connectionsMax: 1 });
  const { name, failureMessage, encode } = table;
  const creating = <T>(work: () => Promise<T>) => withTables(postgres.query, [checkpointsTable, gapsTable, ...table.tables], work);
  /** The log whose checkpoint was read last. */
  let checkpointOf = '';
  /** Others have no cause in the events. */
  let insertError: unknown;

  /** Resolves when no other transaction can change the checkpoint before this one ends. */
  async function moveCheckpoint(query: Query, { after, upTo }: Delivery): Promise<void> {
    // If the connection breaks silently, the server would keep the transaction and its locks for hours.
    const limited = `set_config('idle_in_transaction_session_timeout', '${2 * timeoutMs}', true) is not null`;
    const values = [name, logId.get(), upTo.position, formatTime(upTo.at)];
    const moved =
      after === undefined
        ? await query(
            `insert into opengslb_exports (exporter, log, position, at, node, updated_at)
             select $1, $2, $3, $4, $5, clock_timestamp() where ${limited} on conflict do nothing returning position`,
            [...values, node],
          )
        : await query(
            `update opengslb_exports set position = $3, at = $4, updated_at = clock_timestamp()
             where ${limited} and exporter = $1 and log = $2 and position = $5 returning position`,
            [...values, after.position],
          );
    if (moved.length > 0) return;
    const remedy = 'the export continues after the stored checkpoint; if this repeats, another node uses a copy of this log';
    throw new PostgresError('postgres-statement-failed', 'the checkpoint of the export was changed by another transaction', remedy);
  }

  async function deliver(delivery: Delivery): Promise<Receipt> {
    const { items, gap } = delivery;
    if (items.length > 0) await table.prepare(postgres, items);
    const { onCommitted, ...receipt } = await postgres.transaction(async (query) => {
      await moveCheckpoint(query, delivery);
      if (gap !== undefined) {
        await query('insert into opengslb_export_gaps values ($1, $2, $3, $4, $5, $6, $7) on conflict do nothing', [
          name,
          logId.get(),
          node,
          gap.from,
          gap.to,
          formatTime(gap.since),
          formatTime(gap.until),
        ]);
      }
      if (items.length === 0) return { delivered: 0, rejected: 0, duplicates: 0, onCommitted: undefined };
      return await table.insert(query, items, logId.get()).catch((error) => {
        insertError = error;
        throw error;
      });
    });
    onCommitted?.();
    return receipt;
  }

  return {
    name,
    failureMessage,
    encode,
    async readCheckpoint(): Promise<Checkpoint | undefined> {
      const log = logId.get();
      checkpointOf = log;
      const [row] = await creating(() =>
        postgres.query<{ position: string; at: Date }>('select position, at from opengslb_exports where exporter = $1 and log = $2', [
          name,
          log,
        ]),
      );
      return row && { position: Number(row.position), at: row.at.getTime() };
    },
    async restart() {
      logId.replace(checkpointOf);
    },
    async deliver(delivery) {
      try {
        return await creating(() => deliver(delivery));
      } catch (error) {
        table.reset();
        throw error;
      }
    },
    isCausedByContent: (error) => error === insertError && error instanceof PostgresError && contentErrors.test(error.sqlState ?? ''),
    close: postgres.close,
  };
}
