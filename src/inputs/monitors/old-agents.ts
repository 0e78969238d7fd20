/**
 * Finds agents of UptimeOAgent that still run in the same datacenter. They do not know the lease, so both would run the monitors. An active one
 * holds the advisory lock with the id of its row in `agents`.
 */
import type { Logger } from '../../platform/logger.ts';
import type { Query } from '../../platform/postgres/postgres.ts';

interface OldAgent {
  readonly agent: number;
  /** Null: a socket of the database's host, or the user may not see it. */
  readonly address: string | null;
}

/** A lock with one 64-bit key has the subid 1, and the key in classid and objid. */
const lockHolders = `
  select g.id as agent, host(a.client_addr) as address
  from pg_locks l join agents g on l.classid = 0 and l.objid = g.id::oid left join pg_stat_activity a on a.pid = l.pid
  where l.locktype = 'advisory' and l.objsubid = 1 and l.granted and g.datacenter_id = $1
    and l.database = (select oid from pg_database where datname = current_database())
  order by g.id limit 10`;

/** Returns a function that looks for them, and logs each change. Never rejects. */
export function watchOldAgents(query: Query, datacenter: number, logger: Pick<Logger, 'info' | 'warn'>): () => Promise<void> {
  let before = '[]';
  return async () => {
    // Without the table or the permission to read it, nothing can be found. Other errors appear when the monitors are loaded.
    const agents = await query<OldAgent>(lockHolders, [datacenter]).catch((): OldAgent[] => []);
    const now = JSON.stringify(agents);
    if (now === before) return;
    before = now;
    const remedy = 'stop it: both run the monitors';
    for (const agent of agents) logger.warn({ ...agent, remedy }, 'an agent of UptimeOAgent is running');
    if (agents.length === 0) logger.info('no agent of UptimeOAgent is running any more');
  };
}
