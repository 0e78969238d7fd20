/**
 * The join tokens that this node has issued and that are unused. The file holds their digests, and is replaced before a change takes
 * effect, so a crash never revives a token. It is not part of a backup, for the same reason. A token ends with a shared
 * cancellation, and when its maker is no longer allowed. Both are read from the state at each use.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { actor } from '../../events/event.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { readPrivateFile, SecretsError, withSecretsErrors } from '../../platform/secrets-folder.ts';
import { replaceSynced } from '../../platform/synced-files.ts';
import { cancellationsIn } from '../../projections/intent/invitations.ts';
import { type Credentials, isMakerAllowed, type Maker, maker } from '../../projections/intent/makers.ts';

const invitation = z.object({
  role: z.enum(['overwatch', 'agent', 'cluster']),
  /** By the system clock. */
  expiresAt: z.int(),
  /** Set by `issue`. A token of a clock that was ahead would otherwise last for years. */
  issuedAt: z.int().optional(),
  by: actor,
  /** Stored tokens may lack both the maker and the cancellations that `issue` knew. */
  maker: maker.optional(),
  cancellations: z.array(z.string()).optional(),
  /** The overwatch that the joiner replaces, and its label in the zones. */
  replaces: z.object({ name: z.string(), fingerprint: z.string(), nameserver: z.string().optional() }).optional(),
  /** Of an agent. */
  backends: z.array(z.object({ service: z.string(), port: z.int() })),
  region: z.string().optional(),
  healthPath: z.string().optional(),
  /** Of a cluster, whose terms are intent. */
  cluster: z.string().optional(),
});
export type Invitation = z.output<typeof invitation>;

/** All functions throw a `SecretsError` if the file cannot be used. */
export interface Invitations {
  /** Returns the secrets. */
  issue(invitation: Invitation, count: number): readonly string[];
  pending(): readonly Invitation[];
  /** Uses up the token, unless `admit` throws. Undefined: it is unknown, used, expired or ended. */
  redeem<T>(secret: string, admit: (invitation: Invitation) => Promise<T>): Promise<T | undefined>;
  /** Returns their number. */
  cancelAll(): number;
  /** Deletes the tokens that the state has ended. A restore of an earlier state would otherwise revive them. */
  deleteWithdrawn(): void;
}

const stored = z.record(z.string(), invitation);
const fileBytesMax = 16 * 1024 * 1024;
/** A clock that is set back by less keeps the tokens valid. */
const setBackMsMax = 3_600_000;
const digestOf = (secret: string) => createHash('sha256').update(secret).digest('hex');

export const makerOfInvitation = ({ maker, by }: Invitation): Maker => maker ?? { kind: 'name', name: by.name };

export function isWithdrawn(invitation: Invitation, state: Credentials): boolean {
  const isCancelled = cancellationsIn(state.intent).some((version) => !invitation.cancellations?.includes(version));
  return isCancelled || !isMakerAllowed(state, makerOfInvitation(invitation));
}

export function openInvitations(host: Host, file: string, clock: Pick<Clock, 'systemNow'>, state: Credentials): Invitations {
  let known: ReadonlyMap<string, Invitation> | undefined;
  let cancellations = 0;
  try {
    known = read();
  } catch {
    // A damaged file does not prevent the start. Each use reads it again, and reports the error.
  }

  function read(): ReadonlyMap<string, Invitation> {
    const text = withSecretsErrors(file, () => readPrivateFile(host, file, fileBytesMax))?.toString() ?? '{}';
    const parsed = stored.safeParse(parseJson(text)).data;
    if (parsed === undefined) throw new SecretsError('secrets-damaged', `${file} is damaged`, 'delete it, and invite again');
    // A stored token may lack its cancellations. Those before its issue must not end it.
    for (const each of Object.values(parsed)) each.cancellations ??= cancellationsIn(state.intent, each.issuedAt ?? 0);
    return new Map(Object.entries(parsed));
  }

  function valid(): (readonly [digest: string, Invitation])[] {
    known ??= read();
    const now = clock.systemNow();
    const isInTime = ({ issuedAt = 0, expiresAt }: Invitation): boolean => now >= issuedAt - setBackMsMax && now < expiresAt;
    return [...known].filter(([, each]) => isInTime(each) && !isWithdrawn(each, state));
  }

  function store(all: readonly (readonly [string, Invitation])[]): void {
    withSecretsErrors(file, () => replaceSynced(host.files, file, JSON.stringify(Object.fromEntries(all)), 0o600));
    known = new Map(all);
  }

  return {
    pending: () => valid().map(([, each]) => each),
    issue(terms, count) {
      const secrets = Array.from({ length: count }, () => host.randomness.bytes(32).toString('base64url'));
      const issued = { ...terms, issuedAt: clock.systemNow(), cancellations: cancellationsIn(state.intent) };
      store([...valid(), ...secrets.map((secret) => [digestOf(secret), issued] as const)]);
      return secrets;
    },
    async redeem(secret, admit) {
      const digest = digestOf(secret);
      const found = valid().find(([each]) => each === digest);
      if (found === undefined) return undefined;
      // Before the first `await`, so that a concurrent attempt finds nothing.
      store(valid().filter(([each]) => each !== digest));
      const before = cancellations;
      try {
        return await admit(found[1]);
      } catch (error) {
        if (cancellations === before) store([...valid(), found]);
        throw error;
      }
    },
    deleteWithdrawn() {
      known ??= read();
      if ([...known.values()].some((each) => isWithdrawn(each, state))) store(valid());
    },
    cancelAll() {
      const count = valid().length;
      store([]);
      cancellations += 1;
      return count;
    },
  };
}
