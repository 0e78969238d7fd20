/**
 * `opengslb zones compare`: compares the answers of another provider with those of the overwatches. The node only lists the names,
 * and the command line sends the queries, so no token can make a node send queries to an address of its holder's choice.
 */

import { type Command, InvalidArgumentError } from 'commander';
import { NotTextError, savedText } from '../../../base/saved-text.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { splitHostPort } from '../../../base/values/host-port.ts';
import { domainName } from '../../../base/values/scalars.ts';
import { type ComparedServer, compareZone, reviewComparison } from '../../../dns/comparison/compare-zone.ts';
import type { NotCompared } from '../../../dns/comparison/judge-name.ts';
import { type ListedName, readNameList } from '../../../dns/comparison/name-list.ts';
import type { ComparedZone } from '../../../dns/comparison/planned-names.ts';
import { setsUsingHosts } from '../../../dns/export/host-uses.ts';
import { type Name, wireNameOf } from '../../../dns/protocol/names.ts';
import { errorCode } from '../../../platform/error-code.ts';
import { counted, firstOf } from '../../../projections/problems/words.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, reportIncomplete, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { progress } from '../../terminal/progress.ts';
import { comparisonText } from './zones-compare-text.ts';
import { fetchZoneRecords, incompleteZone } from './zones-export.ts';

interface GivenServer {
  readonly host: string;
  readonly port: number;
  /** Empty: the host is looked up. */
  readonly addresses: readonly string[];
}

interface CompareFlags extends NodeFlags {
  readonly with: readonly GivenServer[];
  readonly overwatch?: readonly GivenServer[];
  readonly names?: string;
  readonly source?: readonly string[];
  readonly accept?: readonly string[];
}

const otherHost = 'leads to the name of a nameserver, which has other addresses at the provider than on the overwatches';

const codes = { matches: exitCodes.done, differs: exitCodes.difference, unknown: exitCodes.unknown } as const;

export function zonesCompareCommand(io: Io, parseZone: (text: string) => string): Command {
  const example = 'opengslb zones compare example.com --with ns1.example.net --with ns2.example.net';
  return withNodeFlags(commandWith('compare', 'Compare a zone with another provider', example))
    .argument('<zone>', 'zone name', parseZone)
    .requiredOption(
      '--with <nameserver>',
      'name or address of a nameserver of the provider, with its port if that is not 53 (repeatable)',
      addServers,
    )
    .option('--overwatch <nameserver>', 'the same for an overwatch (repeatable; default: the nameservers of the zone)', addServers)
    .option('--names <file>', 'further names, such as from a query log: one on each line, with an optional type')
    .option('--source <file>', 'imported file, to find what the import has lost (repeatable, for zones that use its hosts)', addFile)
    .option('--accept <names>', 'intended differences, as NAME or NAME:TYPE with commas (repeatable)', addWords)
    .addHelpText('after', 'Exit codes: 0 no difference that matters, 4 difference found, 6 none found, but not everything was compared.\n')
    .action((zone: string, flags: CompareFlags) => compare(io, zone, flags));
}

const addFile = (file: string, earlier: readonly string[] = []): readonly string[] => [...earlier, file];
const addWords = (text: string, earlier: readonly string[] = []): readonly string[] => [...earlier, ...text.split(',')];

function addServers(text: string, earlier: readonly GivenServer[] = []): readonly GivenServer[] {
  return [...earlier, ...text.split(',').map(serverArgument)];
}

function serverArgument(text: string): GivenServer {
  const { host, port = 53 } = splitHostPort(text.replace(/^@/, ''));
  const address = canonicalAddress(host);
  // A mistyped address must not be looked up as a name.
  const name = /^[\d.]*$/.test(host) ? undefined : domainName.safeParse(host).data;
  if (port > 0 && port <= 65_535 && address !== undefined) return { host: endpointText(address, port), port, addresses: [address] };
  if (port > 0 && port <= 65_535 && name !== undefined) return { host: name, port, addresses: [] };
  throw new InvalidArgumentError('Expected a nameserver such as ns1.example.net, 192.0.2.53 or [2001:db8::53]:5353.');
}

async function compare(io: Io, zone: string, options: CompareFlags): Promise<void> {
  const { with: given, overwatch: chosen, names: path, source: files = [], accept = [], ...flags } = options;
  const apex = wireNameOf(zone);
  const sources = files.length === 0 ? undefined : await readSources(io, files, apex);
  const listed = [...(path === undefined ? [] : readListed(io, path, apex)), ...(sources?.names ?? [])];
  const { record_sets: sets, nameservers, port, complete } = await fetchZoneRecords(io, flags, zone);
  const notCompared: NotCompared[] = complete ? [] : [{ name: null, reason: 'zone-incomplete', message: incompleteZone }];
  if (path === undefined) {
    const remedy = `pass ${sources === undefined ? 'the imported file with --source, and ' : ''}a query log or a list with --names`;
    const message = `names that only the provider has, because no query lists them; ${remedy}`;
    notCompared.push({ name: null, reason: 'unlisted-names', message });
  }
  const own = nameservers.map(({ name, addresses }) => ({ host: name, port: addresses.length > 0 ? port : 53, addresses }));
  const [provider, overwatch] = [await lookUpServers(io, given, notCompared), await lookUpServers(io, chosen ?? own, notCompared)];
  requireTwoSides(provider, overwatch);

  const line = progress(io);
  const served = { apex, sets, nameservers: new Set(nameservers.map(({ name }) => wireNameOf(name))) };
  const answers = await compareZone(io, {
    zone: served,
    provider,
    overwatch,
    listed,
    notCompared,
    onProgress: (done, total) => line.show(() => `comparing ${zone}: ${done} of ${total} names`),
  }).finally(line.clear);
  const replaced = new Set(answers.expected.filter(({ kind }) => kind === 'nameserver').map(({ name }) => name));
  // With shared nameservers, or fewer overwatches, the name of an old nameserver is not taken but disappears.
  for (const { name } of answers.differences) if (sources?.oldNameservers.includes(name)) replaced.add(name);
  const uses = setsUsingHosts(zone, sets, replaced).map(({ name, type }) => ({ name: name.slice(0, -1), type, message: otherHost }));
  const reviewed = reviewComparison(answers, [...uses, ...(sources?.lossesIn(served, replaced) ?? [])], accept);
  // Only the source shows whether these records lose something. Without it, they make the result incomplete.
  const compared = sources === undefined ? reviewComparison(answers, [], accept) : reviewed;
  io.setExitCode(codes[compared.result]);
  if (sources === undefined)
    for (const { name, type } of reviewed.losses)
      (compared.result === 'matches' ? reportIncomplete : warn)(io, `${name} ${type} ${otherHost}`);
  if (flags.json) printJson(io, { zone, ...compared });
  else io.stdout.write(`${comparisonText(zone, compared)}\n`);
  if (chosen === undefined && compared.overwatch_servers.length === 0 && compared.result === 'unknown')
    warn(io, 'if this machine reaches the overwatches at other addresses, name them with --overwatch');
}

/** The first file is of the zone itself. The other commands of `zones` start without the readers of zone files. */
async function readSources(io: Io, files: readonly string[], apex: Name) {
  const { readSource, replacedHostsOf } = await io.time.waitFor(import('../../zone-import/import-files.ts'));
  const { lossesOfSource, namesOfSource } = await io.time.waitFor(import('../../zone-import/source-comparison.ts'));
  const sources = files.map((file, at) => readSource(io, file, at === 0 ? apex : undefined));
  return {
    names: sources.filter(({ zone }) => zone === apex).flatMap(namesOfSource),
    oldNameservers: sources.flatMap(replacedHostsOf),
    lossesIn: (served: ComparedZone, replaced: ReadonlySet<string>) =>
      sources.flatMap((each) => [...lossesOfSource(each, served, replaced)]),
  };
}

function readListed(io: Io, path: string, apex: Name): readonly ListedName[] {
  const remedy = 'give a file with one complete name of the zone on each line, such as www.example.com';
  let text: string;
  try {
    text = savedText(io.files.readFileSync(path), path);
  } catch (error) {
    if (error instanceof NotTextError) throw new CommandFailure(error.message, exitCodes.usage, error.remedy);
    throw new CommandFailure(`cannot read ${path}: ${(error as Error).message}`, exitCodes.usage, remedy);
  }
  const { names, skipped } = readNameList(text, apex);
  if (names.length === 0) throw new CommandFailure(`${path} has no name of this zone`, exitCodes.usage, remedy);
  if (skipped.length > 0)
    warn(io, `${path}: skipped ${counted(skipped.length, 'line')} without a complete name of this zone: ${firstOf(skipped.map(String))}`);
  return names;
}

/** Every address of each host, once. A host without one is added to `notCompared`. */
async function lookUpServers(io: Io, servers: readonly GivenServer[], notCompared: NotCompared[]): Promise<readonly ComparedServer[]> {
  const found = new Map<string, ComparedServer>();
  for (const { host, port, addresses } of servers) {
    try {
      const all = addresses.length > 0 ? addresses : (await io.network.lookup(host)).map(({ address }) => address);
      for (const address of all.map((text) => canonicalAddress(text) ?? text))
        found.set(endpointText(address, port), { host, address, port });
    } catch (error) {
      notCompared.push({
        name: null,
        reason: 'no-response',
        message: `cannot look up the nameserver ${host}: ${errorCode(error) ?? error}`,
      });
    }
  }
  return [...found.values()];
}

/** After a change of the delegation, the name of a nameserver of the provider may lead to an overwatch, which would always equal itself. */
function requireTwoSides(provider: readonly ComparedServer[], overwatch: readonly ComparedServer[]): void {
  const both = provider.find(({ address, port }) => overwatch.some((each) => each.address === address && each.port === port));
  if (both === undefined) return;
  throw new CommandFailure(
    `${endpointText(both.address, both.port)} is both a nameserver of the provider and an overwatch`,
    exitCodes.usage,
    'give the addresses of the provider with --with, and those of the overwatches with --overwatch',
  );
}
