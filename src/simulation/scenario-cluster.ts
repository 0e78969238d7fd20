/**
 * A Kubernetes cluster of a scenario. The steps that last decide which objects it has, so they may overlap and end in any order. As a node,
 * the cluster stands for the pod of its agent.
 */
import { isDeepStrictEqual } from 'node:util';
import type { TrueCluster } from './judge/truth.ts';
import type { End, ScenarioNode } from './node-process.ts';
import { copyOfCluster, type Parties } from './parties.ts';
import { noAddress, type Scenario, type Step } from './scenario.ts';
import type { Application } from './world/kubernetes/applications.ts';
import { createSimulatedCluster, type SimulatedCluster } from './world/kubernetes/cluster.ts';
import type { World } from './world/world.ts';

type Settings = Scenario['clusters'][number];
type IngressValues = NonNullable<Step['ingress_changed']>;

export type ObjectChange = Pick<IngressValues, 'name' | 'address' | 'weight'> & {
  readonly kind: 'added' | 'changed' | 'deleted' | 'pods down' | 'minor pods down';
};

export interface ScenarioCluster extends ScenarioNode, TrueCluster {
  change(change: ObjectChange): End;
  interrupt(): End;
  stall(delayMs: number | undefined): End;
  rebuild(): End;
  useToken(token: string): End;
  copySecret(): End;
}

const minorOf = ({ name }: Pick<Application, 'name'>): string => `${name}-minor`;

/** The first is the one that the cluster has from the beginning, if it has one. */
function ingressesOf({ names, load_balancers: [balancer] }: Settings, changes: readonly ObjectChange[]): readonly Application[] {
  const ingressOf = (host: string, id: string, values?: ObjectChange): Application => {
    const name = `${host.replace(/\W/g, '-')}-${id}`;
    const addresses = values?.address === noAddress ? [] : [values?.address ?? (balancer as string)];
    return { name, host, minorServices: [minorOf({ name })], addresses, weight: values?.weight };
  };
  const lastOf = (kind: ObjectChange['kind'], name: string) => changes.findLast((each) => each.kind === kind && each.name === name);
  const added = changes.filter((each) => each === lastOf('added', each.name)).map((each) => ingressOf(each.name, 'added', each));
  const all = [...names.map((name) => ingressOf(name, 'own', lastOf('changed', name))), ...added];
  return all.filter(({ host }) => lastOf('deleted', host) === undefined);
}

export function createScenarioCluster(world: World, parties: Parties, settings: Settings, token: string): ScenarioCluster {
  const { name } = settings;
  const machine = world.addMachine({ name, addresses: [parties.addressOf(name)] });
  const cluster = createSimulatedCluster(world, { name, nodes: [machine], balancers: settings.load_balancers as [string] });
  const changes = new Set<ObjectChange>();
  const counts = { ended: 0, paused: 0, interrupted: 0, rebuilt: 0, copied: 0 };
  const tokens = [token];
  let ingresses: readonly Application[] = [];
  let since = world.now();
  let secret: ReturnType<SimulatedCluster['secret']> | undefined;
  let copy: SimulatedCluster | undefined;

  const hasPods = (host: string, kind: ObjectChange['kind']): boolean => ![...changes].some((it) => it.kind === kind && it.name === host);

  function putObjects(): void {
    const { applications } = cluster;
    const wanted = counts.rebuilt > 0 ? [] : ingressesOf(settings, [...changes]);
    for (const known of ingresses) if (!wanted.some((each) => each.name === known.name)) applications.remove(known.name);
    for (const ingress of wanted) {
      const known = ingresses.find((each) => each.name === ingress.name);
      const isReady = hasPods(ingress.host, 'pods down');
      if (known === undefined) applications.add({ ...ingress, isReady });
      else if (!isDeepStrictEqual(known, ingress)) applications.change(ingress.name, ingress);
      applications.setReady(ingress.name, isReady);
      applications.setReady(minorOf(ingress), hasPods(ingress.host, 'minor pods down'));
    }
    ingresses = wanted;
  }

  function installAgent(): void {
    if (counts.ended + counts.rebuilt > 0) return;
    cluster.installAgent({ token: tokens.at(-1) as string, ...(secret && { secret }) });
    secret = undefined;
    since = world.now();
  }

  /** `resume`: runs at the end, when the count has fallen. */
  function lasting(count: keyof typeof counts, resume: () => void): End {
    counts[count] += 1;
    return () => {
      counts[count] -= 1;
      if (count !== 'copied') since = world.now();
      resume();
    };
  }

  putObjects();
  installAgent();
  return {
    name,
    machine,
    runningSince: () => (counts.ended + counts.paused + counts.interrupted + counts.rebuilt > 0 ? undefined : since),
    hasProcess: () => cluster.agents().length > 0,
    async start() {
      if (counts.ended === 0) return;
      counts.ended = 0;
      if (!machine.isOn()) machine.boot();
      cluster.start();
      installAgent();
    },
    end(how) {
      counts.ended = 1;
      if (how === 'power-cut' && machine.isOn()) machine.cutPower();
      if (how === 'crash') for (const agent of cluster.agents()) agent.kill();
      cluster.removeAgent();
    },
    pause: () => lasting('paused', cluster.agents()[0]?.pause() ?? (() => {})),
    reportOf(host) {
      const own = ingresses.filter((each) => each.host === host);
      const balancers = own.map(({ addresses = [], weight }) => ({ address: addresses[0], isDrained: weight === 0 }));
      return own.length === 0 ? undefined : { balancers, isReady: hasPods(host, 'pods down') && hasPods(host, 'minor pods down') };
    },
    statusOf: (host) => cluster.applications.statusOf({ host: host.replace('*', 'any') }),
    change(change) {
      changes.add(change);
      putObjects();
      return () => void (changes.delete(change) && putObjects());
    },
    interrupt: () => lasting('interrupted', cluster.interrupt()),
    stall: (delayMs) => lasting('interrupted', cluster.stall(delayMs)),
    rebuild() {
      secret ??= cluster.secret();
      cluster.rebuild();
      ingresses = [];
      return lasting('rebuilt', () => {
        putObjects();
        installAgent();
      });
    },
    useToken(other) {
      tokens.push(other);
      installAgent();
      return () => {
        tokens.splice(tokens.lastIndexOf(other), 1);
        installAgent();
      };
    },
    copySecret() {
      copy ??= emptyCluster(world, parties, copyOfCluster(name));
      copy.installAgent({ secret: secret ?? cluster.secret() });
      return lasting('copied', () => void (counts.copied === 0 && copy?.removeAgent()));
    },
  };
}

function emptyCluster(world: World, parties: Parties, name: string): SimulatedCluster {
  const address = parties.addressOf(name);
  return createSimulatedCluster(world, { name, nodes: [world.addMachine({ name, addresses: [address] })], balancers: [address] });
}
