/** `opengslb zones`: lists the zones of an overwatch, and checks their delegation. The exit code of a check is its result. */

import type { Command } from 'commander';
import { checkDelegation, listZones } from '../../../api/operations/zones.ts';
import { domainName } from '../../../base/values/scalars.ts';
import { type CheckResult, followNextStep } from '../../../dns/delegation/findings.ts';
import type { Answer, NodeClient } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, reportIncomplete, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { parsedBy } from '../../terminal/setting-arguments.ts';
import { columns, minuteOf, plain } from '../../terminal/table.ts';
import { zoneChangeCommand } from '../change/zone-changes.ts';
import { zonesImportCommand } from '../set-up/zones-import.ts';
import { zonesCompareCommand } from './zones-compare.ts';
import { zonesExportCommand } from './zones-export.ts';
import { checkZoneMove, destinationArgument, type MoveFlags, moveLines, recordLines } from './zones-move.ts';
import { checkResolver, resolverArgument, resolverText } from './zones-resolver.ts';

interface CheckFlags extends NodeFlags, MoveFlags {
  readonly resolver?: string;
}

type Zone = Answer<typeof listZones>['zones'][number];
type Check = Answer<typeof checkDelegation>;

const results = {
  matches: { paint: style.good, exitCode: exitCodes.done, text: 'the parent and all nameservers agree' },
  differs: { paint: style.bad, exitCode: exitCodes.difference, text: 'the delegation differs from the zone' },
  unknown: { paint: style.odd, exitCode: exitCodes.unknown, text: 'unknown, because not every server could be asked' },
} as const;

const severityStyles = { critical: style.bad, warning: style.odd, unknown: style.odd, notice: style.dim } as const;

/** A check waits for servers that do not respond, and a search in a long log takes longer still. */
const timeout = '2m';

export function zonesCommand(io: Io): Command {
  const examples = ['opengslb zones check', 'opengslb zones check app.example.com --resolver 127.0.0.1'];
  return commandWith('zones', 'Manage zones and check their delegation', 'opengslb zones list')
    .addCommand(withNodeFlags(commandWith('list', 'List zones', 'opengslb zones list')).action((flags: NodeFlags) => list(io, flags)))
    .addCommand(zonesImportCommand(io, zoneArgument))
    .addCommand(zoneChangeCommand(io, 'add', zoneArgument))
    .addCommand(zoneChangeCommand(io, 'remove', zoneArgument))
    .addCommand(zonesExportCommand(io, zoneArgument))
    .addCommand(zonesCompareCommand(io, zoneArgument))
    .addCommand(
      withNodeFlags(commandWith('check', 'Check the delegation of zones', ...examples))
        .argument('[zone]', 'zone name; with --resolver also a name in a zone (default: all zones)', zoneArgument)
        .option('--resolver <address>', 'resolver whose answers are compared with the log instead', resolverArgument)
        .option('--to <nameserver>', 'name or address of a nameserver to which the zone moves', destinationArgument)
        .option('--unsigned', 'steps of a move without a DS record')
        .addHelpText('after', 'Exit codes: 0 no difference, 4 difference found, 6 a server could not be asked.\n')
        .action((name: string | undefined, flags: CheckFlags) => check(io, name, flags)),
    );
}

const zoneArgument = parsedBy(domainName, 'a DNS name such as gslb.example.com');

async function list(io: Io, flags: NodeFlags): Promise<void> {
  const shown = await requestOne(io, flags, (client) => client.call(listZones));
  if (flags.json) return printJson(io, shown);
  const rows = shown.zones.map((zone) => [plain(zone.name), nameserversText(zone), signedText(zone), lastCheckText(zone)]);
  io.stdout.write(`${rows.length === 0 ? 'no zones' : columns(['zone', 'nameservers', 'signed', 'delegation'], rows)}\n`);
}

function nameserversText({ nameservers }: Pick<Zone, 'nameservers'>): string {
  return plain(nameservers.map(({ name, addresses }) => (addresses.length === 0 ? name : `${name} (${addresses.join(', ')})`)).join(', '));
}

function signedText({ signed, waits_for_key: waitsForKey }: Zone): string {
  if (waitsForKey) return style.bad('no key yet: SERVFAIL');
  return signed ? 'yes' : 'no';
}

function lastCheckText({ last_check: last, check_repeated: isRepeated }: Zone): string {
  if (last === null) return isRepeated ? 'not checked yet' : 'checked only on request';
  return `${results[last.result].paint(last.result)} at ${minuteOf(last.at)}`;
}

function worstOf(checks: readonly { readonly result: CheckResult }[]): CheckResult {
  if (checks.some(({ result }) => result === 'differs')) return 'differs';
  return checks.every(({ result }) => result === 'matches') ? 'matches' : 'unknown';
}

async function check(io: Io, name: string | undefined, { resolver, to, unsigned, ...flags }: CheckFlags): Promise<void> {
  const isMove = to !== undefined || unsigned === true;
  if (isMove && (name === undefined || resolver !== undefined))
    throw new CommandFailure(
      '--to and --unsigned concern the move of one zone',
      exitCodes.usage,
      'name the zone, and leave out --resolver',
    );
  if (resolver !== undefined) {
    const names = await requestOne(io, { timeout, ...flags }, (client) => checkResolver(io, client, resolver, name));
    return report(io, flags, { result: worstOf(names), resolver, names }, resolverText(resolver, names));
  }
  const zones = await requestOne(io, { timeout, ...flags }, async (client) =>
    isMove && name !== undefined ? [await checkZoneMove(io, client, name, { to, unsigned })] : checkZones(client, name),
  );
  report(io, flags, { result: worstOf(zones), zones }, zones.map(checkText).join('\n\n'));
  if (worstOf(zones) === 'matches' && zones.some(({ findings }) => findings.some(({ kind }) => kind === 'cds-conflict')))
    reportIncomplete(io, 'CDS or CDNSKEY records may change the DS records during the move');
}

function report<T extends { readonly result: CheckResult }>(io: Io, { json }: NodeFlags, shown: T, text: string): void {
  // A strict run may have set an exit code already.
  if (shown.result !== 'matches') io.setExitCode(results[shown.result].exitCode);
  if (json) printJson(io, shown);
  else io.stdout.write(`${text}\n`);
}

async function checkZones(client: NodeClient, name: string | undefined): Promise<readonly Check[]> {
  const names = name === undefined ? (await client.call(listZones)).zones.map((zone) => zone.name) : [name];
  if (names.length === 0) throw new CommandFailure('the node has no zones', exitCodes.failed, 'add one to dns.zones');
  const checks: Check[] = [];
  for (const zone of names) checks.push(await client.call(checkDelegation, { params: { zone } }));
  return checks;
}

const isOfMove = ({ remedy, severity }: Check['findings'][number]): boolean => remedy === followNextStep && severity !== 'critical';

function moveHeadline({ findings, move }: Check): { readonly paint: typeof style.bad; readonly text: string } | undefined {
  if (!move) return undefined;
  const { direction, next_step: step } = move;
  if (step.kind === 'stop-old-nameservers' && step.due)
    return direction === 'out' ? { paint: style.good, text: 'the zone has moved to another provider' } : undefined;
  const paint = findings.some(({ severity }) => severity === 'critical') ? style.bad : style.odd;
  return { paint, text: `the zone is moving ${direction === 'out' ? 'to another provider' : 'here'}` };
}

function checkText(checked: Check): string {
  const { zone, result, parent, parent_servers: servers, findings, move } = checked;
  const { paint, text } = moveHeadline(checked) ?? results[result];
  const asked = servers.length > 3 ? `${servers.length} addresses` : servers.join(', ');
  const lines = [
    ...(parent === null ? [] : [`${style.dim('parent')}       ${plain(`${parent} (${asked || 'no response'})`)}`]),
    `${style.dim('nameservers')}  ${nameserversText(checked)}`,
    // The next step replaces the differences that every move has.
    ...findings.filter((finding) => !move || !isOfMove(finding)).flatMap(findingLines),
    ...(move ? moveLines(zone, move) : []),
  ];
  return [`${style.strong(plain(zone))}: ${paint(text)}`, ...lines.map((line) => `  ${line}`)].join('\n');
}

function findingLines({ severity, message, remedy, add, remove }: Check['findings'][number]): readonly string[] {
  return [
    `${severityStyles[severity](severity.padEnd(11))}  ${plain(message)}`,
    `${' '.repeat(13)}${style.dim('what to do:')} ${plain(remedy)}`,
    ...(remedy === followNextStep ? [] : recordLines({ add, remove })),
  ];
}
