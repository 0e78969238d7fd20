/**
 * `opengslb config set-address` and `opengslb config certificate`: change the files of an installed node on this host, and print the
 * steps that remain. Neither command needs a running node, or restarts one.
 */
import { dirname, join } from 'node:path';
import type { Command } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { address } from '../../../base/values/addresses.ts';
import { domainName } from '../../../base/values/scalars.ts';
import {
  type AddressChange,
  type Move,
  movedSettings,
  planAddressChange,
  type Renumbering,
  renumberingOf,
} from '../../../nodes/install/address-change.ts';
import { apiAddressesOf, certificateChanges, readApiCertificate } from '../../../nodes/install/api-certificate.ts';
import { traefikFolder } from '../../../nodes/install/container-host.ts';
import { type FileChange, writeFileChanges } from '../../../nodes/install/file-changes.ts';
import { isAddressOfHost } from '../../../nodes/install/new-node.ts';
import { nameserverSettings } from '../../../nodes/install/second-address.ts';
import { readWrittenSettings, type WrittenSettings } from '../../../nodes/install/written-settings.ts';
import { readSettingsFile } from '../../contexts/settings-file.ts';
import { settingsPath } from '../../contexts/settings-path.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, printJson } from '../../terminal/node-flags.ts';
import { addressList, defaultConfig } from '../../terminal/node-setup.ts';
import { parsedBy } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';

interface Flags {
  readonly config?: string;
  readonly dryRun?: true;
  readonly json?: true;
}

const withFlags = (command: Command): Command =>
  command
    .option('--config <file>', 'configuration file (default: /etc/opengslb/config.yaml)')
    .option('--dry-run', 'preview without changes')
    .option('--json', 'output as JSON');

const settingsOf = (io: Io, { config }: Flags) => readWrittenSettings(io, io.system.resolve(config ?? defaultConfig(io.env, 'overwatch')));

export function setAddressCommand(io: Io): Command {
  return withFlags(commandWith('set-address', "Change the address in a node's files", 'opengslb config set-address 192.0.2.53 192.0.2.54'))
    .argument('<old>', 'previous IP address of the node, or IPV4,IPV6', addressList)
    .argument('<new>', 'new IP address; a list with more or fewer adds or removes a family', addressList)
    .action(async (old: readonly string[], next: readonly string[], flags: Flags) => {
      if (String(old.toSorted()) === String(next.toSorted()))
        throw new CommandFailure('the old and the new address are the same', exitCodes.usage, 'correct one of them');
      const [settings, renumbering] = [settingsOf(io, flags), renumberingOf(old, next)];
      const change = planAddressChange(io, settings, renumbering);
      const ofHost = shellCommand`opengslb config set-address ${String(old)} ${String(next)} --config ${agentFileBeside(settings)}`;
      const hasAgent =
        old.length + next.length > 2 && settings.file !== agentFileBeside(settings) && io.files.existsSync(agentFileBeside(settings));
      const steps = [
        ...(await stepsBeforeRestart(io, change, renumbering)),
        ...stepsFromRestart(io, settings, change, renumbering),
        ...(hasAgent ? [`For the agent on this host, run: ${ofHost}`] : []),
      ];
      complete(io, [...change.files, ...movedContexts(io, change.moves)], steps, flags);
    });
}

const agentFileBeside = ({ file }: WrittenSettings): string => join(dirname(file), 'agent.yaml');

/** A name that ends with a number is a mistyped address. */
const certifiedName = parsedBy(
  address.or(domainName.refine((name) => !/(?:^|\.)\d+$/.test(name))),
  'a DNS name such as ns1.example.com, or an IP address',
);

export function certificateCommand(io: Io): Command {
  const collect = (text: string, before: readonly string[] = []) => [...before, certifiedName(text)];
  return withFlags(commandWith('certificate', 'Issue the certificate of the API', 'opengslb config certificate ns1.example.com'))
    .argument('[names...]', 'further DNS names and IP addresses at which clients reach the API', collect)
    .action((names: readonly string[], flags: Flags) => {
      const settings = settingsOf(io, flags);
      const present = readApiCertificate(io, settings);
      const files = certificateChanges(io, settings, present, [...present.names, ...apiAddressesOf(settings), ...names]);
      const restart = present.origin === 'missing' ? ['If api.tls is new in the configuration, restart the node.'] : [];
      complete(io, files, files.length === 0 ? [] : [...restart, copyStep(present.file), 'Back up the node again.'], flags);
    });
}

/** A context that follows its peers gets the new address from them, together with the new certificate. */
function movedContexts(io: Io, moves: readonly Move[]): readonly FileChange[] {
  const { path: file, contexts } = readSettingsFile(io, settingsPath(io.system, io.env), io.env);
  if (contexts.size === 0) return [];
  const endpoints = readWrittenSettings(io, file).all.filter(
    ({ path: [, name, key] }) => key === 'endpoints' && !contexts.get(String(name))?.followsPeers,
  );
  return movedSettings(io.files, file, endpoints, moves);
}

const copyStep = (file: string): string =>
  `Give clients a new copy of ${file}. A context of "opengslb context add" fetches the certificate from another overwatch; if there is none, run "opengslb context share".`;

/** A second address is only that of DNS, so clients of the API, peers and agents do not know it. */
const isOfSecond = ({ moved }: AddressChange['moves'][number]): boolean => moved.includes('overwatch.second_nameserver_address');

async function stepsBeforeRestart(io: Io, { moves, certificate }: AddressChange, { added }: Renumbering): Promise<string[]> {
  const steps: string[] = [];
  if (added !== undefined && !(await isAddressOfHost(io.network, added)))
    steps.push(`Give this host the address ${added}. Behind NAT, an overwatch needs the local address in dns.listen_address instead.`);
  for (const move of moves) {
    const { from, to, listens, moved, kept } = move;
    if (listens && !(await isAddressOfHost(io.network, to)))
      steps.push(
        `Give this host the address ${to}. Do not restart the node before that: it could not ${isOfSecond(move) ? 'answer there' : 'start'}.`,
      );
    if (moved.includes('api.address') && !moved.includes('api.allowed_networks'))
      steps.push(`Check that api.allowed_networks contains ${to}: commands on this host connect from that address.`);
    if (certificate?.origin === 'operator')
      steps.push(
        `${certificate.file} is your own certificate, and stays. If it names ${from}, get a certificate for ${to} from its issuer.`,
      );
    steps.push(...kept.map((place) => `${place} still has ${from}. Edit the setting if its target has moved too.`));
  }
  if (certificate?.origin === 'missing') steps.push(`${certificate.file} does not exist. Restore the backup, and repeat this command.`);
  return steps;
}

function stepsFromRestart(io: Io, settings: WrittenSettings, change: AddressChange, renumbering: Renumbering): string[] {
  const { moves, certificate } = change;
  const textOf = (name: string) => settings.all.find((setting) => setting.name === name)?.text;
  const announcesAddress = textOf('overwatch.nameserver_address') !== undefined;
  const isOfAgent = moves.length === 0 ? !announcesAddress : moves.some(({ moved }) => moved.some((name) => name.startsWith('agent.')));
  const mode = textOf('mode') ?? (isOfAgent ? 'agent' : 'overwatch');
  const restart =
    process.platform === 'win32'
      ? `In PowerShell: ${shellCommand`Restart-Service opengslb-${mode}`}`
      : `With systemd: ${shellCommand`systemctl restart opengslb-${mode}`}`;
  const steps = [`Restart the node. ${restart}`];
  const known = moves.filter((move) => !isOfSecond(move));
  if (certificate?.origin === 'opengslb' && moves.some((move) => !isOfSecond(move) || certificate.names.includes(move.from)))
    steps.push(copyStep(certificate.file));
  if (mode !== 'overwatch') return steps;
  const ofTraefik = join(traefikFolder({ dataDir: textOf('overwatch.data_dir') ?? '' }), 'rfc2136.server');
  for (const { from, to, moved } of known) {
    if (moved.includes('dns.listen_address') && io.files.existsSync(ofTraefik))
      steps.push(`Replace ${from} with ${to} in ${ofTraefik}, and restart Traefik.`);
    if (!announcesAddress) steps.push(`Run this command on each other overwatch whose file names ${from}.`);
  }
  // Behind NAT, a new listen address must not become glue.
  const ofGlue = moves.filter(({ moved }) => !announcesAddress || moved.some((name) => nameserverSettings.includes(name)));
  if (!settings.isAtProvider) steps.push(...glueSteps(ofGlue, renumbering, announcesAddress));
  for (const { from, to } of known) {
    const ofAgent = shellCommand`opengslb config set-address ${from} ${to} --config ${agentFileBeside(settings)}`;
    steps.push(`On other hosts, replace ${from} in the contexts that you wrote by hand.`);
    steps.push(`For each agent whose file names ${from}, run on its host: ${ofAgent}`);
  }
  return [...steps, 'Back up the node again.'];
}

/** `servesOld`: whether the node goes on listening on the old addresses. */
function glueSteps(moves: readonly Move[], { added, removed }: Renumbering, servesOld: boolean): readonly string[] {
  const steps = moves.map(({ from, to }) => `In the parent zone, change each glue record with ${from} to ${to}.`);
  if (added !== undefined) steps.push(`In the parent zone, add a glue record with ${added}.`);
  if (removed !== undefined) steps.push(`In the parent zone, remove each glue record with ${removed}.`);
  const old = [...moves.map(({ from }) => from), removed ?? []].flat().join(' and ');
  if (old === '') return steps;
  const untilExpiry = 'until the old glue has expired, which takes up to two days after its change';
  const wait = `Change the address of no other overwatch ${untilExpiry}: resolvers would have no address that answers.`;
  return [
    ...steps,
    servesOld
      ? `Keep ${old} on this host ${untilExpiry}: the node still answers DNS there. If you cannot, wait as long before you renumber another overwatch.`
      : wait,
    `If servers and records still have ${old}, move them with "opengslb hosts set OLD --address NEW" before the host loses an address.`,
  ];
}

function complete(io: Io, files: readonly FileChange[], steps: readonly string[], { dryRun, json }: Flags): void {
  if (!dryRun) writeFileChanges(io.files, files);
  const lines = [
    ...files.flatMap(({ file, changes }) => [`${dryRun ? 'Would write' : 'Wrote'} ${file}`, ...changes.map((line) => `  ${line}`)]),
    ...(files.length === 0 ? ['The files need no change.'] : []),
    ...(steps.length === 0 ? [] : ['', 'Remaining steps:', ...steps.map((step, index) => `  ${index + 1}. ${step}`)]),
  ];
  if (json) printJson(io, { dry_run: dryRun === true, files: files.map(({ file, changes }) => ({ file, changes })), steps });
  else io.stdout.write(`${lines.map(plain).join('\n')}\n`);
}
