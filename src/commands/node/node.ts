/** Events of a node about itself: its start, its stop and its current answers. */

import { runSteps, type Steps } from '../../base/steps.ts';
import type { NewEvent } from '../../events/event.ts';
import { answersDigestInSteps, keptAnswersDigest } from '../../projections/answers/answer-text.ts';
import { primariesOf, type RecordedPrimary } from '../../projections/answers/primaries.ts';
import type { KeptViews } from '../../projections/kept-views.ts';
import type { State } from '../../projections/state.ts';
import type { Decision, RecordPrimaries, StartNode, StopNode } from '../command.ts';

const noConfiguration = {
  rejected: 'no-configuration',
  error: 'the node has no configuration yet',
  remedy: 'apply a configuration first',
} as const;

export function startNode({ version }: StartNode, state: State): Decision {
  if (state.configuration === undefined) return noConfiguration;
  return [{ type: 'node.started', data: { version, configuration: state.configuration.digest } }];
}

/** One service per step: the digest covers the answers of all services. */
export function* attestAnswers(state: State, views?: KeptViews): Steps<Decision> {
  if (state.configuration === undefined) return noConfiguration;
  const answers = yield* views === undefined ? answersDigestInSteps(state) : keptAnswersDigest(views);
  return [{ type: 'node.attested', data: { answers } }];
}

export function recordPrimaries({ services }: RecordPrimaries, state: State): Decision {
  const included = new Set(services);
  return primariesEvents(primariesOf(state).filter(({ service }) => included.has(service)));
}

function primariesEvents(primaries: RecordedPrimary[]): readonly NewEvent[] {
  return primaries.length === 0 ? [] : [{ type: 'primaries.recorded', data: { primaries } }];
}

/** A node records its primaries and its last answers when it stops: another version may start next. */
export function stopNode({ reason }: StopNode, state: State): Decision {
  const attested = runSteps(attestAnswers(state));
  return [...primariesEvents(primariesOf(state)), ...('rejected' in attested ? [] : attested), { type: 'node.stopped', data: { reason } }];
}
