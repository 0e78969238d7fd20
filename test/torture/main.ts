/**
 * Long test campaigns, each with a seed and statistics. The exit code is 1 if a campaign fails.
 *
 *     npm run torture -- [--rounds 200] [--seed N] [--disk-seconds 60]
 *     npm run torture -- dns [--seconds 60] [--seed N]                        answers during constant changes, then with killed workers
 *     npm run torture -- explain [--queries 1000000] [--seconds 1] [--seed N] recorded answers compared with the explanations of the log
 *     npm run torture -- frozen [--count 4000] [--seconds 600]                frozen disks of three overwatches with so many servers
 *     npm run torture -- fuzz [--packets 50000000] [--seed N]                 the answer table compared with the reference responder
 *     npm run torture -- properties [--times 30] [--seed N]                   every property with a new seed and this multiple of runs
 *     npm run torture -- gossip [--seeds 200] [--seed N] [--members 1000]     gossip clusters in virtual time
 *     npm run torture -- laws [--seconds 3600] [--seeds N] [--seed N] [--set-up KIND]  the search for broken laws
 *     npm run torture -- faults [--seeds 100] [--seed N] [--fault NAMES]      mended faults are put back, and that search must find them
 *     npm run torture -- peers [--seeds 1000] [--seed N]                      overwatches that share their intent, in the simulated world
 *     npm run torture -- power [--rounds 1000] [--seed N]                     power losses in the simulated world
 *     npm run torture -- recovery [--rounds 20] [--seed N]                    overwatches that are wiped, restored, replaced and moved
 *     npm run torture -- mutations [--count N] [--seed N] [--report FILE]     every slip in the examples; fails with --unguarded
 *     npm run torture -- mutants [WORD...]                                    changed rules, which unit tests must notice: scripts/mutants.mjs
 *     npm run torture -- soak [--seconds 3600] [--seed N]                     memory of simulated nodes whose limits are lowered
 *     npm run torture -- starts [--rounds 1000] [--seed N]                    starts that are ended at random moments
 *     npm run torture -- packages                                             two builds of all packages, and arm64 under emulation
 *     npm run torture -- dashboard                                            the browser tests of causes, with 3,000 services
 *
 * Without a name, rounds of load are ended by `kill -9`, and then disks become full and read-only. The disks need root, and so do `frozen`
 * and `packages`, which also needs `qemu-user-static`. `--set-up` selects only the seeds with one kind of installation
 * of `src/simulation/search/set-ups.ts`. From 500 seeds on,
 * `laws` also fails if a rare state was never reached. A mutant may survive only with a reason in `scripts/mutants/equivalent.txt`.
 */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { playGossipCampaign } from '../simulation/gossip/campaign.ts';
import type { ScenarioFigures } from '../simulation/gossip/scenario.ts';
import { playPeersCampaign } from '../simulation/peers/campaign.ts';
import { playPowerCuts } from '../simulation/power-cuts/campaign.ts';
import { playCampaign } from './campaign.ts';
import { playDnsCampaign } from './dns.ts';
import { explainAnswers, figuresTable } from './explain/campaign.ts';
import { canMount, failDisk } from './failing-disk.ts';
import { freezeDisks } from './frozen-disks.ts';
import { type FuzzFigures, playFuzz } from './fuzz/fuzz.ts';
import { searchLaws } from './laws/campaign.ts';
import { findFaults } from './laws/find-faults.ts';
import { playMutations } from './mutations/campaign.ts';
import { tryPackages } from './packages.ts';
import { tryProperties } from './properties.ts';
import { playRecovery } from './recovery/campaign.ts';
import { playSoak } from './soak/campaign.ts';
import { endStarts } from './starts.ts';

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: 'string' },
    seed: { type: 'string' },
    'disk-seconds': { type: 'string' },
    seconds: { type: 'string' },
    seeds: { type: 'string' },
    members: { type: 'string' },
    packets: { type: 'string' },
    queries: { type: 'string' },
    times: { type: 'string' },
    count: { type: 'string' },
    fault: { type: 'string' },
    report: { type: 'string' },
    unguarded: { type: 'boolean' },
    'set-up': { type: 'string' },
    packages: { type: 'string' },
  },
  allowPositionals: true,
});
const [campaign = 'all'] = positionals;
const named = [
  'dashboard',
  'dns',
  'explain',
  'faults',
  'frozen',
  'fuzz',
  'gossip',
  'laws',
  'mutations',
  'packages',
  'peers',
  'power',
  'properties',
  'recovery',
  'soak',
  'starts',
];
if (positionals.length > 1 || ![...named, 'all'].includes(campaign)) {
  console.error(`torture: unknown campaign ${positionals.join(' ')}; use ${named.join(', ')}, or none for kill -9 and disk failures`);
  process.exit(2);
}
const whole = <Otherwise extends number | undefined>(name: keyof typeof values, otherwise: Otherwise): number | Otherwise => {
  const text = values[name];
  if (text === undefined) return otherwise;
  const number = Number(text);
  if (Number.isSafeInteger(number) && number >= 0) return number;
  console.error(`torture: --${name} requires a whole number, not ${values[name]}`);
  process.exit(2);
};
const seed = whole('seed', randomInt(2 ** 31));
const [rounds, diskSeconds] = campaign === 'all' ? [whole('rounds', 200), whole('disk-seconds', 60)] : [0, 0];
const gossip = { seeds: whole('seeds', 200), members: whole('members', undefined) };

const begun = performance.now();
const say = (sentence: string) => console.log(`${((performance.now() - begun) / 1000).toFixed(1).padStart(7)} s  ${sentence}`);

async function part(name: string, play: () => Promise<object> | object): Promise<void> {
  say(name);
  try {
    say(`${name}: passed. ${JSON.stringify(await play())}`);
  } catch (error) {
    say(`${name}: FAILED`);
    console.error(error);
    process.exitCode = 1;
  }
}

if (campaign === 'dns') {
  const seconds = whole('seconds', 60);
  await part(`${seconds} s of DNS during constant changes, --seed ${seed}`, () => playDnsCampaign({ seed, seconds, killEveryMs: 0 }));
  await part(`${seconds} s of DNS with killed workers, --seed ${seed}`, () => playDnsCampaign({ seed, seconds, killEveryMs: 500 }));
}
if (campaign === 'explain') {
  const queries = whole('queries', 1_000_000);
  await part(`${queries} queries during constant changes, --seed ${seed}`, async () => {
    const figures = await explainAnswers({ queries, secondsMin: whole('seconds', 1), seed, onStep: say });
    console.log(figuresTable(figures));
    return { explained: figures.explained };
  });
}
if (campaign === 'frozen') {
  const size = { servers: whole('count', 4_000), minutes: Math.ceil(whole('seconds', 600) / 60) };
  await part(`frozen disks with ${size.servers} servers for ${size.minutes} minutes`, () => freezeDisks(size));
}
if (campaign === 'fuzz') {
  const packets = whole('packets', 50_000_000);
  const told = 1_000_000;
  const onWorld = (figures: FuzzFigures) => {
    if (figures.packets % told === 0) say(JSON.stringify(figures));
  };
  await part(`${packets} packets, --seed ${seed}`, () => playFuzz({ seed, packets, onWorld }));
}
if (campaign === 'properties') {
  const times = whole('times', 30);
  await part(`every property with ${times} times as many runs, --seed ${seed}`, () => tryProperties(times, seed));
}
if (campaign === 'gossip') {
  const onSeed = ({ seed: played, count, troubles, healedMs, allFoundMs }: ScenarioFigures) =>
    say(
      `seed ${played}: ${count} members, ${troubles} faults, converged after ${healedMs} ms, detected the dead member after ${allFoundMs} ms`,
    );
  const play = () => playGossipCampaign({ ...gossip, firstSeed: seed, onSeed });
  await part(`${gossip.seeds} clusters in virtual time, from --seed ${seed}`, play);
}
if (campaign === 'laws') {
  const limits = { seconds: whole('seconds', 3_600), seeds: whole('seeds', Infinity) };
  await part(`the search for broken laws, from --seed ${seed}`, () =>
    searchLaws({ ...limits, setUp: values['set-up'], firstSeed: seed, onStep: say }),
  );
}
if (campaign === 'faults') {
  const options = { firstSeed: seed, seeds: whole('seeds', 100), only: values.fault, onStep: say };
  await part(`the search for mended faults, from --seed ${seed}`, () => findFaults(options));
}
if (campaign === 'peers') {
  const seeds = whole('seeds', 1_000);
  const onSeed = (passed: number) => passed % 100 === 0 && say(`${passed} seeds passed`);
  await part(`${seeds} groups of overwatches in the simulated world, from --seed ${seed}`, () =>
    playPeersCampaign({ seeds, firstSeed: seed, onSeed }),
  );
}
if (campaign === 'power') {
  const losses = whole('rounds', 1_000);
  await part(`${losses} power losses in the simulated world, --seed ${seed}`, () => playPowerCuts({ seed, losses, onStep: say }));
}
if (campaign === 'recovery') {
  for (let played = seed; played < seed + whole('rounds', 20); played += 1)
    await part(`a round of losses and recoveries, --seed ${played}`, () => playRecovery(played));
}
if (campaign === 'mutations') {
  const options = { seed, count: whole('count', undefined), isGuarded: !values.unguarded, report: values.report, onStep: say };
  await part(`slips in the examples of the manual, --seed ${seed}`, () => playMutations(options));
}
if (campaign === 'soak') {
  const seconds = whole('seconds', 3_600);
  await part(`a soak of ${seconds} simulated seconds, --seed ${seed}`, () =>
    playSoak({ seed, fillingMinutes: 15, minutes: seconds / 60 }, say),
  );
}
if (campaign === 'starts') {
  const starts = whole('rounds', 1_000);
  await part(`${starts} starts that are ended at random moments, --seed ${seed}`, () => endStarts({ starts, seed, onStep: say }));
}
if (campaign === 'packages') await part('two builds of the packages', () => tryPackages(values.packages ?? '', say));
if (campaign === 'dashboard') {
  await part('the dashboard with 3,000 services', async () => {
    const words = ['--test-reporter=spec', 'test/e2e/dashboard-causes.test.ts'];
    execFileSync(process.execPath, words, { stdio: 'inherit', env: { ...process.env, SERVICES: '3000' } });
    return {};
  });
}
if (rounds > 0) {
  await part(`${rounds} rounds of kill -9, --seed ${seed}`, () => playCampaign({ rounds, seed, verifyEvery: 10, onRound: say }));
}
if (diskSeconds > 0 && process.exitCode !== 1) {
  if (canMount()) await part(`a disk failure of ${diskSeconds} s under load`, () => failDisk({ seconds: diskSeconds }));
  else say('the disk failure is skipped: only root can mount a tmpfs');
}
