/** `opengslb apply`: makes the regions, servers, domains and static records of a file those of all overwatches, as one change. */

import { type Command, Option } from 'commander';
import { applyConfiguration } from '../../../api/operations/configuration/apply.ts';
import { isDrift } from '../../../commands/configuration/applied-file.ts';
import type { System } from '../../../platform/host/system.ts';
import { type NodeClient, yes } from '../../client/client.ts';
import { NodeError } from '../../client/node-error.ts';
import type { ApplyRequest } from '../../client/plan-file.ts';
import { movedPrimariesIn, movedPrimariesNotes } from '../../drains/primary-text.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withGuardFlags } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { warnOfZones, zoneWarningsIn } from '../../terminal/effects/zone-warnings.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, hint, printJson, warn } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { type Plan, planText } from './apply-text.ts';

interface ApplyFlags extends ChangeFlags {
  readonly prune?: true;
  readonly pruneNames?: readonly string[];
  readonly addZones?: true;
  readonly sharedNameservers?: true;
  readonly webhooks?: true;
  readonly reason?: string;
  readonly check?: true;
  readonly savePlan?: string;
  readonly plan?: string;
}

/** A request, and what is known about its file. */
interface Source extends ApplyRequest {
  readonly notApplied: readonly string[];
  readonly locate: (message: string) => string | undefined;
}

/** A node needs seconds for this many domains and servers. */
const manySubjects = 1_000;

const guardReasons: ReadonlySet<string | undefined> = new Set([
  'check-fails',
  'would-break-zone',
  'would-empty-service',
  'would-hide-wildcard',
  'would-revert-change',
  'shift-too-large',
]);

export function applyCommand(io: Io): Command {
  const examples = ['opengslb apply config/apply/domains.yaml --dry-run'];
  const names = (text: string, earlier: readonly string[] = []) => [...earlier, ...text.split(',').map(serviceName)];
  return withGuardFlags(commandWith('apply', 'Apply the names and servers of a file', ...examples))
    .argument('[file]', 'regions, names and zones, or webhooks, as in a configuration file')
    .option('--prune', 'removal of what the file lacks, except what agents added')
    .option('--prune-names <names>', 'limit of --prune, such as *.shop.example.com,shop.example.com', names)
    .option('--add-zones', 'also the zones of the file that the overwatches lack')
    .option('--shared-nameservers', 'nameservers of the first zone for added zones')
    .option('--webhooks', 'also the webhooks of a file that has other sections')
    .addOption(new Option('--check', 'comparison without changes; exit code 4 if the file differs').conflicts(['wait', 'plan']))
    .addOption(new Option('--save-plan <file>', 'plan of a --dry-run, for --plan').conflicts('plan'))
    .addOption(
      new Option('--plan <file>', 'saved plan; fails if any of its subjects has changed').conflicts(['prune', 'pruneNames', 'webhooks']),
    )
    .action((path: string | undefined, given: ApplyFlags) => apply(io, path, given));
}

function requireUsage(system: System, path: string | undefined, flags: ApplyFlags): void {
  const wrong = (message: string, remedy: string) => new CommandFailure(message, exitCodes.usage, remedy);
  if (path === undefined && flags.plan === undefined) throw wrong("missing required argument 'file'", 'name a file, or a plan with --plan');
  if (flags.pruneNames !== undefined && !flags.prune) throw wrong('--prune-names requires --prune', 'add --prune');
  if (flags.savePlan !== undefined && !flags.dryRun && !flags.check) throw wrong('--save-plan requires --dry-run', 'add --dry-run');
  if (flags.savePlan !== undefined && system.resolve(flags.savePlan) === system.resolve(path ?? ''))
    throw wrong(`--save-plan would overwrite ${path}`, 'name another file for the plan');
}

async function readSource(io: Io, path: string | undefined, flags: ApplyFlags): Promise<Source> {
  const { readAppliedFile } = await io.time.waitFor(import('../../../inputs/configuration/read-applied-file.ts'));
  let ofFile: Pick<Source, 'notApplied' | 'locate'> = { notApplied: [], locate: () => undefined };
  function readBody(name: string, withWebhooks: boolean): ApplyRequest['body'] {
    const { file, webhooks, notApplied, warnings, locate } = readAppliedFile(io, name, io.env, withWebhooks);
    for (const text of warnings) warn(io, text);
    const advice = notApplied.includes('webhooks') ? '. --webhooks shares those of this file' : '';
    if (notApplied.length > 0)
      warn(io, `not applied, because each overwatch reads them from its own file: ${notApplied.join(', ')}${advice}`);
    ofFile = { notApplied, locate };
    const { regions, domains, zones } = file;
    return { regions, domains, webhooks, dns: zones && { zones: [...zones] } };
  }
  const request =
    flags.plan === undefined
      ? { body: readBody(path as string, flags.webhooks ?? false), prune: flags.prune ?? false, pruneNames: flags.pruneNames }
      : (await io.time.waitFor(import('../../client/plan-file.ts'))).readPlan(io.files, flags.plan, path, readBody);
  return { ...request, ...ofFile };
}

/** Without a key, a dry run. */
async function send(client: NodeClient, source: Source, flags: ApplyFlags, key?: string): Promise<Plan> {
  const { body, prune, pruneNames, locate } = source;
  const query = {
    reason: flags.reason,
    force: yes(flags.force ?? false),
    prune: yes(prune),
    dry_run: yes(key === undefined),
    prune_names: pruneNames?.join(','),
    save_plan: yes(flags.savePlan !== undefined),
    shared_nameservers: yes(flags.sharedNameservers ?? false),
    add_zones: yes(flags.addZones ?? false),
  };
  try {
    return await client.call(applyConfiguration, { query, body, key, work: 'file' });
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    const { kind, endpoint, message, remedy, reason } = error;
    const place = locate(message);
    throw place === undefined ? error : new NodeError(kind, endpoint, `${place}: ${message}`, remedy, reason);
  }
}

/** A rejection by one guard advises force, which skips the trial too. So it names the new checks that fail. */
async function sendWithTrial(client: NodeClient, source: Source, flags: ApplyFlags, key?: string): Promise<Plan> {
  try {
    return await send(client, source, flags, key);
  } catch (error) {
    if (!(error instanceof NodeError) || !guardReasons.has(error.reason) || error.reason === 'check-fails') throw error;
    const forced = await send(client, source, { ...flags, reason: 'dry run', force: true }).catch(() => undefined);
    const failures = forced?.trial?.flatMap(({ passed, tried, summary }) => (passed < tried ? summary : [])) ?? [];
    const { kind, endpoint, message, remedy, reason } = error;
    throw failures.length === 0 ? error : new NodeError(kind, endpoint, `${message}. Also, ${failures.join('. ')}`, remedy, reason);
  }
}

async function apply(io: Io, path: string | undefined, given: ApplyFlags): Promise<void> {
  requireUsage(io.system, path, given);
  const source = await readSource(io, path, given);
  const { regions = [], domains = [], dns } = source.body;
  const count = regions.reduce((sum, { servers }) => sum + servers.length, domains.length);
  if (count >= manySubjects) hint(io, `sending ${count} names and servers`);
  const recordCount = (dns?.zones ?? []).reduce((sum, { records }) => sum + records.length, 0);
  const flags = count + recordCount >= manySubjects ? { ...given, timeoutMsMin: 120_000 } : given;
  if (flags.check || (flags.dryRun && !flags.wait)) return dryRun(io, path, source, flags);
  // Nodes that have received the change from a peer report no differences.
  let plan: Plan = {
    differences: [],
    drift: false,
    reverts: [],
    notes: [],
    unconfirmed: [],
    changes: [],
    repeated: true,
  };
  await applyToNodes(io, flags, {
    apply: async (client, key) => {
      const own = await sendWithTrial(client, source, flags, key);
      if (plan.repeated || own.differences.length > plan.differences.length) plan = own;
      if (own.repeated) return 'already applied';
      return own.differences.every(({ action }) => action === 'left') ? 'unchanged' : 'applied';
    },
    preview: async (client) => ({ events: [], ...(await sendWithTrial(client, source, flags)) }),
    affected: () => [
      ...domains.map(({ name }) => name),
      ...regions.flatMap(({ servers }) => servers.flatMap(({ service }) => service ?? [])),
      ...plan.changes.map(({ service }) => service),
      ...plan.differences.flatMap(({ section, name, action }) => (section === 'domain' && action !== 'left' ? name : [])),
    ],
    summary: {
      hasDifferences: true,
      get text() {
        return planText(plan);
      },
      get fields() {
        return fieldsOf(plan, source);
      },
    },
  }).finally(() => warnOf(io, plan, 'this file replaces earlier files that were applied there'));
}

async function dryRun(io: Io, path: string | undefined, source: Source, flags: ApplyFlags): Promise<void> {
  /** A guard rejects without a plan. A forced dry run shows what it objects to. */
  async function preview(client: NodeClient): Promise<{ readonly plan: Plan; readonly rejection?: NodeError }> {
    try {
      return { plan: await send(client, source, flags) };
    } catch (error) {
      if (!(error instanceof NodeError) || !guardReasons.has(error.reason)) throw error;
      return { plan: await send(client, source, { ...flags, reason: 'dry run', force: true }), rejection: error };
    }
  }
  const { plan, rejection } = await requestOne(io, flags, preview);
  if (flags.savePlan !== undefined) {
    const { savePlan } = await io.time.waitFor(import('../../client/plan-file.ts'));
    savePlan(io, flags.savePlan, source, {
      source: path as string,
      plan: plan.plan,
      differences: plan.differences,
      plainPaths: plan.plain_paths,
    });
  }
  const rejected = rejection && { reason: rejection.reason, message: rejection.message, remedy: rejection.remedy };
  const saved = flags.savePlan === undefined ? '' : `; the plan is in ${flags.savePlan}`;
  if (flags.json) printJson(io, { dry_run: true, ...fieldsOf(plan, source), ...zoneWarningsIn(plan), ...movedPrimariesIn(plan), rejected });
  else io.stdout.write(`${planText(plan)}\n${style.dim(`dry run: nothing was applied${saved}`)}\n`);
  warnOfZones(io, [plan]);
  for (const note of movedPrimariesNotes(plan)) warn(io, note);
  warnOf(io, plan, 'its changes are not in this comparison');
  if (flags.check && plan.differences.some(isDrift)) {
    if (rejection !== undefined) warn(io, `apply would be rejected: ${rejection.message}`);
    io.setExitCode(exitCodes.difference);
  } else if (rejection !== undefined) throw rejection;
  else if (flags.check && plan.unconfirmed.length > 0) io.setExitCode(exitCodes.unknown);
}

function fieldsOf({ differences, notes, changes, shift, readiness, trial, reverts, unconfirmed }: Plan, { notApplied }: Source): object {
  return {
    differences,
    drift: differences.some(isDrift),
    reverts,
    changes,
    shift,
    readiness,
    trial,
    notes,
    unconfirmed,
    not_applied: notApplied,
  };
}

function warnOf(io: Io, { unconfirmed }: Plan, ofUnconfirmed: string): void {
  for (const peer of unconfirmed) warn(io, `${peer} is unconfirmed: ${ofUnconfirmed}`);
}
