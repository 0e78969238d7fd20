/**
 * Enumerates the histories of the name of `histories.ts` on several overwatches. After each event, the running overwatches check and vote.
 * The comparison of takeovers is an event of its own, so failures also meet overwatches that have not followed yet.
 */
import type { Takeover } from '../../../../src/events/traffic-moves/primaries.ts';
import { outcomeOf } from '../../../../src/projections/decision/majority.ts';
import { generationOf, reactionTo } from '../../../../src/projections/decision/succession.ts';
import { a, a6, b, b6 } from '../../../support/given.ts';
import {
  becoming,
  beginningsOf,
  decide,
  familyOf,
  keyOf,
  later,
  leaderOf,
  regionOf,
  setups,
  type World,
  waitMs,
  works,
} from './histories.ts';

const setup = setups['servers of the file'];

interface Fleet {
  /** Such as `eu A dies`, `0 loses eu`, `1 is cut off` and `2 stops`. */
  readonly faults: readonly string[];
  /** In place of a time, a takeover has a bit for each overwatch that was stopped. */
  readonly nodes: readonly { readonly world: World; readonly takeovers: readonly Takeover[] }[];
  /** Whether the only faults so far were bad paths of one overwatch at a time. */
  readonly isHarmless: boolean;
  /** Whether an overwatch has decided alone, while another one was running or had not followed yet. */
  readonly mayBeSplit: boolean;
}

const placeOf = ({ A, AAAA }: Takeover['to']) => regionOf(A ?? AAAA);
const areApart = (one, other) => placeOf(one) !== placeOf(other);
const isRunning = ({ faults }: Fleet, node: number) => !faults.includes(`${node} stops`);
const isLinked = (fleet: Fleet, node: number) => isRunning(fleet, node) && !fleet.faults.includes(`${node} is cut off`);
const peersOf = (fleet: Fleet, node: number) =>
  [...fleet.nodes.keys()].filter((peer) => peer !== node && isLinked(fleet, peer) && isLinked(fleet, node));
const siblings = { [a]: b, [b]: a, [a6]: b6, [b6]: a6 };

function reaches({ faults }: Fleet, node: number, address: string): boolean {
  const region = regionOf(address);
  return ![`${region} dies`, `${region} ${familyOf(address)} dies`, `${node} loses ${region}`].some((fault) => faults.includes(fault));
}

function passes(fleet: Fleet, node: number, address: string): boolean {
  if (reaches(fleet, node, address)) return true;
  const voters = [node, ...peersOf(fleet, node)].filter((each) => reaches(fleet, each, address) || reaches(fleet, each, siblings[address]));
  const working = voters.filter((each) => reaches(fleet, each, address)).length;
  return outcomeOf({ works: working, fails: voters.length - working }) !== 'fails';
}

const hasWitness = (fleet: Fleet, node: number, { A, AAAA }: Takeover['from']) =>
  peersOf(fleet, node).some((peer) => reaches(fleet, peer, A ?? AAAA) || reaches(fleet, peer, siblings[A ?? AAAA]));

function checked(fleet: Fleet, afterMs = 0): Fleet {
  let { mayBeSplit } = fleet;
  const at = fleet.nodes.reduce((bits, _, node) => (isRunning(fleet, node) ? bits : bits | (1 << node)), 0);
  const nodes = fleet.nodes.map((own, node) => {
    if (!isRunning(fleet, node)) return own;
    const passing = setup.addresses.filter((address) => passes(fleet, node, address));
    const failing = setup.addresses.filter((address) => !passing.includes(address));
    const events = [becoming(setup, 'failing', failing), becoming(setup, 'working', passing)];
    const world = decide(
      setup,
      events.reduce((before, event) => event(before) ?? before, later(own.world, afterMs)),
    ).after;
    const [from, to] = [own.world.memory.primary, world.memory.primary];
    if (!areApart(from, to)) return { ...own, world };
    const isConfirmed = hasWitness(fleet, node, from);
    const isAhead = (other) => generationOf(other.takeovers) > generationOf(own.takeovers);
    mayBeSplit ||= !isConfirmed && fleet.nodes.some((other, peer) => peer !== node && (isRunning(fleet, peer) || isAhead(other)));
    return { world, takeovers: [...own.takeovers, { generation: generationOf(own.takeovers) + 1, from, to, isConfirmed, at }] };
  });
  return { ...fleet, nodes, mayBeSplit };
}

/** All overwatches compare at the same moment, so two that followed each other would swap their primaries. */
function compared(fleet: Fleet, report: (invariant: string) => void): Fleet {
  const successionOf = ({ world, takeovers }) => ({ primaries: world.memory.primary, takeovers });
  const nodes = fleet.nodes.map((first, node) =>
    peersOf(fleet, node).reduce((own, peer) => {
      const theirs = successionOf(fleet.nodes[peer]);
      const wasMissed = ({ at }) => (at & (1 << node)) !== 0;
      const precedes = (one, other) => placeOf(one) < placeOf(other);
      const hasPrimaryFailed = !works(own.world, leaderOf(own.world)) && hasWitness(fleet, node, own.world.memory.primary);
      const reaction = reactionTo(theirs, successionOf(own), { areApart, precedes, wasMissed, hasPrimaryFailed, registeredAt: 0 });
      if (reaction === 'stay') return own;
      if (generationOf(theirs.takeovers) < generationOf(own.takeovers)) report('a generation never goes back');
      if (reaction === 'count') return { world: own.world, takeovers: theirs.takeovers };
      const last = theirs.takeovers.at(-1);
      if (!last.isConfirmed && !wasMissed(last) && works(own.world, leaderOf(own.world)))
        report('a running overwatch leaves no working primary for a peer that decided alone');
      if (!works(own.world, theirs.primaries.A ?? theirs.primaries.AAAA)) return own;
      const memory = { primary: theirs.primaries, takeoverSince: { A: null, AAAA: null } };
      return { world: { ...own.world, memory }, takeovers: theirs.takeovers };
    }, first),
  );
  return checked({ ...fleet, nodes });
}

function toggled(fleet: Fleet, fault: string): Fleet {
  const faults = fleet.faults.includes(fault) ? fleet.faults.filter((each) => each !== fault) : [...fleet.faults, fault].sort();
  const isHarmless = fleet.isHarmless && faults.every((each) => each.startsWith(`${faults[0][0]} loses`));
  return checked({ ...fleet, faults, isHarmless });
}

const placesOf = ({ nodes }: Fleet) => nodes.map(({ world }) => placeOf(world.memory.primary));
const generationsOf = ({ nodes }: Fleet) => String(nodes.map(({ takeovers }) => generationOf(takeovers)));

function judge(fleet: Fleet, report: (invariant: string) => void): void {
  if (fleet.isHarmless && placesOf(fleet).includes('us')) report('the bad paths of one overwatch move no primary');
  const settled = compared(compared(compared(fleet, report), report), report);
  if (generationsOf(compared(settled, report)) !== generationsOf(settled)) report('following comes to an end');
  if (fleet.mayBeSplit) return;
  const repaired = compared(compared(checked({ ...fleet, faults: [] }), report), report);
  if (new Set(placesOf(repaired)).size > 1) report('overwatches agree after the repair, unless one decided alone');
}

/** Returns the shortest history for each broken invariant, and the numbers of distinct states. */
export function judgePeerHistories(count: number, length: number) {
  const nodes = Array.from({ length: count }, () => ({ world: beginningsOf(setup)['all work'], takeovers: [] }));
  const ofNodes = nodes.flatMap((_, node) => ['loses eu', 'loses us', 'is cut off', 'stops'].map((fault) => `${node} ${fault}`));
  const faults = ['eu dies', 'us dies', 'eu A dies', 'us A dies', 'eu AAAA dies', 'us AAAA dies', ...ofNodes];
  const events: (readonly [string, (fleet: Fleet) => Fleet])[] = [
    ...faults.map((fault) => [fault, (fleet: Fleet) => toggled(fleet, fault)] as const),
    ['a wait passes', (fleet) => checked(fleet, waitMs)],
    ['peers compare', (fleet) => compared(fleet, () => {})],
  ];
  const [broken, reached] = [{}, new Set<string>()];
  let differing = 0;
  let ends: (readonly [string, Fleet])[] = [['all work', { faults: [], nodes, isHarmless: true, mayBeSplit: false }]];
  for (let step = 1; step <= length; step++) {
    ends = ends.flatMap(([history, before]) =>
      events.flatMap(([name, event]) => {
        const fleet = event(before);
        const key = JSON.stringify({ ...fleet, nodes: fleet.nodes.map(({ world, takeovers }) => [keyOf(world), takeovers]) });
        if (reached.size === reached.add(key).size) return [];
        judge(fleet, (invariant) => (broken[invariant] ??= `${history}, ${name}`));
        differing += new Set(placesOf(fleet)).size - 1;
        return [[`${history}, ${name}`, fleet] as const];
      }),
    );
  }
  return { broken, states: reached.size, differing };
}
