/** The ALIAS records of a search, its servers with a DNS name, and what happens to their targets. */
import { askedName } from '../judge/names.ts';
import type { Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { anyOverwatch, type GroupStep, type RandomInstallation, type RandomScene, randomZone, type StepKind, second } from './scene.ts';

type Result = NonNullable<Step['resolves']>['to'];

const [balancer, host, service] = ['lb.example.net', 'host.example.net', `named.${randomZone}`];
const [first, next] = ['10.0.9.2', '10.0.9.3'];
const successor = 'next.example.net';
const publicAddress = '203.0.113.1';

export function withOutsideNames({ perhaps }: Choices, installation: RandomInstallation, isTuned: boolean): RandomInstallation {
  const { configuration, spare_servers: spare } = installation;
  return {
    ...installation,
    configuration: {
      ...configuration,
      dns: { ...Object(configuration.dns), ...perhaps(isTuned ? 0.4 : 0, { alias_networks: ['10.0.8.0/24'] }) },
    },
    spare_servers: [...spare, ...[first, next].map((address) => ({ service, address, port: 80 }))],
    outside_names: [
      { name: balancer, addresses: [publicAddress] },
      { name: successor, addresses: ['203.0.113.9'] },
      { name: host, addresses: [first] },
    ],
  };
}

/** The target changes before or after its first lookup, for long enough to be looked up again. An overwatch may restart, or lose its resolver. */
function targetChanges(scene: RandomScene, name: string, results: readonly Result[]): readonly GroupStep[] {
  const node = anyOverwatch(scene);
  const restart = scene.oneOf([
    { crash: node },
    { power_cut: node },
    ...(scene.overwatches.length > 1 ? [{ log_lost: scene.overwatches.at(-1) }] : []),
  ]);
  return [
    { at: scene.oneOf([0, 20, 20]) * second, for: scene.oneOf([30, 160, 160]) * second, resolves: { name, to: scene.oneOf(results) } },
    ...(scene.chance(0.5) ? [{ ...restart, at: scene.oneOf([25, 90]) * second, for: 3 * second }] : []),
    ...(scene.chance(0.4) ? [resolverFails(scene)] : []),
  ];
}

function resolverFails(scene: RandomScene): GroupStep {
  return { at: scene.oneOf([0, 10]) * second, for: 170 * second, resolver_fails: { on: anyOverwatch(scene), silent: scene.chance(0.5) } };
}

function setAlias(scene: RandomScene, target: string, name = scene.oneOf([randomZone, `shop.${randomZone}`])): GroupStep {
  const end = scene.perhaps(0.3, { at_end: `records remove ${name} ALIAS` });
  return { at: second, run: { on: anyOverwatch(scene), command: `records set ${name} ALIAS ${target} --ttl 5`, ...end } };
}

/** Only for installations with outside names. */
export const targetKinds = {
  'the target of an alias changes': (scene) => [
    setAlias(scene, balancer),
    ...targetChanges(scene, balancer, ['failure', 'nxdomain', ['203.0.113.2', '2001:db8::2'], ['10.0.8.1']]),
  ],
  'the target of an alias moves while a resolver fails': (scene) => [
    setAlias(scene, balancer),
    resolverFails(scene),
    { at: 20 * second, for: 160 * second, resolves: { name: balancer, to: ['203.0.113.3'] } },
  ],
  'an alias gets a target that does not resolve yet': (scene) => [
    setAlias(scene, balancer, randomZone),
    { for: scene.oneOf([40, 120]) * second, resolves: { name: successor, to: scene.oneOf(['failure', 'nxdomain'] as const) } },
    { at: 15 * second, run: { on: anyOverwatch(scene), command: `records set ${randomZone} ALIAS ${successor} --ttl 5` } },
  ],
  'an alias has a load-balanced target': (scene) => [setAlias(scene, askedName(scene.domain.name))],
  'the DNS name of a server changes': (scene) => {
    const [on, region] = [anyOverwatch(scene), scene.oneOf(scene.domain.regions)];
    return [
      { run: { on, command: `domains add ${service} regions=${region} ttl=5` } },
      { at: 2 * second, run: { on, command: `servers add ${service} ${host}:80 --region ${region}` } },
      ...targetChanges(scene, host, ['failure', 'nxdomain', [next], [first, next], [publicAddress]]),
    ];
  },
} satisfies Record<string, StepKind>;
