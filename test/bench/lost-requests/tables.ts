/** Eleven fixed illnesses of two equal servers, with checks every 5 s, a TTL of 30 s, and both addresses in each answer. */
import { type Arm, compare, totalOf } from './compare.ts';
import { crashLoop, down, failing, type Phase, playedSeconds } from './illnesses.ts';
import { addressOf, type Pool } from './pools.ts';
import { percentOf, type Report, tableText } from './text.ts';

/** `figure`: for an illness in which a removal helps little, the damage is the time with a missing address. */
interface Row {
  readonly name: string;
  readonly figure: 'lost' | 'missing';
  readonly phases: readonly Phase[];
}

const first = (disturbance: Phase['disturbance'], to = playedSeconds): Phase[] => [{ servers: [0], disturbance, from: 0, to }];
const both = (share: number): Phase[] => [{ servers: [0, 1], disturbance: failing(share), from: 0, to: playedSeconds }];

const rows: readonly Row[] = [
  { name: 'the server dies', figure: 'lost', phases: first(down) },
  { name: 'half of its requests fail', figure: 'lost', phases: first(failing(0.5)) },
  { name: 'a fifth fail', figure: 'lost', phases: first(failing(0.2)) },
  { name: 'a tenth fail', figure: 'lost', phases: first(failing(0.1)) },
  { name: 'down for 15 s in every 45 s', figure: 'lost', phases: crashLoop({ victims: [0], from: 0, to: playedSeconds }, 15, 45).phases },
  { name: 'it responds after 3 s', figure: 'lost', phases: first({ kind: 'slow', byMs: 3_000 }) },
  { name: 'one outage of a minute', figure: 'missing', phases: first(down, 60) },
  { name: 'both servers fail 30 %', figure: 'missing', phases: both(0.3) },
  { name: 'both fail 5 %', figure: 'missing', phases: both(0.05) },
  { name: 'noise of 0.5 %', figure: 'missing', phases: both(0.005) },
  { name: 'a restart of 3 s', figure: 'missing', phases: first(down, 3) },
];

/** The limits of a node for further checks apply to all names of its world. */
const copiesInWorld = 5;

function poolOf(seed: number): Pool {
  const server = { port: 80, region: 0, weight: 100, usualMs: 2, jitterMs: 1, strength: 1 };
  const servers = [0, 1].map((index) => ({ ...server, address: addressOf(seed, index) }));
  const checks = { intervalSeconds: 5, timeoutMs: 4_000, overwatches: 1, hasAgents: false };
  return { seed, servers, routing: 'round-robin', answers: 'all', ttlSeconds: 30, ...checks };
}

const rowOf = ({ seed }: Pool): Row => rows[seed % rows.length]!;

/** The copies begin in different seconds of the interval. */
function illnessOf(pool: Pool) {
  const { name, phases } = rowOf(pool);
  const delay = Math.floor(pool.seed / rows.length) % pool.intervalSeconds;
  return { text: name, phases: phases.map((phase) => ({ ...phase, from: phase.from + delay, to: phase.to + delay })) };
}

export async function playTables(copies: number): Promise<Report> {
  const pools = Array.from({ length: copies * rows.length }, (_, seed) => poolOf(seed));
  const sums = new Map(rows.map((row) => [row, { whole: 0, off: 0, on: 0 }]));
  while (pools.length > 0) {
    for (const comparison of await compare(pools.splice(0, copiesInWorld * rows.length), illnessOf)) {
      const row = rowOf(comparison.pool);
      const [sum, figureOf] = [sums.get(row)!, (arm: Arm) => totalOf(comparison[arm], row.figure)];
      sum.whole += row.figure === 'lost' ? figureOf('fixed') : playedSeconds;
      sum.off += figureOf('off');
      sum.on += figureOf('on');
    }
  }
  const results = Array.from(sums, ([{ name, figure }, { whole, off, on }]) => ({ name, figure, off: off / whole, on: on / whole }));
  const table = (figure: Row['figure'], title: string): string => {
    const shown = results.filter((result) => result.figure === figure);
    return tableText([[title, 'off', 'on'], ...shown.map(({ name, off, on }) => [name, percentOf(off, 1), percentOf(on, 1)])]);
  };
  const text = [
    `${copies} copies of each illness. Off and on: outlier_detection.\n`,
    table('lost', 'lost requests, % of those with fixed answers'),
    table('missing', 'an address is missing, % of the time'),
  ];
  return { json: { copies, results }, text: text.join('\n') };
}
