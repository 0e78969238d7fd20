/** Random steps for a scenario, the same for the same seed. They find combinations of failures that no written scenario has. */
import type { RandomSource } from '../../platform/clock.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { overwatchNames, type Scenario, type Step } from './scenario.ts';
import type { Endpoint } from './world/servers.ts';

const second = 1_000;
/** No step begins before the first health checks. */
const marginMs = 10 * second;
/** All steps end before this part, so that it shows whether everything recovers. */
const quietMs = 240 * second;
const longestMs = 600 * second;

type Action = Omit<Step, 'at' | 'for'>;

/** At least one server exists. */
export function randomSteps(
  { random_steps: count, ...scenario }: Scenario,
  endpoints: readonly Endpoint[],
  random: RandomSource,
): readonly Step[] {
  const upTo = (limit: number) => Math.floor(limit * random());
  const oneOf = <T>(list: readonly T[]) => list[upTo(list.length)] as T;
  const overwatches = overwatchNames(scenario);
  const agents = scenario.agents.map(({ name }) => name);
  const servers = endpoints.map(({ address, port }) => endpointText(address, port));
  /** One in eight times all servers. */
  const server = () => (upTo(8) === 0 ? 'all' : oneOf(servers));
  const timeMs = (limit: number) => 1 + upTo(limit);
  const parties = () => oneOf([['servers'], ['clients'], ['agents'], servers, agents].filter((group) => group.length > 0));
  const actions: readonly (() => Action)[] = [
    () => ({ down: server() }),
    () => ({ slow: { server: server(), by: timeMs(10 * second) } }),
    () => ({ failing: { server: server(), share: random() } }),
    () => ({ flapping: { server: server(), every: second + timeMs(60 * second) } }),
    () => ({ partition: [oneOf(overwatches), oneOf(parties())] }),
    () => ({ crash: oneOf([...overwatches, ...agents]) }),
    () => ({ disk_full: oneOf(overwatches) }),
    () => ({ clock_step: { node: oneOf(overwatches), by: (upTo(2) === 0 ? -1 : 1) * timeMs(3 * 3_600 * second) } }),
    () => {
      const expires = upTo(2) === 0 ? {} : { expires_in: 60 * second + timeMs(longestMs) };
      return {
        override: { server: server(), action: oneOf(['up', 'down', 'drain'] as const), by: 'operator', reason: 'random', ...expires },
      };
    },
    ...(agents.length === 0 ? [] : [() => ({ drain: oneOf(agents) })]),
  ];
  const latest = Math.max(1, scenario.duration - marginMs - quietMs);
  return Array.from({ length: count }, () => {
    const at = upTo(latest);
    return { at: marginMs + at, for: Math.min(timeMs(longestMs), latest - at), ...oneOf(actions)() };
  });
}
