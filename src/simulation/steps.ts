/** Executes the steps of a scenario: each begins something in the simulated world, and can end it. */

import { endpointText } from '../projections/servers/endpoint.ts';
import { type Actions, callAction } from './actions.ts';
import { watchConnections } from './client-connections.ts';
import { clientCount } from './clients.ts';
import { createMover } from './moving/mover.ts';
import { createNodeFaults } from './node-faults.ts';
import { type End, endAll } from './node-process.ts';
import type { Parties } from './parties.ts';
import { createDeployments } from './people/deployments.ts';
import { createLeavers } from './people/leavers.ts';
import { createPeople } from './people/people.ts';
import { allServers, anyServer, otherServers, type Step, type StepLink } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { containersOfStep, serversOfStep } from './scenario-servers.ts';
import type { JudgedStage, Stage } from './stage.ts';
import { beginStall } from './stalls.ts';
import { stepTexts } from './step-text.ts';
import type { Path } from './world/network/links.ts';
import type { Disturbance } from './world/servers.ts';
import { createSmallServer, type SmallServer } from './world/small-server.ts';

export interface Steps {
  describe(step: Step, isBegin: boolean): string;
  /** Both settle while the world runs. */
  begin(step: Step): Promise<void>;
  end(step: Step): Promise<void>;
}

function serverText(name: string, any: Stage['any']): string {
  if (name === allServers) return 'all servers';
  if (any === undefined) return name;
  if (name === otherServers) return `all servers except ${endpointText(any.address, any.port)}`;
  return name === anyServer ? endpointText(any.address, any.port) : name;
}

function pathOf({ membersOf }: Parties, { from, to, only, one_way: oneWay }: StepLink): Path {
  return { from: membersOf(from), to: to?.flatMap(membersOf), only, oneWay };
}

function actionsOn(stage: JudgedStage): Actions {
  const { world, scenario, parties, agents, clusters, zone, provider, moving, any } = stage;
  const { servers, network } = world;
  const faults = createNodeFaults(stage);
  const people = createPeople(stage, faults);
  const mover = moving && createMover(stage, people, moving);
  const disturb = (text: string, disturbance: Disturbance) => servers.disturb(serversOfStep(text, servers.all, any), disturbance);
  const clusterOf = (cluster: string) => clusters.find(({ name }) => name === cluster) as ScenarioCluster;
  const engineOf = (agent: string) => agents.find(({ name }) => name === agent)?.engine;
  const onContainers = (text: string, fault: 'stopContainer' | 'replaceContainer'): End =>
    endAll(scenario.agents.flatMap((agent) => containersOfStep(text, agent).map((server) => engineOf(agent.name)?.[fault](server))));

  return {
    ...faults,
    ...people,
    ...createDeployments(stage, faults),
    ...stage.accessLogs.actions,
    ...stage.outsideNames.actions,
    down: (server) => disturb(server, { kind: 'down' }),
    slow: ({ server, by }) => disturb(server, { kind: 'slow', byMs: by }),
    failing: ({ server, share }) => disturb(server, { kind: 'failing', share }),
    flapping: ({ server, every }) => disturb(server, { kind: 'flapping', everyMs: every, since: world.now() }),
    pages_fail: ({ server, seen_by: route, ...pages }) => disturb(server, { kind: 'failing-pages', ...pages, route }),
    too_small({ server, share, slows_checks: slowsChecks = false }) {
      const queues = new Map<string, SmallServer>();
      const queuesOf = (endpoint: string): SmallServer =>
        queues.getOrInsertComputed(endpoint, () => createSmallServer(share * clientCount));
      return disturb(server, { kind: 'small', share, slowsChecks, queuesOf });
    },
    restart: (server) => disturb(server, { kind: 'restarting' }),
    rate_limit: ({ server, every, burst = 5, drops = false }) => disturb(server, { kind: 'limited', everyMs: every, burst, drops }),
    redirect: (server) => disturb(server, { kind: 'redirect' }),
    login: (server) => disturb(server, { kind: 'login' }),
    bot_protection: (server) => disturb(server, { kind: 'bots' }),
    certificate: ({ server, expires_in: ms }) => disturb(server, { kind: 'certificate', expiresAt: world.now() + ms }),
    partition: ([one, other]) => network.cut({ from: parties.membersOf(one), to: parties.membersOf(other) }),
    block: (link) => network.cut(pathOf(parties, link)),
    lossy_link: (link) => network.degrade(pathOf(parties, link), { lossShare: link.share }),
    slow_link: (link) => network.degrade(pathOf(parties, link), { delayMs: link.by }),
    stall: (stall) => beginStall(stage, stall),
    late_updates: (overwatch) => (zone ?? provider)?.delayUpdates(overwatch),
    provider_fails: (fault) => provider?.fail(fault),
    slow_transfers: ({ nameserver, by }) => provider?.lag(nameserver, by),
    record_edited: (edit) => provider?.edit(edit),
    container_stopped: (server) => onContainers(server, 'stopContainer'),
    container_replaced: (server) => onContainers(server, 'replaceContainer'),
    engine_down: (agent) => engineOf(agent)?.interrupt(),
    pods_down: ({ cluster, name, minor }) => clusterOf(cluster).change({ name, kind: minor ? 'minor pods down' : 'pods down' }),
    ingress_added: (ingress) => clusterOf(ingress.cluster).change({ ...ingress, kind: 'added' }),
    ingress_changed: (ingress) => clusterOf(ingress.cluster).change({ ...ingress, kind: 'changed' }),
    ingress_deleted: (ingress) => clusterOf(ingress.cluster).change({ ...ingress, kind: 'deleted' }),
    api_server_down: (cluster) => clusterOf(cluster).interrupt(),
    cluster_rebuilt: (cluster) => clusterOf(cluster).rebuild(),
    secret_copied: (cluster) => clusterOf(cluster).copySecret(),
    lagging: (nameserver) => moving?.parent.lag(nameserver) ?? (moving?.provider ?? provider)?.lag(nameserver),
    connections: watchConnections(stage),
    leave: createLeavers(stage),
    move: (move) => mover?.move(move),
    step_back: () => mover?.stepBack(),
    lower_ttls: (side) => void moving?.lowerTtls(side),
  };
}

export function createSteps(stage: JudgedStage): Steps {
  const { world, periods, running, any } = stage;
  const actions = actionsOn(stage);
  const texts = stepTexts((name) => serverText(name, any));
  return {
    describe: (step, isBegin) => callAction(texts, step)[isBegin ? 0 : 1],
    async begin(step) {
      periods.push({ step, since: world.now(), until: Infinity });
      const end = await callAction(actions, step);
      if (end !== undefined) running.set(step, end);
    },
    async end(step) {
      await running.get(step)?.();
      running.delete(step);
      for (const period of periods) if (period.step === step) period.until = world.now();
    },
  };
}
