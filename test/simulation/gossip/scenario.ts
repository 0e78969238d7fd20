/**
 * One seed: a cluster forms, has faults, recovers, and must converge. Then a member dies and must be
 * detected. Safety is asserted all the time, liveness by the limits that follow from the protocol.
 */
import assert from 'node:assert/strict';
import { suspicionLimits, type Timing, timingPresets } from '../../../src/cluster/gossip/swim/timing.ts';
import { type Cluster, createCluster, type SimulatedMember } from './cluster.ts';

export interface Scenario {
  readonly seed: number;
  readonly count: number;
}

export interface ScenarioFigures {
  readonly seed: number;
  readonly count: number;
  readonly troubles: number;
  readonly joinedMs: number;
  readonly healedMs: number;
  /** Time from a member's death until the first member and until all members detected it, with this loss. */
  readonly firstFoundMs: number;
  readonly allFoundMs: number;
  readonly loss: number;
  readonly datagrams: number;
  readonly refutes: number;
  readonly digest: string;
}

const timing: Timing = timingPresets.lan;
/** Duration of the faults. In a large cluster earlier faults are still being broadcast when the next occur, so few are enough. */
const troubleMsOf = (count: number) => (count <= 50 ? 60_000 : 20_000);
const isRunning = ({ swim }: SimulatedMember) => swim !== undefined;

function isAliveTo(member: SimulatedMember): readonly string[] {
  return (member.swim?.members() ?? []).filter(({ state }) => state === 'alive').map(({ name }) => name);
}

/** Why the running members do not agree on who is alive; undefined: they agree. */
function disagreement(cluster: Cluster): string | undefined {
  const running = cluster.members.filter(isRunning).map(({ name }) => name);
  const truth = running.sort().join(' ');
  for (const member of cluster.members.filter(isRunning)) {
    const seen = isAliveTo(member);
    if (seen.join(' ') === truth) continue;
    const missing = running.filter((name) => !seen.includes(name));
    const extra = seen.filter((name) => !running.includes(name));
    return `to ${member.name}, ${missing.slice(0, 5).join(', ') || 'no member'} is missing, and ${extra.slice(0, 5).join(', ') || 'no member'} too many`;
  }
  return undefined;
}

/** Advances until all members agree, and returns the duration; fails after the limit. */
function untilAgreed(cluster: Cluster, boundMs: number, what: string): number {
  const begun = cluster.events.now();
  const everyMs = cluster.members.length > 100 ? 5_000 : 1_000;
  for (;;) {
    const why = disagreement(cluster);
    const passed = cluster.events.now() - begun;
    if (why === undefined) return passed;
    assert.ok(passed < boundMs, `${what}: no agreement after ${passed} ms: ${why}`);
    cluster.events.moveTo(cluster.events.now() + everyMs);
    assertBounded(cluster);
  }
}

/** At most one pending broadcast for each name, and no unknown members. */
function assertBounded(cluster: Cluster): void {
  for (const { name, swim } of cluster.members) {
    if (swim === undefined) continue;
    assert.ok(swim.queueLength() <= cluster.members.length, `${name} has ${swim.queueLength()} broadcasts`);
    assert.ok(swim.awareness() >= 0 && swim.awareness() < timing.awarenessMax, name);
  }
}

type Trouble = (cluster: Cluster) => void;
const pickWhere = (cluster: Cluster, fits: (member: SimulatedMember) => boolean) => {
  const members = cluster.members.filter(fits);
  return members.length === 0 ? undefined : cluster.draws.pick(members);
};

/** The contacts of a starting member: the first member and a random one. */
const contactsOf = (cluster: Cluster) =>
  [cluster.members[0] as SimulatedMember, cluster.draws.pick(cluster.members)].map(({ place }) => place);

const troubles: readonly Trouble[] = [
  function partition(cluster) {
    const share = cluster.draws.fraction();
    const sides = new Map(cluster.members.map(({ name }) => [name, cluster.draws.happens(share) ? 1 : 0]));
    cluster.network.sideOf = (name) => sides.get(name) ?? 0;
  },
  function heal(cluster) {
    cluster.network.sideOf = undefined;
  },
  function crash(cluster) {
    const member = pickWhere(cluster, isRunning);
    if (member !== undefined) cluster.crash(member);
  },
  function startAgain(cluster) {
    const member = pickWhere(cluster, (one) => !isRunning(one));
    if (member !== undefined) cluster.start(member, contactsOf(cluster));
  },
  function pause(cluster) {
    const member = pickWhere(cluster, (one) => isRunning(one) && !one.stopped);
    if (member === undefined) return;
    cluster.stop(member);
    cluster.events.plan(cluster.events.now() + 500 + cluster.draws.whole(15_000), () => cluster.resume(member));
  },
  function lose(cluster) {
    cluster.network.loss = cluster.draws.fraction() * 0.4;
    cluster.network.repeated = cluster.draws.fraction() * 0.2;
    cluster.network.delayMsMax = 1 + cluster.draws.whole(150);
  },
  function leave(cluster) {
    const member = pickWhere(cluster, (one) => isRunning(one) && !one.stopped);
    if (member === undefined) return;
    cluster.step(member, { type: 'leave', timeoutMs: 5_000 });
    const run = member.runs;
    cluster.events.plan(cluster.events.now() + 6_000, () => {
      if (member.runs === run) cluster.crash(member);
    });
  },
  function raiseIncarnation(cluster) {
    const member = pickWhere(cluster, (one) => isRunning(one) && !one.stopped);
    if (member === undefined) return;
    for (const address of ['192.0.2.1', member.place.address]) cluster.step(member, { type: 'advertise', address });
  },
];

function makeTrouble(cluster: Cluster, forMs: number): number {
  const until = cluster.events.now() + forMs;
  let count = 0;
  while (cluster.events.now() < until) {
    cluster.draws.pick(troubles)(cluster);
    count++;
    cluster.events.moveTo(cluster.events.now() + 500 + cluster.draws.whole(6_000));
    assertBounded(cluster);
  }
  return count;
}

/** Ends all faults. Stopped members remain stopped, unless they are the majority. */
function heal(cluster: Cluster): void {
  cluster.network.sideOf = undefined;
  cluster.network.loss = 0;
  cluster.network.repeated = 0;
  cluster.network.delayMsMax = 20;
  for (const member of cluster.members) cluster.resume(member);
  // A member that has announced its leave never returns in the same run.
  for (const member of cluster.members) {
    const ownState = member.swim?.members().find(({ name }) => name === member.name)?.state;
    if (ownState === 'left') cluster.crash(member);
  }
  const missing = cluster.members.filter((member) => !isRunning(member));
  const restarted = missing.filter((_, index) => index === 0 || cluster.draws.happens(0.5) || missing.length > cluster.members.length / 2);
  for (const member of restarted) cluster.start(member, contactsOf(cluster));
}

/**
 * Time limit for the detection of a dead member by all others:
 *
 *     members       suspicion     why
 *     up to 3       shortest      no confirmation
 *     4 and 5       longest       there may be too few to confirm
 *     more          shortest      others notice by themselves, and confirm
 *
 * Added to it: probe intervals until a member probes the dead one (more than 12 have a probability of e^-12), and the timeout
 * with the worst health score. Lost packets need further intervals, and clocks differ by a few percent.
 */
function foundWithinMs(count: number, loss: number): number {
  const { maxMs, minMs } = suspicionLimits(timing, count);
  const turns = 12 + timing.awarenessMax;
  return 1.05 * (turns * timing.probeIntervalMs * (1 + 2 * loss) + (count === 4 || count === 5 ? maxMs : minMs));
}

/** A member dies with this packet loss: time until the first and until the last member detected it. */
function findDead(cluster: Cluster, loss: number): { firstFoundMs: number; allFoundMs: number } {
  cluster.network.loss = loss;
  const victim = pickWhere(cluster, isRunning) as SimulatedMember;
  const others = new Set(cluster.members.filter((member) => isRunning(member) && member !== victim).map(({ name }) => name));
  const begun = cluster.events.now();
  let [first, last] = [Infinity, 0];
  cluster.onOutput = (member, output) => {
    if (output.type !== 'member' || output.member.name !== victim.name || output.change !== 'failed') return;
    first = Math.min(first, cluster.events.now() - begun);
    last = cluster.events.now() - begun;
    others.delete(member.name);
  };
  cluster.crash(victim);
  const boundMs = foundWithinMs(cluster.members.length, loss);
  while (others.size > 0 && cluster.events.now() - begun < boundMs) cluster.events.moveTo(cluster.events.now() + 250);
  assert.equal(
    others.size,
    0,
    `${[...others].slice(0, 5).join(', ')} did not find the dead ${victim.name} within ${Math.round(boundMs)} ms at a loss of ${loss}`,
  );
  return { firstFoundMs: first, allFoundMs: last };
}

/** In a healthy network no member is declared dead. */
function assertQuiet(cluster: Cluster, forMs: number): void {
  cluster.onOutput = (member, output) => {
    const isFalse =
      output.type === 'member' &&
      output.change === 'failed' &&
      cluster.members.some((one) => one.name === output.member.name && isRunning(one));
    assert.ok(!isFalse, `${member.name} declared a healthy member dead: ${JSON.stringify(output)}`);
  };
  cluster.events.moveTo(cluster.events.now() + forMs);
  cluster.onOutput = () => {};
  assert.equal(disagreement(cluster), undefined);
}

export function playScenario({ seed, count }: Scenario): ScenarioFigures {
  const cluster = createCluster(seed, count, timing);
  const rejoinMs = 30 * timing.probeIntervalMs;
  for (const member of cluster.members) cluster.start(member, [(cluster.members[0] as SimulatedMember).place]);
  const joinedMs = untilAgreed(cluster, 2 * rejoinMs, 'joining');
  const troubleCount = makeTrouble(cluster, troubleMsOf(count));
  heal(cluster);
  // The detection of a failure, several rejoin attempts, and an exchange with all members.
  const healedMs = untilAgreed(cluster, foundWithinMs(count, 0) + 6 * rejoinMs, 'healing');
  assertQuiet(cluster, 30_000);
  const loss = cluster.draws.pick([0, 0.05, 0.1]);
  const { firstFoundMs, allFoundMs } = findDead(cluster, loss);
  const refutes = cluster.members.reduce((sum, { swim }) => sum + (swim?.counters().refutes ?? 0), 0);
  const { datagrams } = cluster;
  return {
    seed,
    count,
    troubles: troubleCount,
    joinedMs,
    healedMs,
    firstFoundMs,
    allFoundMs,
    loss,
    datagrams,
    refutes,
    digest: cluster.digest(),
  };
}
