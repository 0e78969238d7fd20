/**
 * `opengslb sync`: gives the nodes of a context and their peers the same intent. Peers do this by themselves, except for what an earlier
 * release changed without a trace in the log. Nodes of such a release receive and provide the commands of the last 24 hours.
 */
import type { Command } from 'commander';
import type { OperatorCommand } from '../../../events/intent/operator-events.ts';
import type { Time } from '../../../platform/host/time.ts';
import { subjectKey } from '../../../projections/intent/intent.ts';
import type { NodeClient } from '../../client/client.ts';
import { noneReachable, requestEach } from '../../client/many-nodes.ts';
import { NodeError } from '../../client/node-error.ts';
import { withPeers } from '../../client/peers.ts';
import { asCommand, intentOf, lackedBy, mergeOn, missedChanges, type NodeIntent, unionOf } from '../../comparison/missed-changes.ts';
import { executedOn, missedCommands, repeatOn } from '../../comparison/missed-commands.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { columns, minuteOf, plain } from '../../terminal/table.ts';

interface SyncFlags extends NodeFlags {
  readonly dryRun?: true;
}

/** What happened to one change on one node that missed it. */
interface Repetition {
  readonly endpoint: string;
  readonly command: OperatorCommand | ReturnType<typeof asCommand>;
  /** The section and name of each thing that it changes; omitted for a command of an earlier release. */
  readonly subjects?: readonly string[];
  /** Whether it replaces an older value that the node has. */
  readonly replaces?: boolean;
  /** Why it does not apply; undefined: it was repeated, or would be. */
  readonly error?: string | undefined;
}

interface SyncedNode {
  readonly client: NodeClient;
  /** Others are read through a node of the context, and receive changes from it. */
  readonly isDirect: boolean;
  /** Undefined: it runs a release without intent. */
  readonly intent: NodeIntent | undefined;
}

export function syncCommand(io: Io): Command {
  const examples = ['opengslb sync --dry-run', 'opengslb sync --context production'];
  return withNodeFlags(commandWith('sync', 'Give nodes the changes that they missed', ...examples))
    .option('--dry-run', 'preview without changes')
    .action(async (flags: SyncFlags) => {
      const isDryRun = flags.dryRun === true;
      const direct = await nodesOf(io, flags);
      const outcomes = await requestEach(await withPeers(io, direct), async (client) => ({
        client,
        isDirect: direct.includes(client),
        intent: await intentOf(client),
      }));
      const nodes = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
      const failed = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome]));
      if (nodes.length === 0) throw noneReachable(failed.map(({ error }) => error));
      const hasOutdated = nodes.some(({ intent }) => intent === undefined);
      const repetitions = [
        ...(await shareChanges(io.time, nodes, isDryRun)),
        ...(hasOutdated ? await repeatCommands(nodes, isDryRun) : []),
      ];
      const unavailable = failed.map(({ endpoint, error }) => ({ endpoint, error: error.message }));
      if (flags.json) printJson(io, { repetitions, unavailable });
      else {
        const none = `no ${hasOutdated ? 'command of the last 24 hours' : 'change'} is missing on ${nodes.length} node${nodes.length === 1 ? '' : 's'}`;
        const lines = unavailable.map(({ endpoint, error }) => style.bad(`${endpoint}: ${plain(error)}`));
        io.stdout.write(`${[...lines, repetitions.length === 0 ? style.good(none) : tableOf(repetitions, isDryRun)].join('\n')}\n`);
      }
      const rejected = isDryRun ? 0 : repetitions.filter(({ error }) => error !== undefined).length;
      if (rejected > 0)
        throw new CommandFailure(
          rejected === 1 ? 'a command was rejected' : `${rejected} commands were rejected`,
          exitCodes.failed,
          'use the same configuration on all nodes, and repeat',
        );
      if (failed.length > 0)
        throw new CommandFailure(
          `${failed.length} of ${outcomes.length} nodes are unreachable`,
          exitCodes.unreachable,
          'repeat when they run',
        );
      if (isDryRun && repetitions.length > 0) io.setExitCode(exitCodes.difference);
    });
}

async function shareChanges(time: Time, all: readonly SyncedNode[], isDryRun: boolean): Promise<readonly Repetition[]> {
  const nodes = all.flatMap(({ intent, ...node }) => (intent === undefined ? [] : [{ ...node, intent }]));
  const union = unionOf(nodes.map(({ intent }) => intent));
  const isDue = !isDryRun && nodes.some(({ intent }) => lackedBy(intent, union).length > 0);
  const errors = await Promise.all(
    nodes.map(({ client, isDirect, intent }) => (isDue && isDirect ? errorOf(mergeOn(client, lackedBy(intent, union))) : undefined)),
  );
  const now = time.wall();
  const ofNodes = nodes.map(async ({ client, intent }, index): Promise<readonly Repetition[]> => {
    const missed = missedChanges(intent, union);
    const after = isDue && missed.length > 0 ? await intentOf(client) : intent;
    const remaining = new Map(missedChanges(after ?? intent, union).map((each) => [each.change.version, each.suspended]));
    // A later change may have arrived meanwhile.
    const lacked = new Set(lackedBy(after ?? intent, union).map(({ version }) => version));
    return missed.map(({ change, replaces }) => ({
      endpoint: client.endpoint,
      command: asCommand(change, now),
      subjects: [...new Set(change.entries.map(subjectKey))],
      replaces,
      error: remaining.get(change.version) ?? (isDue && lacked.has(change.version) ? (errors[index] ?? 'not received yet') : undefined),
    }));
  });
  return (await Promise.all(ofNodes)).flat();
}

async function repeatCommands(all: readonly SyncedNode[], isDryRun: boolean): Promise<readonly Repetition[]> {
  const nodes = await Promise.all(
    all.filter(({ isDirect }) => isDirect).map(async (node) => ({ ...node, ...(await executedOn(node.client)) })),
  );
  const commands = nodes.flatMap((node) => node.commands);
  const shared = new Set(nodes.flatMap((node) => (node.intent === undefined ? [] : node.commands.map(({ key }) => key))));
  const repetitions: Repetition[] = [];
  for (const node of nodes) {
    for (const command of missedCommands(node, commands).filter(({ key }) => node.intent === undefined || !shared.has(key))) {
      const isRemoval = command.events.every(({ type }) => /\.(cleared|deregistered|removed|reset)$/.test(type));
      const error = isDryRun ? undefined : await errorOf(repeatOn(node.client, command), isRemoval);
      repetitions.push({ endpoint: node.client.endpoint, command, error });
    }
  }
  return repetitions;
}

/** The message of a rejection; undefined: there is none, or a removal found nothing to remove. */
async function errorOf(request: Promise<unknown>, isRemoval = false): Promise<string | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof NodeError) return isRemoval && error.reason?.startsWith('unknown-') ? undefined : error.message;
    throw error;
  }
}

function tableOf(repetitions: readonly Repetition[], isDryRun: boolean): string {
  const rows = repetitions.map(({ endpoint, command: { at, actor, events }, subjects = [], replaces, error }) => {
    const parts = events.map(({ type, data }) => {
      const { service, name, cidr, agent } = Object(data);
      return `${type} ${service ?? name ?? cidr ?? agent}`;
    });
    const shown = [...new Set(parts.length > 0 ? parts : subjects)];
    return [
      endpoint,
      minuteOf(new Date(at).toISOString()),
      plain(actor?.name ?? '-'),
      plain([...shown.slice(0, 3), ...(shown.length > 3 ? [`${shown.length - 3} more`] : [])].join(', ')),
      error === undefined
        ? style.good(`${isDryRun ? 'missed' : 'repeated'}${replaces ? ', replaces an older value' : ''}`)
        : style.bad(plain(error)),
    ];
  });
  return columns(['node', 'time', 'by', 'command', 'result'], rows);
}
