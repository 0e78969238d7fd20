/**
 * The seconds of errors for a client in incidents in which a move can help or harm, with real nginx, for this checkout beside a release.
 * `test/bench/README.md` has the method. The exit code is 1 if an incident misses its goal.
 *
 *     npm run bench -- losses [WORD...] [--runs 3] [--seconds 270] [--against COMMIT] [--keep]
 *
 * Words select the incidents whose names contain one of them. `--keep` leaves a folder with the access logs, and the logs and events of
 * the nodes.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { inOwnNetwork, whyNoNamespaces } from '../e2e/network-namespaces.ts';
import { buildCommit, checkout, moduleOf, newestRelease, type Program } from '../releases/programs.ts';
import { missing } from '../support/programs.ts';
import { incidents } from './losses/incidents.ts';
import type { Order, Outcome } from './losses/play.ts';
import { tableText } from './lost-requests/text.ts';

/** An agent reads at most 64 logs. */
const runsMax = 5;
const setUpSecondsMax = 900;
/** The means of three runs with the same rules have differed by this much. */
const chanceSeconds = 6;

const text = { type: 'string' } as const;
const options = { runs: text, seconds: text, against: text, keep: { type: 'boolean' } } as const;
const { values, positionals: words } = parseArgs({ options, allowPositionals: true });
const [runs, seconds, against] = [Number(values.runs ?? 3), Number(values.seconds ?? 270), values.against ?? newestRelease];
assert(Number.isInteger(runs) && runs > 0 && runs <= runsMax, `--runs is a whole number from 1 to ${runsMax}`);
assert(seconds > 0 && seconds % 10 === 0, '--seconds is a multiple of 10');
const names = incidents.map(({ name }) => name);
for (const word of words) assert(names.join(' ').includes(word), `no incident contains "${word}"; the incidents are ${names.join(', ')}`);
const selected = incidents.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
const obstacle = whyNoNamespaces() ?? missing('nginx');
assert(!obstacle, `${obstacle}`);

const root = mkdtempSync(join(tmpdir(), 'opengslb-losses-'));
if (values.keep) console.error(`The files of this run are in ${root}.`);
else process.on('exit', () => rmSync(root, { recursive: true, force: true, maxRetries: 10 }));

async function play(title: string, program: Program): Promise<readonly Outcome[]> {
  const pairs = Map.groupBy(selected, ({ upset }) => (upset === undefined ? 'calm' : 'upset'));
  const outcomes = Array.from(pairs, async ([pair, own]): Promise<Outcome[]> => {
    const folder = join(root, `${title}-${pair}`);
    const order: Order = { folder, main: moduleOf(program, 'cli/main'), names: own.map(({ name }) => name), runs, seconds };
    mkdirSync(folder);
    const line = [fileURLToPath(new URL('losses/play.ts', import.meta.url)), JSON.stringify(order)];
    const { code, stdout, stderr } = await inOwnNetwork(line, 1_000 * (seconds + setUpSecondsMax));
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  });
  return (await Promise.all(outcomes)).flat();
}

const release = await buildCommit(against);
const results = await Promise.all([play('checkout', checkout), play('release', release)]);
const meanOf = (own: readonly Outcome[]): number => own.reduce((sum, { lostSeconds }) => sum + lostSeconds, 0) / own.length;
const lostCell = (own: readonly Outcome[]) =>
  `${meanOf(own).toFixed(1)} (${own.map(({ lostSeconds }) => lostSeconds.toFixed(0)).join(', ')})`;
const movesCell = ([first]: readonly Outcome[]) => first!.moves.map((moves) => moves.join(' ') || '-').join(' / ');

const rows = selected.map(({ name, lostSecondsMax }) => {
  const both = results.map((outcomes) => outcomes.filter(({ incident }) => incident === name));
  const goal = lostSecondsMax ?? meanOf(both[1]!) + chanceSeconds;
  return { name, both, goal, isMissed: meanOf(both[0]!) > goal };
});
const lostRows = rows.map(({ name, both, goal, isMissed }) => [name, ...both.map(lostCell), goal.toFixed(1), isMissed ? 'missed' : 'met']);
const movesRows = rows.map(({ name, both }) => [name, ...both.map(movesCell)]);
console.log(`Each incident is watched for ${seconds} s. The runs follow their mean in brackets.\n`);
console.log(tableText([['seconds of errors for a client', 'this checkout', against, 'goal', ''], ...lostRows]));
console.log(tableText([['moves of web1 / web2 in the first run', 'this checkout', against], ...movesRows]));
console.log(`${process.uptime().toFixed(0)} s, with a load average of ${loadavg()[1]!.toFixed(1)}`);
process.exitCode = rows.some(({ isMissed }) => isMissed) ? 1 : 0;
