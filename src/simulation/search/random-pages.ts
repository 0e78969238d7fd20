/** Access logs, and pages that fail while the checks pass. */
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import { simulatedEndpointsOf } from '../scenario-servers.ts';
import type { Choices } from './choices.ts';
import { placed, scenesOf } from './random-steps.ts';
import { anyAddress, type GroupStep, type RandomScene, type StepKind, second } from './scene.ts';

/** The addresses whose logs an agent can read. A log reader needs `join`. */
function readableAddresses(scenario: Scenario, configuration: Configuration): readonly string[] {
  const { installation, agents, clusters } = scenario;
  const all = simulatedEndpointsOf(configuration, { ...scenario, spare_servers: [] });
  const servers = installation === 'init' && clusters.length === 0 ? all : agents.flatMap(({ backends }) => backends);
  return [...new Set(servers.map(({ address }) => address))].filter((address) => !address.includes(':'));
}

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
  const { regions, domains, overwatch } = scene.configuration;
  const written = [...regions, ...domains].flatMap(({ health_check: check }) => check?.interval ?? []);
  const intervals = [...written, overwatch.validation.check_interval].map(durationMs);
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
  [badMove],
  [badMove],
  [badMove],
];

/** Few seeds get logs, and at most two, because their readers cost as much time as all the rest. */
export function withAccessLogs({ oneOf, chance }: Choices, scenario: Scenario, configuration: Configuration): Scenario {
  if (scenario.overwatches > 2 || !chance(scenario.installation === 'init' ? 0.2 : 0.12)) return scenario;
  const format = oneOf(['json', 'json', 'per_name', 'combined'] as const);
  const logged = readableAddresses(scenario, configuration).filter((_, index) => index === 0 || (index === 1 && chance(0.9)));
  return { ...scenario, access_logs: logged.map((address) => ({ address, format })) };
}

/** Returns the steps of one incident. It begins when the agents have read their logs for a while. */
export function randomPages(choices: Choices, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const span = { from: (60 + choices.upTo(20)) * second, forMs: choices.oneOf([60, 100]) * second };
  const scene = scenesOf(scenario, configuration, choices)?.(span.forMs);
  return scene === undefined ? [] : choices.oneOf(incidents).flatMap((kind) => placed(kind(scene), span));
}
