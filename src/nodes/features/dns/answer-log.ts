/** A log line for each answer that changed, for operators who watch the node's output. */

import type { Change, Listener } from '../../../engine/engine.ts';
import type { Logger } from '../../../platform/logger.ts';
import { answerOf, type ServiceAnswer } from '../../../projections/answers.ts';
import { inactiveRegionsOf, unavailableRegionsOf } from '../../../projections/client-answers.ts';
import { shown } from '../../../projections/explain/timeline.ts';
import { changesConfiguration } from '../../../projections/runtime-changes.ts';
import type { State } from '../../../projections/state.ts';

/**
 * Changes that are applied together are logged together, once per service, with the first cause: a thousand servers that register
 * in one batch cause one line. A configuration that changes more answers than this causes one line in total.
 */
const linesMax = 1_000;

const isLarge = (services: number, cause: Change['cause']) => services > linesMax && 'event' in cause && changesConfiguration(cause.event);

/** The first change of a service is compared with `servedAnswer`, which is what DNS answers until the change is published. */
export function answerLog(logger: Pick<Logger, 'info'>, servedAnswer: (service: string) => ServiceAnswer | undefined): Listener {
  const loggedAnswers = new Map<string, string>();
  let pendingCauses = new Map<string, Change['cause']>();

  function logPending(state: State): void {
    const causes = pendingCauses;
    pendingCauses = new Map();
    const [first] = causes.values();
    if (causes.size > linesMax && first !== undefined && 'event' in first && changesConfiguration(first.event)) {
      // The current answers are computed when they change again.
      for (const service of causes.keys()) loggedAnswers.delete(service);
      const { position, type } = first.event;
      logger.info({ services: causes.size, cause: { position, type } }, 'answers changed');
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
      const causeFields = 'event' in cause ? { position: cause.event.position, type: cause.event.type } : { deadline: cause.deadline.kind };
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
    for (const service of services) {
      if (pendingCauses.has(service)) continue;
      pendingCauses.set(service, cause);
      if (loggedAnswers.has(service) || isLarge(services.length, cause)) continue;
      const served = servedAnswer(service);
      loggedAnswers.set(service, JSON.stringify(served === undefined ? null : shown(served)));
    }
  };
}
