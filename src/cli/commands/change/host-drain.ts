/**
 * `opengslb drain on|off`: drains the backends of this host through its agent. It works without a connection to an
 * overwatch, and lasts until it is ended, across restarts of the agent.
 */
import { type Command, InvalidArgumentError } from 'commander';
import type { WaitScope } from '../../../projections/waits/drain-status.ts';
import type { ClientFlags } from '../../contexts/settings.ts';
import { warnOfExpiry } from '../../contexts/token-expiry.ts';
import type { Io } from '../../io.ts';
import { type AgentFlags, sendAndShow, withAgentFlags } from '../../terminal/agent-socket.ts';
import { untilReturned, withWaitFlag } from '../../terminal/change.ts';
import { drainOf, followMove, returnOf } from '../../terminal/follow-move.ts';
import { type IdleFlags, withIdleFlags } from '../../terminal/idle-wait.ts';
import { commandWith, withClientFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';

interface DrainOnFlags extends AgentFlags, ClientFlags, IdleFlags {
  readonly reason: string;
  readonly wait?: true;
}

const ofService = 'DNS name; default: all names of this host';

export function drainOnCommand(io: Io): Command {
  const examples = ['opengslb drain on --reason "kernel update"', 'opengslb drain on --wait --context production'];
  return withIdleFlags(withWaitFlag(withClientFlags(withAgentFlags(commandWith('on', 'Drain this host', ...examples)))))
    .argument('[name]', ofService, serviceName)
    .option('--reason <text>', 'reason, sent to every overwatch', reasonFlag, 'drained on the host')
    .action(async (service: string | undefined, flags: DrainOnFlags) => {
      const done = `draining ${service ?? 'all names of this host'}`;
      const clients = flags.wait ? await nodesOf(io, flags) : [];
      if (flags.wait) await warnOfExpiry(io, flags);
      const status = await sendAndShow(io, flags, { command: 'drain-on', service: service ?? null, reason: flags.reason }, done);
      const drain = drainOf(hostScope(status, service), 'opengslb drain off', { toleratesRecords: true });
      if (flags.wait) await followMove(io, clients, drain, flags.json === true, flags);
    });
}

export function drainOffCommand(io: Io): Command {
  const examples = ['opengslb drain off', 'opengslb drain off app.example.com'];
  return withWaitFlag(withClientFlags(withAgentFlags(commandWith('off', 'End the drain of this host', ...examples))), untilReturned)
    .argument('[name]', ofService, serviceName)
    .action(async (service: string | undefined, flags: AgentFlags & ClientFlags & { readonly wait?: true }) => {
      const done = `drain ended: ${service ?? 'all names of this host'}`;
      const clients = flags.wait ? await nodesOf(io, flags) : [];
      if (flags.wait) await warnOfExpiry(io, flags);
      const status = await sendAndShow(io, flags, { command: 'drain-off', service: service ?? null }, done);
      if (flags.wait) await followMove(io, clients, returnOf(hostScope(status, service)), flags.json === true, flags);
    });
}

function hostScope({ agent, backends }: Awaited<ReturnType<typeof sendAndShow>>, service: string | undefined): WaitScope {
  return { agent, addresses: backends.map(({ address }) => address), services: service === undefined ? undefined : [service] };
}

function reasonFlag(text: string): string {
  if (text.trim() !== '') return text;
  throw new InvalidArgumentError('Expected a text.');
}
