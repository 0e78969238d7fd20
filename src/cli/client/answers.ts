/** The DNS answers of a service, with their explanation. */

import { getAnswers } from '../../api/operations/answers.ts';
import type { explanationSchema } from '../../history/shapes/explanation.ts';
import type { Answer, NodeClient } from './client.ts';
import type { Received } from './read-response.ts';

/** Of a node, or of a log. */
export type ServiceAnswers = Received<typeof explanationSchema>;
export type AnswersCandidate = Answer<typeof getAnswers>['candidates'][number];
export type AnswersClient = NonNullable<ServiceAnswers['client']>;

/** The client for which an answer is explained, and the random value of the selection. */
export interface AnswersQuery {
  /** Undefined: now. */
  readonly at?: string | undefined;
  readonly client?: string | undefined;
  readonly selection?: number | undefined;
}

export const answersOf = (client: NodeClient, service: string, query: AnswersQuery = {}): Promise<ServiceAnswers> =>
  client.call(getAnswers, { params: { service }, query });
