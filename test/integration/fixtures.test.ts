/**
 * Replays of recorded incidents give the answers that an independent client received: the same addresses in the same order, each
 * change within the time window in which the client observed it. Fixtures are never edited, but others can be added.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { machineIo } from '../../src/cli/machine-io.ts';
import { type ClientEntry, isRequest } from '../../src/demo/client-log.ts';
import { nearestTo, observationsOf, placeRows, swappedRows } from '../../src/demo/latency/place-table.ts';
import { regionNames } from '../../src/demo/latency/places.ts';
import { recordedClientEntries, replayObservations } from '../../src/demo/latency/recorded.ts';
import { ttlSeconds } from '../../src/demo/machines.ts';
import { codec } from '../../src/engine/log/batch-codec.ts';
import { noHash } from '../../src/engine/log/log.ts';
import { openReplaySource } from '../../src/engine/log/offline-log.ts';
import { type ReplayReport, replay } from '../../src/engine/replay.ts';
import type { Envelope } from '../../src/events/event.ts';
import { staleSinceOf } from '../../src/projections/agents/agent-status.ts';
import { claimOn } from '../../src/projections/agents/claims.ts';
import { evolve } from '../../src/projections/evolve.ts';
import { effectiveStatusOf } from '../../src/projections/servers/effective-status.ts';
import { allServers } from '../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../src/projections/state.ts';
import { type Observations, summarizeObservations } from '../support/observations.ts';

interface Expected extends Observations {
  readonly fixture: { readonly file: string; readonly sha256: string };
}

/** Time from an event until DNS answers accordingly. */
const publishedWithinMs = 100;
/** Time for which a client may use a cached answer: the TTL, and two attempts to query again. */
const clientKnowsMs = ttlSeconds * 1000 + 4_000;

const folder = new URL('../../replay-fixtures/', import.meta.url);
const pathOf = (file: string) => fileURLToPath(new URL(file, folder));
const textOf = (file: string) => readFileSync(pathOf(file), 'utf8');
const linesOf = (file: string) => textOf(file).trimEnd().split('\n');

/** An answer in the replay, valid since `at`. */
interface ToldSet {
  readonly addresses: readonly string[];
  readonly at: number;
}

function toldSets({ timeline }: ReplayReport): readonly ToldSet[] {
  const told: ToldSet[] = [];
  for (const { at, to } of timeline) {
    const addresses = (to?.A?.addresses ?? []).map(({ address }) => address).sort();
    if (addresses.join() !== told.at(-1)?.addresses.join()) told.push({ addresses, at });
  }
  return told;
}

async function replayed(file: string): Promise<ReplayReport> {
  const opened = await openReplaySource(machineIo, pathOf(file), { skipBad: false });
  try {
    return await replay(opened.source);
  } finally {
    await opened.close();
  }
}

const fixtures = [...readdirSync(folder), '../test/fixtures/first-release/outage.expected.json'].filter((file) =>
  file.endsWith('.expected.json'),
);

test('fixtures exist', () => assert.ok(fixtures.length > 0));

for (const expectedFile of fixtures) {
  const name = expectedFile.replace('.expected.json', '');
  const expected = JSON.parse(textOf(expectedFile)) as Expected;
  const { fixture: recorded, ...seen } = expected;
  const fixture = { ...recorded, file: join(dirname(expectedFile), recorded.file) };
  const clientEntries = linesOf(`${name}.client.ndjson`).map((line) => JSON.parse(line) as ClientEntry);

  test(`${name}: the log is unchanged, and its hash chain is valid`, () => {
    assert.equal(createHash('sha256').update(textOf(fixture.file)).digest('hex'), fixture.sha256);
    let previousHash: Uint8Array = noHash;
    let events: Envelope[] = [];
    let last = 0;
    for (const line of linesOf(fixture.file)) {
      const read = codec.readStoredLine(line);
      assert.ok(!('problem' in read), 'problem' in read ? read.problem : '');
      if ('event' in read) {
        events.push(read.event);
        continue;
      }
      if ('end' in read) continue;
      assert.ok('batch' in read);
      const { batch } = read;
      assert.deepEqual(
        events.map(({ position }) => position),
        events.map((_, index) => last + 1 + index),
      );
      assert.deepEqual([batch.first, batch.last], [last + 1, last + events.length]);
      const bytes = codec.encodeStored({ previousHash, at: events[0]?.at ?? 0, events });
      assert.equal(createHash('sha256').update(bytes).digest('hex'), Buffer.from(batch.hash).toString('hex'));
      previousHash = batch.hash;
      last = batch.last;
      events = [];
    }
    assert.equal(events.length, 0, 'every event is in a batch');
    assert.ok(last > 0);
  });

  test(`${name}: the expected results follow from the client's log`, () => {
    assert.deepEqual(seen, summarizeObservations(clientEntries));
  });

  test(`${name}: contains no data of the machine that recorded it`, () => {
    for (const file of [fixture.file, `${name}.client.ndjson`, expectedFile]) {
      assert.doesNotMatch(textOf(file), /\/(tmp|home|root|Users|var|mnt|usr|opt)\b/, file);
      assert.doesNotMatch(textOf(file), /"(host|hostname|pid)"/, file);
    }
  });

  for (const asker of ['witness', 'client'] as const) {
    test(`${name}: the replay has exactly the changes that the ${asker} observed, each in its time window`, async () => {
      const told = toldSets(await replayed(fixture.file));
      const [begins, ...changes] = expected[asker];
      const start = told.findLastIndex(({ at }) => at <= expected.from);
      const passage = told.slice(start).filter(({ at }) => at <= expected.to);
      assert.deepEqual(
        passage.map(({ addresses }) => addresses),
        [begins, ...changes].map((set) => set?.addresses),
      );
      for (const [index, { notBefore, notAfter }] of changes.entries()) {
        const at = passage[index + 1]?.at as number;
        assert.ok(at >= (notBefore as number) - publishedWithinMs && at <= (notAfter as number), `change ${index + 1} at ${at}`);
      }
      assert.ok(changes.length >= 4, 'servers leave and return twice');
    });
  }

  test(`${name}: requests fail only at servers that are, or were recently, in the answer`, async () => {
    const told = toldSets(await replayed(fixture.file));
    const failed = clientEntries.filter(isRequest).filter(({ error }) => error !== null);
    assert.ok(failed.length > 0, 'a killed server causes failures');
    for (const { address, startedAt, at } of failed) {
      const isTold = told.some((set, index) => {
        const until = told[index + 1]?.at ?? Number.POSITIVE_INFINITY;
        return set.addresses.includes(address ?? '') && set.at <= at && until >= startedAt - clientKnowsMs;
      });
      assert.ok(isTold, `${address} fails at ${at}, when no client had it in its cache`);
    }
    for (const { address, first } of expected.failures)
      assert.ok(
        told.some((set) => set.at > first && !set.addresses.includes(address ?? '')),
        `${address} leaves the answer after it began to fail`,
      );
  });
}

test('latency: the replay assigns every place to its nearest region, and contains no data of the machine that recorded it', async () => {
  const observations = await replayObservations();
  for (const { place, assigned, rttMs } of placeRows(observations)) {
    assert.deepEqual([assigned[0], assigned.at(-1)], [place.mappedTo, nearestTo(place)]);
    for (const region of regionNames) assert.ok(Math.abs((rttMs[region] ?? 0) - place.rttMs[region]) < 5, `${place.name} to ${region}`);
  }
  assert.deepEqual(
    swappedRows(observations).map(({ assigned }) => assigned.at(-1)),
    ['us', 'ap', 'eu'],
  );
  assert.doesNotMatch(textOf('latency.ndjson'), /\/(tmp|home|root|Users|var|mnt|usr|opt)\b|"(host|hostname|pid)"/);
});

test('latency: the replay explains the answers of providers without a database, as the running node did', async () => {
  const live = (await recordedClientEntries()).flatMap((entry) => (entry.kind === 'explained' ? entry.text : []));
  assert.equal(live.filter((text) => text.startsWith('measured latency of provider')).length, 6);
  assert.deepEqual(
    observationsOf(await replayObservations(), 'explained').map(({ text }) => text),
    live,
  );
});

/** The state of the node after the event at this position. */
function stateAt(file: string, position: number): State {
  const state = initialState();
  for (const line of linesOf(file)) {
    const read = codec.readLine(line);
    if ('event' in read && read.event.position <= position) evolve(state, read.event);
  }
  return state;
}

/** The effective status of this agent's server, and the health in the agent's claim. */
function reportedStatusOf(agent: string, state: State) {
  const server = allServers(state.registry).find((known) => known.agent === agent);
  assert.ok(server !== undefined, agent);
  const { status, decidedBy, reason } = effectiveStatusOf(state, server);
  return { status, decided_by: decidedBy, reason, claimed: claimOn(state.claims, server)?.healthy };
}

test('agents: only the drain, failed checks and recoveries change the answer', async () => {
  const { timeline } = await replayed('agents.ndjson');
  const causes = timeline.map(({ cause: { kind } }) => kind);
  const checked = (times: number) => Array.from({ length: times }, () => 'validation.recorded');
  // A server that an agent adds is returned after its first successful health check.
  const before = ['configuration.applied', 'server.registered', ...checked(3)];
  assert.deepEqual(causes, [...before, 'drain.started', 'drain.ended', ...checked(4)]);
  const [drained, , vetoed] = timeline.slice(before.length).map(({ cause }) => stateAt('agents.ndjson', cause.position as number));
  assert.deepEqual(reportedStatusOf('web3', drained as State), {
    status: 'draining',
    decided_by: 'agent-drain',
    reason: 'a new kernel',
    claimed: true,
  });
  assert.deepEqual(reportedStatusOf('web1', vetoed as State), {
    status: 'unhealthy',
    decided_by: 'validation',
    reason: 'connection refused',
    claimed: true,
  });
});

test('agents: a server with a stale agent is answered again when its health checks succeed', () => {
  const end = stateAt('agents.ndjson', Number.MAX_SAFE_INTEGER);
  assert.ok(staleSinceOf(end.liveness, 'web2') !== null);
  assert.deepEqual(reportedStatusOf('web2', end), {
    status: 'healthy',
    decided_by: 'validation',
    claimed: true,
    reason: 'passing, although its agent web2 is stale',
  });
});

test('partition: an overwatch withdraws a server that it cannot reach, and answers with one whose agent it cannot reach', () => {
  const [cutOff, withoutGossip] = [60, 142].map((position) => stateAt('partition.ndjson', position)) as [State, State];
  const error = 'no answer within 400ms (connecting)';
  assert.deepEqual(reportedStatusOf('web3', cutOff), { status: 'unhealthy', decided_by: 'validation', reason: error, claimed: true });
  const { status, reason } = reportedStatusOf('web2', withoutGossip);
  assert.deepEqual([status, reason], ['healthy', 'passing, although its agent web2 is stale']);
});

test('override: a wrong override returns a failed server to clients, until it is cleared', async () => {
  const { timeline } = await replayed('override.ndjson');
  const [failed, set, cleared] = timeline.slice(-4);
  const kinds = [failed, set, cleared].map((entry) => entry?.cause.kind);
  assert.deepEqual(kinds, ['validation.recorded', 'override.set', 'override.cleared']);
  const [web1, web2, web3] = ['127.0.0.21', '127.0.0.22', '127.0.0.23'];
  const addresses = [failed, set, cleared].map((entry) => entry?.to?.A?.addresses.map(({ address }) => address));
  assert.deepEqual(addresses, [
    [web1, web3],
    [web1, web2, web3],
    [web1, web3],
  ]);
  const requests = linesOf('override.client.ndjson').map((line) => JSON.parse(line) as ClientEntry);
  const during = requests.filter(isRequest).filter(({ startedAt }) => startedAt >= (set?.at ?? 0) && startedAt < (cleared?.at ?? 0));
  assert.ok(during.filter(({ error }) => error !== null).every(({ address }) => address === web2));
  assert.ok(during.some(({ address, error }) => address === web2 && error !== null));
});

test('simulated: answers follow the health checks while an outdated DNS update arrives late', async () => {
  const { timeline, from } = await replayed('simulated.ndjson');
  const changes = timeline.map(({ at, to, cause }) => {
    const minute = Math.floor((at - (from ?? 0)) / 60_000);
    return [minute, cause.kind, to?.A?.addresses.map(({ address }) => address.at(-1)).join('')];
  });
  // The server is down from minute 3 to 6, and from minute 8 to 18.
  const check = 'validation.recorded';
  assert.deepEqual(changes.slice(-4), [
    [3, check, '23'],
    [6, check, '123'],
    [8, check, '23'],
    [18, check, '123'],
  ]);
});
