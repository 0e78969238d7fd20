/** Servers that fail in part. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, scenesOf } from './random-steps.ts';
import { anyAddress, type GroupStep, later, type RandomInstallation, type RandomScene, type StepKind, second } from './scene.ts';
import type { Theme } from './themes.ts';

/** Most installations have the defaults. Some names opt out of outlier detection, and some files out of that or of the early checks. */
export function withRandomDetection({ perhaps }: Choices, selected: RandomInstallation): RandomInstallation {
  const domains = (selected.configuration.domains as readonly object[]).map((each) => ({
    ...each,
    ...perhaps(0.1, { outlier_detection: false }),
  }));
  const own: { readonly validation?: object } = Object(selected.configuration.overwatch);
  const validation = {
    ...own.validation,
    ...perhaps(0.15, { outlier_detection: false }),
    ...perhaps(0.25, { retry_interval: '30s', recheck_region_after: 1_000 }),
  };
  const overwatch = selected.installation === 'init' ? own : { ...own, validation };
  return { ...selected, configuration: { ...selected.configuration, domains, overwatch } };
}

/** Returns a function, so that several servers can have the same illness. */
function anyIllness({ oneOf }: RandomScene): (server: string) => GroupStep {
  const [share, by, every] = [oneOf([0.3, 0.5, 0.6, 0.6, 0.2, 0.9]), oneOf([900, 900, 1_500, 3 * second]), oneOf([15, 25, 35]) * second];
  const failing = (server: string): GroupStep => ({ failing: { server, share } });
  const slow = (server: string): GroupStep => ({ slow: { server, by } });
  return oneOf([failing, failing, slow, slow, (server) => ({ flapping: { server, every } })]);
}

const addressesOf = ({ servers }: RandomScene): readonly string[] => servers.map(({ address }) => address);

const oneIsIll: StepKind = (scene) => [anyIllness(scene)(anyAddress(scene))];
const allAreIll: StepKind = (scene) => [anyIllness(scene)('all')];
const mostAreIll: StepKind = (scene) => {
  const unequal = (server: string, index: number): GroupStep => ({
    failing: { server, share: index === 0 ? 0.3 : 0.7 },
    for: 400 * second,
  });
  return addressesOf(scene)
    .slice(0, -1)
    .map(scene.oneOf([anyIllness(scene), unequal]));
};

const othersBecomeIll: StepKind = (scene) => {
  const illness = anyIllness(scene);
  return addressesOf(scene).map((address, index) => (index === 0 ? illness(address) : later(scene, illness(address))));
};

const illServersDie: StepKind = (scene) => [...allAreIll(scene), later(scene, { down: scene.oneOf(['all', anyAddress(scene)]) })];

const blindBesideAnOutlier: StepKind = (scene) => [
  ...oneIsIll(scene).map((step) => ({ ...step, for: scene.forMs / 2 - 20 * second })),
  later(scene, { block: { from: scene.suspect, to: ['servers'], only: 'checks' } }),
];

const personOverridesOne: StepKind = (scene) => {
  const target = `${scene.domain.name} ${anyAddress(scene)}`;
  const command = `overrides set ${target} ${scene.oneOf(['down', 'drain', 'up'])} --reason work --force`;
  return [
    ...scene.oneOf([oneIsIll, allAreIll])(scene),
    later(scene, { run: { on: scene.suspect, command, at_end: `overrides clear ${target}` } }),
  ];
};

/** The person may be wrong about the repair. */
const personEndsHold: StepKind = (scene) => {
  const address = anyAddress(scene);
  const illness = { ...anyIllness(scene)(address), for: scene.oneOf([scene.forMs / 2 - 10 * second, scene.forMs]) };
  return [illness, later(scene, { run: { on: scene.suspect, command: `failover ${scene.domain.name} --to ${address} --reason work` } })];
};

const drainDuringFreeze: StepKind = (scene) => {
  const [on, address] = [scene.suspect, anyAddress(scene)];
  const freeze = later(scene, { run: { on, command: 'freeze --for 7m --reason work', at_end: 'freeze --end' } });
  const drain = { on, command: `drain ${address} --reason work --force`, at_end: `undrain ${address}` };
  return [...allAreIll(scene), freeze, { at: scene.forMs / 2 + 10 * second, for: 20 * second, run: drain }];
};

const kinds = [
  oneIsIll,
  oneIsIll,
  oneIsIll,
  allAreIll,
  allAreIll,
  mostAreIll,
  othersBecomeIll,
  illServersDie,
  blindBesideAnOutlier,
  personOverridesOne,
  drainDuringFreeze,
  personEndsHold,
];

/** Returns the steps of one incident. It begins when agents have reported their servers. */
export function illnessIncident(choices: Choices, scenario: Scenario, configuration: Configuration, theme: Theme): readonly Step[] {
  const span = { from: (50 + choices.upTo(10)) * second, forMs: choices.oneOf([80, 120]) * second };
  const scene = scenesOf(scenario, configuration, choices, theme)?.(span.forMs);
  return scene === undefined ? [] : placed(choices.oneOf(kinds)(scene), span);
}
