/** A log line for each answer that changed, for operators who watch the node's output. */

import type { Change, Listener } from '../../engine/engine.ts';
import { affects } from '../../events/event.ts';
import type { Logger } from '../../platform/logger.ts';
import { answerOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import { inactiveRegionsOf, unavailableRegionsOf } from '../../projections/answers/client-answers.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import { shown } from '../../projections/explain/timeline.ts';
import type { State } from '../../projections/state.ts';

/**
 * Changes that are applied together are logged together, once per service, with the first cause: a thousand servers that register
 * in one batch cause one line. A configuration, a drain or a deadline that affects more services than this causes one line.
 */
const linesMax = 1_000;

/** Events about clients name every service with client regions, and seldom change one. */
const isLarge = (services: number, cause: Change['cause']) => services > linesMax && !('event' in cause && affects(cause.event, 'clients'));

const fieldsOf = (cause: Change['cause']) =>
  'event' in cause ? { position: cause.event.position, type: cause.event.type } : { deadline: cause.deadline.kind };

/** The first change of a service is compared with `servedAnswer`, which is what DNS answers until the change is published. */
export function answerLog(logger: Pick<Logger, 'info'>, servedAnswer: (service: string) => ServiceAnswer | undefined): Listener {
  const loggedAnswers = new Map<string, string>();
  let pendingCauses = new Map<string, Change['cause']>();
  let largeCause: Change['cause'] | undefined;

  function logPending(state: State): void {
    const causes = pendingCauses;
    pendingCauses = new Map();
    const [first] = causes.values();
    if (causes.size > linesMax && first !== undefined && 'event' in first && changesConfiguration(first.event)) largeCause = first;
    if (largeCause !== undefined) {
      // The current answers are computed when they change again.
      for (const service of causes.keys()) loggedAnswers.delete(service);
      logger.info({ services: causes.size, cause: fieldsOf(largeCause) }, 'answers changed');
      largeCause = undefined;
      return;
    }
    for (const [service, cause] of causes) {
      const answer = answerOf(state, service);
      const current = answer === undefined ? null : shown(answer);
      const text = JSON.stringify(current);
      const before = loggedAnswers.get(service);
      if (answer === undefined) loggedAnswers.delete(service);
      else loggedAnswers.set(service, text);
      if (before === text) continue;
      const causeFields = fieldsOf(cause);
      const inactiveRegions = answer === undefined ? [] : inactiveRegionsOf(answer);
      const unavailableRegions = answer === undefined ? [] : unavailableRegionsOf(answer);
      const regionFields = {
        ...(inactiveRegions.length > 0 && { inactiveRegions }),
        ...(unavailableRegions.length > 0 && { unavailableRegions }),
      };
      if (answer?.behind === undefined) logger.info({ service, answer: current, ...regionFields, cause: causeFields }, 'answer changed');
      else logger.info({ service, behind: answer.behind, servers: current, cause: causeFields }, 'servers behind wildcard changed');
    }
  }

  return ({ services, cause }, state) => {
    if (services.length === 0) return;
    if (pendingCauses.size === 0) queueMicrotask(() => logPending(state));
    if (isLarge(services.length, cause)) largeCause ??= cause;
    for (const service of services) {
      if (pendingCauses.has(service)) continue;
      pendingCauses.set(service, cause);
      if (loggedAnswers.has(service) || largeCause !== undefined) continue;
      const served = servedAnswer(service);
      loggedAnswers.set(service, JSON.stringify(served === undefined ? null : shown(served)));
    }
  };
}
