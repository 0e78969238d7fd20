/**
 * Rejects a node whose release does not work with this one. A node that names a supported version in a header needs no request for
 * that; any other is asked once.
 *
 *     the request is    the version is known   the check
 *     any               yes                    is over
 *     a change          no                     precedes it, so that nothing changes without a readable response
 *     another           no                     follows it, unless the node is unreachable
 */
import { z } from 'zod';
import { getVersion } from '../../../api/operations/node.ts';
import { releaseRejection } from '../../../base/oldest-release.ts';
import { printable } from '../../../inputs/configuration/problem.ts';
import { NodeError } from '../node-error.ts';
import type { ApiRequest, Transport } from './transport.ts';

/** The `reason` of the error. */
export const oldRelease = 'old-release';

const versionShape = z.object({ version: z.string() });

const isChange = ({ method = 'GET', query }: ApiRequest): boolean => method !== 'GET' && !query?.dry_run;
const hasResponded = (error: unknown): boolean => error instanceof NodeError && error.kind !== 'unreachable';

export function withReleaseCheck(transport: Transport): Transport {
  const { endpoint } = transport;
  let isAccepted = false;
  let asking: Promise<void> | undefined;

  /** An endpoint without a version is no node, which the error of the request itself tells better. */
  async function ask({ timeoutMs }: ApiRequest): Promise<void> {
    const response = await transport
      .send({ path: getVersion.path, timeoutMs })
      .catch((error: unknown) => (hasResponded(error) ? undefined : Promise.reject(error)));
    const node = versionShape.safeParse(response?.body).data;
    if (node === undefined) return;
    const rejection = releaseRejection(`the node ${endpoint}`, node.version);
    if (rejection !== undefined) throw new NodeError('not-a-node', endpoint, printable(rejection.error), rejection.remedy, oldRelease);
    isAccepted = true;
  }

  async function check(request: ApiRequest): Promise<void> {
    if (isAccepted || transport.namesVersion()) return;
    asking ??= ask(request).finally(() => (asking = undefined));
    await asking;
  }

  async function checked<T>(request: ApiRequest, send: (request: ApiRequest) => Promise<T>): Promise<T> {
    if (isChange(request)) return check(request).then(() => send(request));
    const response = await send(request).catch(async (error: unknown) => {
      if (hasResponded(error)) await check(request);
      throw error;
    });
    await check(request);
    return response;
  }

  return { ...transport, send: (request) => checked(request, transport.send), open: (request) => checked(request, transport.open) };
}
