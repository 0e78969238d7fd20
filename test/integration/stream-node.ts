/**
 * A node in its own process, so that its memory can be measured from outside: `DIRECTORY EVENTS_PER_SECOND`. It continues the log in the
 * directory, records check results at this rate, and serves the event stream on the port that it prints. It ends with its parent.
 */
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, b, checked, oneDomain, unchecked } from '../support/given.ts';
import { runStream } from '../support/running-stream.ts';

const [directory = '', rate = ''] = process.argv.slice(2);
const log = await openLevelLog({ directory, node: 'test' });
const clock = systemClock(machine.time, { notBefore: log.end.at });
const { engine, port } = await runStream({ after: () => {} }, { clock, configuration: oneDomain([a, b], {}, unchecked), log });
const result = checked(b, 'failed', { error: 'x'.repeat(200) });
const began = performance.now();
let recorded = 0;
setInterval(() => {
  const due = ((performance.now() - began) * Number(rate)) / 1_000;
  for (; recorded < due; recorded += 1) engine.observe(result);
}, 10);
process.on('disconnect', () => process.exit());
process.send?.(port);
