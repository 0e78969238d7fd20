/** A node that cannot write its log rejects changes, but still follows those of its peers. So the remedy names a peer. */
import { listPeers } from '../../api/operations/peers/peers.ts';
import { shellLine } from '../../base/shell-command.ts';
import { unknownResultText } from '../../commands/rejection-reasons.ts';
import type { NodeClient } from '../client/client.ts';
import { type NodeOutcome, requestEach } from '../client/many-nodes.ts';
import { NodeError } from '../client/node-error.ts';
import type { Io } from '../io.ts';

/** Other commands may contain a secret, or name a file of this host. */
const repeatable = ['drain', 'undrain', 'failover', 'shift', 'freeze', 'mute', 'undo', 'overrides', 'records', 'remove'];
const selection = /^--(?:api|context|token)$/;

const isOfDisk = ({ reason, message }: NodeError): boolean => reason === 'log-unavailable' || message.startsWith(unknownResultText);

/** If one node has accepted the change, a repetition could have a second effect. A change of only one node has no other place. */
export async function withPeerAdvice<T>(
  { invocation: { words = [] } }: Io,
  { onlyThisNode = false }: { readonly onlyThisNode?: boolean },
  clients: readonly NodeClient[],
  outcomes: readonly NodeOutcome<T>[],
): Promise<readonly NodeOutcome<T>[]> {
  if (outcomes.some(({ ok }) => ok) || onlyThisNode) return outcomes;
  const command = words.filter((word, index) => !selection.test(word.replace(/=.*/s, '')) && !selection.test(words[index - 1] ?? ''));
  const step = repeatable.includes(words[0] ?? '') ? `run there: ${shellLine(['opengslb', ...command])}` : 'repeat the command there';
  return Promise.all(
    outcomes.map(async (outcome, index) => {
      if (outcome.ok || !isOfDisk(outcome.error)) return outcome;
      const [list] = await requestEach(clients.slice(index, index + 1), (client) => client.call(listPeers));
      const peer = list?.ok ? list.value.peers.find((each) => each.connection === 'connected' && each.log_writable) : undefined;
      if (peer === undefined) return outcome;
      const { kind, endpoint, message, remedy, reason } = outcome.error;
      const advice = `${remedy}\n  Overwatch ${peer.name} can take the change now; ${step}`;
      return { ...outcome, error: new NodeError(kind, endpoint, message, advice, reason) };
    }),
  );
}
