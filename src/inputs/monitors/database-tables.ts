/**
 * The tables of a UptimeOAgent database: the query for the monitors of a datacenter, and the statements that create the tables. Existing
 * tables are never changed.
 */

import { monitorsMax } from '../../events/settings/monitor.ts';
import type { Postgres, Query } from '../../platform/postgres/postgres.ts';
import { PostgresError } from '../../platform/postgres/postgres-error.ts';
import type { MonitorRow } from './database-rows.ts';

/** Notified by triggers when monitors change. */
export const monitorChannel = 'opengslb_monitors';

const columns = `m.id, m.name, m.method, m.type, m.url, m.headers, m.body,
  s.interval, s.include_response_body, s.thresholds_warning, s.thresholds_critical`;

/** Newer databases assign monitors to agents, older ones to datacenters. */
const assignments = {
  datacenter_monitors: 'select monitor_id from datacenter_monitors where datacenter_id = $1',
  agent_monitors: `select a.monitor_id from agent_monitors a join agents g on g.id = a.agent_id where g.datacenter_id = $1 and a.active`,
} as const;

/** Rejects with an error that has a remedy if the tables or the datacenter do not exist. */
export async function readMonitorRows(query: Query, datacenter: number): Promise<readonly MonitorRow[]> {
  const existing = await existingTables(query, ['datacenters', 'datacenter_monitors', 'agent_monitors']);
  const assigned = (Object.keys(assignments) as (keyof typeof assignments)[]).find((table) => existing.has(table));
  if (!existing.has('datacenters') || assigned === undefined) {
    throw problem('the database has no tables for monitors', 'create them with "opengslb monitor migrate"');
  }
  const known = await query<object>('select id from datacenters where id = $1', [datacenter]);
  if (known.length === 0) throw new UnknownDatacenterError(datacenter);
  const rows = await query<MonitorRow>(
    `select ${columns} from api_monitors m left join schedules s on s.id = m.schedule_id
     where m.id in (${assignments[assigned]}) order by m.id limit ${monitorsMax + 1}`,
    [datacenter],
  );
  if (rows.length > monitorsMax)
    throw problem(`datacenter ${datacenter} has more than ${monitorsMax} monitors`, 'assign fewer monitors to it');
  return rows;
}

export class UnknownDatacenterError extends PostgresError {
  constructor(datacenter: number) {
    const remedy = 'add it, or set DATACENTER_ID or monitor.datacenter to the id of another one';
    super('postgres-statement-failed', `there is no datacenter ${datacenter} in the table datacenters`, remedy);
  }
}

function problem(message: string, remedy: string): PostgresError {
  return new PostgresError('postgres-statement-failed', message, remedy);
}

async function existingTables(query: Query, tables: readonly string[]): Promise<ReadonlySet<string>> {
  const rows = await query<{ name: string }>('select name from unnest($1::text[]) as name where to_regclass(name) is not null', [tables]);
  return new Set(rows.map(({ name }) => name));
}

/** In the order of their references. */
const tables: Readonly<Record<string, string>> = {
  regions: 'id serial primary key, name varchar(50), region_code varchar(20), group_name varchar(20)',
  datacenters: 'id serial primary key, code varchar(10), name varchar(50), region_id int references regions (id)',
  agents: 'id serial primary key, name varchar(50), datacenter_id int references datacenters (id)',
  schedules: `id serial primary key, name varchar(50), interval int, include_response_body boolean default false,
    thresholds_warning int, thresholds_critical int`,
  api_monitors: `id serial primary key, name varchar(100), method varchar(10), type varchar(10), url text,
    schedule_id int references schedules (id), headers jsonb, body jsonb`,
  datacenter_monitors: `datacenter_id int references datacenters (id), monitor_id int references api_monitors (id),
    primary key (datacenter_id, monitor_id)`,
  api_heartbeats: `id bigserial, monitor_id int references api_monitors (id), agent_id int references agents (id),
    executed_at timestamp not null, success boolean, response_time_ms int, response_size_bytes int, response_status_code int,
    response_content_type varchar(50), response_server varchar(50), response_cache_status varchar(50), dns_lookup_ms int,
    tcp_connect_ms int, tls_handshake_ms int, time_to_first_byte_ms int, warning_threshold_ms int, critical_threshold_ms int,
    error_type varchar(50), error_message text, raw_request_headers jsonb, raw_response_headers jsonb, raw_response_body jsonb,
    primary key (id, executed_at)`,
};

/** Tables whose changes concern the list of monitors. */
const watched = ['schedules', 'api_monitors', 'datacenter_monitors', 'agent_monitors'];

const notify = `create or replace function opengslb_notify_monitors() returns trigger language plpgsql as
  $$ begin perform pg_notify('${monitorChannel}', ''); return null; end $$`;

export interface Migration {
  /** Tables that were created. */
  readonly created: readonly string[];
  /** Tables that have a trigger now, so that nodes load changes at once. */
  readonly notifying: readonly string[];
}

/**
 * Creates missing tables, all or none. Triggers are added to new tables; `withTriggers`: also to existing ones. A repetition changes
 * nothing.
 */
export function migrateTables(postgres: Pick<Postgres, 'transaction'>, withTriggers: boolean): Promise<Migration> {
  return postgres.transaction(async (query) => {
    // Two migrations at the same time would both find no tables.
    await query("select pg_advisory_xact_lock(hashtext('opengslb migrate'))");
    const before = await existingTables(query, [...Object.keys(tables), ...watched]);
    // A database that assigns monitors to agents needs no other assignment.
    const missing = Object.keys(tables).filter(
      (table) => !before.has(table) && !(table === 'datacenter_monitors' && before.has('agent_monitors')),
    );
    for (const table of missing) {
      await query(`create table ${table} (${tables[table]})${table === 'api_heartbeats' ? ' partition by range (executed_at)' : ''}`);
    }
    if (missing.includes('api_heartbeats')) await query('create index on api_heartbeats (monitor_id, executed_at)');
    const notifying = watched.filter((table) => missing.includes(table) || (withTriggers && before.has(table)));
    if (notifying.length > 0) await query(notify);
    for (const table of notifying) {
      await query(`drop trigger if exists ${monitorChannel} on ${table}`);
      await query(`create trigger ${monitorChannel} after insert or update or delete or truncate on ${table}
        for each statement execute function opengslb_notify_monitors()`);
    }
    return { created: missing, notifying };
  });
}
