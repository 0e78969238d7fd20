/** Installations whose zone stays at its provider. They have the checks of `add`, and no name with `failback: manual`, which they reject. */

import type { Configuration } from '../../events/settings/configuration.ts';
import { clientsParty, providerServers, zoneParty } from '../parties.ts';
import { secondZone } from '../publishing/served-zone.ts';
import { allServers, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, randomSpans, scenesOf } from './random-steps.ts';
import {
  anyAddress,
  anyOverwatch,
  type GroupStep,
  type RandomInstallation,
  type RandomScene,
  randomZone,
  type StepKind,
  second,
} from './scene.ts';

const spareAddress = '10.0.9.1';

export function zoneAtProvider({ oneOf, chance, perhaps }: Choices): RandomInstallation {
  const [hasIpv6, sharesHosts] = [chance(0.25), chance(0.8)];
  const hosts = [1, 2, 3].slice(0, oneOf([2, 2, 2, 2, 2, 3])).map((index) => ({
    address: `10.0.${index}.1`,
    ...(hasIpv6 && { ipv6: `fd00:${index}::1`, serves_ipv6: true }),
  }));
  const names = [oneOf(['www', 'www', '*.apps']), 'api'].slice(0, oneOf([1, 1, 2])).map((label) => `${label}.${randomZone}`);
  const regions = hosts.map(({ address, ipv6 }, index) => ({
    name: `site-${index + 1}`,
    health_check: { interval: '5s', timeout: '4s', path: '/health' },
    servers: names.flatMap((service) => [address, ipv6 ?? []].flat().map((each) => ({ service, address: each }))),
  }));
  const failover = { routing_algorithm: 'failover' };
  const domains = names.map((name) => ({
    name,
    regions: regions.map((region) => region.name),
    ttl: oneOf([10, 30, 60]),
    ...oneOf([failover, failover, { ...failover, failback: 'delay', failback_delay: '1m' }, { routing_algorithm: 'round-robin' }]),
    ...perhaps(0.15, { when_all_unhealthy: oneOf(['servfail', 'nodata', 'all']) }),
  }));
  return {
    installation: 'init',
    zone_at_provider: true,
    agents: [],
    clusters: [],
    overwatches: sharesHosts ? hosts.length : oneOf([1, 2]),
    hosts: sharesHosts ? hosts : [],
    spare_servers: names.map((service) => ({ service, address: spareAddress, port: 80 })),
    configuration: { dns: { zones: [randomZone] }, overwatch: { notifications: { group_wait: '8s' } }, regions, domains },
  };
}

const meanwhile = ({ forMs, upTo }: RandomScene, step: GroupStep): GroupStep => ({ at: second * upTo(forMs / second / 2), ...step });

const loss: StepKind = (scene) => [
  scene.oneOf<GroupStep>([{ down: anyAddress(scene) }, { power_cut: anyOverwatch(scene) }, { block: { from: anyOverwatch(scene) } }]),
];

function providerFault(scene: RandomScene): GroupStep {
  return scene.oneOf<GroupStep>([
    { provider_fails: scene.oneOf(['errors', 'rate_limit', 'token'] as const) },
    { block: { from: zoneParty } },
    { slow_link: { from: zoneParty, by: scene.oneOf([200, second]) } },
    { block: { from: anyOverwatch(scene), to: [zoneParty] } },
    { late_updates: anyOverwatch(scene) },
  ]);
}

function nameserverFault(scene: RandomScene): GroupStep {
  const nameserver = scene.oneOf(providerServers);
  return scene.oneOf<GroupStep>([
    { lagging: nameserver },
    { slow_transfers: { nameserver, by: 30 * second } },
    { slow_transfers: { nameserver, by: scene.oneOf([5, 50, 90]) * second } },
    { block: { from: nameserver, to: [scene.oneOf(['overwatches', anyOverwatch(scene)])] } },
  ]);
}

/** The clients leave the primary while a nameserver lags, and both last long enough for a report. */
const nameserverAndLoss: StepKind = (scene) => {
  const lost = scene.oneOf<GroupStep>([{ down: scene.servers[0]?.address }, { power_cut: 'ow-1' }]);
  return [{ lagging: scene.oneOf(providerServers) }, lost].map((step) => ({ ...step, for: Math.max(scene.forMs, 160 * second) }));
};

/** The spare server has the emergency page. An overwatch that starts meanwhile has not seen the edit. */
const emergency: StepKind = (scene) => [
  { down: allServers },
  meanwhile(scene, { record_edited: { name: scene.domain.name, to: [spareAddress] } }),
  ...(scene.chance(0.3) ? [{ at: scene.forMs / 2, for: 10 * second, crash: anyOverwatch(scene) }] : []),
];

/** With IPv6, the second server is that family of the primary. */
const shortGaps: StepKind = ({ oneOf, servers }) => {
  const { address } = oneOf([...servers.slice(1, 2), ...servers]);
  return [0, oneOf([25, 35, 50]) * second].map((at) => ({ at, for: oneOf([10, 15, 20]) * second, down: address }));
};

function drained(scene: RandomScene): GroupStep {
  const [on, target] = [anyOverwatch(scene), anyAddress(scene)];
  return { run: { on, command: `drain ${target} --reason work --wait`, at_end: `undrain ${target}` } };
}

/** A name of the second zone gets a server on each host. */
const furtherZone: StepKind = (scene) => {
  const [on, name] = [anyOverwatch(scene), `www.${secondZone}`];
  const { regions } = scene.configuration;
  const servers = regions.map((region) => `servers add ${name} ${region.servers[0]?.address}:80 --region ${region.name}`);
  const domain = `domains add ${name} regions=${regions.map((region) => region.name)} routing_algorithm=failover`;
  const setup = [`zones add ${secondZone}`, domain, ...servers].map((command, index) => ({ at: index * second, run: { on, command } }));
  return [
    ...setup,
    ...scene
      .oneOf([loss, nameserverAndLoss])(scene)
      .map((step) => ({ at: 45 * second, ...step })),
  ];
};

const faultAndLoss: StepKind = (scene) => [providerFault(scene), ...loss(scene).map((step) => meanwhile(scene, step))];

const incidents: readonly StepKind[] = [
  loss,
  faultAndLoss,
  faultAndLoss,
  faultAndLoss,
  nameserverAndLoss,
  furtherZone,
  (scene) => [nameserverFault(scene), ...loss(scene).map((step) => meanwhile(scene, step))],
  (scene) => [nameserverFault(scene), drained(scene)],
  (scene) => [drained(scene), ...(scene.chance(0.5) ? [providerFault(scene)] : [])],
  (scene) => [{ record_edited: { name: scene.domain.name, to: scene.oneOf([[], ['198.51.100.7'], [anyAddress(scene)]]) } }],
  emergency,
  shortGaps,
];

const partition: StepKind = ({ oneOf, overwatches, forMs }) => {
  const from = oneOf([...overwatches.slice(0, 1), ...overwatches]);
  const peers = overwatches.filter((name) => name !== from);
  const block = { from, ...oneOf([{ to: peers }, { to: [...peers, clientsParty] }, { to: [...peers, zoneParty] }, {}]) };
  const [cutMs, gapMs] = oneOf<readonly [number, number]>([
    [forMs, 0],
    [oneOf([10, 30, 60]) * second, oneOf([10, 30, 60]) * second],
  ]);
  return Array.from({ length: Math.ceil(forMs / (cutMs + gapMs)) }, (_, index) => ({ at: index * (cutMs + gapMs), for: cutMs, block }));
};

export function providerIncidents(choices: Choices, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const sceneOf = scenesOf(scenario, configuration, choices) as (forMs: number) => RandomScene;
  const kinds = scenario.overwatches > 1 && choices.chance(0.3) ? [partition] : incidents;
  const spans = Array.from({ length: kinds === incidents ? choices.oneOf([1, 1, 2]) : 1 }, randomSpans(choices, scenario));
  return spans.flatMap((span) => placed(choices.oneOf(kinds)(sceneOf(span.forMs)), span));
}
