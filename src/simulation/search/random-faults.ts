/** The kinds of faults that a search can select. */
import { dayMs, hourMs } from '../../base/values/duration.ts';
import { anyAddress, anyOverwatch, type RandomScene, type StepKind, second, twoOverwatches } from './scene.ts';

const anyNode = ({ oneOf, overwatches, agents }: RandomScene): string => oneOf([...overwatches, ...overwatches, ...agents]);
const someOverwatches = (scene: RandomScene): string => (scene.chance(0.3) ? 'overwatches' : anyOverwatch(scene));
const withAgents = ({ agents }: RandomScene): string[] => (agents.length === 0 ? ['servers'] : ['servers', 'agents']);

export const faultKinds = {
  'a server fails': (scene) => [{ down: anyAddress(scene) }],
  'all servers fail, and return one by one': ({ servers, upTo, forMs }) =>
    servers.map(({ address }) => ({ down: address, for: forMs + upTo(50) * second })),
  'a server is unsteady': (scene) => {
    const { oneOf, upTo } = scene;
    const server = scene.chance(0.15) ? 'all' : anyAddress(scene);
    const flapping = { server, every: (2 + upTo(60)) * second };
    return [
      oneOf([{ slow: { server, by: oneOf([500, 6 * second]) } }, { failing: { server, share: oneOf([0.1, 0.5, 1]) } }, { flapping }]),
    ];
  },
  'a firewall blocks checks': (scene) => [{ block: { from: someOverwatches(scene), to: ['servers'], only: 'checks' } }],
  'a firewall blocks checks and agents': (scene) => [{ block: { from: someOverwatches(scene), to: withAgents(scene) } }],
  'an overwatch does not reach one server': (scene) => [{ block: { from: anyOverwatch(scene), to: [anyAddress(scene)], only: 'checks' } }],
  'agents are cut off': (scene) => {
    const { agents, oneOf, perhaps } = scene;
    const to = [oneOf(['agents', ...agents])];
    return agents.length === 0 ? [] : [{ block: { from: someOverwatches(scene), to, only: 'gossip', ...perhaps(0.3, { one_way: true }) } }];
  },
  'overwatches are separated': (scene) => {
    const [one, other] = twoOverwatches(scene) ?? [];
    if (one === undefined || other === undefined) return [];
    return [{ block: { from: one, to: scene.oneOf([[other], ['overwatches'], ['overwatches', ...withAgents(scene)]]) } }];
  },
  'a node restarts': (scene) => {
    const node = anyNode(scene);
    return [{ ...scene.oneOf([{ crash: node }, { stop: node }, { power_cut: node }]), ...scene.perhaps(0.5, { for: 3 * second }) }];
  },
  'a host is lost': ({ agents, oneOf, forMs }) =>
    agents.length === 0 ? [] : [{ power_cut: oneOf(agents), for: Math.max(forMs, 90 * second) }],
  'an agent dies shortly before its server': (scene) => {
    const { agents } = scene.scenario;
    if (agents.length === 0) return [];
    const { name, backends } = scene.oneOf([...agents.slice(0, 1), ...agents.slice(0, 1), ...agents]);
    const steps = [{ crash: name }, { at: (10 + scene.upTo(15)) * second, down: backends[0]?.address }];
    return steps.map((step) => ({ ...step, for: Math.max(scene.forMs, 60 * second) }));
  },
  'IPv4 is lost': (scene) => {
    const ipv4 = scene.servers.map(({ address }) => address).filter((address) => !address.includes(':'));
    const block = { from: someOverwatches(scene), to: [...ipv4, 'agents'] };
    return scene.agents.length === 0 || ipv4.length === scene.servers.length ? [] : [{ block, for: Math.max(scene.forMs, 90 * second) }];
  },
  'a node hangs': (scene) => [{ pause: anyNode(scene) }],
  'a disk is full': (scene) => [{ disk_full: anyOverwatch(scene) }],
  'a log is lost': (scene) => (scene.overwatches.length === 1 ? [] : [{ log_lost: scene.overwatches.at(-1), for: 5 * second }]),
  'a log is lost long after a failure': (scene) =>
    scene.overwatches.length === 1
      ? []
      : [
          { down: anyAddress(scene), for: 45 * second },
          { at: 165 * second, log_lost: scene.overwatches.at(-1), for: 5 * second },
        ],
  'a clock is wrong': (scene) => {
    const node = anyOverwatch(scene);
    const by = scene.oneOf([10 * dayMs, -90 * second, 90 * second, 2 * hourMs, 10 * dayMs, -2 * hourMs]);
    const step = { clock_step: { node, by }, for: Math.min(scene.forMs, 45 * second) };
    return scene.chance(0.7) ? [step, { at: second, power_cut: node, for: 2 * second }] : [step];
  },
  'a writer of published records is delayed': (scene) => {
    const node = anyOverwatch(scene);
    return scene.scenario.publish === undefined
      ? []
      : [scene.oneOf([{ late_updates: node }, { block: { from: node, to: ['lease-store'] } }])];
  },
} satisfies Record<string, StepKind>;
