/**
 * `opengslb dnssec`: shows DS records, zone keys and rotations, and controls rotations. A rotation starts on one
 * node, because there is one successor key. Parent confirmations and cancellations go to every node of the context.
 */

import { type Command, InvalidArgumentError } from 'commander';
import { getDnssecStatus, listZoneKeys } from '../../../api/operations/dnssec.ts';
import { abortRotation, confirmDs, removeZoneKeys, rotateZoneKey, syncZoneKeys } from '../../../api/operations/dnssec-changes.ts';
import { durationMs, durationText } from '../../../base/values/duration.ts';
import { type Answer, yes } from '../../client/client.ts';
import { fetchAgreedDs, type KeySelection } from '../../comparison/agreed-ds.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, idempotencyKey } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import {
  commandWith,
  durationFlag,
  hint,
  type NodeFlags,
  printJson,
  reportIncomplete,
  warn,
  withNodeFlags,
} from '../../terminal/node-flags.ts';
import { nodesOf, requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { ago, columns, minuteOf, plain } from '../../terminal/table.ts';
import { dnskeyCommand, missingRecordsText } from './dnssec-dnskey.ts';

type ShownKey = Answer<typeof listZoneKeys>['keys'][number];

type ShownZone = Answer<typeof getDnssecStatus>['zones'][number];

type ChangedZone = Answer<typeof rotateZoneKey>;

interface ZoneFlags extends NodeFlags {
  readonly zone?: string;
}
interface CommandFlags extends NodeFlags {
  readonly key?: string;
}
interface DsSeenFlags extends CommandFlags {
  readonly dsTtl?: string;
  readonly tag?: number;
}
interface ReasonFlags extends CommandFlags {
  readonly reason: string;
  readonly force?: true;
}

export function dnssecCommand(io: Io): Command {
  return commandWith('dnssec', 'Manage DNSSEC keys', 'opengslb dnssec status')
    .addCommand(dsCommand(io))
    .addCommand(dnskeyCommand(io))
    .addCommand(keysCommand(io))
    .addCommand(statusCommand(io))
    .addCommand(rotateCommand(io))
    .addCommand(dsSeenCommand(io))
    .addCommand(abortCommand(io))
    .addCommand(removeCommand(io))
    .addCommand(syncCommand(io))
    .addCommand(identityCommand(io));
}

function dsCommand(io: Io): Command {
  const description = 'Print DS records';
  const command = withZone(commandWith('ds', description, 'opengslb dnssec ds --zone example.com'));
  command.option('--force', 'also if a nameserver may lack the key');
  command.addHelpText('after', 'A missing or withheld record gives exit code 6.\n');
  return command.action(async (flags: ZoneFlags & KeySelection) => {
    const context = await nodesOf(io, flags);
    const answer = await requestOne(io, flags, (client) => fetchAgreedDs(client, context, flags));
    const missing = missingRecordsText(answer.ds_records, answer.message, flags.zone);
    if (missing !== undefined) reportIncomplete(io, missing);
    if (flags.json) return printJson(io, answer);
    for (const { ds_record: record } of answer.ds_records) io.stdout.write(`${plain(record)}\n`);
    if (missing === undefined) hint(io, 'if the registry takes a DNSKEY instead, "opengslb zones check" prints the one that it lacks');
  });
}

function keysCommand(io: Io): Command {
  return withZone(commandWith('keys', 'List zone keys', 'opengslb dnssec keys')).action(async (flags: ZoneFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(listZoneKeys, { query: { zone: flags.zone } }));
    if (flags.json) return printJson(io, answer);
    printNote(io, answer);
    io.stdout.write(answer.keys.length === 0 ? 'no keys\n' : `${keyRows(answer.keys)}\n`);
  });
}

function statusCommand(io: Io): Command {
  const description = 'Show key rotation status';
  return withNodeFlags(commandWith('status', description, 'opengslb dnssec status')).action(async (flags: NodeFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(getDnssecStatus));
    if (flags.json) return printJson(io, answer);
    printNote(io, answer);
    io.stdout.write(answer.zones.length === 0 ? 'no signed zones\n' : `${zoneRows(answer.zones)}\n`);
  });
}

function rotateCommand(io: Io): Command {
  const description = 'Start a key rotation';
  return withKey(commandWith('rotate', description, 'opengslb dnssec rotate example.com'))
    .argument('<zone>', 'zone name', serviceName)
    .action(async (zone: string, flags: CommandFlags) => {
      const key = flags.key ?? io.randomness.uuid();
      const changed = await requestOne(io, flags, (client) => client.call(rotateZoneKey, { body: { zone }, key }));
      if (flags.json) printJson(io, { ...changed, key });
      else io.stdout.write(`${keyRows(changed.keys)}\n${plain(nextStepText(changed))}\n`);
    });
}

function dsSeenCommand(io: Io): Command {
  const description = 'Confirm the DS at the parent';
  return withKey(commandWith('ds-seen', description, 'opengslb dnssec ds-seen example.com --ds-ttl 1d'))
    .argument('<zone>', 'zone name', serviceName)
    .option('--ds-ttl <duration>', 'TTL of the DS records at the parent; default: 1d', durationFlag)
    .option('--tag <key tag>', 'tag of the new key; default: the announced one', keyTag)
    .action((zone: string, flags: DsSeenFlags) => {
      const { dsTtl, tag } = flags;
      const body = {
        zone,
        ...(tag !== undefined && { key_tag: tag }),
        ...(dsTtl !== undefined && { ds_ttl_seconds: Math.ceil(durationMs(dsTtl) / 1_000) }),
      };
      return applyToNodes(io, flags, { apply: async (client, key) => nextStepText(await client.call(confirmDs, { body, key })) });
    });
}

function abortCommand(io: Io): Command {
  const description = 'Abort a key rotation';
  return withReason(commandWith('abort', description, 'opengslb dnssec abort example.com --reason "wrong zone"'))
    .option('--force', 'abort after the announcement (check the parent first)')
    .action((zone: string, flags: ReasonFlags) => {
      const { reason, force = false } = flags;
      return applyToNodes(io, flags, {
        apply: async (client, key) =>
          nextStepText(await client.call(abortRotation, { body: { zone, reason }, query: { force: yes(force) }, key })),
      });
    });
}

function removeCommand(io: Io): Command {
  const description = 'Delete the keys of a zone on all nodes';
  return withReason(commandWith('remove', description, 'opengslb dnssec remove old.example --reason "sold"')).action(
    (zone: string, flags: ReasonFlags) =>
      applyToNodes(io, flags, {
        apply: async (client, key) => {
          await client.call(removeZoneKeys, { body: { zone, reason: flags.reason }, key });
          return 'keys deleted';
        },
      }),
  );
}

function syncCommand(io: Io): Command {
  const description = 'Fetch keys from peers now';
  return withNodeFlags(commandWith('sync', description, 'opengslb dnssec sync')).action(async (flags: NodeFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(syncZoneKeys));
    if (answer.complete === false) reportIncomplete(io, 'not all peers have sent their keys');
    if (flags.json) printJson(io, answer);
    else io.stdout.write(`${plain(answer.message)}\n`);
  });
}

function identityCommand(io: Io): Command {
  const description = 'Print the certificate fingerprint';
  return withNodeFlags(commandWith('identity', description, 'opengslb dnssec identity --config /etc/opengslb/config.yaml'))
    .option('--config <file>', "configuration file (run as the node's user)")
    .action(async (flags: NodeFlags & { readonly config?: string }) => {
      const fingerprint = flags.config === undefined ? await fingerprintFrom(io, flags) : await fingerprintIn(io, flags.config);
      if (flags.json) printJson(io, { fingerprint });
      else io.stdout.write(`${plain(fingerprint)}\n`);
    });
}

async function fingerprintFrom(io: Io, flags: NodeFlags): Promise<string> {
  const { sync } = await requestOne(io, flags, (client) => client.call(getDnssecStatus));
  if (typeof sync?.fingerprint === 'string') return sync.fingerprint;
  throw new CommandFailure(
    'the node has no key sync certificate',
    exitCodes.failed,
    'read the fingerprint from its configuration with --config FILE',
  );
}

async function fingerprintIn(io: Io, path: string): Promise<string> {
  // Queries to a running node need neither the configuration schema nor the certificate code.
  const { identityOfConfiguration } = await io.time.waitFor(import('../../../inputs/configuration/overwatch-fingerprint.ts'));
  return identityOfConfiguration(io, path, io.env);
}

function withZone(command: Command): Command {
  return withNodeFlags(command).option('--zone <zone>', 'only this zone', serviceName);
}

function withKey(command: Command): Command {
  const description = 'idempotency key of an earlier request';
  return withNodeFlags(command).option('--key <key>', description, idempotencyKey);
}

function withReason(command: Command): Command {
  return withKey(command).argument('<zone>', 'zone name', serviceName).requiredOption('--reason <text>', 'reason, stored in the log');
}

function keyTag(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('Expected a key tag: a number up to 65535.');
}

function printNote(io: Io, { message }: { readonly message?: string | undefined }): void {
  if (message !== undefined) warn(io, message);
}

function keyRows(keys: readonly ShownKey[]): string {
  const rows = keys.map((key) => [
    plain(key.zone),
    String(key.key_tag),
    algorithmNames[key.algorithm] ?? String(key.algorithm),
    stageCell(key),
    key.until === null ? '-' : minuteOf(key.until),
    ago(key.age_seconds * 1_000),
    plain(key.node_id),
    key.can_sign ? 'present' : style.bad('missing'),
  ]);
  return columns(['zone', 'key', 'algorithm', 'stage', 'until', 'created', 'created by', 'private key'], rows);
}

const algorithmNames: Readonly<Record<number, string>> = { 13: 'P-256', 14: 'P-384' };

function stageCell({ stage }: ShownKey): string {
  if (stage === 'active') return style.good(stage);
  return stage === 'retiring' ? style.dim(stage) : style.odd(plain(stage));
}

function zoneRows(zones: readonly ShownZone[]): string {
  const rows = zones.map((zone) => [
    plain(zone.zone),
    zone.signing_key_tag === null ? style.bad('none') : style.good(String(zone.signing_key_tag)),
    zone.successor === null ? '-' : style.odd(String(zone.successor)),
    durationText(zone.dnskey_ttl_seconds * 1_000),
    plain(nextStepText(zone)),
  ]);
  return columns(['zone', 'active key', 'successor', 'DNSKEY TTL', 'next step'], rows);
}

/** Describes what a zone is waiting for. */
function nextStepText({ next_step: step, until, parent, blocked_by: blockedBy, key_error: keyError }: ShownZone | ChangedZone): string {
  if (typeof keyError === 'string') return keyError;
  if (blockedBy !== null) return step === 'ask-parent' ? blockedBy : `waiting for a peer: ${blockedBy}`;
  const when = until === null ? '' : ` at ${minuteOf(until)}`;
  switch (step) {
    case null:
      return 'none';
    case 'key':
      return 'waiting for the key of a peer';
    case 'rotate':
      return `next rotation${when}`;
    case 'announced':
      return `query the parent for the new DS${when}`;
    case 'ask-parent':
      return parent === null ? 'waiting for the new DS at the parent' : `waiting for the parent: ${parent.message}`;
    case 'active':
      return `activate the new key${when}`;
    case 'remove':
      return `remove the old key${when}`;
    default:
      return step;
  }
}
