/**
 * A node that shares a lease with others, as a process that a test can stop: `contender.ts KIND URL NAME TTL_MS CLOCK_OFFSET_MS`. Writes a
 * line of JSON whenever it looks at its status, and releases the lease on SIGTERM.
 */
import { startLeaseKeeper } from '../../../src/cluster/leases/lease-keeper.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { openers } from '../../contract/leases/store-servers.ts';
import type { Observation } from './contenders.ts';

const [kind, url = '', holder = '', ttlMs, offsetMs] = process.argv.slice(2);
const clock = systemClock({ ...machine.time, wall: () => Date.now() + Number(offsetMs) });
const store = openers[kind as keyof typeof openers](url, clock, 500);
const write = (observation: Partial<Observation>) =>
  process.stdout.write(`${JSON.stringify({ at: Date.now(), holder, ...observation })}\n`);

const keeper = await startLeaseKeeper({
  store,
  lease: 'va',
  holder,
  ttlMs: Number(ttlMs),
  clock,
  random: Math.random,
  logger: { info: () => {}, warn: () => {} },
  onGained: ({ token }) => write({ event: 'gained', token }),
  onLost: ({ token }, reason) => write({ event: 'lost', token, reason }),
});

const timer = setInterval(() => {
  // If the process is stopped in this line, the status is from a later time than `at`.
  const at = Date.now();
  const status = keeper.status();
  write({ at, state: status.state, ...('term' in status ? { token: status.term.token } : {}) });
}, 20);

process.once('SIGTERM', async () => {
  clearInterval(timer);
  await keeper.stop();
  await store.close();
  process.exit();
});
