/**
 * Incidents that need a certain installation and several steps in a certain order. Independent steps combine like this so rarely that an
 * hour of seeds can miss them.
 */
import { durationMs } from '../../base/values/duration.ts';
import { joinHostPort } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import { mistypedPath } from '../world/servers.ts';
import type { Choices } from './choices.ts';
import { clusterKinds } from './random-clusters.ts';
import { providerKinds } from './random-providers.ts';
import { placed, scenesOf } from './random-steps.ts';
import { endpointsInRegions, type GroupStep, hasHttpChecks, type StepKind, second } from './scene.ts';
import type { Theme } from './themes.ts';

const canaryFailsForAWhile: StepKind = (scene) => {
  const { name, regions, routing_algorithm: algorithm } = scene.domain;
  if (regions.length === 1 || (algorithm !== 'round-robin' && algorithm !== 'weighted')) return [];
  const region = scene.oneOf(regions);
  const command = `shift ${name} --to ${region} --percent 50 --reason canary`;
  const failures = endpointsInRegions(scene, [region]).map(({ address }) => ({ at: 40 * second, for: 60 * second, down: address }));
  return [{ run: { on: scene.suspect, command, at_end: `shift ${name} --end` } }, ...failures];
};

const allowedServersFailAfterCommands: StepKind = (scene) => {
  const { configuration, domain, suspect: on } = scene;
  const commandFor = scene.oneOf<(address: string, port: number) => string>([
    (address) => `drain ${address}`,
    (address, port) => `servers set ${domain.name} ${joinHostPort(address, port)} --weight 0`,
    (address) => `overrides set ${domain.name} ${address} up`,
  ]);
  return endpointsInRegions(scene, configuration.regions[0]?.allowed_regions ?? []).flatMap(({ address, port }, index) => [
    { at: index * second, run: { on, command: `${commandFor(address, port)} --reason work --force` } },
    { at: 20 * second, down: address },
  ]);
};

const primaryFailsAsItsAgentExpires: StepKind = ({ configuration, domain, scenario, upTo }) => {
  const agent = scenario.agents.find(({ region }) => region === domain.regions[0]);
  if (agent === undefined || domain.failback === 'auto') return [];
  const at = durationMs(configuration.overwatch.stale.threshold) - (5 + upTo(10)) * second;
  return [{ crash: agent.name }, { at, down: agent.backends[0]?.address }];
};

const primaryFailsBesideOverriddenStandby: StepKind = ({ domain, servers: [primary, standby], suspect: on }) => {
  if (domain.failback === 'auto' || primary === undefined || standby === undefined) return [];
  const target = `${domain.name} ${standby.address}`;
  const override = { on, command: `overrides set ${target} up --reason work`, at_end: `overrides clear ${target}` };
  return [{ run: override }, { at: 10 * second, down: primary.address }];
};

const deadServerLowersHealthyShare: StepKind = ({ configuration, suspect: on }) => {
  const domain = configuration.domains.find((each) => each.min_healthy_share !== undefined && each.failback !== 'auto');
  if (domain === undefined) return [];
  const server = `${domain.name} 10.0.9.9:80`;
  const command = `servers add ${server} --region ${domain.regions[0]}`;
  return [{ run: { on, command, at_end: `servers remove ${server} --reason work` } }];
};

const latencyRoutingIsInterrupted: StepKind = ({ template, suspect: on }) => {
  const set = `domains set ${template.name} routing_algorithm`;
  return template.routing_algorithm === 'latency' ? [{ run: { on, command: `${set}=weighted`, at_end: `${set}=latency` } }] : [];
};

const oneOverwatchLosesThePrimary: StepKind = ({ domain, servers: [primary, standby], overwatches, suspect: from }) => {
  if (domain.failback !== 'manual' || overwatches.length === 1 || primary === undefined || standby === undefined) return [];
  return [{ block: { from, to: [primary.address], only: 'checks' }, for: 60 * second }];
};

const agentReportsFailureToBlindOverwatch: StepKind = ({ domain, servers, scenario, suspect: from }) => {
  const backend = scenario.agents.flatMap(({ backends }) => backends).find(({ service }) => service === domain.name);
  if (backend === undefined || servers.length === 1 || domain.routing_algorithm === 'failover') return [];
  return [{ block: { from, to: ['servers'], only: 'checks' } }, { at: 40 * second, for: 120 * second, down: backend.address }];
};

/** The firewall is the second episode of one server. */
const firewallFollowsARestart: StepKind = ({ configuration, domain, servers: [first, sibling], suspect: from }) => {
  const { outlier_detection: detects, retry_interval: retry, check_interval: interval } = configuration.overwatch.validation;
  if (!detects || retry !== interval || domain.failback === 'manual' || first === undefined || sibling === undefined) return [];
  return [
    { down: first.address, for: 8 * second },
    { at: 50 * second, for: 40 * second, block: { from, to: ['servers'], only: 'checks' } },
  ];
};

const oneOverwatchLosesTheChosenStandby: StepKind = ({ domain, servers: [primary, ...others], overwatches, suspect: from }) => {
  const standby = others.at(-1)?.address;
  if (domain.routing_algorithm !== 'failover' || domain.failback !== 'auto' || primary === undefined || standby === undefined) return [];
  const choice = { run: { on: from, command: `failover ${domain.name} --to ${standby} --reason work` } };
  return overwatches.length === 1
    ? [choice]
    : [choice, { at: 5 * second, for: 60 * second, block: { from, to: [standby], only: 'checks' } }];
};

const othersFailAfterADrain: StepKind = ({ servers: [drained, ...others], suspect: on }) => {
  if (drained === undefined || others.length === 0) return [];
  const drain = { on, command: `drain ${drained.address} --reason work`, at_end: `undrain ${drained.address}` };
  return [{ run: drain, for: 80 * second }, ...others.map(({ address }) => ({ at: 15 * second, for: 45 * second, down: address }))];
};

const aDrainEndsWhereItNeverArrived: StepKind = ({ servers: [first, sibling], overwatches: [one, other] }) => {
  if (first === undefined || sibling === undefined || one === undefined || other === undefined) return [];
  return [
    { block: { from: one, to: ['overwatches'] }, for: 30 * second },
    { at: 2 * second, run: { on: one, command: `drain ${first.address} --reason work` } },
    { at: 25 * second, run: { on: other, command: `undrain ${first.address}` } },
  ];
};

/** An overwatch that sees the servers rejects such a check. The last one runs on no host of the first region. */
const aBlindOverwatchAcceptsAMistypedCheck: StepKind = (scene) => {
  const [on, region] = [scene.overwatches.slice(1).at(-1), scene.domain.regions[0] as string];
  const to = endpointsInRegions(scene, [region]).map(({ address }) => address);
  if (on === undefined || to.length === 0 || !hasHttpChecks(scene)) return [];
  const set = `regions set ${region} health_check.path`;
  const mistyped = { at: 35 * second, for: 60 * second, run: { on, command: `${set}=${mistypedPath}`, at_end: `${set}=/health` } };
  return [{ block: { from: on, to, only: 'checks' }, for: 45 * second }, mistyped];
};

/** By then, the first connections have moved a provider. */
const databasesAreLost: StepKind = (scene) => {
  const steps = scene.scenario.providers.length === 0 ? [] : providerKinds['an overwatch starts without its databases'](scene);
  return steps.map((step: GroupStep) => ({ ...step, at: 90 * second + (step.at ?? 0) }));
};

/** The fewer installations allow an incident, the higher its chance in one of them. */
const incidents: readonly (readonly [chance: number, StepKind])[] = [
  [0.8, deadServerLowersHealthyShare],
  [0.8, oneOverwatchLosesTheChosenStandby],
  [0.35, clusterKinds['a wildcard loses its primary for a while']],
  [0.8, clusterKinds['a wildcard is switched']],
  [0.5, clusterKinds['a person acts while the primary is deleted']],
  [0.6, databasesAreLost],
  [0.3, latencyRoutingIsInterrupted],
  [0.25, clusterKinds['a Service is scaled to zero']],
  [0.25, allowedServersFailAfterCommands],
  [0.25, primaryFailsAsItsAgentExpires],
  [0.2, canaryFailsForAWhile],
  [0.15, primaryFailsBesideOverriddenStandby],
  [0.4, oneOverwatchLosesThePrimary],
  [0.3, agentReportsFailureToBlindOverwatch],
  [0.15, othersFailAfterADrain],
  [0.3, aDrainEndsWhereItNeverArrived],
  [0.3, aBlindOverwatchAcceptsAMistypedCheck],
  [1, firewallFollowsARestart],
];

/** Returns the steps of at most one incident, which begins before most other steps. */
export function narrowIncident(choices: Choices, scenario: Scenario, configuration: Configuration, theme: Theme): readonly Step[] {
  const span = { from: (30 + choices.upTo(20)) * second, forMs: 120 * second };
  const sceneOf = scenesOf(scenario, configuration, choices, theme);
  if (sceneOf === undefined) return [];
  const groups = incidents.map(([chance, kind]) => (choices.chance(chance) ? kind(sceneOf(span.forMs)) : []));
  return placed(groups.find((steps) => steps.length > 0) ?? [], span);
}
