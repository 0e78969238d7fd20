/**
 * Delays the end of the drain of a host until all its servers pass their checks on every overwatch that responds. A primary that returns
 * with IPv4 before IPv6 has passed has no AAAA record for a moment, and resolvers cache that.
 */
import { listHosts } from '../../api/operations/configuration/host-list.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { counted } from '../../projections/problems/words.ts';
import type { NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';
import { withPeers } from '../client/peers.ts';
import { type ClientFlags, timeoutOf } from '../contexts/settings.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from '../terminal/failure.ts';
import { warn } from '../terminal/node-flags.ts';
import { plain } from '../terminal/table.ts';

const everyMs = 1_000;
/** The default timeout is shorter than the checks that a server needs to become healthy. */
const waitMsMin = 60_000;

export async function untilPassing(io: Io, clients: readonly NodeClient[], host: string, flags: ClientFlags): Promise<void> {
  const { timeoutMs, isDefault } = await timeoutOf(io, flags);
  const waitMs = isDefault ? waitMsMin : timeoutMs;
  const endsAt = io.time.monotonic() + waitMs;
  for (let isFirst = true; ; isFirst = false) {
    const outcomes = await requestEach(await withPeers(clients), (client) => client.call(listHosts, { query: {} }));
    const listed = outcomes.flatMap((outcome) => (outcome.ok ? outcome.value.hosts.filter(({ name }) => name === host) : []));
    const failing = Math.max(0, ...listed.map(({ contents }) => contents?.failing ?? 0));
    if (failing === 0) return;
    const problem = plain(`the checks of ${counted(failing, 'server')} of ${host} do not pass yet`);
    const remedy = `repair the site, or raise --timeout. To end the drain all the same, run "${shellCommand`opengslb undrain ${host}`}"`;
    if (io.time.monotonic() >= endsAt) throw new CommandFailure(`${problem}, so it stays drained`, exitCodes.failed, plain(remedy));
    if (isFirst) warn(io, `waiting up to ${waitMs / 1_000} s: ${problem}`);
    await io.time.sleep(everyMs);
  }
}
