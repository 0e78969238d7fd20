/** The stored changes of any log give the results of a full replay, whenever they are recorded and whatever happens to their files. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { availabilityIn } from '../../src/history/availability/availability.ts';
import { storedChangeDifferences } from '../../src/history/changes/change-differences.ts';
import type { Explanation } from '../../src/history/explanation.ts';
import type { Moment } from '../../src/history/moments/moment.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { errorSecondsIn, type RecordingNode, recordingNode } from '../support/recording-node.ts';
import { tries } from '../support/tries.ts';
import { names, type Scenario, scenario } from './projections-scenario.ts';

const share = fc.nat(999).map((number) => number / 1_000);
const actions = ['ask', 'record', 'checkpoint', 'restart', 'tear', 'damage', 'remove', 'upgrade'] as const;
type Action = (typeof actions)[number];
/** After which moment of the scenario, and at which file and byte. */
const plan = fc.array(fc.record({ action: fc.constantFrom(...actions), when: share, file: share, byte: share }), {
  minLength: 2,
  maxLength: 8,
});
type Plan = readonly { readonly action: Action; readonly when: number; readonly file: number; readonly byte: number }[];

const question = fc.record({
  ends: fc.tuple(share, share),
  byPosition: fc.tuple(fc.boolean(), fc.boolean()),
  offsetMs: fc.constantFrom(0, 1, 700, 40_000),
  service: fc.constantFrom(undefined, ...names),
  entriesMax: fc.constantFrom(1_000, 1_000, 3),
});

const pick = <T>(all: readonly T[], at: number): T => all[Math.floor(at * all.length)] as T;

function spoil({ folder }: RecordingNode, { action, file, byte }: Plan[number]): void {
  const name = pick(
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.changes')),
    file,
  );
  if (name === undefined) return;
  const bytes = readFileSync(join(folder, name));
  const at = Math.floor(byte * bytes.length);
  if (action === 'remove') rmSync(join(folder, name));
  else writeFileSync(join(folder, name), action === 'tear' ? bytes.subarray(0, at) : bytes.fill(0, at, Math.min(at + 40, bytes.length)));
}

async function run(node: RecordingNode, { moments }: Scenario, steps: Plan): Promise<void> {
  for (const moment of moments) {
    await node.append(moment.facts, moment.at);
    for (const step of steps.filter(({ when }) => pick(moments, when) === moment)) {
      if (step.action === 'checkpoint') await node.checkpoint();
      else if (step.action === 'ask') await node.stored().timeline({ at: 0 }, { at: moment.at + 5_000 }, { entriesMax: 1 });
      else await node.record();
      if (step.action === 'tear' || step.action === 'damage' || step.action === 'remove') spoil(node, step);
      if (step.action === 'upgrade') node.restart('next');
      else if (step.action === 'restart' || step.action === 'tear' || step.action === 'damage') node.restart();
    }
  }
}

test('timeline and availability equal those of a replay, also after torn, damaged and lost files and an upgrade', async () => {
  await fc.assert(
    fc.property(scenario, plan, fc.array(question, { minLength: 4, maxLength: 4 }), async (given, steps, questions) => {
      const node = recordingNode();
      try {
        await run(node, given, steps);
        for (const { ends, byPosition, offsetMs, ...filter } of questions) {
          const [from, to] = ends.toSorted().map((end, index): Moment => {
            const { position, at } = pick(given.events, end);
            return byPosition[index] ? { position } : { at: at + offsetMs };
          }) as [Moment, Moment];
          assert.deepEqual(await node.stored().timeline(from, to, filter), await node.replayed.timeline(from, to, filter));
        }
        await node.record();
        const { compared, differences } = await storedChangeDifferences(machine.files, node.folder, node.log);
        assert.deepEqual([compared > 0, differences], [true, []]);
        const range = { from: node.log.oldest.at, to: node.log.end.at + 1_000 };
        const whole = [{ at: 0 }, { at: range.to }, { entriesMax: 1_000, withServers: true }] as const;
        assert.deepEqual(await node.stored().timeline(...whole), await node.replayed.timeline(...whole));
        const records = [await node.stored().availability(range.from, range.to), await node.replayed.availability(range.from, range.to)];
        const [stored, replayed] = records.map((record) => availabilityIn([record], names, range, 10).services);
        for (const [index, { down_seconds: down, degraded_seconds: degraded }] of (stored ?? []).entries()) {
          // Changes within 250 ms are graded together, unless a block ends between them.
          const isNear = (seconds: number, expected = Number.NaN) => Math.abs(seconds - expected) <= 0.25 * (steps.length + 1);
          assert(isNear(down, replayed?.[index]?.down_seconds) && isNear(degraded, replayed?.[index]?.degraded_seconds));
        }
        for (const name of names) {
          const [ofBlocks, ofEvents] = records.map((record) => errorSecondsIn(record, name, range));
          assert(Math.abs(ofBlocks - ofEvents) <= 0.25 * (steps.length + 1), `errors of ${name}: ${ofBlocks} and ${ofEvents}`);
        }
      } finally {
        node.remove();
      }
    }),
    tries(16),
  );
});

/** Without what routine events change, such as the short TTL of the records after one failed check. */
function decisionOf(explanation: Explanation | undefined) {
  if (explanation === undefined) return undefined;
  const { families, records, ttl, at, not_running: notRunning } = explanation;
  const candidates = explanation.candidates.map(({ address, tier, answers, servers }) => {
    return { address, tier, answers, statuses: servers.map(({ port, health }) => [port, health.status]) };
  });
  return { families, records: records.map((record) => record.replace(/ \d+ IN /, ' IN ')), ttl, at, notRunning, candidates };
}

test('timeline, answers and statuses stay the same when their events are deleted', async () => {
  await fc.assert(
    fc.property(scenario, plan, question, async (given, steps, { ends, offsetMs }) => {
      const node = recordingNode();
      try {
        await run(node, given, steps);
        await node.append([], node.log.end.at + 60_000);
        const { position } = await node.checkpoint();
        const [from, to] = ends.toSorted().map((end) => ({ at: pick(given.events, end).at + offsetMs })) as [Moment, Moment];
        const ask = async (past: RecordingNode['replayed']) => {
          const { beyond_log: beyond, ...timeline } = await past.timeline(from, to, { entriesMax: 1_000, withServers: true });
          const explanations: unknown[] = [];
          for (const name of names) explanations.push(decisionOf(await past.explain(to, name)));
          return [{ timeline, explanations }, beyond];
        };
        const [before] = await ask(node.replayed);
        await node.deleteBefore(position);
        node.restart('next');
        const [after, beyond] = await ask(node.stored());
        assert.deepEqual(after, before);
        assert.deepEqual(beyond, { log_begins: new Date(node.log.oldest.at).toISOString() });
      } finally {
        node.remove();
      }
    }),
    tries(8),
  );
});
