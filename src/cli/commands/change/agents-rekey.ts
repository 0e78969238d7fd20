/** `opengslb agents rekey`: begins a rekey on one overwatch, or continues it, and moves on to each stage as soon as the agents allow. */
import type { Command } from 'commander';
import { continueRekey, startRekey } from '../../../api/operations/agents/rekey.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { Time } from '../../../platform/host/time.ts';
import type { Answer, NodeClient } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { canonicalTime } from '../../terminal/moment-flag.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { momentOf, plain } from '../../terminal/table.ts';

interface RekeyFlags extends NodeFlags {
  readonly reason: string;
  readonly enrolledBefore?: string;
  readonly continue?: true;
  readonly force?: true;
}

type Progress = Answer<typeof startRekey>;

/** For each stage. An agent without UDP receives it with a heartbeat, after the list of peers. */
const confirmMsMax = 60_000;
const pollMs = 250;

export function rekeyCommand(io: Io): Command {
  const example = 'opengslb agents rekey --enrolled-before 2d --reason "ns3 stolen"';
  const command = commandWith('rekey', 'Send agents new tokens and gossip keys', example)
    .option('--enrolled-before <time>', 'time before the theft; agents that enrolled later get nothing')
    .option('--continue', 'continue the last rekey')
    .requiredOption('--reason <text>', 'reason, stored in the log')
    .option('--force', 'lock out agents that cannot follow');
  return withNodeFlags(command).action(async (flags: RekeyFlags) => {
    const { enrolledBefore, reason } = flags;
    if ((enrolledBefore === undefined) === (flags.continue === undefined))
      throw new CommandFailure('either --enrolled-before or --continue is required', exitCodes.usage, `for example: ${example}`);
    const body = enrolledBefore === undefined ? undefined : { reason, enrolled_before: canonicalTime(io.time, enrolledBefore) };
    const progress = await requestOne(io, flags, async (client) => {
      const first = body ? await client.call(startRekey, { body }) : await client.call(continueRekey, { body: { reason } });
      return passStages(io.time, client, first, flags);
    });
    if (flags.json) printJson(io, progress);
    else io.stdout.write(`${linesOf(progress).map(plain).join('\n')}\n`);
    if (progress.stage === 'alone') return;
    const remedy = 'then run "opengslb agents rekey --continue --reason TEXT"; with --force it locks these agents out';
    throw new CommandFailure('the old gossip key is still valid, because some agents cannot follow', exitCodes.unreachable, remedy);
  });
}

async function passStages(time: Time, client: NodeClient, first: Progress, { reason, force: mayForce }: RekeyFlags): Promise<Progress> {
  let progress = first;
  let until = time.wall() + confirmMsMax;
  for (;;) {
    const { stage, waiting } = progress;
    const isPending = waiting.some((each) => each.reason === 'pending') && time.wall() < until;
    const isBlocked = !isPending && waiting.length > 0;
    if ((stage === 'alone' && !isPending) || (isBlocked && !mayForce)) return progress;
    if (isPending) await time.sleep(pollMs);
    progress = await client.call(continueRekey, { body: { reason, force: isBlocked } });
    if (progress.stage !== stage) until = time.wall() + confirmMsMax;
  }
}

function obstacleOf({ agent, reason, enrolled_at: at }: Progress['waiting'][number]): string {
  if (reason === 'earlier-release') return `${agent} cannot receive new credentials: upgrade it`;
  if (reason === 'absent')
    return `${agent} sends no heartbeats: start it, or run "${shellCommand`opengslb agents forget ${agent} --reason TEXT`}"`;
  if (reason === 'pending') return `${agent} does not confirm: read its log, or join it again`;
  return `${agent} enrolled at ${momentOf(at)}, so it gets nothing: revoke it, or begin again with a later time if it is yours`;
}

function linesOf({ stage, confirmed, waiting, configured_tokens: configured }: Progress): readonly string[] {
  const head = `Agents with new tokens and a new gossip key: ${confirmed} of ${confirmed + waiting.length}.`;
  return [
    stage === 'alone' ? `${head} The old gossip key is removed.` : head,
    ...waiting.map((each) => `  ${obstacleOf(each)}`),
    ...(configured.length === 0 ? [] : [`Change these tokens in overwatch.agent_tokens and on their agents: ${configured.join(', ')}`]),
  ];
}
