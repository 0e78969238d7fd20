/** A checkpoint with parts, for each reader of a log. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createPastReader } from '../../../../src/api/stream/past-changes.ts';
import { runSteps } from '../../../../src/base/steps.ts';
import { takeCheckpoint } from '../../../../src/commands/checkpoint.ts';
import { eventLines } from '../../../../src/engine/log/event-lines.ts';
import { exportLines } from '../../../../src/engine/log/export.ts';
import { verifiedBatches } from '../../../../src/engine/log/import.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { replay } from '../../../../src/engine/replay.ts';
import { stateAt } from '../../../../src/history/past-state.ts';
import { bundleText } from '../../../../src/history/write-bundle.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { allServers } from '../../../../src/projections/servers/registry.ts';
import { initialState } from '../../../../src/projections/state.ts';
import { a, b, c, checked, configured, oneDomain, overridden } from '../../../support/given.ts';

const small = { wholeBytesMax: 0, observedBytesMax: 0, partBytesMax: 300 };

/** A log whose checkpoint lacks its last `missing` parts, and the state of the node that wrote it. */
async function written(missing = 0) {
  const [log, state] = [openMemoryLog({ node: 'test' }), initialState()];
  const append = async (...events) => {
    for (const event of (await log.append(events, 10, { sync: true })).events) evolve(state, event);
  };
  await append(...configured(oneDomain([a, b, c])), ...[a, b, c].map((address) => checked(address, 'ok')));
  const position = state.position + 1;
  const events = runSteps(takeCheckpoint(state, small));
  for (const event of events.slice(0, events.length - missing)) await append(event);
  await append(overridden(c, 'down'));
  return { log, state, position };
}

async function compacted() {
  const all = await written();
  await all.log.deleteBefore(all.position);
  return all;
}

async function collect<T>(all: AsyncIterable<T>): Promise<T[]> {
  const found = [];
  for await (const each of all) found.push(each);
  return found;
}

const exported = async (log, options = {}) => (await collect(exportLines(machine.randomness, log, options))).flat();
const fileOf = (lines) =>
  eventLines(
    async function* () {
      yield Buffer.from(lines.join('\n'));
    },
    { name: 'file', skipBad: false },
  );

it('gives the state of the node from a log that begins with it, also at its own position', async () => {
  const { log, state, position } = await compacted();
  assert.deepEqual(state.checkpoint, { position, at: 10 });
  assert.equal((await replay(log)).digest, digest(state));
  assert.equal(allServers((await stateAt(log, { position })).registry).length, 3);
});

it('ignores a checkpoint without its last part, or without any', async () => {
  const { data } = runSteps(takeCheckpoint((await written()).state, small))[0];
  for (const missing of [1, data.parts]) {
    const { log, state } = await written(missing);
    assert.deepEqual([state.checkpoint, allServers(state.registry).length], [undefined, 3]);
    const report = await replay(log);
    assert.deepEqual([report.digest, report.events], [digest(state), state.position]);
  }
});

it('exports, verifies and replays it', async () => {
  const { log, state } = await compacted();
  const lines = await exported(log);
  assert.deepEqual((await collect(verifiedBatches([lines], 'file'))).at(-1).end, log.end);
  assert.equal((await replay(fileOf(lines))).digest, digest(state));
});

it('redacts the elements of parts like those of the checkpoint', async () => {
  const lines = await exported((await compacted()).log, { redact: true });
  assert.doesNotMatch(lines.join(), /192\.0\.2\.|example/);
  const { registry, health } = await stateAt(fileOf(lines), { position: Number.MAX_SAFE_INTEGER });
  assert.equal(allServers(registry).length, 3);
  assert.deepEqual([...health.keys()], [...registry.keys()]);
});

it('writes a bundle with all parts, also if it ends before them', async () => {
  const { log, position } = await compacted();
  for (const redact of [false, true]) {
    const file = fileOf([(await collect(bundleText(machine.randomness, log, { redact, version: '1', to: { position } }))).join('')]);
    const report = await replay(file);
    assert.deepEqual([report.digest, report.services.length], [file.bundle.end.digest, 1]);
  }
});

it('derives the changes of a stream from all parts', async () => {
  const { log } = await compacted();
  const parts = await collect(createPastReader()(log, { from: log.oldest.position, service: undefined }, {}));
  const changes = parts.flatMap((part) => [...part.changes]);
  assert.deepEqual(
    changes.map(([position]) => position),
    [log.end.position],
  );
  assert.match(JSON.stringify(changes), /192\.0\.2\.3/);
});

it('rejects a file that begins with an incomplete checkpoint, or has an invalid part', async () => {
  const { log, position } = await compacted();
  await assert.rejects(replay(fileOf(await exported(log, { to: position + 1 }))), {
    code: 'log-broken',
    message: /has only 1 of its \d+ parts/,
  });
  const lines = await exported(log);
  const edited = (from, to) => replay(fileOf(lines.map((line) => (line.includes('checkpoint_part') ? line.replace(from, to) : line))));
  await assert.rejects(edited('"path":["registry"]', '"path":["__proto__"]'), /continues no list/);
  await assert.rejects(edited('"source":"static"', '"source":1'), /a part of the checkpoint is invalid: registry\.1\.source/);
});
