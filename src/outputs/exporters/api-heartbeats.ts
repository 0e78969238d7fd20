/**
 * The table `api_heartbeats`. It belongs to UptimeOAgent and its users, who may have added constraints, triggers and columns. Its rows are
 * written in the transaction of `opengslb_results`, which never fails because of a row that this table rejects:
 *
 *     error                                              effect
 *     of the connection, a lock, the disk or a timeout   the delivery fails and is repeated: nothing is lost
 *     no partition, first time                           the same, and the partition is created before
 *     no partition, although it was tried to create it   the row is skipped
 *     any other, such as a violated constraint           the row is skipped
 */
import type { Logger } from '../../platform/logger.ts';
import type { Postgres, Query } from '../../platform/postgres/postgres.ts';
import { PostgresError } from '../../platform/postgres/postgres-error.ts';
import type { Partitions } from './partitions.ts';

export const heartbeatsTable = 'api_heartbeats';

/** Results as rows. `json`: an SQL expression. */
export const resultRows = (json: string) => `json_to_recordset(${json}) as result (
  monitor text, scheduled_at timestamptz, started_at timestamptz, token bigint, ok boolean, error text, status smallint, address text,
  dns_us bigint, connect_us bigint, tls_us bigint, first_byte_us bigint, transfer_us bigint, total_us bigint,
  certificate_expires_at timestamptz, bytes bigint, content_type text, server text, cache text, headers jsonb, body jsonb,
  error_type text)`;

/** The largest value of the columns. Null stays null, which `least` would ignore. */
const max = 2_147_483_647;
const limited = (value: string) => `(case when ${value} > ${max} then ${max} else ${value} end)::int`;
const ms = (column: string) => limited(`round(${column} / 1000.0)`);

/** Codes of errors that end by themselves, or concern the whole database. */
const transient = '^(08|25|40|53|55P03|57|58)';

/**
 * Sets `stored` to the monitors of the new rows. Results of monitors without a row in `api_monitors` are omitted. As in UptimeOAgent, the
 * first byte counts from the start of the check.
 */
const insert = `
  with heartbeat as (
    insert into ${heartbeatsTable} (monitor_id, agent_id, executed_at, success, response_time_ms, response_size_bytes, response_status_code,
      response_content_type, response_server, response_cache_status, dns_lookup_ms, tcp_connect_ms, tls_handshake_ms,
      time_to_first_byte_ms, warning_threshold_ms, critical_threshold_ms, error_type, error_message, raw_response_headers,
      raw_response_body)
    select m.id, (select min(id) from agents where datacenter_id::text = current_setting('opengslb.datacenter')),
      started_at at time zone 'UTC', error_type is null, ${ms('total_us')},
      ${limited('bytes')}, status, left(content_type, 50), left(server, 50), left(cache, 50), ${ms('dns_us')},
      ${ms('connect_us')}, ${ms('tls_us')}, case when bytes is not null then ${ms('(total_us - transfer_us)')} end,
      s.thresholds_warning, s.thresholds_critical, error_type, case when error_type is not null then error end,
      result.headers, result.body
    from ${resultRows('export.part')} join api_monitors m on m.id = result.monitor::int left join schedules s on s.id = m.schedule_id
    returning monitor_id
  )
  select coalesce(jsonb_agg(jsonb_build_object('id', monitor_id, 'name', name)), '[]')
  into export.stored from heartbeat join api_monitors on api_monitors.id = monitor_id;`;

/**
 * Inserts all rows at once or, if that fails, each by itself. The server does this, because an error that it reports ends the transaction.
 * Such a block has no parameters and no result, so both are settings of the transaction.
 */
const storeHeartbeats = `do $block$
  #variable_conflict use_column
  <<export>>
  declare
    part json := current_setting('opengslb.results');
    stored jsonb;
    monitors jsonb := '[]';
    rejected int := 0;
    causes jsonb := '{}';
    violated text;
    relation text;
    result json;
  begin
    -- Otherwise deferred constraints would fail with the commit.
    set constraints all immediate;
    begin
      ${insert}
      monitors := stored;
    exception when others then
      if sqlstate ~ '${transient}' then raise; end if;
      for result in select value from json_array_elements(export.part) loop
        begin
          part := json_build_array(result);
          ${insert}
          monitors := monitors || stored;
        exception when others then
          if sqlstate ~ '${transient}' then raise; end if;
          get stacked diagnostics violated = constraint_name, relation = table_name;
          rejected := rejected + 1;
          -- A missing partition has the code of a violated constraint, but no constraint.
          causes := jsonb_build_object(
            case when sqlstate = '23514' and violated = '' and relation <> '' then 'partition' else sqlstate || ' ' || violated end,
            jsonb_build_object('monitor', result->>'monitor', 'reason', sqlerrm)) || causes;
        end;
      end loop;
    end;
    perform set_config('opengslb.outcome',
      jsonb_build_object('monitors', monitors, 'rejected', rejected, 'causes', causes)::text, true);
  end $block$`;

interface Outcome {
  /** Of each new row. */
  readonly monitors: readonly { readonly id: number; readonly name: string | null }[];
  /** Number of results. */
  readonly rejected: number;
  /** The first rejected result of each cause. */
  readonly causes: Readonly<Record<string, { readonly monitor: string; readonly reason: string }>>;
}

export interface ApiHeartbeats {
  /** Creates missing partitions. */
  prepare(postgres: Postgres, times: readonly number[]): Promise<void>;
  /** `results`: JSON. Returns the number of rejected results. */
  insert(query: Query, results: string): Promise<{ readonly rejected: number; readonly onCommitted: () => void }>;
  /** Called after a failure. */
  reset(): void;
}

export interface ApiHeartbeatsOptions {
  readonly datacenter: string;
  readonly partitions: Partitions;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

export function createApiHeartbeats({ datacenter, partitions, logger }: ApiHeartbeatsOptions): ApiHeartbeats {
  /** A table that is missing may be created later, so each delivery looks for it. */
  let exists = false;
  /** Whether it was tried to create a partition that is missing now. */
  let isEnsured = true;
  /** Causes that were logged. */
  const logged = new Set<string>();

  function warnOnce(cause: string, details: object, message: string): void {
    if (logged.has(cause)) return;
    // Enough for all codes of the server, and constraints that change.
    if (logged.size === 1_000) logged.clear();
    logged.add(cause);
    logger.warn(details, message);
  }

  return {
    async prepare(postgres, times) {
      exists ||= await find(postgres);
      if (!exists) return;
      await partitions.ensure(postgres, times).catch((error: PostgresError) => {
        if (error.sqlState === undefined || new RegExp(transient).test(error.sqlState)) throw error;
        warnOnce(`partitions ${error.sqlState}`, { reason: error.message, remedy: error.remedy }, 'cannot create or delete partitions');
      });
    },
    async insert(query, results) {
      if (!exists || results === '[]') return { rejected: 0, onCommitted() {} };
      await query("select set_config('opengslb.results', $1, true), set_config('opengslb.datacenter', $2, true)", [results, datacenter]);
      await query(storeHeartbeats);
      const [row] = await query<{ outcome: Outcome }>("select current_setting('opengslb.outcome')::json as outcome");
      const { monitors, rejected, causes } = row!.outcome;
      if (causes.partition !== undefined && !isEnsured) {
        throw new PostgresError('postgres-statement-failed', causes.partition.reason, 'the partition is created with the next attempt');
      }
      return {
        rejected,
        onCommitted() {
          isEnsured = causes.partition !== undefined;
          // Undefined table: it was dropped.
          exists = !Object.keys(causes).some((cause) => cause.startsWith('42P01'));
          for (const { id, name } of monitors) logger.info(`Heartbeat inserted for monitor ${id} (${name})`);
          for (const [cause, details] of Object.entries(causes)) warnOnce(cause, details, `${heartbeatsTable} rejects results`);
        },
      };
    },
    reset() {
      exists = false;
      isEnsured = true;
      partitions.reset();
    },
  };
}

async function find({ query }: Postgres): Promise<boolean> {
  const [row] = await query<{ exists: boolean }>(
    `select to_regclass('${heartbeatsTable}') is not null and to_regclass('api_monitors') is not null as exists`,
  );
  return row?.exists === true;
}
