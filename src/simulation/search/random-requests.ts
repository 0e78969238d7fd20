/** The kinds of things that people do in a search: commands, slips in files, reverts, and following the advice of `status`. */
import { joinHostPort } from '../../base/values/host-port.ts';
import { mistypedPath } from '../world/servers.ts';
import {
  anyAddress,
  anyOverwatch,
  type GroupStep,
  hasHttpChecks,
  type RandomScene,
  type StepKind,
  second,
  twoOverwatches,
} from './scene.ts';

const reason = '--reason work';

/** People sometimes insist. */
const flags = ({ chance }: RandomScene): string => (chance(0.25) ? `${reason} --force` : reason);

function run(scene: RandomScene, command: string, atEnd?: string): readonly GroupStep[] {
  return [{ run: { on: anyOverwatch(scene), command, ...(atEnd !== undefined && { at_end: atEnd }) } }];
}

/** The command at the end is sometimes forgotten, or is `undo`. */
function change(scene: RandomScene, command: string, atEnd: string): readonly GroupStep[] {
  return run(scene, command, scene.oneOf([atEnd, atEnd, atEnd, atEnd, `undo ${reason}`, undefined]));
}

const zoneOf = ({ configuration }: RandomScene): string | undefined => configuration.dns.zones[0]?.name;
const anyRegion = ({ oneOf, domain }: RandomScene): string => oneOf(domain.regions);

/** The beginning of a command that changes a check: that of the name if it has one, else that of the region. */
function checkCommand({ template }: RandomScene, region: string): string {
  return `${template.health_check === undefined ? `regions set ${region}` : `domains set ${template.name}`} health_check`;
}

function inZone(scene: RandomScene, steps: (zone: string) => readonly GroupStep[]): readonly GroupStep[] {
  const zone = zoneOf(scene);
  return zone === undefined ? [] : steps(zone);
}

/** A record set gets a second value, and later loses its first. */
function singleValues(scene: RandomScene, set: string): readonly GroupStep[] {
  const steps = change(scene, `records add ${set} 10.0.8.1`, `records remove ${set} 10.0.8.1`);
  return [
    ...steps,
    ...steps.flatMap((step) => (step.run ? { at: 2 * second, run: { on: step.run.on, command: `records add ${set} 10.0.8.2` } } : [])),
  ];
}

/** Two people change one subject. */
function rivalCommand(scene: RandomScene, kind: number, zone: string | undefined, value: number): string {
  const { domain, template, servers } = scene;
  if (kind === 0 && zone !== undefined) return `records set www.${zone} A 10.0.8.${value}`;
  if (kind === 1) return `overrides set ${domain.name} ${servers[0]?.address} ${value % 2 === 0 ? 'down' : 'up'} ${reason} --force`;
  return `domains set ${template.name} ttl=${value}`;
}

export const requestKinds = {
  override: (scene) => {
    const target = `${scene.domain.name} ${anyAddress(scene)}`;
    const expiry = scene.chance(0.3) ? ' --expires-in 1m' : '';
    return change(
      scene,
      `overrides set ${target} ${scene.oneOf(['down', 'drain', 'up'])} ${flags(scene)}${expiry}`,
      `overrides clear ${target}`,
    );
  },
  drain: (scene) => {
    const { oneOf, agents, domain } = scene;
    const target = oneOf([anyAddress(scene), anyAddress(scene), ...agents.slice(0, 2)]);
    const scope = !agents.includes(target) && scene.chance(0.2) ? ` --service ${domain.name}` : '';
    return change(scene, `drain ${target}${scope} ${flags(scene)}${oneOf(['', ' --wait'])}`, `undrain ${target}${scope}`);
  },
  evacuation: (scene) => {
    const region = anyRegion(scene);
    return change(
      scene,
      `drain ${region} ${flags(scene)}${scene.oneOf(['', ' --wait', ' --over 30s', ' --expires-in 1m'])}`,
      `undrain ${region}`,
    );
  },
  'drain on a host': ({ agents, oneOf }) => (agents.length === 0 ? [] : [{ drain: oneOf(agents) }]),
  freeze: (scene) => {
    const scope = scene.chance(0.3) ? ` --service ${scene.domain.name}` : '';
    const frozen = run(scene, `freeze --for 7m${scope} ${reason}`, `freeze --end${scope}`);
    const forMs = Math.max(second, scene.forMs - 40 * second);
    const work = { at: 15 * second, for: forMs, block: { from: 'overwatches', to: ['servers'], only: 'checks' as const } };
    return scene.chance(0.5) ? [...frozen, work] : frozen;
  },
  shift: (scene) => {
    const { domain, oneOf } = scene;
    const steps = oneOf(['--percent 50', '--percent 100', '--steps 10,50,100 --every 20s']);
    return change(scene, `shift ${domain.name} --to ${anyRegion(scene)} ${steps} ${reason}`, `shift ${domain.name} --end`);
  },
  'a canary gets all clients': (scene) => {
    const { domain, configuration, suspect: on } = scene;
    const region = configuration.regions.findLast(({ name }) => domain.regions.includes(name));
    const canaries = scene.servers.filter(({ address }) => region?.servers.some((server) => server.address === address));
    if (canaries.length === 0 || domain.regions.length === 1 || domain.failback === 'manual') return [];
    const shift = {
      on,
      command: `shift ${domain.name} --to ${region?.name} --percent 100 ${reason}`,
      at_end: `shift ${domain.name} --end`,
    };
    const weights = canaries.map(({ address, port }) => `servers set ${domain.name} ${joinHostPort(address, port)} --weight 0 ${reason}`);
    return [
      ...weights.map((command, index) => ({ at: index * second, run: { on, command } })),
      { at: weights.length * second, run: shift },
    ];
  },
  failover: (scene) => {
    const { routing_algorithm: algorithm, failback, name } = scene.domain;
    if (algorithm !== 'failover') return [];
    const command = `failover ${name} --to ${anyAddress(scene)} ${reason}`;
    if (failback === 'manual') return run(scene, command);
    return scene.chance(0.3) ? run(scene, `${command} --for 45s`) : change(scene, command, `shift ${name} --end ${reason}`);
  },
  servers: (scene) => {
    const { domain, servers, scenario, oneOf } = scene;
    const [known, spare] = [oneOf(servers), scenario.spare_servers.find(({ service }) => service === domain.name)].map(
      (server) => `${domain.name} ${joinHostPort(server?.address ?? '10.0.9.9', server?.port ?? 80)}`,
    );
    const wrong = `${domain.name} 10.0.9.9:80`;
    return oneOf([
      change(scene, `servers add ${spare} --region ${anyRegion(scene)}`, `servers remove ${spare} ${flags(scene)}`),
      change(scene, `add ${wrong.replace(' ', ` ${anyRegion(scene)}=`)}`, `remove ${wrong} ${flags(scene)}`),
      change(scene, `servers set ${known} --weight ${oneOf([0, 300])} ${flags(scene)}`, `servers set ${known} --weight 100`),
      run(scene, `servers remove ${known} ${flags(scene)}`, `undo ${reason}`),
    ]);
  },
  domains: (scene) => {
    const { template: domain, oneOf } = scene;
    const { name, regions, routing_algorithm: algorithm } = domain;
    const settings = [
      ['ttl=7', `ttl=${domain.ttl ?? ''}`],
      [`regions=${regions.toReversed().join()}`, `regions=${regions.join()}`],
      [`routing_algorithm=${oneOf(['weighted', 'failover'])}`, `routing_algorithm=${algorithm}`],
      [`when_all_unhealthy=${oneOf(['last_healthy', 'all', 'servfail'])}`, `when_all_unhealthy=${domain.when_all_unhealthy ?? ''}`],
    ].flatMap(([changed, before]) => change(scene, `domains set ${name} ${changed}`, `domains set ${name} ${before}`));
    const added = `new.${zoneOf(scene) ?? 'example.com'}`;
    const others = [
      ...run(scene, `domains remove ${name} ${reason} --force`, `undo ${reason}`),
      ...run(scene, `domains add ${added} regions=${regions.join()}`, `domains remove ${added} ${reason}`),
    ];
    return [oneOf([...settings, ...others])];
  },
  regions: (scene) => {
    const region = anyRegion(scene);
    const set = (setting: string): string => `${checkCommand(scene, region)}.${setting}`;
    const mistyped = hasHttpChecks(scene) ? run(scene, set(`path=${mistypedPath}`), set('path=/health')) : [];
    return scene.oneOf([
      change(scene, set('interval=7s'), set('interval=5s')),
      run(scene, 'regions add spare', 'regions remove spare'),
      change(scene, `geo set 10.200.0.0/16 ${region}`, 'geo remove 10.200.0.0/16'),
      mistyped,
    ]);
  },
  records: (scene) =>
    inZone(scene, (zone) => {
      const host = 1 + scene.upTo(200);
      const [type, value] = scene.oneOf([
        ['A', `10.0.8.${host}`],
        ['CNAME', scene.domain.name.replace('*', 'www')],
      ]);
      if (type === 'A' && host % 2 === 0) return singleValues(scene, `pool-${host}.${zone} A`);
      const name = `${type === 'A' ? 'www' : 'alias'}.${zone}`;
      return change(scene, `records set ${name} ${type} ${value}`, `records remove ${name} ${type}`);
    }),
  'two people change one subject': (scene) => {
    const [one, other] = twoOverwatches(scene) ?? [];
    if (one === undefined || other === undefined) return [];
    const [kind, value] = [scene.upTo(3), 1 + scene.upTo(200)];
    const commands = [one, other].map((on, index) => ({
      at: (2 + 5 * index) * second,
      run: { on, command: rivalCommand(scene, kind, zoneOf(scene), value + index) },
    }));
    return scene.chance(0.8) ? [{ block: { from: one, to: ['overwatches'] }, for: 15 * second }, ...commands] : commands;
  },
  'a change follows before another has ended': (scene) => {
    const { domain, servers, oneOf, suspect: on } = scene;
    const { address, port } = oneOf(servers);
    const setCheck = checkCommand(scene, anyRegion(scene));
    const mistyped = [`${setCheck}.path=${mistypedPath}`, `${setCheck}.interval=4s`];
    const commands = oneOf([
      [`drain ${address} ${reason}`, `drain ${address} --service ${domain.name} ${reason} --expires-in 20s`],
      [`drain ${address} ${reason} --expires-in 1m`, `undrain ${address}`, `undo ${reason}`],
      [`servers remove ${domain.name} ${joinHostPort(address, port)} ${reason}`, `drain ${address} ${reason} --wait`],
      [`drain ${address} ${reason} --force`, `drain ${address} --service ${domain.name} ${reason} --force --wait`],
      ...(hasHttpChecks(scene) ? [mistyped] : []),
    ]);
    const gapMs = oneOf([2, 15]) * second;
    return commands.map((command, index) => ({ at: index * gapMs, run: { on, command } }));
  },
  slip: (scene) => {
    const { oneOf, perhaps, template: domain } = scene;
    const mistyped = oneOf([anyAddress(scene), ...scene.servers.slice(0, 1).map(({ address }) => address)]);
    const typo = { replace: [mistyped, '10.0.9.9'] as [string, string] };
    const slip = oneOf([typo, typo, typo, { without: anyAddress(scene) }, { without: domain.name }, {}]);
    return [
      { slip: { on: anyOverwatch(scene), ...slip, ...perhaps(0.3, { force: true }), ...perhaps(0.3, { revert_on: anyOverwatch(scene) }) } },
    ];
  },
  keys: (scene) =>
    inZone(scene, (zone) => {
      const next = `dnssec ds-seen ${zone} --ds-ttl 5s`;
      return run(scene, `dnssec rotate ${zone}`, scene.oneOf([next, next, `dnssec abort ${zone} ${reason}`, undefined]));
    }),
  zones: (scene) => inZone(scene, () => run(scene, 'zones add other.example.net', `zones remove other.example.net ${reason} --force`)),
  'work that changes no answer': (scene) =>
    inZone(scene, (zone) => {
      const challenge = `_acme-challenge.www.${zone} ${'a'.repeat(43)}`;
      return scene.oneOf([
        run(scene, 'tokens create pipeline --role operator', 'tokens revoke pipeline'),
        run(scene, `acme add ${challenge}`, `acme remove ${challenge}`),
        run(scene, 'invite overwatch', 'invite cancel'),
        run(scene, `agents rekey ${reason}`),
        run(scene, 'sync', 'dnssec sync'),
      ]);
    }),
  advice: (scene) => [0, scene.forMs].map((at) => ({ at, follow_advice: anyOverwatch(scene) })),
} satisfies Record<string, StepKind>;
