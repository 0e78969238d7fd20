/** The everyday events of real sites, and of the people who run them. */
import { receiverParty } from '../parties.ts';
import { allServers, hostOfNode } from '../scenario.ts';
import { hasTls, statusPort } from '../world/servers.ts';
import { anyAddress, anyOverwatch, type GroupStep, hasHttpChecks, type RandomScene, type StepKind, second } from './scene.ts';

const oneOrAll = (scene: RandomScene): string => (scene.chance(0.6) ? allServers : anyAddress(scene));
const spareOf = ({ scenario, domain }: RandomScene) => scenario.spare_servers.find(({ service }) => service === domain.name)?.address;
const hasFiles = ({ scenario }: RandomScene): boolean => scenario.installation === 'file';

/** Such a change is meant to stay. */
const siteChanges: StepKind = (scene) => [{ [scene.oneOf(['redirect', 'login', 'bot_protection'])]: oneOrAll(scene), for: 600 * second }];

const hostGoesDark: StepKind = (scene) => {
  const address = anyAddress(scene);
  const overwatch = scene.overwatches.find((name) => hostOfNode(scene.scenario, name)?.address === address);
  return [overwatch === undefined ? { block: { from: address } } : { power_cut: overwatch }];
};

const outage: StepKind = (scene) => (scene.chance(0.5) ? hostGoesDark(scene) : [{ down: anyAddress(scene) }]);

const deployment: StepKind = (scene) => {
  const { configuration, domain, agents, perhaps } = scene;
  const written = configuration.regions.flatMap(({ servers }) => servers.flatMap(({ address }) => (address?.includes('.') ? address : [])));
  const [spare, retired] = [spareOf(scene), configuration.domains.find(({ name }) => name !== domain.name)?.name];
  if (!hasFiles(scene) || spare === undefined || written.length === 0) return [];
  const moved = perhaps(0.8, { replace: [scene.oneOf(written), scene.chance(0.85) ? spare : '10.0.9.9'] as [string, string] });
  return [{ deploy: { ...moved, ...(agents.length === 0 && retired !== undefined && perhaps(0.6, { without: retired })) } }];
};

const newSecret: StepKind = (scene) => {
  const { name } = scene.template;
  const hasAgents = scene.scenario.agents.some(({ backends }) => backends.some(({ service }) => service === name));
  const holders = [...(hasAgents ? (['agents'] as const) : []), ...(hasHttpChecks(scene) ? (['check'] as const) : [])];
  return hasFiles(scene) && holders.length > 0 ? [{ new_secret: { name, of: scene.oneOf(holders) }, for: scene.forMs }] : [];
};

const routes = [{ path: '/shop' }, { host: 'shop.example.net' }, { port: statusPort }] as const;

/** The name gets another check. Once that has passed, the pages of a server fail so that only this check sees it. */
const checkChanges: StepKind = (scene) => {
  const { template, servers, oneOf } = scene;
  const { name, regions } = template;
  if (!hasHttpChecks(scene)) return [];
  const isReloaded = hasFiles(scene) && scene.chance(0.5);
  // Only a part of a check has a port, and no word of a command line sets a part.
  const route = oneOf(isReloaded && servers[0]?.port === 80 ? routes : routes.slice(0, 2));
  const command = `${oneOf([`names set ${name}`, `names set ${name}`, `regions set ${regions[0]}`])} health_check.${Object.entries(route).flat().join('=')}`;
  return [
    isReloaded
      ? { reload: { name, health_check: 'port' in route ? { all: [route] } : route } }
      : { run: { on: anyOverwatch(scene), command } },
    { at: 70 * second, pages_fail: { server: servers[0]?.address as string, share: 1, seen_by: route } },
  ];
};

/** It expires, or a person ends it. */
function mute({ scenario, domain, suspect: on, overwatches, oneOf, chance, forMs }: RandomScene): GroupStep {
  const hosts = scenario.installation === 'init' ? overwatches.filter((name) => hostOfNode(scenario, name)) : [];
  const target = hosts.length > 0 && chance(0.5) ? ` ${oneOf(hosts)}` : oneOf(['', ` ${domain.name}`]);
  const expiring = { on, command: `mute${target} --for ${forMs / second}s` };
  return { run: oneOf([expiring, { on, command: `mute${target} --for 1h`, at_end: `mute${target} --end` }]) };
}

const then =
  (first: StepKind, next: StepKind): StepKind =>
  (scene) => {
    const steps = first(scene);
    const at = scene.oneOf([5, 20, 40]) * second;
    return steps.length === 0
      ? []
      : [
          ...steps.map((step) => (step.deploy ? step : { for: scene.forMs + at, ...step })),
          ...next(scene).map((step) => ({ ...step, at })),
        ];
  };

export const eventKinds = {
  'a site restarts': (scene) => [{ restart: oneOrAll(scene), for: (2 + scene.upTo(19)) * second }],
  'a site changes': siteChanges,
  'a site changes, and then a server fails': then(siteChanges, outage),
  'a host goes dark': hostGoesDark,
  'all servers fail': () => [{ down: allServers }],
  'a certificate expires': (scene) =>
    scene.configuration.regions.some(({ health_check: { type } }) => hasTls(type))
      ? [
          {
            certificate: {
              server: scene.oneOf([allServers, ...scene.servers.map(({ address }) => address)]),
              expires_in: scene.oneOf([0, 20 * second]),
            },
          },
        ]
      : [],
  'a deployment': deployment,
  'a secret is rotated': newSecret,
  'a deployment, and then a secret is rotated': then(deployment, newSecret),
  'a check changes': checkChanges,
  'an overwatch joins during an outage': then(
    (scene) =>
      scene.scenario.installation === 'init' && scene.overwatches.length > 1 && scene.scenario.hosts.length === 0 ? outage(scene) : [],
    ({ overwatches }) => [{ joins: overwatches.at(-1) }],
  ),
  'an overwatch has no IPv6': (scene) =>
    scene.servers.some(({ address }) => address.includes(':')) ? [{ no_ipv6: anyOverwatch(scene) }] : [],
  'an outage is muted': then((scene) => [{ ...mute(scene), for: scene.forMs }], outage),
  'the webhook misses an outage': then(() => [{ block: { from: receiverParty } }], outage),
} satisfies Record<string, StepKind>;
