/**
 * Who made something that outlasts the request, such as a join token, and whether that maker is still allowed. A name can be given again,
 * so a maker is identified by its credential.
 *
 *     maker                            is allowed while
 *     a shared token                   this node knows it and it is not revoked, also after its expiry
 *     a token of `api.tokens`          the active file has its secret, with the role admin
 *     a subject of a provider          it was not blocked since, also if that block has ended, and its rule has the role admin
 *     a local client without a token   always
 *     only a name, in older tokens     it is that of a local client or of a token, and no token of that name was revoked
 */
import { z } from 'zod';
import { assertNever } from '../../base/assert-never.ts';
import type { State } from '../state.ts';
import { isRevoked, sharedTokensIn } from './api-tokens.ts';
import { blockVersionOf, tokenRulesIn } from './token-rules.ts';

export const maker = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('shared-token'), hash: z.string() }),
  /** The digest is the keyed one of the configuration, which allows no guesses of a weak secret. */
  z.object({ kind: z.literal('file-token'), digest: z.string() }),
  z.object({ kind: z.literal('subject'), id: z.string(), rule: z.string(), blockVersion: z.string() }),
  z.object({ kind: z.literal('local') }),
  z.object({ kind: z.literal('name'), name: z.string() }),
]);
export type Maker = z.output<typeof maker>;

export type Credentials = Pick<State, 'intent' | 'configuration' | 'at'>;

export function isMakerAllowed({ intent, configuration, at }: Credentials, maker: Maker): boolean {
  const admins = (configuration?.configuration.api.tokens ?? []).filter(({ role }) => role === 'admin');
  switch (maker.kind) {
    case 'shared-token':
      return intent.get('api-token')?.has(maker.hash) === true && !isRevoked(intent, maker.hash);
    case 'file-token':
      return admins.some(({ token }) => token === maker.digest);
    case 'subject':
      return (
        blockVersionOf(intent, maker.id) === maker.blockVersion &&
        tokenRulesIn(intent).some(({ name, rule }) => name === maker.rule && rule.role === 'admin')
      );
    case 'local':
      return true;
    case 'name': {
      const shared = sharedTokensIn(intent, at).filter(({ grant }) => grant.name === maker.name);
      if (shared.length > 0) return shared.every(({ status }) => status !== 'revoked');
      return maker.name === 'local' || admins.some(({ name }) => name === maker.name);
    }
    default:
      return assertNever(maker);
  }
}
