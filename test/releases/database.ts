/** Dumps, restores and describes the PostgreSQL database of a site. */
import { execFile, execFileSync } from 'node:child_process';
import { promisify } from 'node:util';
import type { PostgresServer } from '../support/postgres-server.ts';

/** Plain SQL, without the lines that only some versions of the tools accept. */
export function dumpOf({ url }: PostgresServer): string {
  const dump = execFileSync('pg_dump', ['--no-owner', '--no-privileges', url], { encoding: 'utf8', maxBuffer: 2 ** 28 });
  return dump.replace(/^(\\(un)?restrict |SET ).*\n/gm, '');
}

export async function restore({ url }: PostgresServer, file: string): Promise<void> {
  await promisify(execFile)('psql', ['--quiet', '--no-psqlrc', '--set=ON_ERROR_STOP=1', '--file', file, url]);
}

/** Columns and constraints of all tables except partitions, one a line. */
export async function tableLines({ postgres }: PostgresServer): Promise<readonly string[]> {
  const rows = await postgres.query<{ line: string }>(`
    with tables as (
      select oid, relname from pg_class where relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition
    )
    select relname || '.' || attname || ': ' || format_type(atttypid, atttypmod) || case when attnotnull then ' not null' else '' end as line
      from tables join pg_attribute on attrelid = tables.oid where attnum > 0 and not attisdropped
    union select relname || ' ' || pg_get_constraintdef(pg_constraint.oid)
      from tables join pg_constraint on conrelid = tables.oid where contype in ('p', 'u')`);
  return rows.map(({ line }) => line).sort();
}
