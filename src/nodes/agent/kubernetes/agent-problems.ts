/** What the agent of a cluster retries, by subject. A problem is logged when it begins, changes and ends, not at each attempt. */
import { describeError } from '../../../base/program-error.ts';
import type { SourceProblem } from '../../../events/kubernetes/clusters.ts';
import { errorCode } from '../../../platform/error-code.ts';
import type { Logger } from '../../../platform/logger.ts';
import { truncateTextToBytes } from '../../../platform/truncate-text.ts';

const subjects = {
  identity: { level: 'error', message: 'cluster has no identity' },
  token: { level: 'warn', message: 'new join token not redeemed, keeping identity' },
  start: { level: 'warn', message: 'cannot start reporting, retrying' },
  secret: { level: 'warn', message: 'cannot update Secret, retrying' },
  lease: { level: 'warn', message: 'cannot use Lease, retrying' },
} as const;

export type ProblemSubject = keyof typeof subjects;

export interface AgentProblems {
  set(subject: ProblemSubject, error: unknown): void;
  clear(subject: ProblemSubject): void;
  list(): readonly SourceProblem[];
  /** Without those of an API server that is away, which the source reports too. */
  reported(): readonly SourceProblem[];
  /** Sets the function that is called after each change. */
  onChange(listener: () => void): void;
}

export function createAgentProblems(logger: Pick<Logger, 'info' | 'warn' | 'error'>): AgentProblems {
  const problems = new Map<ProblemSubject, { readonly problem: SourceProblem; readonly isAway: boolean }>();
  let changed = () => {};
  return {
    set(subject, error) {
      const { message, remedy = 'see the log of the agent' } = describeError(error);
      const problem = { reason: messageText(message), remedy: messageText(remedy) };
      if (problems.get(subject)?.problem.reason === problem.reason) return;
      problems.set(subject, { problem, isAway: ['kubernetes-unreachable', 'kubernetes-timeout'].includes(errorCode(error) ?? '') });
      logger[subjects[subject].level](problem, subjects[subject].message);
      changed();
    },
    clear(subject) {
      if (!problems.delete(subject)) return;
      logger.info({ subject }, 'problem ended');
      changed();
    },
    list: () => Array.from(problems.values(), ({ problem }) => problem),
    reported: () => [...problems.values()].flatMap(({ problem, isAway }) => (isAway ? [] : [problem])),
    onChange(listener) {
      changed = listener;
    },
  };
}

/** Valid in a `names` message. */
const messageText = (text: string): string => truncateTextToBytes(text.replaceAll(/[\p{Cc}\p{Cs}]+/gu, ' '), 1_000) || 'unknown';
