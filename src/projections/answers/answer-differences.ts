/**
 * Compares the addresses that a joining overwatch would answer with those of a peer. Pure.
 *
 *     an address is answered    here it is                  difference
 *     by both, or by neither    any                         none
 *     by one of them            an outlier on either        none: its hold may last for half an hour
 *     by the peer               no server of the service    unknown: its agent has not reported here
 *     by the peer               a server                    other health
 *     here                      a server                    other health
 */
import { outlierOf } from '../outliers/comparisons.ts';
import type { State } from '../state.ts';
import { answerOf } from './answers.ts';

export function availableAddresses(state: State, service: string): string[] {
  return (answerOf(state, service)?.candidates ?? []).flatMap(({ answers, address }) => (answers ? [address] : []));
}

/** The first difference, as a sentence; undefined: there is none. `theirs`: the addresses that `peer` answers, and `held` its outliers. */
export function answerDifference(
  state: State,
  service: string,
  peer: string,
  theirs: readonly string[],
  held: readonly string[] = [],
): string | undefined {
  const answer = answerOf(state, service);
  if (answer === undefined) return `${peer} has the name ${service}, which this node lacks`;
  const own = new Map(answer.candidates.map(({ address, answers }) => [address, answers]));
  const unknown = theirs.find((address) => !own.has(address));
  if (unknown !== undefined) return `${peer} answers ${service} with ${unknown}, which no agent has reported here`;
  const missing = theirs.find((address) => !own.get(address) && outlierOf(state, service, address) === undefined);
  if (missing !== undefined) return `${peer} answers ${service} with ${missing}, which is not healthy from here`;
  const answered = new Set([...theirs, ...held]);
  const further = answer.candidates.find(({ address, answers }) => answers && !answered.has(address));
  return further && `${peer} does not answer ${service} with ${further.address}, but this node would`;
}
