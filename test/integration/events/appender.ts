/** A process that appends to a log and prints acknowledged positions, until it is killed or its log fails. */
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { LogError } from '../../../src/engine/log/log.ts';
import { until } from '../../support/until.ts';

const [directory = '', mode = ''] = process.argv.slice(2);
const log = await openLevelLog({ directory, node: 'ow-1' });
const say = (text: unknown) => process.stdout.write(`${text}\n`);
const sayWhy = (error: unknown) => say(error instanceof LogError ? error.code : error);

/** Every third batch is a command, which is acknowledged when it is synced. The others are observations. */
async function appendForEver(): Promise<never> {
  for (let index = 1; ; index++) {
    const isCommand = index % 3 === 0;
    const { last } = await log.append([{ type: 'node.stopped', data: { reason: `fact ${index}` } }], log.end.at + 1, { sync: isCommand });
    if (isCommand) say(last);
  }
}

/** Three events that must be on stable storage, and others between them. */
async function appendAndSync(): Promise<void> {
  const append = (sync: boolean) => log.append([{ type: 'node.stopped', data: { reason: 'x' } }], 1, { sync });
  for (const sync of [false, true, true, false, false]) await append(sync);
  await log.sync();
  await log.sync();
  say('done');
  await log.close();
}

/** Stores a new start of the log, and exits before all older events are deleted. */
async function dropAndDie(): Promise<void> {
  void log.deleteBefore(log.end.position);
  await until(() => log.oldest.position !== 1, { pause: 0 });
  process.kill(process.pid, 'SIGKILL');
}

say('open');
if (mode === 'hold') setInterval(() => undefined, 60_000);
else if (mode === 'drop') await dropAndDie();
else if (mode === 'count') await appendAndSync();
else {
  await appendForEver().catch(sayWhy);
  await log.append([{ type: 'node.stopped', data: { reason: 'once more' } }], log.end.at, { sync: false }).catch(sayWhy);
  await log.sync().catch(sayWhy);
  await log.close();
}
