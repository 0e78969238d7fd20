/** `opengslb init`: sets up the first overwatch, for one zone. */

import { type Command, Option } from 'commander';
import { domainName } from '../../../base/values/scalars.ts';
import { findEarlierInstallation } from '../../../dns/delegation/earlier-installation.ts';
import { namesAbove } from '../../../dns/dnssec/keys/parent-check.ts';
import { cidr } from '../../../events/settings/fields.ts';
import { containerHostFiles, withWildcard } from '../../../nodes/install/container-host.ts';
import { addressesOfNode, type NewNode } from '../../../nodes/install/new-node.ts';
import { firstOverwatch, overwatchFiles } from '../../../nodes/install/overwatch-files.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { asked, completeSetup, newNodeOf, type SetupFlags, withSetupFlags } from '../../terminal/node-setup.ts';
import { parsedBy } from '../../terminal/setting-arguments.ts';
import { runInForeground } from '../run/run-node.ts';
import { type ProviderFlags, publishersOf, tryProvider, withProviderFlags } from './provider-setup.ts';
import { readProviderToken } from './provider-token.ts';

interface InitFlags extends SetupFlags, ProviderFlags {
  readonly zone?: string;
  readonly serverNetwork?: readonly string[];
  readonly apiNetwork?: string[];
  readonly force?: true;
  readonly unattended?: true;
  readonly parentServer?: string[];
}

const zoneName = parsedBy(
  domainName.refine((name) => `hostmaster.${name}`.length <= 253),
  'a DNS name such as gslb.example.com',
);
const network = parsedBy(cidr, 'a network such as 192.0.2.0/24');
const networks = (text: string, before: readonly string[] = []): string[] => [...before, network(text)];

export function initCommand(io: Io): Command {
  const examples = [
    'opengslb init --zone gslb.example.com --address 192.0.2.53',
    'opengslb init --zone example.com --address 192.0.2.10 --provider cloudflare',
  ];
  const command = commandWith('init', 'Set up the first overwatch', ...examples)
    .addOption(new Option('--zone <name>', 'zone of the names').env('OPENGSLB_ZONE').argParser(zoneName))
    .option('--server-network <cidr>', 'network of servers (repeatable; default: private; for admins also public)', networks)
    .option('--api-network <cidr>', 'network of operators and pipelines (repeatable; default: this host)', networks)
    .option('--force', 'also if the parent shows an earlier installation')
    .addOption(new Option('--unattended', 'stop also if an earlier installation is only possible').hideHelp())
    .addOption(new Option('--parent-server <address...>', 'nameservers of the parent').hideHelp());
  return withSetupFlags(withProviderFlags(command)).action(async (flags: InitFlags) => {
    const zone = flags.zone ?? (await asked(io, '--zone', 'zone to serve, such as gslb.example.com', zoneName));
    const publishers = publishersOf(zone, flags);
    const node = await newNodeOf(io, 'overwatch', flags, publishers !== undefined);
    if (!node.isAtProvider && !flags.force) await guardEarlierInstallation(io, zone, node, flags);
    const secretName = flags.provider === 'cloudflare' ? 'API token of Cloudflare' : 'secret of the TSIG key';
    const provider = publishers && { publishers, token: await readProviderToken(io, secretName) };
    const first = { ...firstOverwatch(io.randomness, zone, flags.serverNetwork, provider), apiNetworks: flags.apiNetwork };
    const notes = await tryProvider(io, first);
    const files = flags.containers
      ? containerHostFiles(io.randomness, node, withWildcard(io.randomness, first, zone), flags.privateAddress)
      : overwatchFiles(io.randomness, node, first);
    await completeSetup(io, { mode: 'overwatch', node, files, notes, nameserver: 'ns1', apiNetworks: flags.apiNetwork }, flags);
    if (flags.foreground) await runInForeground(io, { config: node.config, mode: 'overwatch' });
  });
}

/** The Helm chart runs `init` on any empty volume, with the hidden flags. A person who types the command has decided to install. */
async function guardEarlierInstallation(io: Io, zone: string, node: NewNode, { unattended, parentServer }: InitFlags): Promise<void> {
  const parents = parentServer && [{ zone: namesAbove(zone)[0] ?? '.', servers: parentServer }];
  const found = await findEarlierInstallation(io, zone, addressesOfNode(node), parents);
  if (found === undefined || !(found.isCertain || unattended)) return;
  throw new CommandFailure(
    `${found.message}. A new installation would deny all names, and sign with a new key`,
    exitCodes.difference,
    'if another overwatch runs, use "opengslb invite overwatch --replace NAME" there and "opengslb join" here. Otherwise use "opengslb restore" with a backup. To start anew, remove any DS record at the parent, and add --force',
  );
}
