/** The rejection of a command for a wildcard that only supplies settings, if the command would not reach the names below it. */
import { isOnlyTemplate } from '../../projections/kubernetes/cluster-terms.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';

/** Undefined: the service is no such wildcard. */
export function onlyTemplate(state: Pick<State, 'intent' | 'registry'>, service: string, remedy: string): Rejection | undefined {
  if (!isOnlyTemplate(state, service)) return undefined;
  const error = `${service} has no servers of its own: it only supplies the settings of the names that clusters have below it`;
  return { rejected: 'configuration-inconsistent', error, remedy };
}
