/** The serial that DNS serves, from the commands of an engine to the bytes of a response. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { decode } from 'dns-packet';
import { type Command, isRejection } from '../../../../../src/commands/command.ts';
import { types } from '../../../../../src/dns/protocol/codes.ts';
import { answerPublisher } from '../../../../../src/dns/publication/published-answers.ts';
import { createEngine, type Listener } from '../../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { allZones, isRaiseDue } from '../../../../../src/projections/intent/serials.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import { applying, configurationOf, order, settingOverride, unchecked } from '../../../../support/given.ts';
import { pairOver } from '../../../../support/table-beside-reference.ts';
import { until } from '../../../../support/until.ts';
import { query } from '../../../../unit/dns/authority/demo.ts';

const start = 1_800_000_000;
const origin = { node: 'here', id: '00000000000a' };
const zonesOf = (count: number) => Array.from({ length: count }, (_, index) => `z${index}.example`);
const drain = settingOverride('192.0.2.1', 'drain', { service: 'www.z0.example', force: true });

function fileWith(zones: number): Command {
  const services = zonesOf(zones).map((zone) => `www.${zone}`);
  const regions = [{ name: 'eu', servers: services.map((service) => ({ service, address: '192.0.2.1' })) }];
  const domains = services.map((name) => ({ name, regions: ['eu'] }));
  return applying(configurationOf({ ...unchecked, dns: { zones: zonesOf(zones) }, regions, domains }), { force: true });
}

function fromPeer(name: string, value: number): Command {
  const entries = [{ section: 'serial', name, value }];
  const change = { id: '00000000000b', version: '000000000000001-00000000000b', node: 'peer', at: 0, entries };
  return { kind: 'mergeIntent', from: 'peer', changes: [change] };
}

async function serving(zones = 2) {
  const clock = virtualClock(start * 1_000);
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log: openMemoryLog({ node: 'test' }) }, listeners, assert.ifError);
  engine.start();
  const execute = async (command: Command) => assert(!isRejection(await engine.execute({ ...order(command), origin })));
  await execute(fileWith(zones));
  await execute({ kind: 'raiseSerials' });
  const publisher = answerPublisher(machine, engine.state);
  listeners.push(publisher.listener);
  const pair = pairOver(publisher.firstTable(signedZones(zonesOf(2))));
  publisher.begin(pair.writer);
  /** Relative to the start. Undefined: the zone is not served. */
  const serialAt = (name: string) => {
    const { answers = [], authorities = [] } = decode(pair.ask(query(name, { type: types.SOA })) ?? assert.fail());
    const serial = [...answers, ...authorities].find((record) => record.type === 'SOA')?.data.serial;
    return serial === undefined ? undefined : serial - start;
  };
  return { execute, clock, pair, serialAt, state: engine.state, serials: () => zonesOf(zones).map(serialAt) };
}

describe('the SOA serial', () => {
  it('increases in the zone of a change, by 1 or to the time', async () => {
    const { execute, serials, clock } = await serving();
    assert.deepEqual(serials(), [0, 0]);
    await execute(drain);
    assert.deepEqual(serials(), [1, 0]);
    await clock.moveTo(clock.now() + 60_000);
    await execute({ ...drain, action: 'down' });
    assert.deepEqual(serials(), [60, 0]);
  });

  it('ignores answers that change without intent', async () => {
    const { pair, serials, state } = await serving();
    const answer = pair.writer.answerOf('www.z0.example') ?? assert.fail();
    pair.writer.publish([{ ...answer, ttlSeconds: 1 }], state.at + 60_000);
    assert.deepEqual(serials(), [0, 0]);
  });

  it('follows a peer, also in negative answers and signatures', async () => {
    const { execute, serials, serialAt, pair } = await serving();
    await execute(fromPeer('z1.example', start + 500));
    assert.deepEqual(serials(), [0, 500]);
    assert.equal(serialAt('absent.z1.example'), 500);
    for (const name of ['z1.example', 'absent.z1.example']) pair.compare(query(name, { type: types.SOA, edns: { flags: 0x8000 } }), 'tcp');
  });

  it('never decreases: not by a peer that is behind, nor by a clock that is', async () => {
    const { execute, serials } = await serving();
    await execute(fromPeer('z0.example', start + 86_400));
    await execute(fromPeer('z0.example', start + 5));
    assert.deepEqual(serials(), [86_400, 0]);
    await execute({ kind: 'raiseSerials' });
    assert.deepEqual(serials(), [86_401, 86_401]);
  });

  it('wraps around at 32 bits', async () => {
    const { execute, serialAt } = await serving();
    await execute(fromPeer(allZones, 2 ** 32 + 7));
    assert.equal(serialAt('z0.example'), 7 - start);
  });

  it('is current in a zone that is new, or returns, and in zones that were being built', async () => {
    const { execute, serialAt } = await serving();
    await execute(fromPeer('z1.example', start + 500));
    await execute(fileWith(1));
    await until(() => serialAt('z1.example') === undefined, { pause: 0 });
    await execute(fileWith(300));
    await nextTurn();
    await execute(fromPeer('z0.example', start + 9));
    await until(() => serialAt('z299.example') !== undefined, { pause: 0 });
    assert.deepEqual(zonesOf(3).map(serialAt), [9, 500, 0]);
  });

  it('of many zones is published in slices', async () => {
    const { execute, serialAt, serials } = await serving(300);
    await execute({ kind: 'raiseSerials' });
    assert.equal(serialAt('z299.example'), 0);
    await until(() => serialAt('z299.example') === 1, { pause: 0 });
    assert.deepEqual(new Set(serials()), new Set([1]));
  });

  it('is raised at a start only if no raise has followed the file', async () => {
    const { execute, state, clock } = await serving();
    assert(!isRaiseDue(state));
    assert(isRaiseDue({ ...state, intent: new Map() }), 'the log of an earlier release');
    await clock.moveTo(clock.now() + 1);
    await execute(fileWith(3));
    assert(isRaiseDue(state));
    await execute({ kind: 'raiseSerials' });
    await clock.moveTo(clock.now() + 1);
    const entries = [{ section: 'region', name: 'us', value: { settings: {} } }];
    const change = { id: '00000000000c', version: '000000000000002-00000000000b', node: 'peer', at: 0, entries };
    await execute({ kind: 'mergeIntent', from: 'peer', changes: [change] });
    assert(state.configuration?.regions.has('us') && !isRaiseDue(state));
  });
});
