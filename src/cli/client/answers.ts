/** The DNS answers of a service, with their explanation. */

import type { explanationSchema } from '../../history/shapes/explanation.ts';
import type { Time } from '../../platform/host/time.ts';
import type { NodeClient } from './client.ts';
import type { Received } from './read-response.ts';

/** Of a node, or of a log. */
export type ServiceAnswers = Received<typeof explanationSchema>;
export type AnswersCandidate = ServiceAnswers['candidates'][number];
export type AnswersClient = NonNullable<ServiceAnswers['client']>;

/** The client for which an answer is explained, and the random value of the selection. */
export interface AnswersQuery {
  /** Undefined: now. */
  readonly at?: string | undefined;
  readonly client?: string | undefined;
  readonly selection?: number | undefined;
}

export async function fetchExplanation(time: Time, client: NodeClient, service: string, query: AnswersQuery = {}): Promise<ServiceAnswers> {
  // Its schema is large, and many commands need it only to follow a drain.
  const { getAnswers } = await time.waitFor(import('../../api/operations/answers.ts'));
  return client.call(getAnswers, { params: { service }, query });
}
