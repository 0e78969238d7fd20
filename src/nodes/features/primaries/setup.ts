/** Lets peers confirm and follow takeovers, and finds the primaries and answers that still differ between overwatches. */
import { type AnswerComparisonParts, createAnswerComparison } from '../../../cluster/health/answer-comparison.ts';
import { createPeerPolls } from '../../../cluster/health/peer-polls.ts';
import { createTakeoverFollower } from '../../../cluster/health/peer-takeovers.ts';
import { createPrimaryComparison } from '../../../cluster/health/primary-comparison.ts';
import { requestVotes } from '../../../cluster/health/vote-requests.ts';
import { exchangeLimits } from '../../../cluster/peers/intent-protocol.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { createVoter } from '../../../inputs/health/servers/voter.ts';
import type { Facts } from '../../../projections/problems/facts.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import type { ServerChecks } from '../checks/setup.ts';
import type { NodePeers } from '../peers/setup.ts';

interface Primaries {
  readonly facts: FactSources<'primaryDifferences'> & { readonly answerDifferences: () => Facts['answerDifferences'] };
  /** Call it before DNS opens, or clients would receive a primary that peers have replaced meanwhile. */
  takeTakeovers(): Promise<void>;
}

/** `stoppedAt`: the last time at which the node ran before this start. */
export function setupPrimaries(
  node: Node,
  peers: NodePeers,
  isUnconfirmed: () => boolean,
  stoppedAt: number,
  compared: Pick<AnswerComparisonParts, 'views' | 'equalPeers'>,
): Primaries {
  const { channel, exchange, origin, joining } = peers;
  const { engine, world } = node;
  // A node that has lost data joins again.
  const isJoining = (): boolean => joining.isJoining() || isUnconfirmed();
  const parts = { engine, clock: world.clock, channel, exchange, node: origin.node, isJoining };
  const comparison = createPrimaryComparison(parts);
  node.onStart(comparison.start, comparison.stop);
  const answers = createAnswerComparison({ ...parts, ...compared });
  node.onStart(answers.start, answers.stop);
  /** Different primaries are a problem of their own. */
  function answerDifferences(): Facts['answerDifferences'] {
    const split = new Set(comparison.differences().map(({ service }) => service));
    return answers.differences().filter(({ service }) => !split.has(service));
  }
  const follower = createTakeoverFollower({ ...parts, stoppedAt });
  node.onChange(follower.listener);
  node.onStop(follower.stop);
  return {
    facts: { primaryDifferences: comparison.differences, answerDifferences },
    takeTakeovers: () => Promise.race([follower.start(), node.host.time.sleep(exchangeLimits.firstResponseMsMax, { ref: false })]),
  };
}

/** `agents`: undefined without gossip. */
export function setupPeerVotes(
  node: Node,
  { channel, exchange }: NodePeers,
  { checks, targets }: ServerChecks,
  agents: Agents | undefined,
): void {
  const { engine, world, host } = node;
  const isBypassed = (address: string): boolean => agents?.bypassedBalancers().has(address) === true;
  const voter = createVoter(host.network, { state: engine.state, checks, targets, isBypassed });
  channel.serve(requestVotes, async ({ servers }) => ({ findings: await voter.vote(servers) }));
  node.onStop(voter.stop);
  const polls = createPeerPolls({ engine, clock: world.clock, channel, exchange });
  node.onChange(polls.listener);
  node.onStop(polls.stop);
}
