/** The everyday work on hosts with both families (`docs/hosts.md`): reboots, new addresses and new machines. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, scenesOf } from './random-steps.ts';
import { type GroupStep, type RandomInstallation, type RandomScene, randomZone, second } from './scene.ts';

const newMachine = ['10.0.7.1', 'fd00:7::1'] as const;
const deadAddresses = ['10.0.9.9', 'fd00:9::9'];
const reason = '--reason work';

/** Each machine gets a spare address of each family, and there is a spare machine. */
export function withSpareAddresses({ hosts, spare_servers: spare, ...selected }: RandomInstallation): RandomInstallation {
  const withSpares = hosts.map(({ address, ipv6 }, index) => ({
    address,
    ...(ipv6 !== undefined && { ipv6, serves_ipv6: true }),
    spare: [`${address}1`, `fd00:8::${index + 1}`],
  }));
  const addresses = [...newMachine, ...withSpares.flatMap((host) => host.spare)];
  return {
    ...selected,
    hosts: withSpares,
    spare_servers: [...spare, ...spare.slice(0, 1).flatMap((server) => addresses.map((address) => ({ ...server, address })))],
  };
}

interface Cast extends RandomScene {
  readonly host: string;
  readonly peer: string;
  readonly addresses: readonly string[];
  /** The value of `--address`. */
  readonly next: string;
}

const run = ({ oneOf, host, peer }: Cast, seconds: number, command: string, on = oneOf([host, peer])): GroupStep => ({
  at: seconds * second,
  run: { on, command, works_on: host },
});
const set = (cast: Cast, seconds: number, on?: string): GroupStep =>
  run(cast, seconds, `hosts set ${cast.host} --address ${cast.next}`, on);
const undo = (cast: Cast, seconds: number): GroupStep => run(cast, seconds, `undo ${reason}`, cast.peer);
const reboot = (cast: Cast, seconds: number, target = cast.host): GroupStep[] => [
  { ...run(cast, seconds, `drain ${target} ${reason} --wait`), for: 100 * second },
  run(cast, seconds + 115, `undrain ${cast.host}`),
];
const sometimes = ({ chance }: Cast, ...steps: GroupStep[]): GroupStep[] => (chance(0.5) ? steps : []);

const works: Readonly<Record<string, (cast: Cast) => readonly GroupStep[]>> = {
  'a reboot': (cast) => reboot(cast, 0),
  'a reboot after the drain of one family': (cast) => reboot(cast, 0, cast.oneOf(cast.addresses)),
  'a new address': (cast) => [set(cast, 0), ...sometimes(cast, undo(cast, 30)), ...reboot(cast, cast.oneOf([40, 70]))],
  'a new address, without the printed steps': (cast) => [
    { run: { on: cast.peer, command: `hosts set ${cast.host} --address ${cast.next}` } },
    ...sometimes(cast, undo(cast, 20)),
    ...reboot(cast, 25),
  ],
  'a dead address, and then the right one': (cast) => [
    run(cast, 0, `hosts set ${cast.host} --address ${cast.oneOf(deadAddresses)}`),
    set(cast, 70),
  ],
  'a new address during a drain': (cast) => [
    run(cast, 0, `drain ${cast.host} ${reason}`),
    set(cast, 20),
    run(cast, cast.oneOf([40, 130]), `undrain ${cast.host}`),
  ],
  'a new address during a freeze': (cast) => [run(cast, 0, `freeze --for 2m ${reason}`), set(cast, 40)],
  'a new address while a peer is away': (cast) => [{ crash: cast.peer, for: 50 * second }, set(cast, 20, cast.host)],
  'a new address on both sides of a partition': (cast) => [
    { block: { from: cast.host, to: ['overwatches'], only: 'peers' }, for: 50 * second },
    set(cast, 5, cast.peer),
    set(cast, 25, cast.host),
    ...reboot(cast, 80),
  ],
  'a new machine': (cast) => [
    run(cast, 0, `hosts replace ${cast.host} ${cast.oneOf([newMachine.join(), newMachine.join(), newMachine[0]])}`, cast.peer),
    ...sometimes(cast, undo(cast, 70)),
  ],
  'a host leaves a name': (cast) => {
    const { domain, host, configuration, addresses } = cast;
    const region = configuration.regions.find(({ servers }) => servers.some(({ address }) => address === addresses.at(-1)));
    const ends = [undo(cast, 70), run(cast, 70, `add ${domain.name} ${region?.name}=${host}:80`)];
    return [run(cast, 0, `remove ${domain.name} ${host}`, cast.peer), cast.oneOf(ends)];
  },
};

/** The address of the team must not reach the other name. */
function teamBesideHost(cast: Cast): readonly GroupStep[] {
  const { domain, host, peer, configuration, addresses } = cast;
  const region = configuration.regions.find(({ servers }) => servers.some(({ address }) => address === addresses[0]))?.name;
  const other = configuration.domains.find(({ name }) => name !== domain.name) ?? domain;
  const team = { on: peer, name: domain.name, command: `add ${domain.name} own=[${newMachine[1]}]:80` };
  // Only a region that commands have filled belongs to a host.
  const own = run(cast, -20, `add ${domain.name} own=${addresses[0]}:80`, peer);
  return [own, { team, for: 90 * second }, run(cast, 20, `add ${other.name} ${region}=${host}:80`, peer)];
}

/** After a renumbering, these steps would bring back an address that nothing ties to its machine any more. */
const listsOldAddresses = ({ slip, team, run: own }: Step): boolean =>
  (slip ?? team) !== undefined || /^(servers|domains remove) /.test(own?.command ?? '');

/** Adds the steps of one piece of work to the others. It begins when the installation has settled. */
export function withHostWork(choices: Choices, scenario: Scenario, configuration: Configuration, others: readonly Step[]): readonly Step[] {
  const scene = scenesOf(scenario, configuration, choices)?.(second);
  const index = choices.oneOf([0, ...scenario.hosts.keys()]);
  const [host, machine] = [overwatchNames(scenario)[index], scenario.hosts[index]];
  if (scene === undefined || host === undefined || machine?.spare === undefined) return others;
  const peer = choices.oneOf(scene.overwatches.filter((name) => name !== host));
  const next = choices.oneOf([...machine.spare, machine.spare.join()]);
  const cast = { ...scene, host, peer, next, addresses: [machine.address, machine.ipv6 ?? []].flat() };
  const record = choices.chance(0.2) ? [run(cast, -50, `records set mail.${randomZone} A ${machine.address}`)] : [];
  const span = { from: (55 + choices.upTo(20)) * second, forMs: 15 * second };
  const chosen = choices.chance(0.1) && scene.domain === scene.template ? teamBesideHost : choices.oneOf(Object.values(works));
  const work = placed([...record, ...chosen(cast)], span);
  const renumbers = work.some((step) => step.run?.command.startsWith('hosts'));
  return [...others.filter((step) => !renumbers || !listsOldAddresses(step)), ...work].sort((one, other) => one.at - other.at);
}
