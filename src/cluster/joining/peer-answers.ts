/** What the peers of a joining overwatch answer, and the names in which it differs from all of them. */
import { z } from 'zod';
import type { Steps } from '../../base/steps.ts';
import type { Configured } from '../../commands/intent/intent-values.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { answerDifference, availableAddresses } from '../../projections/answers/answer-differences.ts';
import { type PeerHold, requestOutliers } from '../health/peer-outliers.ts';
import type { Exchange } from '../peers/exchange.ts';
import { askEach, type Operation, PeerError, type Peers, unanswered } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';

const answerList = z.array(z.tuple([z.string(), z.array(z.string())]));
type AnswerList = z.output<typeof answerList>;

/** Each service with its answered addresses. */
const answers: Operation<null, AnswerList> = {
  path: '/v1/answers',
  request: z.null(),
  response: answerList,
  requestBytesMax: 64,
  responseBytesMax: 64 * 1024 * 1024,
};

const responseMsMax = 30_000;

/** A sentence for each service that differs. */
export type Differences = ReadonlyMap<string, string>;

/** Serves the answers of this node, and returns the comparison with the peers that `counts` selects. Undefined: none of them responds. */
export function servePeerAnswers(
  time: Time,
  state: Configured,
  channel: Peers,
  exchange: Pick<Exchange, 'views'>,
  isComplete: () => boolean,
): (counts: (view: PeerView) => boolean) => Promise<Differences | undefined> {
  channel.serve(answers, () => {
    if (!isComplete()) throw new PeerError('it has lost data');
    return runInSlices(time, answersOf(state));
  });

  return async (counts) => {
    const views = exchange.views().filter((view) => view.connection === 'connected' && counts(view));
    const responded = await askEach(views, async (view) => [await compareWith(time, state, view)]);
    const [first] = responded;
    // Peers can differ from each other, so the answer of one is enough.
    return first && new Map([...first].filter(([service]) => responded.every((each) => each.has(service))));
  };
}

/** Undefined: the peer does not respond, or has lost data itself. */
export async function hasEqualAnswers(time: Time, state: Configured, view: PeerView | undefined): Promise<boolean | undefined> {
  const differences = view && (await compareWith(time, state, view).catch(unanswered));
  return differences && differences.size === 0;
}

async function compareWith(time: Time, state: Configured, view: PeerView): Promise<Differences> {
  const theirs = await view.peer.request(answers, null, responseMsMax);
  const holds = await requestOutliers(view.peer, state.at, responseMsMax);
  return runInSlices(time, differencesFrom(state, view.name, theirs, holds));
}

function* answersOf(state: Configured): Steps<AnswerList> {
  const list: AnswerList = [];
  for (const [service, { behind }] of state.configuration.domains) {
    // DNS answers with the wildcard instead.
    if (behind === undefined) list.push([service, availableAddresses(state, service)]);
    yield;
  }
  return list;
}

function* differencesFrom(state: Configured, peer: string, theirs: AnswerList, holds: readonly PeerHold[]): Steps<Differences> {
  const held = Map.groupBy(holds, ({ service }) => service);
  const differences = new Map<string, string>();
  for (const [service, addresses] of theirs) {
    const difference = answerDifference(
      state,
      service,
      peer,
      addresses,
      held.get(service)?.map(({ address }) => address),
    );
    if (difference !== undefined) differences.set(service, difference);
    yield;
  }
  return differences;
}
