/** Access logs, and pages that fail while the checks pass. The choices have their own random sequence, which leaves the rest of a seed as it is. */
import { durationMs } from '../../base/values/duration.ts';
import type { Scenario } from '../scenario.ts';
import { simulatedEndpointsOf } from '../scenario-servers.ts';
import { isCalm } from './calm-scenario.ts';
import { choicesOf } from './choices.ts';
import { selectsHostWork } from './random-host-work.ts';
import { selectsOneIncident } from './random-messages.ts';
import { placed, scenesOf } from './random-steps.ts';
import { anyAddress, type GroupStep, type RandomScene, type StepKind, second, type Trial } from './scene.ts';

/** The addresses whose logs an agent can read. A log reader needs `join`. */
function readableAddresses({ scenario, configuration }: Trial): readonly string[] {
  const { installation, agents, clusters } = scenario;
  const all = simulatedEndpointsOf(configuration, { ...scenario, spare_servers: [] });
  const servers = installation === 'init' && clusters.length === 0 ? all : agents.flatMap(({ backends }) => backends);
  return [...new Set(servers.map(({ address }) => address))].filter((address) => !address.includes(':'));
}

const detectsOutliers = ({ configuration }: Trial): boolean => configuration.overwatch.validation.outlier_detection === true;

const anyLog = ({ scenario, oneOf }: RandomScene): string => oneOf([...scenario.access_logs.slice(0, 1), ...scenario.access_logs]).address;
const during = ({ upTo, forMs }: RandomScene, step: GroupStep): GroupStep => ({ at: upTo(forMs / second / 2) * second, ...step });
const anyShare = ({ oneOf }: RandomScene): number => oneOf([1, 1, 0.5, 0.2]);

const oneFails: StepKind = (scene) => [{ pages_fail: { server: anyLog(scene), share: anyShare(scene) } }];
const allFail: StepKind = (scene) => [{ pages_fail: { server: 'all', share: anyShare(scene) } }];
const scanner: StepKind = (scene) => [{ scanner: anyLog(scene) }];
const fewErrors: StepKind = () => [{ pages_fail: { server: 'all', share: 0.01 } }];
const rotation: StepKind = (scene) => [during(scene, { access_log_rotated: { address: anyLog(scene), truncate: scene.chance(0.5) } })];

const restart: StepKind = (scene) => {
  const server = anyAddress(scene);
  return [during(scene, { for: 3 * second, ...scene.oneOf([{ restart: server }, { pages_fail: { server, share: 1 } }]) })];
};

const noReports: StepKind = (scene) => {
  const address = anyLog(scene);
  const hasBackends = scene.scenario.agents.some(({ backends }) => backends.some((each) => each.address === address));
  const step = hasBackends || scene.chance(0.3) ? { access_log_lost: address } : { reader_stopped: { address, hangs: scene.chance(0.5) } };
  return [during(scene, { ...step, for: scene.oneOf([20, 120]) * second })];
};

/** The limit is half as much again as the scheduled checks of an overwatch need. */
const rateLimit: StepKind = (scene) => {
  const { regions, domains } = scene.configuration;
  const intervals = [...regions, ...domains].flatMap(({ health_check: check }) => check?.interval ?? []).map(durationMs);
  const every = Math.floor(Math.min(...intervals) / domains.length / 1.5);
  const burst = domains.length * scene.oneOf([2, 5, 20]);
  const limit = { rate_limit: { server: 'all', every, burst, drops: scene.chance(0.3) }, for: 400 * second };
  return [limit, { at: 30 * second, for: 3 * second, restart: anyAddress(scene) }];
};

const crawler: StepKind = (scene) => [{ crawler: { address: anyLog(scene), gets_pages: scene.chance(0.5) } }];
const oneHangs: StepKind = (scene) => [{ pages_fail: { server: anyLog(scene), share: 1, as: 'hang' } }];
const oneIsSmall: StepKind = (scene) => [{ too_small: { server: anyLog(scene), share: 0.25 } }];

/** Something invites the clients to leave the first server, and the others turn out to be worse. */
const badMove: StepKind = (scene) => {
  const { oneOf, chance, forMs } = scene;
  const [first, ...others] = scene.scenario.access_logs.map(({ address }) => address) as [string, ...string[]];
  const cause = oneOf<GroupStep>([
    { crawler: { address: first }, for: 40 * second },
    { crawler: { address: first, gets_pages: true }, for: oneOf([40 * second, forMs]) },
    { pages_fail: { server: first, share: 0.2 } },
    { slow: { server: first, by: 900 } },
  ]);
  const [as, slowsChecks] = [oneOf(['maintenance', 'maintenance', 'hang', undefined, undefined] as const), chance(0.3)];
  const worse = (server: string): GroupStep =>
    as === undefined ? { too_small: { server, share: 0.25, slows_checks: slowsChecks } } : { pages_fail: { server, share: 1, as } };
  return [cause, ...others.map((server) => ({ ...worse(server), for: 340 * second }))];
};

const incidents: readonly (readonly StepKind[])[] = [
  [oneFails],
  [oneFails],
  [oneFails, scanner, rotation],
  [oneFails, noReports],
  [oneFails, oneFails],
  [allFail],
  [allFail, rotation],
  [scanner, restart, fewErrors],
  [noReports, rotation, fewErrors],
  [rateLimit],
  [crawler],
  [oneHangs],
  [oneIsSmall],
];

/** An incident begins when the installation has settled, or this long before the end. */
const [firstMs, lastMs] = [125 * second, 100 * second];

/** About a fifth of the seeds get logs, and one incident. In many of them, nothing else happens. */
export function withRandomPages(trial: Trial): Trial {
  const { seed, configuration } = trial;
  const choices = choicesOf(seed, 'pages');
  const { oneOf, chance, upTo } = choices;
  // The seeds below 100 are those of tests, and a second incident would keep the judge from counting messages.
  if (seed < 100 || selectsOneIncident(seed) || !chance(trial.scenario.installation === 'init' ? 0.4 : 0.18)) return trial;
  // Law 9 applies only if every server has a log with names, and counts each further fault as an illness.
  const hasBadMove = detectsOutliers(trial) && !selectsHostWork(seed) && choicesOf(seed, 'bad move').chance(0.35);
  const format = oneOf(['json', 'json', 'per_name', hasBadMove ? 'json' : 'combined'] as const);
  const logged = readableAddresses(trial).filter((_, index) => index === 0 || hasBadMove || chance(0.9));
  const scenario: Scenario = { ...trial.scenario, access_logs: logged.map((address) => ({ address, format })) };
  const isAlone = !selectsHostWork(seed) && (isCalm(seed) || hasBadMove || chance(0.6));
  // Among other faults the judge is seldom certain, so half of those incidents begin when the others have ended.
  const from = !isAlone && chance(0.5) ? Math.max(firstMs, scenario.duration - lastMs) : firstMs;
  const span = { from: from + upTo(20) * second, forMs: oneOf([80, 120, isAlone ? 340 : 200]) * second };
  const scene = scenesOf(scenario, configuration, choices)?.(span.forMs);
  if (scene === undefined || logged.length === 0) return trial;
  const added = (hasBadMove ? [badMove] : oneOf(incidents)).flatMap((kind) => placed(kind(scene), span));
  const steps = [...(isAlone ? [] : scenario.steps), ...added].sort((one, other) => one.at - other.at);
  return { ...trial, scenario: { ...scenario, steps, duration: isAlone ? 600 * second : scenario.duration } };
}
