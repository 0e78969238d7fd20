/**
 * Exports results while the packets of the database are dropped, three times. Prints what the database contains, and what it should contain.
 * `outages.test.ts` starts it in a network of its own. Requires root.
 */
import { execFileSync } from 'node:child_process';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import { allOnce, createDatabase, produceResults, readDelivered, startExport } from '../../support/exported-log.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { until } from '../../support/until.ts';

const nft = (text: string) => execFileSync('nft', ['-f', '-'], { input: `${text}\n` });
const ending: (() => unknown)[] = [];
const context = { after: (end: () => unknown) => void ending.push(end) };

execFileSync('ip', ['link', 'set', 'lo', 'up']);
const server = await startPostgres();
const { postgres } = server;
await createDatabase(postgres, 1);
const log = openMemoryLog({ node: 'va-1' });
const production = produceResults(log, Math.floor(Date.now() / 86_400_000) * 86_400_000);
const exporting = startExport(context, { url: server.url, log, timeoutMs: 1_000 });
let cuts = 0;
for (const side of ['dport', 'sport', 'dport']) {
  const before = exporting.statistics().delivered;
  await until('results arrive', () => exporting.statistics().delivered > before);
  // Requests, or answers only: then the database commits what the exporter does not learn.
  nft(`table inet cut {\nchain input {\ntype filter hook input priority 0;\ntcp ${side} ${server.port} drop\n}\n}`);
  await until('the outage is noticed', () => exporting.statistics().error);
  nft('delete table inet cut');
  cuts += 1;
}
const results = await production.stop();
await exporting.finished();
const delivered = await readDelivered(postgres);
process.stdout.write(JSON.stringify({ delivered, expected: allOnce(results, log), cuts }));
for (const end of ending.reverse()) await end();
await server.remove();
process.exit(0);
