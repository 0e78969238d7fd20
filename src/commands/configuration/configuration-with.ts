/** The configuration that the events of a decision would give, for the rules that compare it with the present one. */
import { affects, type NewEvent } from '../../events/event.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { type ConfigurationChange, configurationAfter } from '../../projections/configuration/runtime-changes.ts';
import type { State } from '../../projections/state.ts';

type Sources = Parameters<typeof configurationAfter>[0];

export const changesZones = (event: NewEvent): boolean => affects(event, 'configuration');

export function configurationWith(
  events: readonly NewEvent[],
  state: Sources & Pick<State, 'position' | 'at'>,
): ActiveConfiguration | undefined {
  const { position, at } = state;
  let sources: Sources = state;
  for (const event of events.filter(changesZones)) sources = configurationAfter(sources, { ...event, position, at } as ConfigurationChange);
  return sources.configuration;
}
