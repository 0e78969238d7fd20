/**
 * What a cluster gets for its join token, and how the Secret keeps it. A token works once, and stays in the variable of every later pod.
 *
 *     the Secret                      the token                   result
 *     has no admission                is missing or rejected      the agent waits for a replica with another token
 *     has no admission                any other                   redeemed
 *     has an admission                is missing, or was used     the admission applies
 *     has an admission                is of another cluster       the admission applies, with a problem
 *     has an admission                any other                   the admission applies until the token is redeemed
 */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { ProgramError } from '../../../base/program-error.ts';
import { foreignTokenRemedy, newTokenRemedy } from '../../../cluster/identity/rejections.ts';
import { type ClusterAdmission, forCluster, type JoinToken, parseJoinToken } from '../../../cluster/peers/join-protocol.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { redeemClusterToken, TokenRejected } from '../../install/redeem-token.ts';
import { fileText, type SecretFiles, textAsFile } from './identity-secret.ts';

const file = 'admission.json';
export const certificateFile = 'agent.crt';
export const gossipKeysFile = 'gossip.keys';

const storedAdmission = forCluster.extend({
  /** Digests of the tokens that the cluster has redeemed, so that a rollback to an earlier one is no problem. */
  redeemed: z.array(z.string()),
  /** Digest of the certificate file from before this admission. */
  earlierCertificate: z.string().optional(),
});
export type StoredAdmission = z.output<typeof storedAdmission>;

const redeemedMax = 32;

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Undefined: the Secret has none. Throws a `ProgramError` if it is damaged. */
export function admissionIn(files: SecretFiles, secret: string): StoredAdmission | undefined {
  if (files[file] === undefined) return undefined;
  const { data } = storedAdmission.safeParse(parseJson(fileText(files[file])));
  if (data !== undefined) return data;
  throw new ProgramError(`${file} in the Secret ${secret} is damaged`, `restore the Secret; or remove that key, ${newTokenRemedy}`);
}

/**
 * Whether the certificate is from before the admission. It may have been revoked, which an invitation does not undo, or still be pinned.
 * Overwatches accept its signed successor in both cases.
 */
export function hasEarlierCertificate(files: SecretFiles, { earlierCertificate }: StoredAdmission): boolean {
  return earlierCertificate === digestOf(files[certificateFile] ?? '');
}

/**
 *     files                          the same cluster as before                                          another
 *     key, certificate, holders      stay                                                                dropped
 *     received tokens                stay                                                                dropped
 *     gossip keys                    stay if they have the new key: a rotation may be in progress        dropped
 *     pins, peers                    dropped: the token may be that of a rebuilt overwatch               dropped
 */
export function withAdmission(files: SecretFiles, admission: ClusterAdmission, token: string): SecretFiles {
  const before = storedAdmission.safeParse(parseJson(fileText(files[file]))).data;
  const certificate = before?.name === admission.name ? files[certificateFile] : undefined;
  const stays = (name: string) => {
    if (name === 'boot') return true;
    if (certificate === undefined || name === 'overwatches.json' || name === 'peers.json') return false;
    return name !== gossipKeysFile || fileText(files[name]).includes(admission.gossip.key);
  };
  const stored: StoredAdmission = {
    ...admission,
    redeemed: [...(before?.redeemed ?? []), digestOf(token)].slice(-redeemedMax),
    ...(certificate !== undefined && { earlierCertificate: digestOf(certificate) }),
  };
  return {
    ...Object.fromEntries(Object.entries(files).filter(([name]) => stays(name))),
    [file]: textAsFile(`${JSON.stringify(stored)}\n`),
  };
}

/** The token of this pod. */
export interface PodToken {
  readonly text: string;
  /** Whether it is set, and is not one that the cluster has redeemed. */
  isNew(admission: StoredAdmission): boolean;
  /** Why it is not tried now: it is malformed, or the inviter has rejected it lately. Undefined: it may be redeemed. */
  rejection(): ProgramError | undefined;
  /** `own`: the name of the cluster, if it has an identity. Rejects with a `ProgramError`. */
  redeem(own?: string): Promise<ClusterAdmission>;
  /** Ends all attempts with a token that was redeemed in the wrong place. Returns the rejection. */
  discard(reason: string): ProgramError;
}

/** An inviter also rejects a valid token, such as after many attempts from one address. */
const rejectionRetries = { firstMs: 10_000, maxMs: 600_000 };

export function openPodToken(host: Host, variable: string | undefined, secret: string, clock: Pick<Clock, 'now'>): PodToken {
  const text = variable?.trim() ?? '';
  const token = parseJoinToken(text);
  let last = { error: formProblem(text, token, secret), until: Infinity };
  let rejections = 0;
  const rejection = () => (clock.now() < last.until ? last.error : undefined);
  function discard(reason: string): ProgramError {
    const error = new ProgramError(`OPENGSLB_JOIN_TOKEN is ignored: ${reason}`, foreignTokenRemedy);
    last = { error, until: Infinity };
    return error;
  }
  return {
    text,
    discard,
    isNew: ({ redeemed }) => text !== '' && !redeemed.includes(digestOf(text)),
    rejection,
    async redeem(own) {
      if (rejection() !== undefined || token === undefined) throw last.error;
      try {
        return await redeemClusterToken(host, token, own);
      } catch (error) {
        if (!(error instanceof TokenRejected)) throw error;
        const until = clock.now() + backoffMs(rejectionRetries, rejections++);
        const remedy = error.remedy === foreignTokenRemedy ? foreignTokenRemedy : newTokenRemedy;
        last = { error: new ProgramError(`${token.url} rejected OPENGSLB_JOIN_TOKEN: ${error.message}`, remedy), until };
        throw last.error;
      }
    },
  };
}

function formProblem(text: string, token: JoinToken | undefined, secret: string): ProgramError | undefined {
  if (text === '') return new ProgramError(`the Secret ${secret} has no identity, and OPENGSLB_JOIN_TOKEN is not set`, newTokenRemedy);
  if (token === undefined) return new ProgramError('OPENGSLB_JOIN_TOKEN is not a whole join token', newTokenRemedy);
  if (token.role !== 'cluster') return new ProgramError(`OPENGSLB_JOIN_TOKEN is for an ${token.role}, not for a cluster`, newTokenRemedy);
  return undefined;
}
