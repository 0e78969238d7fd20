/** Reads what the nodes of a datacenter exported to PostgreSQL. Each statement on results uses the primary key, once for each monitor. */
import { formatTime } from '../../base/format-time.ts';
import type { ExportedResult, ResultSource } from '../../history/uptime/others-history.ts';
import type { Query } from '../../platform/postgres/postgres.ts';
import { resultsTable } from './postgres-heartbeats.ts';

/** The driver returns 64-bit integers as text. */
const inMs = (column: string) => `round(extract(epoch from ${column}) * 1000)::float8`;

const fields = `monitor, ${inMs('scheduled_at')} as "scheduledAt", ${inMs('started_at')} as "startedAt", token::float8, ok, error, status,
  address, dns_us::float8 as "dnsUs", connect_us::float8 as "connectUs", tls_us::float8 as "tlsUs", first_byte_us::float8 as "firstByteUs",
  transfer_us::float8 as "transferUs", total_us::float8 as "totalUs", ${inMs('certificate_expires_at')} as "certificateExpiresAt"`;

const ofMonitor = `select * from ${resultsTable} where datacenter = $1 and monitor = id and scheduled_at >= $3 and scheduled_at < $4`;

/** The inner limit keeps the planner from a join that scans whole partitions. */
const newResults = `
  select ${fields} from unnest($2::text[], $5::bigint[]) as wanted (id, first_ms),
    lateral (${ofMonitor} and scheduled_at >= timestamptz 'epoch' + first_ms * interval '1 millisecond' order by scheduled_at limit $6) as result
  order by scheduled_at limit $6`;

const eachMonitor = (rest: string) => `unnest($2::text[]) as id, lateral (${ofMonitor} ${rest}) as result`;

export const termsOfLease = `
  select holder, token::float8, ${inMs('began_at')} as "beganAt" from opengslb_lease_terms where lease = $1 order by began_at`;

const positions = `select node, ${inMs('max(at)')} as at from opengslb_exports where exporter = 'heartbeats' group by node`;

export function exportedResults(query: Query, datacenter: string): ResultSource {
  return {
    async exported() {
      const byNode = new Map((await query<{ node: string; at: number }>(positions)).map(({ node, at }) => [node, at]));
      // A holder is the name of a node with a suffix.
      return (holder) => byNode.get(holder.replace(/ \([0-9a-f]{8}\)$/, '')) ?? 0;
    },
    read: (ids, from, to, limit) =>
      query<ExportedResult>(newResults, [datacenter, ids, formatTime(Math.min(...from)), formatTime(to), from, limit]),
    outermost(ids, [from, to], end) {
      const statement = `select ${fields} from ${eachMonitor(`order by scheduled_at ${end === 'first' ? 'asc' : 'desc'} limit 1`)}`;
      return query<ExportedResult>(statement, [datacenter, ids, formatTime(from), formatTime(to)]);
    },
    async count(ids, [from, to], limit) {
      const statement = `select count(*)::int as rows from (select from ${eachMonitor('limit $5')} limit $5) as found`;
      return (await query<{ rows: number }>(statement, [datacenter, ids, formatTime(from), formatTime(to), limit]))[0]!.rows;
    },
  };
}
