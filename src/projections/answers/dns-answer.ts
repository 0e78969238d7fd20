/** The answer that clients receive for a service: its own answer, or that of the wildcard whose reverse proxies are in front of it. */

import type { State } from '../state.ts';
import { answerOf, type ServiceAnswer } from './answers.ts';

export function dnsAnswerOf(state: State, answer: ServiceAnswer): ServiceAnswer {
  // The configuration contains every wildcard that a domain names.
  return (answer.behind !== undefined && answerOf(state, answer.behind)) || answer;
}
