/**
 * Requests to the API server of Kubernetes, as the service account of a pod. The kubelet replaces the token and the CA certificate while
 * the pod runs, so both are read for each request. Each request has a connection of its own: a connection that died silently then holds up
 * one request, not all. As in client-go, a request that a busy server rejects is repeated up to ten times. Callers repeat all else.
 *
 *     status    Retry-After    the same request is sent again
 *     429       missing        after a second
 *     429, 5xx  present        after that time, but at most 10 s
 *     any other                no
 */

import type { IncomingMessage } from 'node:http';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { z } from 'zod';
import { NotTextError, pemText } from '../../../base/saved-text.ts';
import { linkedAbort } from '../../../platform/deadline-signal.ts';
import { connectionErrorCode } from '../../../platform/error-code.ts';
import { readOrRecall } from '../../../platform/host/background-files.ts';
import type { Host } from '../../../platform/host/host.ts';
import { timeoutError } from '../../../platform/host/time.ts';
import { trustAnchors } from '../../../platform/host/trust-anchors.ts';
import { type HttpRequest, openResponse, requestJson } from '../../../platform/http-request.ts';
import { readLimited, readLines } from '../../../platform/read-limited.ts';
import { apiServerConnectionError, apiServerRejection, KubernetesError } from './kubernetes-error.ts';

/** Limits of answers. */
export const kubernetesLimits = {
  /** Of one page of a list. */
  answerBytesMax: 64 * 1_048_576,
  /** Of one event of a watch. The API server accepts objects of up to 3 MiB. */
  lineBytesMax: 8 * 1_048_576,
  timeoutMs: 30_000,
} as const;

const repeats = { countMax: 10, defaultDelayMs: 1_000, delayMsMax: 10_000 } as const;

export interface KubernetesRequest {
  /** Default: GET. */
  readonly method?: 'GET' | 'POST' | 'PUT';
  /** Such as `/api/v1/services`. Encode names with `encodeURIComponent`. */
  readonly path: string;
  /** Parameters without a value are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** Sent as JSON. */
  readonly body?: object;
  /** Limit in milliseconds for the complete answer. Default: 30000, and none for `lines`. If it is set, no repetition begins after it. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Called before each wait for a busy server. */
  readonly onBusy?: () => void;
}

/** All functions reject with a `KubernetesError`. */
export interface KubernetesClient {
  /** The namespace of the pod. */
  readonly namespace: string;
  /** Sends a request and parses its answer. */
  readonly request: <Schema extends z.ZodType>(request: KubernetesRequest, schema: Schema) => Promise<z.output<Schema>>;
  /**
   * The lines of a watch as they arrive. Ends when the API server ends the watch or the signal aborts. Throws at a line that is too long,
   * after `timeoutMs`, and if the API server has not accepted the request within 30 s. `opened` is called when it has.
   */
  readonly lines: (request: KubernetesRequest, opened?: () => void) => AsyncGenerator<string, void>;
}

export interface KubernetesAccess {
  /** Such as `https://10.96.0.1:443`. */
  readonly origin: string;
  /** Contains `token`, `ca.crt` and `namespace`. */
  readonly serviceAccountDir: string;
}

/** The origin for `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. The host of an IPv6 cluster has no brackets. */
export const apiServerOrigin = (host: string, port: string): string => `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;

/** Opens no connection yet. Throws a `KubernetesError` if the namespace cannot be read. */
export function createKubernetesClient(host: Host, access: KubernetesAccess): KubernetesClient {
  return {
    namespace: readAccountFile(host, access, 'namespace'),
    request: (request, schema) =>
      repeatWhileBusy(host, request, () => sendRequest(host, access, request, schema)).catch((error) => {
        throw apiServerConnectionError(access.origin, request.path, error);
      }),
    lines: (request, opened) => watchLines(host, access, request, opened),
  };
}

/** Undefined: the request is not repeated. */
function busyDelayMs(error: unknown): number | undefined {
  if (!(error instanceof KubernetesError)) return undefined;
  const { status = 0, retryAfterMs } = error;
  if (retryAfterMs === undefined) return status === 429 ? repeats.defaultDelayMs : undefined;
  return status === 429 || status >= 500 ? Math.min(retryAfterMs, repeats.delayMsMax) : undefined;
}

async function repeatWhileBusy<T>({ time }: Host, request: KubernetesRequest, send: () => Promise<T>): Promise<T> {
  const { timeoutMs = Infinity, signal, onBusy } = request;
  const endsAt = time.monotonic() + timeoutMs;
  for (let count = 0; ; count += 1) {
    try {
      return await send();
    } catch (error) {
      const delayMs = busyDelayMs(error);
      if (delayMs === undefined || count === repeats.countMax || time.monotonic() + delayMs >= endsAt) throw error;
      onBusy?.();
      await time.sleep(delayMs, { signal });
    }
  }
}

async function sendRequest<Schema extends z.ZodType>(
  host: Host,
  access: KubernetesAccess,
  request: KubernetesRequest,
  schema: Schema,
): Promise<z.output<Schema>> {
  const { path, timeoutMs = kubernetesLimits.timeoutMs } = request;
  const options = { ...httpRequestOf(host, access, request), timeoutMs, bytesMax: kubernetesLimits.answerBytesMax };
  const { status, headers, bytes, json } = await requestJson(host, access.origin, options);
  if (status >= 300) throw apiServerRejection(path, status, bytes, headers['retry-after']);
  if (bytes === undefined) throw invalidAnswer(path, 'it is too large');
  const parsed = schema.safeParse(json());
  if (!parsed.success) throw invalidAnswer(path, z.prettifyError(parsed.error).split('\n', 2).join(''));
  return parsed.data;
}

async function* watchLines(
  host: Host,
  access: KubernetesAccess,
  request: KubernetesRequest,
  opened?: () => void,
): AsyncGenerator<string, void> {
  const { path, timeoutMs, signal } = request;
  if (signal?.aborted) return;
  const ending = linkedAbort(signal);
  const expire = () => ending.abort(timeoutError());
  const deadline = timeoutMs === undefined ? undefined : host.time.setTimeout(expire, timeoutMs);
  const sent = { ...request, signal: ending.signal };
  try {
    const answer = await repeatWhileBusy(host, sent, () => openWatch(host, access, sent, expire));
    opened?.();
    for await (const line of readLines(answer, kubernetesLimits.lineBytesMax)) {
      if (line === undefined) throw invalidAnswer(path, 'an event is too large');
      yield line;
    }
    ending.signal.throwIfAborted();
  } catch (error) {
    if (!signal?.aborted) throw apiServerConnectionError(access.origin, path, ending.signal.reason ?? error);
  } finally {
    host.time.clear(deadline);
    ending.release();
  }
}

/** `expire` must abort the request. It is called if the API server does not respond in time. */
async function openWatch(host: Host, access: KubernetesAccess, request: KubernetesRequest, expire: () => void): Promise<IncomingMessage> {
  const acceptance = host.time.setTimeout(expire, kubernetesLimits.timeoutMs);
  try {
    const answer = await openResponse(host.network, access.origin, httpRequestOf(host, access, request));
    const { statusCode: status = 0, headers } = answer;
    if (status < 300) return answer;
    throw apiServerRejection(request.path, status, await readLimited(answer, kubernetesLimits.lineBytesMax), headers['retry-after']);
  } finally {
    host.time.clear(acceptance);
  }
}

function httpRequestOf(
  host: Host,
  access: KubernetesAccess,
  { method = 'GET', path, query = {}, body, signal }: KubernetesRequest,
): HttpRequest {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) parameters.set(name, String(value));
  return {
    method,
    path: `${path}?${parameters}`,
    // The API server names the manager of the fields that a client writes after its user agent.
    headers: { accept: 'application/json', authorization: `Bearer ${readAccountFile(host, access, 'token')}`, 'user-agent': 'opengslb' },
    ...trustAnchors(readAccountFile(host, access, 'ca.crt'), host.time.wall()),
    // As in client-go, an intermediate authority ends the chain even if the file has its root.
    allowPartialTrustChain: true,
    agent: false,
    body,
    signal,
  };
}

/** The files are small and in memory. */
function readAccountFile({ files }: Host, { serviceAccountDir }: KubernetesAccess, name: string): string {
  const path = join(serviceAccountDir, name);
  try {
    return readOrRecall(files, path, () => pemText(files.readFileSync(path), path)).trim();
  } catch (error) {
    if (error instanceof NotTextError) throw new KubernetesError('kubernetes-account-unreadable', error.message, error.remedy);
    throw new KubernetesError(
      'kubernetes-account-unreadable',
      `cannot read ${path}: ${connectionErrorCode(error)}`,
      'run the agent in a pod with automountServiceAccountToken, or set --service-account to a folder with token, ca.crt and namespace',
    );
  }
}

const invalidAnswer = (path: string, reason: string): KubernetesError =>
  new KubernetesError(
    'kubernetes-answer-invalid',
    `answer of the API server to ${path} rejected: ${reason}`,
    'check that KUBERNETES_SERVICE_HOST is the address of an API server',
  );
