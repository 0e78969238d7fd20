/**
 * The scenarios: changes of the environment in steps, the state after each step, and its allowed effects on clients. A step
 * ends when each client has sent enough requests for each name.
 */
import type { Machine } from '../../src/demo/machines.ts';
import { ipv6Of } from '../e2e/network-namespaces.ts';
import { gossipPort } from './configurations.ts';
import { addressesOf, machinesOf, outside, overwatches, type Site, servers, sites, zone } from './sites.ts';
import { agentOf, type World, webOf } from './world.ts';

export interface Step {
  readonly title: string;
  readonly act?: (world: World) => unknown;
  /** Addresses of servers and overwatches that are unreachable or drained from now on. Default: none. */
  readonly out?: readonly string[];
  /** Requested names that do not exist from now on. Default: none. */
  readonly absent?: readonly string[];
  /** Seconds in which requests may fail. Default: 0, none may. */
  readonly failsFor?: number;
  /** Requests of each client for each name, two per second. Default: 30. */
  readonly requests?: number;
}

export interface Scenario {
  readonly about: string;
  /** Names that clients request in addition to `www` and `db`. */
  readonly names?: readonly string[];
  /** Whether the clocks of overwatches can be set. */
  readonly clocks?: boolean;
  readonly steps: readonly Step[];
}

/**
 * Maximum time until a dead server is removed from DNS and all caches: three failed checks, two seconds apart, a TTL of five seconds, and as
 * much again for a busy machine.
 */
export const boundSeconds = 20;

const [one, two, three] = sites;
/** A server of `www` and `db`, and one of `www` only. */
const [primary, plain] = [one.servers[0], two.servers[1]];
/** The machines with the IPv6 addresses of `www`. */
const seconds = sites.map((site) => site.servers[1]);
const others = (site: Site): readonly Machine[] => [...sites.filter((each) => each !== site).flatMap(machinesOf), ...outside];
/** Disconnects the sites from each other. Clients outside still reach all of them. */
const cutBetweenSites = async (world: World, traffic: Parameters<World['cut']>[2]) => {
  await world.cut(machinesOf(one), [...machinesOf(two), ...machinesOf(three)], traffic);
  await world.cut(machinesOf(two), machinesOf(three), traffic);
};
const heal = (world: World) => world.heal();
const added = `new.${zone}`;

export const scenarios: Readonly<Record<string, Scenario>> = {
  'server-dies': {
    about: 'A web server is killed, and started again',
    steps: [
      {
        title: 'a web server dies',
        act: ({ kill }) => kill(webOf(primary)),
        out: addressesOf(primary),
        failsFor: boundSeconds,
        requests: 60,
      },
      { title: 'it is back', act: ({ start }) => start(webOf(primary)) },
    ],
  },
  'site-loses-its-line': {
    about: 'A site with two servers and an overwatch is cut off from all others',
    steps: [
      {
        title: 'a site loses its line',
        act: (world) => world.cut(machinesOf(one), others(one)),
        out: machinesOf(one).flatMap(addressesOf),
        failsFor: boundSeconds,
        requests: 60,
      },
      { title: 'the line is back', act: heal, requests: 60 },
    ],
  },
  drain: {
    about: 'A server is drained by its agent, stopped, and comes back',
    steps: [
      {
        title: 'a server is drained',
        act: ({ drain }) => drain(plain, 'on'),
        out: addressesOf(plain),
      },
      // No resolver returns its address any more.
      { title: 'it is stopped', act: ({ kill }) => kill(webOf(plain)), out: addressesOf(plain), requests: 20 },
      {
        title: 'it is back',
        act: async ({ start, drain }) => {
          start(webOf(plain));
          await drain(plain, 'off');
        },
      },
    ],
  },
  'overwatch-restarts': {
    about: 'One overwatch after the other is restarted, as for an update',
    steps: overwatches.map(({ name }) => ({
      title: `${name} is restarted`,
      act: ({ restart }: World) => restart(name),
    })),
  },
  'overwatch-dies': {
    about: 'An overwatch is killed and stays away, and a web server dies meanwhile',
    steps: [
      { title: 'an overwatch dies', act: ({ kill }) => kill(one.overwatch.name) },
      {
        title: 'a web server dies',
        act: ({ kill }) => kill(webOf(primary)),
        out: addressesOf(primary),
        failsFor: boundSeconds,
        requests: 60,
      },
      {
        title: 'both are back',
        act: ({ start }) => start(webOf(primary), one.overwatch.name),
      },
    ],
  },
  'overwatch-pauses': {
    about: 'An overwatch pauses for five seconds, like a virtual machine that is moved to another host',
    steps: [
      {
        title: 'an overwatch pauses and goes on',
        act: async ({ pause }) => pause(one.overwatch.name, 5_000),
      },
    ],
  },
  'all-overwatches-restart': {
    about: 'All overwatches lose power at once, and start again',
    steps: [
      {
        title: 'all overwatches are killed, and started again',
        act: async ({ kill, start }) => {
          await Promise.all(overwatches.map(({ name }) => kill(name)));
          start(...overwatches.map(({ name }) => name));
        },
        // Until they have started, resolvers return cached or expired answers, or fail.
        failsFor: 2 * boundSeconds,
        requests: 90,
      },
    ],
  },
  'agents-die': {
    about: 'Every agent is killed; their servers are healthy',
    steps: [
      { title: 'all agents die', act: ({ kill }) => Promise.all(servers.map((each) => kill(agentOf(each)))), requests: 90 },
      { title: 'they are back', act: ({ start }) => start(...servers.map(agentOf)) },
    ],
  },
  'packets-lost': {
    about: 'One packet in ten is lost between the sites, and none elsewhere',
    steps: [
      { title: 'packets are lost', act: (world) => cutBetweenSites(world, { percent: 10 }), requests: 90 },
      { title: 'none is lost', act: heal },
    ],
  },
  reload: {
    about: 'A reload adds a name, and another one removes it',
    names: [added],
    steps: [
      { title: 'nothing yet', absent: [added] },
      // A negative response can be cached for 30 s.
      { title: 'a name is added', act: ({ reload }) => reload([added]), failsFor: 30 + boundSeconds, requests: 100 },
      { title: 'it is removed', act: ({ reload }) => reload([]), absent: [added] },
    ],
  },
  'query-flood': {
    about: 'Every overwatch gets 2000 queries per second for names that do not exist',
    steps: [
      { title: 'the flood begins', act: ({ flood }) => flood(2_000) },
      { title: 'it ends', act: ({ flood }) => flood(0) },
    ],
  },
  'clock-step': {
    about: 'The clock of an overwatch goes ahead by half an hour, and back',
    clocks: true,
    steps: [
      { title: 'a clock goes ahead', act: ({ setClock }) => setClock(two.overwatch.name, 1_800) },
      {
        title: 'a web server dies',
        act: ({ kill }) => kill(webOf(primary)),
        out: addressesOf(primary),
        failsFor: boundSeconds,
        requests: 60,
      },
      {
        title: 'the clock is set back, and the server is back',
        act: async ({ setClock, start }) => {
          await setClock(two.overwatch.name, 0);
          start(webOf(primary));
        },
      },
    ],
  },
  'udp-blocked': {
    about: 'A firewall drops all UDP between the sites; TCP passes',
    steps: [
      { title: 'UDP is blocked', act: (world) => cutBetweenSites(world, { protocol: 'udp' }), requests: 90 },
      { title: 'it passes again', act: heal },
    ],
  },
  'gossip-blocked': {
    about: 'A firewall drops gossip between the sites, over UDP and TCP; checks pass',
    steps: [
      { title: 'gossip is blocked', act: (world) => cutBetweenSites(world, { port: gossipPort }), requests: 90 },
      { title: 'it passes again', act: heal },
    ],
  },
  'ipv6-lost': {
    about: 'IPv6 of the servers of one name fails, while another name is still reachable over IPv6',
    steps: [
      {
        title: 'IPv6 is lost',
        act: (world) => world.cut(seconds, [...overwatches, ...outside], { family: 6 }),
        out: seconds.map(ipv6Of),
        failsFor: boundSeconds,
        requests: 60,
      },
      { title: 'it is back', act: heal },
    ],
  },
};
