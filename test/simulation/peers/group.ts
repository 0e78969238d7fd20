/**
 * Real overwatches in the simulated world, each on a machine of its own. The scenarios send commands to their engines, and read their states
 * while the world stands still. A step begins when its overwatch has stored all that it has received, so that a model knows what it had.
 */
import assert from 'node:assert/strict';
import type { Io } from '../../../src/cli/io.ts';
import { fingerprintOfOverwatch } from '../../../src/cluster/identity/node-identity.ts';
import { type Command, type CommandEnvelope, isRejection } from '../../../src/commands/command.ts';
import { statementOf } from '../../../src/commands/configuration/apply-shared-file.ts';
import { unsignedAcknowledgment } from '../../../src/commands/settings/validate.ts';
import type { EventLog } from '../../../src/engine/log/log.ts';
import { replay } from '../../../src/engine/replay.ts';
import { openSnapshotFolder } from '../../../src/engine/snapshots.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import type { IntentChange } from '../../../src/events/intent/intent.ts';
import { readConfiguration } from '../../../src/inputs/configuration/read.ts';
import { type Overwatch as Started, startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { requestJson } from '../../../src/platform/http-request.ts';
import { silentLogger as logger } from '../../../src/platform/logger.ts';
import { openSecretsFolder } from '../../../src/platform/secrets-folder.ts';
import { version } from '../../../src/platform/version.ts';
import { digest } from '../../../src/projections/digest.ts';
import { isRestored } from '../../../src/projections/intent/change-kinds.ts';
import { isJoined } from '../../../src/projections/intent/part-versions.ts';
import { serialOf } from '../../../src/projections/intent/serials.ts';
import type { State } from '../../../src/projections/state.ts';
import type { SimulatedProcess } from '../../../src/simulation/world/process.ts';
import type { World } from '../../../src/simulation/world/world.ts';
import type { Draws } from '../../torture/chance.ts';
import { createTestWorld } from '../test-world.ts';
import { zone } from './files.ts';
import { createTraffic, type Traffic, type TrafficParts } from './traffic.ts';

const path = '/etc/overwatch.yaml';
const folder = '/var/lib/opengslb';
const apiAddress = '127.0.0.1:8080';
const actor = { kind: 'system', name: 'overwatch' } as const;
/** An overwatch writes these at its next interval after a change of its answers. */
const periodic = ['node.attested', 'primaries.recorded'];
const dnssec = { enabled: false, security_acknowledgment: unsignedAcknowledgment };
const stepMsMax = 60_000;

/** The content of a configuration file, without the data directory, the listeners and DNSSEC. */
export type File = Readonly<Record<string, unknown>> & { readonly overwatch: object };

export interface GroupSettings extends Partial<Pick<TrafficParts, 'count' | 'onChanges'>> {
  readonly seed: number;
  readonly draws: Draws;
  readonly size: number;
  /** `problems` needs it. It takes most of the time of a start. */
  readonly hasApi?: boolean;
  /** An assertion has made a change on the overwatch with this address. */
  readonly onRestored?: (address: string, change: IntentChange) => void;
}

interface Surroundings extends Required<Pick<GroupSettings, 'count' | 'hasApi' | 'onRestored'>> {
  readonly world: World;
  readonly traffic: Traffic;
}

interface Running extends Started {
  readonly process: SimulatedProcess;
  readonly io: Io;
  readonly log: EventLog;
  readonly origin: { readonly node: string; readonly id: string };
}

export type Overwatch = Awaited<ReturnType<typeof addOverwatch>>;

/** None of them runs yet. */
export async function createGroup({ seed, draws, size, hasApi = false, count = () => {}, ...listeners }: GroupSettings) {
  const { onChanges = () => {}, onRestored = () => {} } = listeners;
  const world = createTestWorld({ seed });
  const traffic = createTraffic({ now: world.now, draws, count, onChanges });
  const overwatches: Overwatch[] = [];
  for (let index = 1; index <= size; index += 1) overwatches.push(await addOverwatch(index, { world, traffic, count, hasApi, onRestored }));
  const repairs: (() => void)[] = [];
  const addressesOf = (some: readonly Overwatch[]) => some.map(({ address }) => address);
  return {
    world,
    traffic,
    overwatches,
    /** Drops the packets from these overwatches to the others, and without `oneWay` also those that return. */
    separate(some: readonly Overwatch[], oneWay = false): void {
      const others = overwatches.filter((each) => !some.includes(each));
      repairs.push(world.network.cut({ from: addressesOf(some), to: addressesOf(others), oneWay }));
    },
    connect(): void {
      for (const repair of repairs.splice(0)) repair();
      traffic.walls.clear();
    },
    /** A request that was lost ends with its timeout. */
    async endRequests(): Promise<void> {
      const requests = [...traffic.waiting];
      await world.until(() => !requests.some((request) => traffic.waiting.has(request)), 2 * stepMsMax);
    },
  };
}

async function addOverwatch(index: number, { world, traffic, count, hasApi, onRestored }: Surroundings) {
  const [node, address] = [`ow${index}`, `203.0.113.${200 + index}`];
  const machine = world.addMachine({ name: node, addresses: [address] });
  const fingerprint = await machine.call(async (io) => {
    openSecretsFolder(io, `${folder}/secrets`);
    return fingerprintOfOverwatch(io, `${folder}/secrets`, node, io.time.wall());
  });
  let current: Running | undefined;
  let serial = 0;
  let written = 0;
  let violation: string | undefined;
  const running = () => current as Running;

  function write(file: File): void {
    const overwatch = { ...file.overwatch, data_dir: folder, peer_address: `${address}:9443`, dnssec };
    const listeners = { api: { enabled: hasApi, address: apiAddress }, metrics: { enabled: false } };
    machine.disk.files.writeFileSync(path, JSON.stringify({ ...file, overwatch, ...listeners }), { mode: 0o600 });
  }

  /** Time passes until the work has ended, and no further. */
  async function inProcess<T>(process: SimulatedProcess, work: () => Promise<T>): Promise<T> {
    let result: Promise<T> | undefined;
    let hasEnded = false;
    const end = () => (hasEnded = true);
    process.lifetime.after(0, () => void (result = work()).then(end, end));
    await world.until(() => hasEnded, stepMsMax);
    return result as Promise<T>;
  }

  async function atRest<T>(work: (running: Running) => Promise<T>): Promise<T> {
    const release = traffic.hold(address);
    const result = await inProcess(running().process, async () => {
      // A command without effect waits for earlier ones, and lets the time of the state pass.
      await running().engine.execute({ actor, command: { kind: 'recordPrimaries', services: [] } });
      return work(running());
    });
    release();
    checkSerial();
    assert.equal(violation, undefined);
    return result;
  }

  function checkSerial(): void {
    const next = current === undefined ? serial : serialOf(current.engine.state.intent, zone);
    if (next < serial) violation ??= `the serial of ${node} went back`;
    serial = next;
  }

  function follow(log: EventLog): EventLog {
    const append = log.append.bind(log);
    log.append = (events, at, options) => {
      checkSerial();
      written += events.filter(({ type }) => !periodic.includes(type)).length;
      for (const event of events)
        if (event.type === 'intent.changed' && [isRestored, isJoined].some((isDerived) => isDerived(event.data.change)))
          onRestored(address, event.data.change);
      return append(events, at, options);
    };
    return log;
  }

  function snapshotsOf(io: Io) {
    const { redactionKey } = openSecretsFolder(io, `${folder}/secrets`);
    return openSnapshotFolder(io.files, `${folder}/snapshots`, redactionKey, () => count('unusable snapshot'));
  }

  async function launch(io: Io, process: SimulatedProcess): Promise<Running> {
    let log: EventLog | undefined;
    const { openOwn } = io.logs;
    const openFollowed: typeof openOwn = async (...parameters) => {
      log = follow(await openOwn(...parameters));
      const inLog = log.oldest.position > 1 ? 'a checkpoint' : 'the whole log';
      if (log.end.position > 0) count(`start from ${(await snapshotsOf(io).restore(log)) ? 'a snapshot' : inLog}`);
      return log;
    };
    Object.assign(io.logs, { openOwn: openFollowed });
    traffic.tap(io.network, address, process.lifetime);
    const { configuration } = readConfiguration(io, { path, mode: 'overwatch', environment: {} });
    // As its commands, the starts of the campaign are forced: a guard would only leave changes out.
    const started = await startOverwatch({ path, configuration, force: true, version, logger }, await io.nodeHost());
    return { ...started, process, io, log: log as EventLog, origin: { node, id: io.randomness.bytes(6).toString('hex') } };
  }

  const system = (command: Command) => atRest(async ({ engine }) => !isRejection(await engine.execute({ actor, command })));

  return {
    node,
    address,
    machine,
    member: { url: `https://${address}:9443`, fingerprint },
    /** Resolves to whether the command was accepted. */
    system,
    get isRunning(): boolean {
      return current !== undefined;
    },
    /** The number of events so far, without the periodic ones. */
    get written(): number {
      return written;
    },
    get state(): State {
      return running().engine.state;
    },
    async start(file: File): Promise<void> {
      write(file);
      let io: Io | undefined;
      const process = machine.start((given) => (io = given).nodeHost());
      current = await inProcess(process, () => launch(io as Io, process));
    },
    /** Resolves to whether the file was applied. */
    reload(file: File, force: boolean): Promise<boolean> {
      write(file);
      return atRest(async ({ reload }) => (await reload({ actor, force })).applied);
    },
    /** `before` is called with the state on which the command is decided. */
    change: ({ command, ...envelope }: CommandEnvelope, before = () => {}) =>
      atRest(({ engine, origin }) => {
        before();
        const asserts = command.kind === 'applyFile' && [...traffic.unanswered].some((pair) => pair.startsWith(`${address} `));
        const assertion = asserts && { assertion: { node, statement: statementOf(command) } };
        return engine.execute({ ...envelope, command: { ...command, ...assertion }, origin });
      }),
    observe: (events: readonly NewEvent[]) => atRest(async ({ engine }) => events.forEach((event) => void engine.observe(event))),
    /** As the API lists them. */
    problems: () =>
      machine.call(async (io) => {
        const { status, json } = await requestJson(io, `http://${apiAddress}/api/v1/problems`, { timeoutMs: stepMsMax, bytesMax: 1e6 });
        assert.equal(status, 200, JSON.stringify(json()));
        return Object(json()).problems as readonly Record<string, string>[];
      }),
    async crash(): Promise<void> {
      if (current === undefined) return;
      await atRest(async () => {});
      current.process.kill();
      current = undefined;
    },
    takeSnapshot: () => atRest(({ engine, log, io }) => snapshotsOf(io).write(engine.state, node, log.end)),
    /** Deletes the events before the last checkpoint. */
    deleteOldEvents: () =>
      atRest(async ({ engine: { state }, log, io }) => {
        const { position } = state.checkpoint ?? log.oldest;
        await log.deleteBefore(position);
        await snapshotsOf(io).removeBefore(position);
      }),
    /** Copies the disk. Resolves to the function that restores it, while the overwatch does not run. */
    async backUp(): Promise<() => void> {
      await atRest(async () => {});
      const image = machine.disk.copy();
      return () => {
        machine.disk.restore(image);
        serial = 0;
      };
    },
    /** From its first event, from a snapshot, and from its last checkpoint. */
    assertReplays: () =>
      atRest(async ({ engine, log, io }) => {
        await engine.execute({ actor, command: { kind: 'attestAnswers' } });
        const { checkpoint, position: end } = engine.state;
        const [expected, isIncluded] = [digest(engine.state), ({ position }) => position <= end];
        async function assertReplay(of: string, state?: State): Promise<void> {
          count(`replay from ${of}`);
          assert.equal(
            (await replay(log, { isIncluded, ...(state && { state }) })).digest,
            expected,
            `${node} replays ${of} to another state`,
          );
        }
        await assertReplay('the log');
        const snapshot = await snapshotsOf(io).restore(log);
        if (snapshot !== undefined) await assertReplay('a snapshot', snapshot);
        if (checkpoint === undefined) return;
        await log.deleteBefore(checkpoint.position);
        await assertReplay('a checkpoint');
      }),
  };
}
