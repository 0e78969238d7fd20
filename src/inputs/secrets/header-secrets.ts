/** The values of the headers that commands have given to health checks (`base/values/shared-headers.ts`), and their stored form. */
import { z } from 'zod';
import { sharedHeaderDigestsIn, sharedHeaderPrefix } from '../../base/values/shared-headers.ts';
import type { SecretFiles } from '../../cluster/peers/secret-files.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { parseJson } from '../../platform/parse-json.ts';
import type { State } from '../../projections/state.ts';

export interface HeaderSecrets {
  /** The values by their references. It is the same object until one is added or removed. */
  readonly current: ReadonlyMap<string, string>;
  /** A secret of a peer arrives without an event. */
  onAdded(listener: () => void): void;
}

/** No other kind of shared secret has this form, so a check can send none of those. */
const storedHeader = z.strictObject({ salt: z.string(), check_header: z.string() });

/** The digest of a shared secret is public, so a guess could be tested without the salt. */
export const headerSecretOf = (randomness: Randomness, value: string): string =>
  JSON.stringify({ salt: randomness.bytes(32).toString('base64url'), check_header: value });

export const headerValueOf = (secret: string | undefined): string | undefined =>
  storedHeader.safeParse(parseJson(secret ?? 'null')).data?.check_header;

export function followHeaderSecrets(files: Pick<SecretFiles, 'get' | 'follow'>, state: Pick<State, 'runtimeChanges'>): HeaderSecrets {
  const values = new Map<string, string>();
  const listeners: (() => void)[] = [];
  let copy: HeaderSecrets['current'] | undefined;
  let readFor: State['runtimeChanges'] | undefined;
  let isReading = false;

  files.follow((digest, secret) => {
    const [reference, value] = [sharedHeaderPrefix + digest, headerValueOf(secret)];
    if (value === undefined && !values.delete(reference)) return;
    copy = undefined;
    if (value === undefined) return;
    values.set(reference, value);
    if (!isReading) for (const listener of listeners) listener();
  });

  /** The first checks of a start may run before the exchange with the peers has read the files. */
  function readActive(): void {
    readFor = state.runtimeChanges;
    isReading = true;
    for (const { settings } of [...readFor.domains, ...readFor.regions])
      if (settings?.health_check?.headers !== undefined) sharedHeaderDigestsIn(settings.health_check.headers).forEach(files.get);
    isReading = false;
  }

  return {
    get current() {
      if (readFor !== state.runtimeChanges) readActive();
      copy ??= new Map(values);
      return copy;
    },
    onAdded: (listener) => void listeners.push(listener),
  };
}
