/** The votes on a takeover in a search. */
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, scenesOf } from './random-steps.ts';
import { endpointsInRegions, type GroupStep, type RandomScene, second } from './scene.ts';
import type { Theme } from './themes.ts';

interface Cast extends RandomScene {
  /** The addresses of the first region, or the first address if there is only one region. */
  readonly primaries: readonly string[];
  readonly peers: readonly string[];
}

const outageMs = 50 * second;
const blocked = (from: string, to: readonly string[]): GroupStep => ({ block: { from, to: [...to], only: 'checks' } });
const outage = ({ primaries }: Cast, at: number): readonly GroupStep[] => primaries.map((down) => ({ at, for: outageMs, down }));
const cutOff = ({ suspect: from }: Cast): GroupStep => ({ block: { from, to: ['overwatches'] } });
const peersLoseThePrimary = ({ peers, primaries }: Cast): readonly GroupStep[] => peers.map((peer) => blocked(peer, primaries));

const incidents: Readonly<Record<string, (cast: Cast) => readonly GroupStep[]>> = {
  'one overwatch loses the primary': ({ suspect: from, primaries, scenario }) => {
    const agents = scenario.agents.filter(({ backends }) => backends.some(({ address }) => primaries.includes(address)));
    return [{ block: { from, to: [...primaries, ...agents.map(({ name }) => name)] }, for: 150 * second }];
  },
  'one path to the primary is lossy': ({ suspect: from, primaries }) => [{ lossy_link: { from, to: [...primaries], share: 0.7 } }],
  'all others lose the primary': peersLoseThePrimary,
  'one is blind, and another loses the primary': ({ suspect, peers, primaries }) => [
    blocked(suspect, ['servers']),
    ...peers.slice(1).map((peer) => ({ ...blocked(peer, primaries), at: 20 * second })),
  ],
  'the primary passes every other check after an outage': ({ primaries, servers, configuration, domain }) => {
    const { interval } = { ...configuration.regions[0]?.health_check, ...domain.health_check };
    const every = durationMs(interval ?? configuration.overwatch.validation.check_interval);
    const failures = servers.map(({ address }) => ({ down: address, for: outageMs }));
    return [...failures, ...primaries.map((server) => ({ at: outageMs, flapping: { server, every } }))];
  },
  'an overwatch misses an outage': (cast) => [
    cast.oneOf([{ stop: cast.suspect }, { pause: cast.suspect }, { power_cut: cast.suspect }]),
    ...outage(cast, cast.oneOf([0, 20 * second])),
  ],
  'one side of a partition loses the primary': (cast) => [
    cutOff(cast),
    { ...blocked(cast.suspect, cast.primaries), at: 35 * second, for: outageMs },
  ],
  'one side of a partition loses the standby too': (cast) => {
    const standbys = cast.servers.map(({ address }) => address).filter((address) => !cast.primaries.includes(address));
    // With one standby, that side takes over twice. With several, the sides select different ones.
    const lost = { ...blocked(cast.suspect, standbys.slice(0, 1)), at: standbys.length === 1 ? 70 * second : 0 };
    return [{ ...cutOff(cast), for: 120 * second }, ...outage(cast, 10 * second), lost];
  },
  'a person chooses the primary that the others vote out': (cast) => [
    cutOff(cast),
    { at: second, run: { on: cast.suspect, command: `failover ${cast.domain.name} --to ${cast.primaries[0]} --reason work` } },
    ...peersLoseThePrimary(cast).map((step) => ({ ...step, for: outageMs })),
  ],
};

/** Returns the steps of at most one incident. */
export function takeoverIncident(choices: Choices, scenario: Scenario, configuration: Configuration, theme: Theme): readonly Step[] {
  const span = { from: (40 + choices.upTo(20)) * second, forMs: 90 * second };
  const scene = scenesOf(scenario, configuration, choices, { ...theme, hasDatabase: true })?.(span.forMs);
  if (scene?.domain.failback !== 'manual' || scene.overwatches.length === 1) return [];
  const { domain, servers, overwatches, suspect } = scene;
  const first = domain.regions.length === 1 ? servers.slice(0, 1) : endpointsInRegions(scene, domain.regions.slice(0, 1));
  if (first.length === 0 || first.length === servers.length) return [];
  const cast = { ...scene, primaries: first.map(({ address }) => address), peers: overwatches.filter((name) => name !== suspect) };
  return placed(choices.oneOf(Object.values(incidents))(cast), span);
}
