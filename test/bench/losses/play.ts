/**
 * Runs in its own network, started by `../losses.ts`. Each incident and run has a name and a log of its own on the same two hosts, and all
 * are played at once. Prints the outcomes as JSON, and leaves the logs and events of the nodes in the folder.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { setTimeout } from 'node:timers/promises';
import { createLookUp, type SentRequest, startClients } from '../../e2e/site-clients.ts';
import { checkedPath, crawlerAddresses, hosts, logOf, type Site, startSiteHosts } from '../../e2e/site-hosts.ts';
import { brokenPath, failureAmong, isWithin, primary, type Risk, riskOfStandby, standby } from '../../losses/faults.ts';
import { until } from '../../support/until.ts';
import { type Incident, incidents } from './incidents.ts';

export interface Order {
  readonly folder: string;
  /** The file of the program. */
  readonly main: string;
  readonly names: readonly string[];
  readonly runs: number;
  readonly seconds: number;
}

export interface Outcome {
  readonly incident: string;
  readonly lostSeconds: number;
  /** For each overwatch, the seconds of the incident at which its answer changed. */
  readonly moves: readonly (readonly number[])[];
}

interface Play extends Site {
  readonly incident: Incident;
  readonly delaySeconds: number;
  readonly moves: readonly number[][];
  requests: readonly SentRequest[];
}

const { folder, main, names, runs, seconds }: Order = JSON.parse(process.argv[2]!);
const requestsPerSecond = 4;
const warmUpMs = 35_000;
/** The runs begin in different phases of the checks and the heartbeats. */
const runsEverySeconds = 1.7;
/** The first decision usually takes 15 s. */
const reportsLostSeconds = 35;
/** By then, the late overwatch has decided. The runs are so old at the restart: before the move, during it, and after it. */
const restart = { second: 80, agesSeconds: [6, 20, 40] } as const;
/** Its multiples spread evenly, so a share of the pages fails more exactly than with random numbers. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;
const periodSeconds = 5;
const lateMsMax = 5_000;
const additionsAtOnce = 4;
let beganAt = Infinity;

const secondOf = ({ delaySeconds }: Pick<Play, 'delaySeconds'>, at = performance.now()): number => (at - beganAt) / 1_000 - delaySeconds;
const reach = (second: number) => setTimeout(Math.max(0, beganAt + 1_000 * second - performance.now()));

function playOf(incident: Incident, run: number): Play {
  const name = `${incident.name}-${run + 1}.example.com`;
  const pagesByHost = [0, 0];
  const age = restart.agesSeconds[run % restart.agesSeconds.length]!;
  const delaySeconds = incident.upset === 'restart' ? restart.second - age : (run * runsEverySeconds) % periodSeconds;
  let firstVisitAt: number | undefined;

  function risksOfStandby(): readonly Risk[] {
    if (incident.standby === undefined) return [];
    const recent = play.requests.slice(-periodSeconds * requestsPerSecond);
    const load = recent.filter(({ address }) => address === hosts[standby].address).length / recent.length;
    firstVisitAt ??= performance.now();
    return [riskOfStandby(incident.standby, load, (performance.now() - firstVisitAt) / 1_000)];
  }

  const statusOf: Site['statusOf'] = (machine, path) => {
    const [host, isCheck] = [hosts.indexOf(machine), path === checkedPath];
    const faults = (incident.faults ?? []).filter((fault) => fault.host === host && isWithin(fault, secondOf(play)));
    const risks = isCheck ? faults.filter(({ failsChecks }) => failsChecks) : [...faults, ...(host === standby ? risksOfStandby() : [])];
    const draw = isCheck ? 0 : (pagesByHost[host]++ * goldenRatio) % 1;
    return Number(failureAmong(risks, draw) ?? (path === brokenPath ? 500 : 200));
  };
  const play: Play = { name, webServer: 'nginx', hasOwnLog: true, statusOf, incident, delaySeconds, moves: [[], []], requests: [] };
  return play;
}

async function crawl(play: Play): Promise<void> {
  const { from, to, networks, perSecond, brokenShare } = play.incident.crawler!;
  const paths = Array.from({ length: 10 }, (_, index) => (index < 10 * brokenShare ? brokenPath : '/'));
  await reach(play.delaySeconds + from);
  startClients(play, perSecond, lookUp, { clients: crawlerAddresses.slice(0, networks), paths, forMs: 1_000 * (to - from) });
}

async function loseReports(): Promise<void> {
  const [command = '', ...words] = [...hosts[standby].within, 'nft', '-f', '-'];
  const rule = `ip saddr ${hosts[primary].address} meta l4proto { tcp, udp } th dport 7946 drop`;
  await reach(0);
  execFileSync(command, words, { input: `table ip late {\nchain input {\ntype filter hook input priority 0\n${rule}\n}\n}\n` });
  await reach(reportsLostSeconds + runsEverySeconds);
  execFileSync(command, words, { input: 'delete table ip late\n' });
}

async function watchAnswers(play: Play): Promise<void> {
  const last = hosts.map(() => hosts[primary].address);
  for (let second = 0; second <= seconds; second += 2) {
    await reach(play.delaySeconds + second);
    assert(1_000 * (secondOf(play) - second) < lateMsMax, 'the machine is too busy for the clients: repeat the run on a quieter one');
    for (const [index, host] of hosts.entries()) {
      const answer = `${(await lookUp(host, play.name)).addresses}`;
      if (answer !== last[index]) play.moves[index]!.push(second);
      last[index] = answer;
    }
  }
}

/** It adds up the failed share of short periods, because the number of requests in each is random. */
function lostSecondsOf(play: Play): number {
  const counted = play.requests.filter(({ at }) => isWithin({ from: 0, to: seconds }, secondOf(play, at)));
  const periods = [...Map.groupBy(counted, ({ at }) => Math.floor(secondOf(play, at) / periodSeconds)).values()];
  return periods.reduce(
    (sum, requests) => sum + (periodSeconds * requests.filter(({ status }) => status !== 200).length) / requests.length,
    0,
  );
}

const selected = incidents.filter(({ name }) => names.includes(name));
const plays = selected.flatMap((incident) => Array.from({ length: runs }, (_, run) => playOf(incident, run)));
const installation = await startSiteHosts(folder, plays, main);
const lookUp = createLookUp();

for (let first = 0; first < plays.length; first += additionsAtOnce)
  await Promise.all(plays.slice(first, first + additionsAtOnce).map((play) => installation.add(play, '--failover')));
for (const play of plays) {
  for (const host of hosts)
    await until(`${host.name} answers ${play.name}`, async () => `${(await lookUp(host, play.name)).addresses}` === hosts[primary].address);
  play.requests = startClients(play, requestsPerSecond, lookUp);
}
const logsOn = (host: (typeof hosts)[number]) => plays.map((play) => `${play.name}=${installation.at(host, logOf(play))}`);
await Promise.all(hosts.map((host) => installation.joinAgent(host, logsOn(host))));

beganAt = performance.now() + warmUpMs;
const hasUpset = (kind: Incident['upset']): boolean => selected.some(({ upset }) => upset === kind);
if (hasUpset('late')) void loseReports();
if (hasUpset('restart')) void reach(restart.second).then(() => installation.restartAgent(hosts[primary]));
for (const play of plays) if (play.incident.crawler !== undefined) void crawl(play);
await Promise.all(plays.map(watchAnswers));

const outcomes = plays.map((play): Outcome => ({ incident: play.incident.name, lostSeconds: lostSecondsOf(play), moves: play.moves }));
await installation.saveRecords();
process.stdout.write(JSON.stringify(outcomes), () => process.exit(0));
