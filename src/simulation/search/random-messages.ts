/** The webhook that `webhooks add` writes for a chat, mutes, and the seeds with one incident of one or two faults, in which the judge is certain. */

import { receiverParty } from '../parties.ts';
import { hostOfNode } from '../scenario.ts';
import { simulatedEndpointsOf } from '../scenario-servers.ts';
import { isCalm } from './calm-scenario.ts';
import { choicesOf } from './choices.ts';
import { placed, randomSpans, scenesOf } from './random-steps.ts';
import {
  anyAddress,
  configurationOf,
  type GroupStep,
  type RandomScene,
  type StepKind,
  second,
  type Trial,
  twoOverwatches,
} from './scene.ts';
import { allKinds } from './themes.ts';

/** Half of the calm seeds do. The seeds below 100 are those of tests. */
export const selectsOneIncident = (seed: number): boolean => seed >= 100 && isCalm(seed) && choicesOf(seed, 'has one incident').chance(0.5);

const webhooks = [{ name: 'chat', url: 'https://hooks.example.com/' }];
const span = { from: 100 * second, forMs: 150 * second };

/** It expires, or a person ends it. */
function mute({ scenario, domain, suspect, overwatches, oneOf, chance, forMs }: RandomScene): GroupStep {
  const hosts = scenario.installation === 'init' ? overwatches.filter((name) => hostOfNode(scenario, name)) : [];
  const target = hosts.length > 0 && chance(0.9) ? ` ${oneOf(hosts)}` : oneOf(['', ` ${domain.name}`]);
  // The suspect may lose power.
  const on = overwatches.find((name) => name !== suspect) ?? suspect;
  const expiring = { on, command: `mute${target} --for ${forMs / second}s` };
  return { run: oneOf([expiring, { on, command: `mute${target} --for 1h`, at_end: `mute${target} --end` }]) };
}

const outages: readonly StepKind[] = [
  (scene) => [{ down: anyAddress(scene) }],
  (scene) => [scene.scenario.hosts.length > 0 ? { power_cut: scene.suspect } : { down: anyAddress(scene) }],
  () => [{ down: 'all' }],
];
const outage: StepKind = (scene) => scene.oneOf(outages)(scene);
const illness: StepKind = (scene) => {
  const server = scene.chance(0.3) ? 'all' : anyAddress(scene);
  return [scene.oneOf([{ failing: { server, share: 0.5 } }, { slow: { server, by: 900 } }])];
};
const mutedOutage: StepKind = (scene) => [
  { ...mute({ ...scene, forMs: 120 * second }), at: -30 * second, for: 120 * second },
  ...outage(scene).map((step) => ({ ...step, for: 220 * second })),
];
const plannedWork: StepKind = (scene) => [
  ...[allKinds.keys, scene.oneOf([allKinds.shift, allKinds.evacuation, allKinds.drain])].flatMap((kind) => kind(scene)),
  { at: 30 * second, for: scene.oneOf([3, 100]) * second, stop: scene.suspect },
];

const partition: StepKind = (scene) => {
  const pair = twoOverwatches(scene);
  return pair === undefined ? outage(scene) : [{ partition: [...pair] }];
};
const otherServer: StepKind = ({ oneOf, configuration, scenario }) => [
  { down: oneOf(simulatedEndpointsOf(configuration, { ...scenario, spare_servers: [] })).address },
];

/** The second fault ends before the first or after it. Each phase is long enough for the judge to require its message. */
const twoFaults: StepKind = (scene) => {
  const [one, other] = [scene.oneOf([outage, outage, illness, partition]), scene.oneOf([outage, otherServer, otherServer, illness])];
  const forMs = scene.oneOf([100, 300]) * second;
  return [
    ...one(scene).map((step) => ({ ...step, for: 300 * second })),
    ...other(scene).map((step) => ({ ...step, at: 100 * second, for: forMs })),
  ];
};

/** The loss of a whole region is always reported, so the name keeps one region, and gets a further server there. */
const lastSpareFails: StepKind = (scene) => {
  const { domain, scenario, suspect: on } = scene;
  const [region, spare] = [domain.regions[0], scenario.spare_servers.find(({ service }) => service === domain.name)?.address];
  if (spare === undefined) return outage(scene);
  return [
    { at: -70 * second, run: { on, command: `servers add ${domain.name} ${spare}:80 --region ${region}` } },
    { at: -50 * second, run: { on, command: `names set ${domain.name} regions=${region} --reason work --force` } },
    { down: spare },
  ];
};

/** An illness may count for 35 minutes, so only some seeds wait for its end. */
const recovery = { minutes: 43, chance: 0.25 } as const;

/** Each with the minutes that its scenario needs: the retries of a webhook and the wait for an overwatch are long. */
const incidents: readonly (readonly [minutes: number, steps: StepKind])[] = [
  [8, outage],
  [8, outage],
  [9, mutedOutage],
  [9, mutedOutage],
  [9, mutedOutage],
  [8, lastSpareFails],
  [8, lastSpareFails],
  [8, plannedWork],
  [7, illness],
  ...Array.from({ length: 4 }, () => [10, twoFaults] as const),
  [9, mutedOutage],
  [13, (scene) => [{ at: -10 * second, for: 350 * second, block: { from: receiverParty } }, ...outage(scene)]],
  [23, ({ suspect, oneOf }) => [{ ...oneOf([{ crash: suspect }, { power_cut: suspect }]), for: 1_080 * second }]],
];

/** Half of the other seeds get the webhook too, unless theirs has `problems`. Of those, some that are not calm get a mute. */
export function withRandomMessages(trial: Trial): Trial {
  const { seed, scenario: drawn } = trial;
  const choices = choicesOf(seed, 'messages');
  if (!selectsOneIncident(seed) && (seed < 100 || trial.configuration.webhooks.length > 0 || choices.chance(0.5))) return trial;
  const scenario = { ...drawn, configuration: { ...Object(drawn.configuration), webhooks } };
  const configuration = configurationOf(scenario.configuration);
  const sceneOf = scenesOf(scenario, configuration, choices);
  if (sceneOf === undefined) return trial;
  const [minutes, kind] = choices.oneOf(incidents);
  const muted = randomSpans(choices, scenario)();
  const mutes = !isCalm(seed) && choices.chance(0.3) ? placed([mute(sceneOf(muted.forMs))], muted) : [];
  const waits = kind === illness && choicesOf(seed, 'recovery').chance(recovery.chance);
  const { duration, steps } = selectsOneIncident(seed)
    ? { duration: (waits ? recovery.minutes : minutes) * 60 * second, steps: placed(kind(sceneOf(span.forMs)), span) }
    : { duration: scenario.duration, steps: [...scenario.steps, ...mutes] };
  return { seed, configuration, scenario: { ...scenario, duration, steps: steps.toSorted((one, other) => one.at - other.at) } };
}
