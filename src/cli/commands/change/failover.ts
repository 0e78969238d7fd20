/** `opengslb failover`: sends the clients of a failover name to a server, or ends the hold of a server, on all overwatches. */

import type { Command } from 'commander';
import { choosePrimary } from '../../../api/operations/configuration/primaries.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import type { Time } from '../../../platform/host/time.ts';
import { fetchExplanation } from '../../client/answers.ts';
import type { NodeClient } from '../../client/client.ts';
import { fetchHosts } from '../../client/hosts.ts';
import { fetchShifts } from '../../client/moves.ts';
import { primaryText, type SwitchedNames, switchedText } from '../../drains/primary-text.ts';
import { hostCalled, mayBeHost } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withGuardFlags, withWaitFlag } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { completionWords, type FollowedMove, type MoveView, notComplete } from '../../terminal/follow-move.ts';
import { commandWith, durationFlag } from '../../terminal/node-flags.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { momentOf } from '../../terminal/table.ts';

interface FailoverFlags extends ChangeFlags {
  readonly to?: string;
  readonly expiresIn?: string;
}

export function failoverCommand(io: Io): Command {
  const examples = [
    'opengslb failover www.example.com --to web2 --for 2h',
    'opengslb failover www.example.com --to web1 --reason "repaired"',
    'opengslb failover db.example.com --to us --dry-run',
    'opengslb failover db.example.com --to us --reason "replica promoted" --wait',
  ];
  const command = withGuardFlags(commandWith('failover', 'Send clients to a standby, or back', ...examples));
  return withWaitFlag(command, 'wait until all overwatches have switched, and caches have expired')
    .argument('<name>', 'DNS name', serviceName)
    .option('--to <target>', 'region, host, or address of a healthy server')
    .option('--expires-in <duration>', 'time on a standby, such as 2h; default: until the next failover', durationFlag)
    .action((name: string, flags: FailoverFlags) => run(io, name, flags));
}

function run(io: Io, name: string, flags: FailoverFlags): Promise<void> {
  const { to, reason, expiresIn, force = false } = flags;
  if (to === undefined) throw new CommandFailure('missing target', exitCodes.usage, 'add --to HOST, --to REGION or --to ADDRESS');
  const request = { params: { name }, query: {}, body: { to, reason, force, expires_in: expiresIn } };
  const ofNodes: SwitchedNames[] = [];
  let isShifted = false;
  let hasPrimary = false;
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const { primary, standby_shift: shift, derived_names: derived } = await client.call(choosePrimary, { ...request, key });
      isShifted ||= shift !== undefined;
      hasPrimary ||= shift === undefined && primary !== null;
      if (derived !== undefined) {
        ofNodes.push(derived);
        return switchedText(derived, to);
      }
      if (shift !== undefined)
        return `all clients go to ${to} while it works${shift.expires_at ? `, until ${momentOf(shift.expires_at)}` : ''}`;
      if (primary?.awaited !== undefined) return `waits until ${primary.awaited} is healthy`;
      return primary === null ? `${to} gets its clients` : `primary ${primaryText(primary)}`;
    },
    preview: (client) => client.preview(choosePrimary, request),
    notes: async (client) =>
      isShifted
        ? [`the clients stay on ${to} by a shift. End it with "${shellCommand`opengslb shift ${name} --end`}"`]
        : shiftNotes(client, name),
    failedText: notComplete,
    affected: () => [name, ...ofNodes.flatMap(({ switched }) => switched)],
    follow: async () => {
      if (ofNodes.length > 0) return followedWildcard(io.time, name, to, ofNodes);
      return {
        words: completionWords(
          'failover',
          hasPrimary ? `the primary of ${name} is ${to} on all overwatches` : `all overwatches answer ${name} with ${to}`,
        ),
        viewOf: (client) => viewOf(io.time, client, name, to),
      };
    },
  });
}

/** The names switch in one change and have the same TTL, so one of them is followed. */
function followedWildcard(time: Time, wildcard: string, to: string, ofNodes: readonly SwitchedNames[]): FollowedMove {
  const partial = ofNodes.find(({ left }) => left.length > 0);
  if (partial !== undefined) {
    const remedy = `show the reason with "${shellCommand`opengslb explain ${partial.left.slice(0, 1)} --all`}"`;
    throw new CommandFailure(`${notComplete}: ${switchedText(partial, to)}`, exitCodes.failed, remedy);
  }
  return {
    words: completionWords('failover', `all overwatches have the choice of ${to} for the names of ${wildcard}`),
    viewOf: (client) => viewOf(time, client, ofNodes[0]?.switched[0] ?? wildcard, to),
  };
}

async function shiftNotes(client: NodeClient, name: string): Promise<readonly string[]> {
  const shift = (await fetchShifts(client)).shifts.find(({ service, state }) => service === name && state === 'active');
  if (shift === undefined) return [];
  return [
    `a shift still sends ${shift.percent} % of the clients to ${shift.to.name}. End it with "${shellCommand`opengslb shift ${name} --end`}"`,
  ];
}

async function viewOf(time: Time, client: NodeClient, name: string, to: string): Promise<MoveView> {
  const { ttl, provider, primary, candidates } = await fetchExplanation(time, client, name);
  const ttlSeconds = provider?.ttl ?? ttl;
  if (provider?.error !== undefined)
    return { ttlSeconds, problem: { text: `requests to the provider fail: ${provider.error}`, remedy: 'see "opengslb publishers list"' } };
  if (primary?.awaited !== undefined) return { ttlSeconds, isPublishing: true };
  const inRegion = candidates.filter(({ servers }) => servers.some(({ region }) => region === to));
  const host = inRegion.length === 0 && mayBeHost(to) ? hostCalled(await fetchHosts(client), to) : undefined;
  const addresses = host?.addresses ?? [canonicalAddress(to)];
  const targets = [...inRegion, ...candidates.filter(({ address }) => addresses.includes(address))];
  const isShifted = async () => (await fetchShifts(client)).shifts.some(({ service, percent }) => service === name && percent === 100);
  const lacksChoice = primary !== undefined && primary.chosen === undefined && !(await isShifted());
  if (!lacksChoice && targets.some(({ answers }) => answers)) return { ttlSeconds, isPublishing: provider?.wanted !== undefined };
  const text = lacksChoice ? `the primary of ${name} is ${primary?.address ?? 'unknown'}` : `clients do not receive ${to}`;
  return { ttlSeconds, problem: { text, remedy: `show the reason with "${shellCommand`opengslb explain ${name} --all`}"` } };
}
