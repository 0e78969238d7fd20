/** Executes the steps of a scenario: each begins something in the simulated world, and can end it. */

import { assertNever } from '../base/assert-never.ts';
import type { RandomSource } from '../platform/clock.ts';
import { endpointText } from '../projections/servers/endpoint.ts';
import { clientCount } from './clients.ts';
import type { Installation } from './installation.ts';
import type { StepPeriod } from './judge/truth.ts';
import type { Leavers } from './leavers.ts';
import type { LocationDatabases } from './location-databases.ts';
import type { Mover } from './moving/mover.ts';
import type { NodeFaults } from './node-faults.ts';
import type { End } from './node-process.ts';
import type { OutsideNames } from './outside-names.ts';
import type { Parties } from './parties.ts';
import type { People } from './people.ts';
import {
  actionOf,
  allServers,
  anyServer,
  isFault,
  otherServers,
  type Scenario,
  type ServerAction,
  type Step,
  type StepLink,
} from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { containersOfStep, serversOfStep } from './scenario-servers.ts';
import type { Stalls } from './stalls.ts';
import { callAction } from './actions.ts';
import { stepTexts } from './step-text.ts';
import type { AccessLogs } from './visits/access-logs.ts';
import type { Path } from './world/network/links.ts';
import type { Disturbance, ServiceEndpoint } from './world/servers.ts';
import { createSmallServer, type SmallServer } from './world/small-server.ts';
import type { World } from './world/world.ts';

export interface StepsOptions extends Installation {
  readonly world: World;
  readonly scenario: Scenario;
  readonly parties: Parties;
  readonly endpoints: readonly ServiceEndpoint[];
  readonly faults: NodeFaults;
  readonly stalls: Stalls;
  readonly accessLogs: AccessLogs;
  readonly people: People;
  readonly leavers: Leavers;
  /** Undefined: no zone moves. */
  readonly mover: Mover | undefined;
  readonly outsideNames: OutsideNames;
  readonly databases: LocationDatabases;
  readonly connect: (step: NonNullable<Step['connections']>) => End;
  readonly random: RandomSource;
}

export interface Steps {
  /** Whether a fault lasts at present. */
  isDisturbed(): boolean;
  /** The steps that have begun, in that order. */
  readonly periods: readonly StepPeriod[];
  describe(step: Step, isBegin: boolean): string;
  /** Both settle while the world runs. */
  begin(step: Step): Promise<void>;
  end(step: Step): Promise<void>;
}

/** `any`: the server that the seed has selected for steps that name none. */
function serverText(name: string, any: { readonly address: string; readonly port: number } | undefined): string {
  if (name === allServers) return 'all servers';
  if (any === undefined) return name;
  if (name === otherServers) return `all servers except ${endpointText(any.address, any.port)}`;
  return name === anyServer ? endpointText(any.address, any.port) : name;
}

type GivenStep = { readonly [Key in keyof Step]-?: NonNullable<Step[Key]> };

function disturbanceOf(given: GivenStep, name: ServerAction, now: number): readonly [server: string, Disturbance] {
  switch (name) {
    case 'down':
      return [given.down, { kind: 'down' }];
    case 'slow':
      return [given.slow.server, { kind: 'slow', byMs: given.slow.by }];
    case 'failing':
      return [given.failing.server, { kind: 'failing', share: given.failing.share }];
    case 'flapping':
      return [given.flapping.server, { kind: 'flapping', everyMs: given.flapping.every, since: now }];
    case 'pages_fail': {
      const { server, seen_by: route, ...pages } = given.pages_fail;
      return [server, { kind: 'failing-pages', ...pages, route }];
    }
    case 'too_small': {
      const { server, share, slows_checks: slowsChecks = false } = given.too_small;
      const queues = new Map<string, SmallServer>();
      const queuesOf = (endpoint: string): SmallServer =>
        queues.getOrInsertComputed(endpoint, () => createSmallServer(share * clientCount));
      return [server, { kind: 'small', share, slowsChecks, queuesOf }];
    }
    case 'restart':
      return [given.restart, { kind: 'restarting' }];
    case 'rate_limit': {
      const { server, every, burst = 5, drops = false } = given.rate_limit;
      return [server, { kind: 'limited', everyMs: every, burst, drops }];
    }
    default:
      return assertNever(name);
  }
}

function pathOf({ membersOf }: Parties, { from, to, only, one_way: oneWay }: StepLink): Path {
  return { from: membersOf(from), to: to?.flatMap(membersOf), only, oneWay };
}

const engineOf = ({ agents }: Installation, agent: string) => agents.find(({ name }) => name === agent)?.engine;

function onContainers(options: StepsOptions, text: string, fault: 'stopContainer' | 'replaceContainer'): End {
  const { agents } = options.scenario;
  const ends = agents.flatMap((agent) => containersOfStep(text, agent).map((server) => engineOf(options, agent.name)?.[fault](server)));
  return () => {
    for (const end of ends) end?.();
  };
}

export function createSteps(options: StepsOptions): Steps {
  const { world, parties, overwatches, clusters, endpoints, zone, moving, mover, faults, people, random } = options;
  const { servers, network } = world;
  const running = new Map<Step, End>();
  const periods: StepPeriod[] = [];
  const any = servers.all[Math.floor(servers.all.length * random())];
  const texts = stepTexts((name) => serverText(name, any));
  const disturb = (text: string, disturbance: Disturbance) => servers.disturb(serversOfStep(text, servers.all, any), disturbance);
  const clusterOf = (cluster: string) => clusters.find(({ name }) => name === cluster) as ScenarioCluster;

  /** Undefined: the step does not last. */
  function beginAction(step: Step): End | Promise<End> | undefined {
    const name = actionOf(step);
    const given = step as GivenStep;
    switch (name) {
      case 'down':
      case 'slow':
      case 'failing':
      case 'flapping':
      case 'pages_fail':
      case 'too_small':
      case 'restart':
      case 'rate_limit':
        return disturb(...disturbanceOf(given, name, world.now()));
      case 'scanner':
      case 'crawler':
      case 'access_log_rotated':
      case 'access_log_lost':
      case 'reader_stopped':
        return options.accessLogs.begin(step);
      case 'partition':
        return network.cut({ from: parties.membersOf(given.partition[0]), to: parties.membersOf(given.partition[1]) });
      case 'block':
        return network.cut(pathOf(parties, given.block));
      case 'lossy_link':
        return network.degrade(pathOf(parties, given.lossy_link), { lossShare: given.lossy_link.share });
      case 'slow_link':
        return network.degrade(pathOf(parties, given.slow_link), { delayMs: given.slow_link.by });
      case 'crash':
        return faults.end(given.crash, 'crash');
      case 'stop':
        return faults.end(given.stop, 'stop');
      case 'power_cut':
        return faults.end(given.power_cut, 'power-cut');
      case 'pause':
        return faults.nodeOf(given.pause).pause();
      case 'log_lost':
        return faults.loseLog(given.log_lost);
      case 'databases_lost':
        return options.databases.lose(faults.nodeOf(given.databases_lost));
      case 'disk_full':
        return overwatches.find((overwatch) => overwatch.name === given.disk_full)?.fillDisk();
      case 'stall':
        return options.stalls.begin(given.stall);
      case 'clock_step':
        return faults.stepClock(given.clock_step.node, given.clock_step.by);
      case 'late_updates':
        return (zone ?? options.provider)?.delayUpdates(given.late_updates);
      case 'provider_fails':
        return options.provider?.fail(given.provider_fails);
      case 'slow_transfers':
        return options.provider?.lag(given.slow_transfers.nameserver, given.slow_transfers.by);
      case 'record_edited':
        return options.provider?.edit(given.record_edited);
      case 'container_stopped':
        return onContainers(options, given.container_stopped, 'stopContainer');
      case 'container_replaced':
        return onContainers(options, given.container_replaced, 'replaceContainer');
      case 'engine_down':
        return engineOf(options, given.engine_down)?.interrupt();
      case 'pods_down': {
        const { cluster, name, minor } = given.pods_down;
        return clusterOf(cluster).change({ name, kind: minor ? 'minor pods down' : 'pods down' });
      }
      case 'ingress_added':
        return clusterOf(given.ingress_added.cluster).change({ ...given.ingress_added, kind: 'added' });
      case 'ingress_changed':
        return clusterOf(given.ingress_changed.cluster).change({ ...given.ingress_changed, kind: 'changed' });
      case 'ingress_deleted':
        return clusterOf(given.ingress_deleted.cluster).change({ ...given.ingress_deleted, kind: 'deleted' });
      case 'api_server_down':
        return clusterOf(given.api_server_down).interrupt();
      case 'cluster_rebuilt':
        return clusterOf(given.cluster_rebuilt).rebuild();
      case 'wrong_token':
        return people.useWrongToken(given.wrong_token);
      case 'secret_copied':
        return clusterOf(given.secret_copied).copySecret();
      case 'resolver_fails':
        return options.outsideNames.breakResolver(given.resolver_fails);
      case 'resolves':
        return options.outsideNames.change(given.resolves);
      case 'lagging':
        return moving?.parent.lag(given.lagging) ?? (moving?.provider ?? options.provider)?.lag(given.lagging);
      case 'drain':
        return people.drainOnHost(given.drain);
      case 'mistyped_check':
        return people.mistypeCheck(given.mistyped_check);
      case 'override': {
        const { server, service } = given.override;
        const targets = serversOfStep(server, endpoints, any).filter((target) => service === undefined || target.service === service);
        return people.override(given.override, targets);
      }
      case 'apply':
        return people.apply(given.apply);
      case 'reload':
        return people.reload(given.reload);
      case 'run':
        return people.run(given.run);
      case 'slip':
        return people.slip(given.slip);
      case 'team':
        return people.team(given.team);
      case 'latency':
        return people.enterLatencies(given.latency);
      case 'connections':
        return options.connect(given.connections);
      case 'leave':
        return options.leavers.leave(given.leave);
      case 'joins':
        return faults.join(given.joins);
      case 'follow_advice':
        return people.followAdvice(given.follow_advice);
      case 'move':
        return mover?.move(given.move);
      case 'step_back':
        return mover?.stepBack();
      case 'lower_ttls':
        return void moving?.lowerTtls(given.lower_ttls);
      default:
        return assertNever(name);
    }
  }

  return {
    isDisturbed: () => [...running.keys()].some(isFault),
    periods,
    describe: (step, isBegin) => callAction(texts, step)[isBegin ? 0 : 1],
    async begin(step) {
      periods.push({ step, since: world.now(), until: Infinity });
      const end = await beginAction(step);
      if (end !== undefined) running.set(step, end);
    },
    async end(step) {
      await running.get(step)?.();
      running.delete(step);
      for (const period of periods) if (period.step === step) period.until = world.now();
    },
  };
}
