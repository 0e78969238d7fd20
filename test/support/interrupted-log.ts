/** A log with a restart of its node. */
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { a, applied, checked, configured, oneDomain, started } from './given.ts';

/** The node does not run from 3,000 to 26,000. */
export async function interruptedLog() {
  const log = openMemoryLog({ node: 'test' });
  // A node applies its configuration before it records its start.
  const actor = { kind: 'system', name: 'overwatch' } as const;
  const first = configured(oneDomain([a])).map((event) => ({ ...event, actor }));
  await log.append(first, 1_000, { sync: true });
  await log.append([started()], 2_000, { sync: true });
  await log.append([checked(a, 'ok')], 3_000, { sync: true });
  await log.append([{ ...applied(oneDomain([a])), actor }], 26_000, { sync: true });
  await log.append([started()], 26_000, { sync: true });
  await log.append([checked(a, 'ok')], 29_000, { sync: true });
  return log;
}
