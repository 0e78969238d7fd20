/** The generated illnesses. They strike servers that have clients, so they are drawn when the first answers are known. */
import type { Disturbance } from '../../../src/simulation/world/servers.ts';
import { createDraws, type Draws } from './draws.ts';
import type { Pool } from './pools.ts';

export const playedSeconds = 600;

/** `servers`: indexes in the pool. The times are whole seconds of the play. */
export interface Phase {
  readonly servers: readonly number[];
  readonly disturbance: Exclude<Disturbance, { kind: 'flapping' }>;
  readonly from: number;
  readonly to: number;
}

export interface Illness {
  readonly text: string;
  readonly phases: readonly Phase[];
  /** Of each server, as a share of the usual demand. Default: no limit. */
  readonly capacities?: readonly number[];
  /** A multiple of the usual demand. */
  readonly surge?: { readonly factor: number; readonly from: number; readonly to: number };
}

interface Scene {
  readonly draw: Draws;
  readonly pool: Pool;
  /** Of the clients, for each server, before the illness. */
  readonly shares: readonly number[];
  /** The servers in a random order, those with clients first. */
  readonly order: readonly number[];
  /** One server, or several that are at most half of the pool. */
  readonly victims: readonly number[];
  readonly from: number;
  readonly to: number;
}

export const down = { kind: 'down' } as const;
export const failing = (share: number) => ({ kind: 'failing', share }) as const;
const percent = (share: number): string => `${Number((100 * share).toPrecision(2))} %`;
const sumOf = (servers: readonly number[], values: readonly number[]): number => servers.reduce((sum, each) => sum + values[each]!, 0);

function lasting({ victims, from, to }: Scene, text: string, disturbance: Phase['disturbance'], servers = victims): Illness {
  return { text, phases: [{ servers, disturbance, from, to }] };
}

const errors = (scene: Scene, share: number, servers?: readonly number[]): Illness =>
  lasting(scene, `${percent(share)} of the requests fail`, failing(share), servers);

const outage = (scene: Scene, seconds: number): Illness => lasting({ ...scene, to: scene.from + seconds }, `down for ${seconds} s`, down);

export function crashLoop(scene: Pick<Scene, 'victims' | 'from' | 'to'>, downSeconds: number, everySeconds: number): Illness {
  const phases: Phase[] = [];
  for (let from = scene.from; from < scene.to; from += everySeconds) {
    phases.push({ servers: scene.victims, disturbance: down, from, to: from + downSeconds });
  }
  return { text: `down for ${downSeconds} s in every ${everySeconds} s`, phases };
}

/** In proportion to the first load. A standby is as large as an average server with clients. */
function sizesOf({ pool, shares }: Scene): readonly number[] {
  const average = 1 / shares.filter((share) => share > 0).length;
  return pool.servers.map(({ strength }, index) => strength * (shares[index] || average));
}

/** Capacities with which the other servers can carry this share of the demand, as far as no server is overloaded before the illness. */
function withSurvivors(scene: Scene, illness: Illness, carried: number): Illness {
  const sizes = sizesOf(scene);
  const survivors = scene.order.filter((index) => !illness.phases[0]!.servers.includes(index));
  const capacities = sizes.map((size, index) => Math.max((size * carried) / sumOf(survivors, sizes), 1.03 * scene.shares[index]!));
  return { ...illness, capacities, text: `${illness.text}; the others can carry ${(100 * sumOf(survivors, capacities)).toFixed(0)} %` };
}

/** The region of the first victim, or a third of the servers if there is only one region. */
function largePart({ pool: { servers }, order }: Scene): readonly number[] {
  const region = order.filter((index) => servers[index]!.region === servers[order[0]!]!.region);
  return region.length < order.length ? region : order.slice(0, Math.ceil(order.length / 3));
}

const illnesses = {
  dies: (scene) => lasting(scene, 'refuses connections', down),
  hangs: (scene) => lasting(scene, 'never responds', { kind: 'slow', byMs: 3_600_000 }),
  errors: (scene) => errors(scene, scene.draw.between(0.05, 0.95)),
  'crash-loop'(scene) {
    const downSeconds = scene.draw.whole(5, 40);
    return crashLoop(scene, downSeconds, downSeconds + scene.draw.whole(10, 90));
  },
  slow(scene) {
    const byMs = Math.round(scene.draw.between(2_000, scene.pool.timeoutMs - 600));
    return lasting(scene, `responds ${byMs} ms later`, { kind: 'slow', byMs });
  },
  'one-outage': (scene) => outage(scene, scene.draw.whole(20, 120)),
  'bad-release': (scene) => errors(scene, scene.draw.between(0.3, 0.95), scene.order.slice(0, Math.floor(scene.order.length / 2) + 1)),
  'common-errors': (scene) => errors(scene, scene.draw.scaled(0.03, 0.5), scene.order),
  overload(scene) {
    const { draw, from, to } = scene;
    const factor = 1.3 * draw.between(1.05, 1.5);
    const capacities = sizesOf(scene).map((size) => 1.3 * size);
    return { text: `the demand rises ${factor.toFixed(2)} times`, phases: [], capacities, surge: { factor, from, to } };
  },
  'overload-after-loss'(scene) {
    const lost = scene.draw.chance(0.5) ? scene.victims : largePart(scene);
    return withSurvivors(scene, lasting(scene, 'refuses connections', down, lost), scene.draw.between(0.7, 0.95));
  },
  'errors-without-room': (scene) =>
    withSurvivors(scene, errors(scene, scene.draw.between(0.05, 0.5), largePart(scene)), scene.draw.between(0.55, 0.9)),
  noise: (scene) => errors(scene, scene.draw.scaled(0.001, 0.01), scene.order),
  restart: (scene) => outage(scene, scene.draw.whole(1, 4)),
} satisfies Record<string, (scene: Scene) => Illness>;

export type Kind = keyof typeof illnesses;
export const kinds = Object.keys(illnesses) as readonly Kind[];
/** Removing a server helps no client. */
export const harmlessKinds: readonly Kind[] = ['common-errors', 'noise', 'restart'];

/** The kinds take turns. */
export const kindOf = (seed: number): Kind => kinds[seed % kinds.length]!;

export function drawIllness(pool: Pool, shares: readonly number[]): Illness {
  const draw = createDraws(pool.seed, 'illness');
  const order = draw.shuffled([...pool.servers.keys()]).sort((one, other) => Math.sign(shares[other]!) - Math.sign(shares[one]!));
  const victims = order.slice(0, draw.chance(0.7) ? 1 : draw.whole(1, Math.floor(order.length / 2)));
  const from = draw.whole(1, 30);
  const to = draw.chance(0.6) ? playedSeconds : from + draw.whole(180, 420);
  return illnesses[kindOf(pool.seed)]({ draw, pool, shares, order, victims, from, to });
}
