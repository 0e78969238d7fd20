/** What `init` and `join` share: their flags and prompts, the report of the written files, and the start of the node. */

import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { describeError } from '../../base/program-error.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { address, hostAddresses, isSameFamily } from '../../base/values/addresses.ts';
import { joinHostPort } from '../../base/values/host-port.ts';
import { agentName, port } from '../../base/values/scalars.ts';
import type { Zone } from '../../events/settings/zones.ts';
import { readConfiguration } from '../../inputs/configuration/read.ts';
import { checkContainerHost } from '../../nodes/install/container-host.ts';
import { dsLines, importFirstLines } from '../../nodes/install/import-first.ts';
import {
  addressesOfNode,
  checkHost,
  freeGossipPort,
  freeMetricsAddress,
  localAddress,
  type NewNode,
  type NodeFiles,
  writeFiles,
} from '../../nodes/install/new-node.ts';
import { publicAddressBeside } from '../../nodes/install/other-family.ts';
import type { OverwatchFiles } from '../../nodes/install/overwatch-files.ts';
import { privateNetworkNotes } from '../../nodes/install/private-network.ts';
import type { OverwatchAdmission } from '../../nodes/install/redeem-token.ts';
import { agentSharesFolder, canUseSystemd, newUnit, startUnit } from '../../nodes/install/systemd-unit.ts';
import { protectFolders, serviceSteps, untestedOverwatch, windowsDataDir } from '../../nodes/install/windows-host.ts';
import { agentFolder, hostPath, sharedFolder } from '../../platform/host-path.ts';
import { readSettingsFile } from '../contexts/settings-file.ts';
import { settingsPath } from '../contexts/settings-path.ts';
import { addContext } from '../contexts/use-context.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { printJson, warn } from './node-flags.ts';
import { parsedBy } from './setting-arguments.ts';
import { plain } from './table.ts';

type Mode = 'overwatch' | 'agent';

export interface SetupFlags {
  readonly address?: readonly string[];
  readonly listen?: string;
  readonly name?: string;
  readonly config?: string;
  readonly dataDir?: string;
  readonly dnsPort?: number;
  readonly apiPort?: number;
  readonly peerPort?: number;
  readonly gossipPort?: number;
  readonly containers?: true;
  readonly privateAddress?: string;
  readonly foreground?: true;
  readonly start: boolean;
  readonly json?: true;
}

const anyAddress = parsedBy(address, 'an IP address such as 192.0.2.53');
const reachable = parsedBy(
  address.refine((text) => text !== '0.0.0.0' && text !== '::'),
  'the IP address at which others reach this host, such as 192.0.2.53',
);

/** Parses the one or two addresses of a host, with a comma between them. */
export function addressList(text: string): readonly string[] {
  const addresses = text.split(',').map((each) => reachable(each.trim()));
  if (hostAddresses.safeParse(addresses).success) return addresses;
  throw new InvalidArgumentError('Expected at most one IPv4 and one IPv6 address.');
}

/** A repeated flag adds the other family, or replaces the address of the same one. */
function moreAddresses(text: string, before: readonly string[] = []): readonly string[] {
  return [...new Map([...before, ...addressList(text)].map((each) => [each.includes(':'), each])).values()];
}

const nodeName = parsedBy(
  agentName.refine((text) => /^[a-z0-9](?:[\w.-]{0,62}[a-z0-9])?$/i.test(text)),
  'up to 64 letters, digits, dots or dashes',
);
function portNumber(text: string): number {
  if (/^\d+$/.test(text) && port.safeParse(Number(text)).success) return Number(text);
  throw new InvalidArgumentError('Expected a port from 1 to 65535.');
}

export function withSetupFlags(command: Command): Command {
  return command
    .option('--address <ip>', 'address of this host for others; for both families IPV4,IPV6', moreAddresses)
    .option('--listen <ip>', 'listen address behind NAT (default: --address)', anyAddress)
    .option('--name <name>', 'node name (default: the host name)', nodeName)
    .option('--config <file>', 'new configuration file (default: config.yaml or agent.yaml in /etc/opengslb)')
    .option('--data-dir <directory>', "new data directory (default: /var/lib/opengslb; with -agent for an agent's unit)")
    .option('--dns-port <port>', 'DNS port of an overwatch (default: 53)', portNumber)
    .option('--api-port <port>', 'API port of an overwatch (default: 8080)', portNumber)
    .option('--peer-port <port>', 'port of an overwatch for peers and joins (default: 8443)', portNumber)
    .option('--gossip-port <port>', 'gossip port (default: 7946; for an agent, the next free one)', portNumber)
    .addOption(new Option('--containers', 'overwatch, agent and keys for docker-compose.containers.yml').env('OPENGSLB_CONTAINERS'))
    .option('--private-address <ip>', 'address of the containers for other hosts (default: --address)', reachable)
    .addOption(new Option('--foreground', 'run the node in this process instead of a systemd unit').conflicts(['start', 'containers']))
    .option('--no-start', 'only write the files')
    .option('--json', 'output as JSON');
}

/** Asks on a terminal for the value of a missing flag. */
export async function asked<T>(io: Io, flag: string, question: string, parse: (text: string) => T): Promise<T> {
  const missing = new CommandFailure(`${flag} is required`, exitCodes.usage, `add ${flag} with the ${question}`);
  if (!io.stdin.isTTY || !io.stderr.isTTY) throw missing;
  const terminal = createInterface({ input: io.stdin, output: io.stderr, prompt: `Enter the ${question}: ` });
  try {
    terminal.prompt();
    for await (const line of terminal) {
      try {
        return parse(line.trim());
      } catch (error) {
        io.stderr.write(`${describeError(error).message}\n`);
        terminal.prompt();
      }
    }
    throw missing;
  } finally {
    terminal.close();
  }
}

/** That of the systemd units. */
export const defaultConfig = (env: NodeJS.ProcessEnv, mode: Mode): string =>
  hostPath(`/etc/opengslb/${mode === 'agent' ? 'agent' : 'config'}.yaml`, env);

/** The data directories that the unit works with, the default first. None: no unit is started. */
function foldersOfUnit(io: Io, mode: Mode, { config, start, foreground, containers }: SetupFlags): readonly string[] {
  const hasOtherConfig = config !== undefined && io.system.resolve(config) !== defaultConfig(io.env, mode);
  if (!start || foreground || containers || hasOtherConfig || !canUseSystemd(io)) return [];
  return mode === 'agent' && !agentSharesFolder(io.files, io.systemd) ? [agentFolder, sharedFolder] : [sharedFolder];
}

/** An agent must not be told to move the data of a running overwatch away. */
const isBesideOverwatch = ({ files, env }: Io, mode: Mode): boolean =>
  mode === 'agent' && files.existsSync(join(hostPath(sharedFolder, env), 'credentials', 'admin.token'));

const startsUnit = (io: Io, mode: Mode, { dataDir }: NewNode, flags: SetupFlags): boolean =>
  foldersOfUnit(io, mode, flags).includes(dataDir);

/** Throws unless the node can be set up on this host. On Windows, it protects the folders, before a join token is used up. */
export async function newNodeOf(io: Io, mode: Mode, flags: SetupFlags, isAtProvider = false): Promise<NewNode> {
  const { dnsPort: dns = isAtProvider ? 0 : 53, apiPort: api = 8080, peerPort: peer = 8443, gossipPort: gossip = 7946 } = flags;
  if (mode === 'overwatch' && new Set([dns, api, peer, gossip]).size < 4)
    throw new CommandFailure('two listeners have the same port', exitCodes.usage, 'select a different port for each');
  if (flags.privateAddress !== undefined && !flags.containers)
    throw new CommandFailure('--private-address is the address of containers', exitCodes.usage, 'add --containers, or leave it out');
  const [first = '', second] = flags.address ?? (await asked(io, '--address', 'IP address at which clients reach this host', addressList));
  const listenOf = (own: string, listen = flags.listen ?? own) =>
    second === undefined || listen === '::' || isSameFamily(listen, own) ? listen : own;
  const defaultDataDir = io.windows
    ? windowsDataDir(io, io.windows, mode)
    : hostPath(isBesideOverwatch(io, mode) ? agentFolder : sharedFolder, io.env);
  const node = {
    name: flags.name ?? io.name,
    address: first,
    listen: listenOf(first),
    second: second === undefined ? undefined : { address: second, listen: listenOf(second) },
    ports: {
      dns,
      api,
      peer,
      gossip: mode === 'agent' ? (flags.gossipPort ?? (await freeGossipPort(io.network, listenOf(first)))) : gossip,
    },
    isAtProvider,
    config: io.system.resolve(flags.config ?? defaultConfig(io.env, mode)),
    dataDir: io.system.resolve(flags.dataDir ?? foldersOfUnit(io, mode, flags)[0] ?? defaultDataDir),
  };
  if (mode === 'overwatch') readSettingsFile(io, settingsPath(io.system, io.env), io.env);
  await checkHost(io, node, mode === 'agent' ? ['gossip'] : [...(isAtProvider ? [] : ['dns' as const]), 'api', 'peer', 'gossip']);
  if (flags.containers) await checkContainerHost(io, node);
  if (startsUnit(io, mode, node, flags)) newUnit(io.files, mode, io.systemd);
  if (io.windows) for (const warning of protectFolders(io, io.windows, node)) warn(io, warning);
  if (mode === 'agent') return node;
  return { ...node, metricsAddress: await freeMetricsAddress(io.network, node) };
}

export interface Setup {
  readonly mode: Mode;
  readonly node: NewNode;
  readonly files: NodeFiles | OverwatchFiles;
  /** The label of this overwatch in the zones that derive their nameservers. */
  readonly nameserver?: string | undefined;
  readonly glueZones?: OverwatchAdmission['glueZones'];
  readonly addedZones?: readonly string[] | undefined;
  readonly notes?: readonly string[];
  /** Further lines of the report. */
  readonly lines?: readonly string[];
  readonly apiNetworks?: readonly string[] | undefined;
  readonly replaced?: OverwatchAdmission['replaced'];
  readonly inviter?: string | undefined;
  readonly presentName?: string | undefined;
}

/** Writes the files, starts a unit, and prints what is left to do. */
export async function completeSetup(io: Io, setup: Setup, flags: SetupFlags): Promise<void> {
  const { mode, node, files, nameserver, replaced } = setup;
  const notes = [...(setup.notes ?? []), ...(flags.containers ? privateNetworkNotes(io.files, flags.privateAddress) : [])];
  notes.push(...familyNotes(io, setup));
  if (io.windows && mode === 'overwatch') notes.push(untestedOverwatch);
  const { name, config, dataDir } = node;
  writeFiles(io.files, node, files);
  for (const note of notes) warn(io, note);
  const context = 'context' in files ? addContext(io, settingsPath(io.system, io.env), name, files.context, io.env) : undefined;
  const startCommand = flags.containers ? 'docker compose up --detach' : shellCommand`opengslb ${mode} --config ${config}`;
  const { zones, return_last_healthy: returnsLastHealthy } = readWritten(io, config, mode, startCommand).dns;
  const { head, records: delegation } = node.isAtProvider ? { head: '', records: [] } : delegationOf(setup, zones);
  const unit = startsUnit(io, mode, node, flags) ? await startUnit(io.files, mode, io.systemd) : null;

  const selection = { context: context?.isDefault === false && context.name };
  const zone = zones[0]?.name;
  const isAdded = mode === 'overwatch' && replaced === undefined && zone !== undefined;
  const lines = [
    `Wrote ${config}${files.agent ? ` and ${files.agent.path}` : ''}, and secrets in ${dataDir}.`,
    ...(context === undefined
      ? []
      : [`Added the context ${context.name} to ${settingsPath(io.system, io.env)}. Try: ${shellCommand`opengslb status ${selection}`}`]),
    ...(unit === null ? startLines(io, setup, flags, startCommand) : [`Started ${unit}.`]),
    ...(isAdded && nameserver === 'ns1' && returnsLastHealthy ? [lastHealthyLine] : []),
    ...(setup.lines ?? []),
    ...replacementLines(setup),
    ...dashboardLines(io, setup),
    ...(isAdded && !flags.containers ? nextStepLines(setup, zone, selection) : []),
    ...(delegation.length === 0 && head !== sameGlue
      ? []
      : ['', ...(isAdded ? importFirstLines(zone, selection) : []), head, ...delegation.map((line) => `  ${line}`)]),
    ...(nameserver === 'ns1' && replaced === undefined && !node.isAtProvider ? dsLines(zone, selection) : []),
  ];
  if (flags.json) printJson(io, { mode, name, config, data_dir: dataDir, context: context?.name ?? null, unit, delegation, notes });
  else io.stdout.write(`${lines.map(plain).join('\n')}\n`);
}

const lastHealthyLine = 'If all servers of a name fail, clients get those that were healthy last (dns.return_last_healthy: true).';

function familyNotes(io: Io, setup: Setup): readonly string[] {
  const { address, second, config } = setup.node;
  if (second !== undefined) return [];
  const other = publicAddressBeside(io, address);
  if (other === undefined) return [];
  const command = shellCommand`opengslb config set-address ${address} ${`${address},${other}`} --config ${config}`;
  return [`this host also has the public address ${other}, which the node does not use. To add it: ${command}`];
}

function startLines(io: Io, { mode, node, apiNetworks = [] }: Setup, flags: SetupFlags, startCommand: string): readonly string[] {
  if (flags.foreground) return [`Starting the ${mode} ${node.name}.`];
  return io.windows && !flags.containers
    ? serviceSteps(mode, node, apiNetworks.length > 0)
    : [`The ${mode} is not running. Start it: ${startCommand}`];
}

const sameGlue = 'The parent zone needs no change.';

/** The records that the parent zone needs, and the sentence before them. */
function delegationOf(
  { node, nameserver, replaced, addedZones = [], glueZones }: Setup,
  zones: readonly Zone[],
): { head: string; records: string[] } {
  const added = addedZones.map((name) => ({ name, nameservers: zones[0]?.nameservers ?? [] }));
  const derived = [...zones, ...added]
    .filter(({ nameservers }) => nameserver !== undefined && nameservers.length === 0)
    .map(({ name }) => name);
  const addresses = addressesOfNode(node);
  const earlier = [replaced?.address ?? [], replaced?.second ?? []].flat();
  const glue = (zone: string) =>
    (glueZones?.[zone] ?? zone) !== zone
      ? []
      : addresses.map((each) => `${nameserver}.${zone}. 3600 IN ${each.includes(':') ? 'AAAA' : 'A'} ${each}`);
  if (String(earlier.toSorted()) === String(addresses.toSorted())) return { head: sameGlue, records: [] };
  if (earlier.length > 0)
    return { head: `In the parent zone, replace the glue ${earlier.join(' and ')} with:`, records: derived.flatMap(glue) };
  const records = derived.flatMap((zone) => [`${zone}. 3600 IN NS ${nameserver}.${glueZones?.[zone] ?? zone}.`, ...glue(zone)]);
  if (replaced !== undefined)
    return { head: `When it answers, these must be the only records of ${nameserver} in the parent zone:`, records };
  const condition = nameserver === 'ns1' ? 'is new' : 'is new or already delegated to the overwatches';
  return { head: `Only if the zone ${condition}, add these records to the parent zone when this node answers:`, records };
}

/** The API accepts only its own host by default, so a browser needs a tunnel. */
function dashboardLines(io: Io, { node, files }: Setup): readonly string[] {
  if (!('context' in files)) return [];
  const { api } = node.ports;
  const tunnel = shellCommand`ssh -L ${`${api}:${joinHostPort(localAddress(node), api)}`} ${node.address}`;
  return [
    '',
    io.windows
      ? `Dashboard: open ${files.context.endpoints[0]}/ on this host`
      : `Dashboard: run "${tunnel}" on your computer, and open https://127.0.0.1:${api}/`,
    `Its certificate is self-signed. Sign in with the token in ${files.context.token_file}`,
  ];
}

function nextStepLines(
  { nameserver, node, inviter, presentName }: Setup,
  zone: string,
  selection: { readonly context: string | false },
): readonly string[] {
  const [primary, standby] = nameserver === 'ns1' ? [node.name, 'STANDBY_HOST'] : [inviter ?? 'PRIMARY_HOST', node.name];
  const second = node.isAtProvider ? 'overwatch: ' : 'nameserver:';
  // A URL would replace the check of a name that exists, and --failover its algorithm or its primary.
  if (presentName !== undefined)
    return [
      '',
      'Next steps:',
      `  When the site runs here, add this host to each name:  ${shellCommand`opengslb add ${presentName} ${node.name} ${selection}`}`,
    ];
  return [
    '',
    'Next steps:',
    ...(nameserver === 'ns1' ? [`  Add a second ${second}   ${shellCommand`opengslb invite overwatch ${selection}`}`] : []),
    `  Add a name with failover:  ${shellCommand`opengslb add ${`https://www.${zone}/`} ${primary} ${standby} --failover ${selection}`}`,
    '                             For servers on hosts without an overwatch or an agent, give their addresses.',
  ];
}

function replacementLines({ files, replaced }: Setup): readonly string[] {
  if (replaced === undefined || !('context' in files)) return [];
  return [
    `It replaces ${replaced.name}, whose certificate is no longer trusted. Agents follow by themselves.`,
    `Contexts of "opengslb context add" follow too. Others that name ${replaced.name} need copies of ${files.context.ca_file} and ${files.context.token_file}.`,
  ];
}

/** The settings of an inviter may name files that this host lacks. */
function readWritten(io: Io, path: string, mode: Mode, startCommand: string) {
  try {
    return readConfiguration(io, { path, mode, environment: io.env }).configuration;
  } catch (error) {
    warn(io, `the node is set up, but cannot start yet. Correct the following, then run: ${startCommand}`);
    throw error;
  }
}
