/**
 * Every third seed is calm: a few steps happen one after another to an ordinary installation that has settled. In the other seeds, steps
 * pile up. That finds rare combinations, but often leaves the judge too uncertain to notice the fault of an ordinary incident.
 */

import type { Scenario, Step } from '../scenario.ts';
import { choicesOf, mostlyUsual } from './choices.ts';
import { faultKinds } from './random-faults.ts';
import { selectsHostWork, withHostWork, withSpareAddresses } from './random-host-work.ts';
import { hostIncident, lossyUplink, selectsHosts, withRandomHosts } from './random-hosts.ts';
import { illnessIncident, selectsIllness, withRandomDetection } from './random-illnesses.ts';
import { randomInstallation } from './random-installation.ts';
import { requestKinds } from './random-requests.ts';
import { placed, scenesOf } from './random-steps.ts';
import { configurationOf, second, type Trial } from './scene.ts';
import { allKinds, type Theme } from './themes.ts';

/** Its kinds happen in their order, and each step lasts `forMs`. */
type Incident = Pick<Theme, 'kinds'> & { readonly forMs: number };

const ofDatabases = { overwatches: [2, 1, 3], agentShares: [0, 0.5, 1], hasDatabase: true, forMs: 50 * second } as const;

const serverIncidents: readonly (Incident & Theme)[] = [
  { kinds: ['a firewall blocks checks and agents'], overwatches: [1, 2], agentShares: [1], forMs: 100 * second },
  { kinds: ['a firewall blocks checks', 'a server fails'], overwatches: [2, 3], agentShares: [0, 1], forMs: 120 * second },
  { ...ofDatabases, kinds: ['all servers fail, and return one by one', 'a server fails'] },
  { ...ofDatabases, kinds: ['slip'] },
];

/** These incidents need no results of health checks, so they happen while the installation settles. */
const overwatchIncidents: readonly Incident[] = [
  { kinds: ['a clock is wrong', 'two people change one subject'], forMs: 10 * second },
  { kinds: ['keys'], forMs: 90 * second },
];

const period = 3;
const beginningsMs = { overwatches: 5 * second, servers: 100 * second, any: 200 * second } as const;

export const isCalm = (seed: number): boolean => seed % period === period - 1;

/**
 * The scenario has half the written duration. Consecutive calm seeds take the incidents in turn, so a short search has all of them.
 * A partial failure takes the whole duration, and happens alone. So does the incident of a host that runs an overwatch, or the work on it.
 */
export function calmScenario(written: Scenario, seed: number): Trial {
  const choices = choicesOf(seed, 'calm');
  const theme = serverIncidents[Math.floor(seed / period) % serverIncidents.length] as Incident & Theme;
  const [hasHosts, hasWork] = [selectsHosts(seed), selectsHostWork(seed)];
  const wanted = { ...theme, ...choices.perhaps(0.5, { needsInit: true as const }) };
  const drawn = randomInstallation(mostlyUsual(choices), wanted, { hasClusters: false, hasHosts, hasWork });
  const onHosts = hasHosts ? withRandomHosts(seed, drawn) : drawn;
  const selected = hasWork ? withSpareAddresses(onHosts) : onHosts;
  const installation = withRandomDetection(seed, selected);
  const configuration = configurationOf(installation.configuration);
  const scenario = {
    ...written,
    ...installation,
    peers: written.peers ?? true,
    duration: Math.ceil(written.duration / 2),
    random_steps: 0,
  };
  const sceneOf = scenesOf(scenario, configuration, mostlyUsual(choices), theme);
  if (sceneOf === undefined) return { scenario, configuration, seed };
  const gapMs = (15 + choices.upTo(15)) * second;
  const stepsOf = ({ kinds, forMs }: Incident, from: number): readonly Step[] =>
    kinds.flatMap((kind, index) => placed(allKinds[kind](sceneOf(forMs)), { from: from + index * gapMs, forMs }));
  if (selectsIllness(seed) || hasHosts) {
    const whole = { ...scenario, duration: written.duration };
    const incident = selectsIllness(seed) ? illnessIncident : hostIncident;
    const drawnSteps = (hasHosts && lossyUplink(seed, whole)) || incident(choicesOf(seed, 'illness'), whole, configuration, theme);
    const steps = hasWork ? withHostWork(seed, whole, configuration, []) : drawnSteps;
    return { scenario: { ...whole, steps: [...steps] }, configuration, seed };
  }
  const anyKind = choices.oneOf(Object.keys({ ...faultKinds, ...requestKinds }) as Theme['kinds']);
  const steps = [
    ...stepsOf(choices.oneOf(overwatchIncidents), beginningsMs.overwatches),
    ...stepsOf(theme, beginningsMs.servers),
    ...stepsOf({ kinds: [anyKind], forMs: gapMs }, beginningsMs.any),
  ].filter(({ at }) => at < scenario.duration);
  return { scenario: { ...scenario, steps: steps.sort((one, other) => one.at - other.at) }, configuration, seed };
}
