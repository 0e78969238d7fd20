/**
 * `opengslb sync`: gives the nodes of a context and their peers the same intent. Peers do this by themselves, except for what upgraded
 * data has without a trace in the log (`unshared`).
 */
import type { Command } from 'commander';
import type { Time } from '../../../platform/host/time.ts';
import { subjectKey } from '../../../projections/intent/intent.ts';
import type { NodeClient } from '../../client/client.ts';
import { noneReachable, requestEach } from '../../client/many-nodes.ts';
import { NodeError } from '../../client/node-error.ts';
import { withPeers } from '../../client/peers.ts';
import { asCommand, intentOf, lackedBy, mergeOn, missedChanges, type NodeIntent, unionOf } from '../../comparison/missed-changes.ts';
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
  readonly command: ReturnType<typeof asCommand>;
  /** The section and name of each thing that it changes. */
  readonly subjects: readonly string[];
  /** Whether it replaces an older value that the node has. */
  readonly replaces: boolean;
  /** Why it does not apply; undefined: it was repeated, or would be. */
  readonly error?: string | undefined;
}

interface SyncedNode {
  readonly client: NodeClient;
  /** Others are read through a node of the context, and receive changes from it. */
  readonly isDirect: boolean;
  readonly intent: NodeIntent;
}

export function syncCommand(io: Io): Command {
  const examples = ['opengslb sync --dry-run', 'opengslb sync --context production'];
  return withNodeFlags(commandWith('sync', 'Give nodes the changes that they missed', ...examples))
    .option('--dry-run', 'preview without changes')
    .action(async (flags: SyncFlags) => {
      const isDryRun = flags.dryRun === true;
      const direct = await nodesOf(io, flags);
      const outcomes = await requestEach(await withPeers(direct), async (client) => ({
        client,
        isDirect: direct.includes(client),
        intent: await intentOf(client),
      }));
      const nodes = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
      const failed = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome]));
      if (nodes.length === 0) throw noneReachable(failed.map(({ error }) => error));
      const repetitions = await shareChanges(io.time, nodes, isDryRun);
      const unavailable = failed.map(({ endpoint, error }) => ({ endpoint, error: error.message }));
      if (flags.json) printJson(io, { repetitions, unavailable });
      else {
        const none = `no change is missing on ${nodes.length} node${nodes.length === 1 ? '' : 's'}`;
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

async function shareChanges(time: Time, nodes: readonly SyncedNode[], isDryRun: boolean): Promise<readonly Repetition[]> {
  const union = unionOf(nodes.map(({ intent }) => intent));
  const isDue = !isDryRun && nodes.some(({ intent }) => lackedBy(intent, union).length > 0);
  const errors = await Promise.all(
    nodes.map(({ client, isDirect, intent }) => (isDue && isDirect ? errorOf(mergeOn(client, lackedBy(intent, union))) : undefined)),
  );
  const now = time.wall();
  const ofNodes = nodes.map(async ({ client, intent }, index): Promise<readonly Repetition[]> => {
    const missed = missedChanges(intent, union);
    const after = isDue && missed.length > 0 ? await intentOf(client) : intent;
    const remaining = new Map(missedChanges(after, union).map((each) => [each.change.version, each.suspended]));
    // A later change may have arrived meanwhile.
    const lacked = new Set(lackedBy(after, union).map(({ version }) => version));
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

/** The message of a rejection; undefined: there is none. */
async function errorOf(request: Promise<unknown>): Promise<string | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof NodeError) return error.message;
    throw error;
  }
}

function tableOf(repetitions: readonly Repetition[], isDryRun: boolean): string {
  const rows = repetitions.map(({ endpoint, command: { at, actor, events }, subjects, replaces, error }) => {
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
