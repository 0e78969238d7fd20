/**
 * The replacement of all agent tokens and the gossip key after a theft. The newest rekey holds. Its recipients are listed with their
 * certificates, so that all overwatches send the keys to the same agents, whenever these enrolled there.
 *
 *     name          value
 *     stage         {key, stage}: the fingerprint of the new gossip key, and what has happened to it
 *     agent NAME    {key, fingerprint}: the agent receives that key, and the new tokens
 */
import { z } from 'zod';
import { rekeyStages } from '../../base/values/vocabulary.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { type Intent, wholeEntry } from '../intent/intent.ts';
import type { Pin } from './trust.ts';

const section = 'rekey';
const stageValue = z.object({ key: z.string(), stage: z.enum(rekeyStages) });

export interface Rekey extends z.output<typeof stageValue> {
  /** Of the change that began the stage. */
  readonly version: string;
}

function entryOf(intent: Intent, name: string): ReturnType<typeof wholeEntry> {
  const entries = intent.get(section)?.get(name);
  return entries && wholeEntry(entries);
}

/** Cheap enough for each heartbeat. Undefined: there was no rekey. */
export const rekeyVersionOf = (intent: Intent): string | undefined => entryOf(intent, 'stage')?.change.version;

export function rekeyOf(intent: Intent): Rekey | undefined {
  const entry = entryOf(intent, 'stage');
  const value = stageValue.safeParse(entry?.value).data;
  return entry && value && { ...value, version: entry.change.version };
}

export function isRecipient(intent: Intent, { key }: Rekey, { agent, fingerprint }: Pin): boolean {
  const listed = Object(entryOf(intent, `agent ${agent}`)?.value);
  return listed.key === key && listed.fingerprint === fingerprint;
}

export const stageEntry = (key: string, stage: Rekey['stage']): IntentEntry => ({ section, name: 'stage', value: { key, stage } });

export const recipientEntry = (key: string, { agent, fingerprint }: Pin): IntentEntry => ({
  section,
  name: `agent ${agent}`,
  value: { key, fingerprint },
});
