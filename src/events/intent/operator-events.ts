/** The commands that the release 075815ea exchanges instead of changes. It rejects any other event or field. */
import { z } from 'zod';
import { timestamp } from '../../base/values/scalars.ts';
import { agentCordoned, agentUncordoned } from '../agents/agents.ts';
import { geoMappingRemoved, geoMappingSet } from '../clients/geo.ts';
import { domainChanged, domainReset, regionChanged, regionReset } from '../configuration/runtime-changes.ts';
import { actor, idempotencyKey } from '../envelope-parts.ts';
import { overrideCleared, overrideSet } from '../overrides/overrides.ts';
import { serverDeregistered, serverRegistered, serverUpdated } from '../servers/servers.ts';

const definitions = [
  overrideSet,
  overrideCleared,
  serverRegistered,
  serverUpdated,
  serverDeregistered,
  geoMappingSet,
  geoMappingRemoved,
  agentCordoned,
  agentUncordoned,
  domainChanged,
  domainReset,
  regionChanged,
  regionReset,
] as const;

type Definition = (typeof definitions)[number];
export type OperatorEvent = {
  [D in Definition as D['type']]: { readonly type: D['type']; readonly data: z.output<D['data']> };
}[Definition['type']];

const schemas = new Map<string, z.ZodType>(definitions.map(({ type, data }) => [type, z.strictObject({ type: z.literal(type), data })]));
const operatorEvent = z.union([...schemas.values()] as [z.ZodType, z.ZodType]) as z.ZodType<OperatorEvent>;

/** Undefined: it is not valid. The union would first build an error for each other type, which is slow for a large change. */
export function validOperatorEvent(event: { readonly type: string }): OperatorEvent | undefined {
  return schemas.get(event.type)?.safeParse(event).data as OperatorEvent | undefined;
}

/** Events of one command; one can change at most this many servers. */
export const operatorEventsMax = 1_000;

/** An executed command. */
export const operatorCommand = z.strictObject({
  ...idempotencyKey.shape,
  actor: actor.optional(),
  /** Time of its execution by the clock of the node, and milliseconds since then, because clocks differ. */
  at: timestamp,
  age_ms: z.int().nonnegative(),
  events: z.array(operatorEvent).min(1).max(operatorEventsMax),
});
export type OperatorCommand = z.output<typeof operatorCommand>;

export const commandPage = z.object({ commands: z.array(operatorCommand), position: z.int(), complete: z.boolean() });
export type CommandPage = z.output<typeof commandPage>;
