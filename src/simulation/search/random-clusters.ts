/** The clusters of a search, and what happens in them. */
import { noAddress, type Scenario } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { anyOverwatch, type GroupStep, type RandomScene, type StepKind, second } from './scene.ts';

type Cluster = Scenario['clusters'][number];

const deadAddress = '10.0.9.9';

/** One in each region, with most of the names. `names`: of the domains. */
export function randomClusters({ chance }: Choices, regions: readonly string[], names: readonly string[]): Scenario['clusters'] {
  const hosts = names.map((name) => name.replace('*', 'shop'));
  return regions.map((region, index) => ({
    name: `k8s-${region}`,
    region,
    load_balancers: [80, 81].map((host) => `10.0.${index + 1}.${host}`),
    names: hosts.filter((_, position) => position === 0 || index === 0 || chance(0.9)),
  }));
}

interface Place {
  readonly cluster: string;
  readonly name: string;
}

/** `places`: the name of the step in each cluster that has it. `cluster`: one of those. */
function inCluster(steps: (scene: RandomScene, cluster: Cluster, places: readonly Place[]) => readonly GroupStep[]): StepKind {
  return (scene) => {
    const { name } = scene.domain;
    const clusters = scene.scenario.clusters.filter(({ names }) => names.includes(name));
    const places = clusters.map((cluster) => ({ cluster: cluster.name, name }));
    return clusters.length === 0 ? [] : steps(scene, scene.oneOf(clusters), places);
  };
}

const placeOf = ({ domain }: RandomScene, { name }: Cluster): Place => ({ cluster: name, name: domain.name });

function crashLoop({ oneOf }: RandomScene, place: Place, from: number): readonly GroupStep[] {
  const [downMs, upMs] = [oneOf([3, 15, 15, 40]) * second, oneOf([4, 30]) * second];
  return [0, 1, 2].map((round) => ({ at: from + round * (downMs + upMs), for: downMs, pods_down: place }));
}

/** Beside the name of the step, or below it. Undefined: no wildcard is above the name. */
function newName({ domain, template, oneOf }: RandomScene): string | undefined {
  return template === domain ? undefined : oneOf([template.name.replace('*', 'new'), `api.${domain.name}`]);
}

function agentAway(scene: RandomScene, { name }: Cluster): GroupStep {
  const block = { from: scene.oneOf(['overwatches', anyOverwatch(scene)]), to: [name] };
  return scene.oneOf([{ crash: name }, { crash: name }, { stop: name }, { power_cut: name }, { pause: name }, { block }, { block }]);
}

/** Only for installations with clusters. */
export const clusterKinds = {
  'a load balancer fails': inCluster((_scene, { load_balancers: [address] }) => [{ down: address }]),
  'a rollout': inCluster(({ oneOf }, _cluster, places) =>
    places.map((place, index) => ({ at: 3 * index * second, for: oneOf([1, 4]) * second, pods_down: place })),
  ),
  'pods crash again and again': inCluster((scene, cluster) => crashLoop(scene, placeOf(scene, cluster), 0)),
  'a Service is scaled to zero': inCluster((scene, cluster, places) => {
    const minor = scene.perhaps(0.7, { minor: true });
    const scaled = scene.chance(0.7) ? places : [placeOf(scene, cluster)];
    return scaled.map((place, index) => ({ at: 2 * index * second, pods_down: { ...place, ...minor } }));
  }),
  'a canary is released': inCluster((scene, cluster) => {
    const { domain, suspect: on } = scene;
    if (domain.regions.length === 1 || domain.failback === 'manual') return [];
    const command = `shift ${domain.name} --to ${cluster.region} --steps 10,50,100 --every 20s --reason canary`;
    return [{ run: { on, command } }, ...(scene.chance(0.8) ? crashLoop(scene, placeOf(scene, cluster), 20 * second) : [])];
  }),
  'Ingresses are deleted and made again': inCluster((scene, cluster, places) => {
    const length = scene.perhaps(0.6, { for: scene.oneOf([1, 5]) * second });
    return (scene.chance(0.7) ? places : [placeOf(scene, cluster)]).map((place) => ({ ...length, ingress_deleted: place }));
  }),
  'a wildcard is switched': inCluster(({ domain, template, suspect: on, oneOf }, { name: cluster, region }, places) => {
    if (template === domain || template.failback !== 'manual') return [];
    return [
      { run: { on, command: `failover ${template.name} --to ${region} --reason work` } },
      { at: 5 * second, ingress_added: { cluster, name: template.name.replace('*', 'new') } },
      { at: 5 * second, ingress_deleted: oneOf(places) },
    ];
  }),
  'a wildcard loses its primary for a while': inCluster(({ template, suspect: on }, { name: cluster, region }) => {
    if (!template.name.startsWith('*') || template.failback !== 'manual') return [];
    const set = `domains set ${template.name} routing_algorithm`;
    return [
      { run: { on, command: `failover ${template.name} --to ${region} --reason work` } },
      { at: 5 * second, for: 40 * second, run: { on, command: `${set}=round-robin failback=`, at_end: `${set}=failover failback=manual` } },
      { at: 10 * second, for: 90 * second, ingress_added: { cluster, name: template.name.replace('*', 'new') } },
    ];
  }),
  'a person acts while the primary is deleted': inCluster((scene, _cluster, [primary, standby]) => {
    const { domain, scenario, suspect: on, oneOf } = scene;
    const address = scenario.clusters.find(({ name }) => name === standby?.cluster)?.load_balancers[0];
    if (domain.failback !== 'manual' || primary === undefined || standby === undefined) return [];
    const action = oneOf([
      { run: { on, command: `failover ${domain.name} --to ${address} --reason work` } },
      { run: { on, command: `drain ${address} --reason work --force`, at_end: `undrain ${address}` } },
      { ingress_changed: { ...standby, weight: 0 } },
    ]);
    return [{ ingress_deleted: primary }, { ...action, at: oneOf([3, 20]) * second }];
  }),
  'an Ingress changes': inCluster((scene, cluster) => {
    const values = scene.oneOf([...[noAddress, deadAddress, cluster.load_balancers[1]].map((address) => ({ address })), { weight: 0 }]);
    const step = { ingress_changed: { ...placeOf(scene, cluster), ...values } };
    return scene.chance(0.3) ? [0, 1, 2].map((round) => ({ ...step, at: 6 * round * second, for: 3 * second })) : [step];
  }),
  'a load balancer is added': inCluster((scene, cluster) => {
    const address = scene.oneOf([deadAddress, ...cluster.load_balancers.slice(1), ...cluster.load_balancers.slice(1)]);
    return [{ ingress_added: { ...placeOf(scene, cluster), address, ...scene.perhaps(0.6, { weight: 0 }) } }];
  }),
  'a name is added': inCluster((scene, { name: cluster }) => {
    const name = newName(scene);
    if (name === undefined) return [];
    const added = { ingress_added: { cluster, name, ...scene.oneOf([{}, { weight: 0 }, { address: deadAddress }]) } };
    return scene.chance(0.3) ? [{ pods_down: { cluster, name } }, added] : [added];
  }),
  'an API server is down': inCluster((_scene, { name }) => [{ api_server_down: name }]),
  'the agent of a cluster is away': inCluster((scene, cluster) => [agentAway(scene, cluster)]),
  'an overwatch misses reports': inCluster((scene, cluster) => {
    const overwatch = scene.overwatches.at(-1) as string;
    const name = newName(scene);
    const absence = scene.overwatches.length > 1 && scene.chance(0.5) ? { log_lost: overwatch } : { crash: overwatch };
    const added = name === undefined ? [] : [{ at: second, for: 150 * second, ingress_added: { cluster: cluster.name, name } }];
    return [{ ...absence, for: 30 * second }, ...added, { ...agentAway(scene, cluster), at: 20 * second, for: 120 * second }];
  }),
  'a cluster is rebuilt': inCluster(({ chance, forMs }, { name, load_balancers: [address] }) => [
    { cluster_rebuilt: name, for: forMs + 60 * second },
    ...(chance(0.7) ? [{ down: address, for: 45 * second }] : []),
  ]),
  'an identity is in the wrong place': inCluster((scene, own) => {
    const { name: cluster } = own;
    const others = scene.scenario.clusters.filter(({ name }) => name !== cluster);
    const step = scene.oneOf([{ secret_copied: cluster }, ...others.map(({ name: of }) => ({ wrong_token: { cluster, of } }))]);
    if (!('secret_copied' in step) || scene.chance(0.25)) return [step];
    // The copy takes the identity, and still runs long after the agent is back.
    return [
      { ...step, for: 150 * second },
      { ...agentAway(scene, own), at: 5 * second, for: 60 * second },
    ];
  }),
} satisfies Record<string, StepKind>;
