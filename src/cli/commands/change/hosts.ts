/** `opengslb hosts`: lists the machines, and changes all that is on one of them at once. The node has the rules: `commands/hosts`. */

import { type Command, InvalidArgumentError } from 'commander';
import { listHosts } from '../../../api/operations/configuration/host-list.ts';
import { replaceHost, setHost } from '../../../api/operations/configuration/hosts.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { namesText } from '../../../projections/waits/drain-status.ts';
import { type Answer, changeQuery, type NodeClient } from '../../client/client.ts';
import type { ShownHost } from '../../client/hosts.ts';
import type { DryRun } from '../../client/node-api.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withGuardFlags } from '../../terminal/change.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { filledColumns, plain } from '../../terminal/table.ts';
import { changedAnswerLines } from './region-drain.ts';

type Result = Answer<typeof setHost>;
type Renumbering = Pick<Result, 'host' | 'addresses' | 'steps'>;

const hostHelp = 'name of the host, or one of its addresses';

export function hostsCommand(io: Io): Command {
  const setExamples = ['opengslb hosts set web1 --address 192.0.2.77', 'opengslb hosts set web1 --address 2001:db8::10 --dry-run'];
  const replaceExamples = ['opengslb hosts replace web1 203.0.113.10,2001:db8:3::10', 'opengslb hosts replace web1 web3'];
  return commandWith('hosts', 'List hosts, or give one new addresses', 'opengslb hosts list')
    .addCommand(withNodeFlags(commandWith('list', 'List hosts', 'opengslb hosts list')).action((flags: NodeFlags) => list(io, flags)))
    .addCommand(
      withGuardFlags(commandWith('set', 'Change or add an address of a host', ...setExamples))
        .argument('<host>', hostHelp)
        .requiredOption('--address <ip>', 'new IPv4 or IPv6 address (repeatable, or with a comma)', addresses)
        .action((host: string, flags: ChangeFlags & { readonly address: string[] }) => {
          const request = { params: { host }, query: changeQuery(flags), body: { addresses: flags.address } };
          return renumber(io, flags, {
            apply: (client, key) => client.call(setHost, { ...request, key }),
            preview: (client) => client.preview(setHost, request),
          });
        }),
    )
    .addCommand(
      withGuardFlags(commandWith('replace', 'Put a new machine in place of a host', ...replaceExamples))
        .argument('<host>', hostHelp)
        .argument('<new...>', 'name of the new host, or all its addresses')
        .action((host: string, words: readonly string[], flags: ChangeFlags) => {
          const request = { params: { host }, query: changeQuery(flags), body: { with: words.flatMap((word) => word.split(',')) } };
          return renumber(io, flags, {
            apply: (client, key) => client.call(replaceHost, { ...request, key }),
            preview: (client) => client.preview(replaceHost, request),
          });
        }),
    );
}

function addresses(text: string, before: readonly string[] = []): string[] {
  const all = text.split(',');
  if (all.every((address) => canonicalAddress(address) !== undefined)) return [...before, ...all];
  throw new InvalidArgumentError('Expected an IP address such as 192.0.2.77, or one of each family with a comma between them.');
}

async function list(io: Io, flags: NodeFlags): Promise<void> {
  const shown = await requestOne(io, flags, (client) => client.call(listHosts, { query: {} }));
  if (flags.json) return printJson(io, shown);
  const head = ['host', 'addresses', 'runs', 'servers', 'names', 'static records'];
  io.stdout.write(`${shown.hosts.length === 0 ? 'no hosts' : filledColumns(head, shown.hosts.map(hostRow))}\n`);
  for (const { name, overwatch } of shown.hosts) {
    if (!overwatch?.moves_to) continue;
    const command = shellCommand`opengslb config set-address ${overwatch.addresses.join()} ${overwatch.moves_to.join()}`;
    warn(
      io,
      `the overwatch of ${name} still has its old address. On the same machine, run "${command}"; a new machine must join in its place`,
    );
  }
}

function hostRow({ name, addresses: own, overwatch, agents, log_readers: readers, contents }: ShownHost): string[] {
  const nodes = [
    ...(overwatch === null ? [] : ['overwatch']),
    ...(agents.length === 0 ? [] : ['agent']),
    ...(readers ? ['log reader'] : []),
  ];
  const servers = Object.entries(contents?.servers ?? {}).map(([status, count]) => `${count} ${status}`);
  if (contents?.failing) servers.push(`of which ${contents.failing} not ready to return`);
  const lists = contents === undefined ? ['', ''] : [namesText(contents.services), namesText(contents.records)];
  return [name, own.join(', '), nodes.join(', '), servers.join(', '), ...lists].map(plain);
}

interface Requests {
  readonly apply: (client: NodeClient, key: string) => Promise<Result>;
  readonly preview: (client: NodeClient) => Promise<DryRun & Renumbering>;
}

function renumber(io: Io, flags: ChangeFlags, { apply, preview }: Requests): Promise<void> {
  let told: Renumbering | undefined;
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const { repeated, change, host, addresses: changed, steps } = await apply(client, key);
      // A node that has the change from a peer no longer knows the old addresses.
      if (told === undefined || changed.length > told.addresses.length) told = { host, addresses: changed, steps };
      if (change === undefined) return 'unchanged';
      return repeated ? 'already changed' : 'changed';
    },
    preview,
    previewText: (previewed) => {
      const answers = changedAnswerLines({ ...previewed, changed_names: previewed.changes.length });
      return [addressesText(previewed), ...answers, ...stepLines(previewed)].join('\n');
    },
    affected: () => 'changed',
    report: async () => {
      const renumbering = told as Renumbering;
      return { text: [addressesText(renumbering), ...stepLines(renumbering)].join('\n'), fields: renumbering, notes: [] };
    },
  });
}

function addressesText({ host, addresses: changed }: Renumbering): string {
  if (changed.length === 0)
    return plain(`${host} has these addresses already. If servers still have an earlier one, give that address as the host.`);
  return plain(`${host}: ${changed.map(({ from, to }) => `${from ?? 'none'} -> ${to ?? 'none'}`).join(', ')}`);
}

function stepLines({ steps }: Renumbering): readonly string[] {
  return steps.length === 0 ? [] : ['', 'Remaining steps:', ...steps.map((step, index) => `  ${index + 1}. ${plain(step)}`)];
}
