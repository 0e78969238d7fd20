/**
 * Sends HTTP requests with JSON, limited in time and size. Redirects are not followed, so a token reaches only the named host. Callers
 * judge the status, validate the body and word their errors.
 */

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { linkedAbort } from './deadline-signal.ts';
import type { Host } from './host/host.ts';
import type { Network } from './host/network.ts';
import { timeoutError } from './host/time.ts';
import { parseJson } from './parse-json.ts';
import { readLimited } from './read-limited.ts';

/** Node's options, such as `agent` and `socketPath`. Its `timeout` limits the time without data. */
export interface HttpRequest extends RequestOptions {
  /** Sent as JSON. A buffer contains JSON already. */
  readonly body?: unknown;
  /** Called before the body arrives, while the connection is certainly open. If it throws, the request fails with that error. */
  readonly onResponse?: (response: IncomingMessage) => void;
}

export interface JsonResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Undefined: longer than `bytesMax`. */
  readonly bytes: Buffer | undefined;
  /** Undefined: the body is too long, or not JSON. */
  readonly json: () => unknown;
}

/** Rejects with a `TimeoutError` if the complete response takes longer than `timeoutMs`, else with the error of the connection. */
export async function requestJson(
  host: Host,
  url: string | URL,
  { timeoutMs, bytesMax, signal, ...request }: HttpRequest & { readonly timeoutMs: number; readonly bytesMax: number },
): Promise<JsonResponse> {
  const ending = linkedAbort(signal);
  const timer = host.time.setTimeout(() => ending.abort(timeoutError()), timeoutMs);
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Node reports no abort while an agent is still creating the connection.
      ending.signal.addEventListener('abort', () => isTimeout(ending.signal.reason) && reject(ending.signal.reason));
      openResponse(host.network, url, { ...request, signal: ending.signal }).then(resolve, reject);
    });
    const bytes = await readLimited(response, bytesMax);
    // A body that ends with its connection looks complete when it is aborted.
    ending.signal.throwIfAborted();
    return { status: response.statusCode ?? 0, headers: response.headers, bytes, json: () => parseJson(bytes?.toString() ?? '') };
  } catch (error) {
    throw isTimeout(ending.signal.reason) ? ending.signal.reason : error;
  } finally {
    host.time.clear(timer);
    ending.release();
  }
}

/** For streams: resolves as soon as the header of the response has arrived. */
export async function openResponse(
  network: Network,
  url: string | URL,
  { body, onResponse, ...options }: HttpRequest,
): Promise<IncomingMessage> {
  const content = body === undefined || Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body));
  const headers = { ...options.headers, ...(content && { 'content-type': 'application/json', 'content-length': content.length }) };
  return new Promise((resolve, reject) => {
    // Not `fetch`, which would take longer to load than all other modules of the command line together.
    const sent = network.request(new URL(url), { ...options, headers }, (response) => {
      try {
        onResponse?.(response);
        resolve(response);
      } catch (error) {
        response.destroy();
        reject(error);
      }
    });
    // Without the option, the event comes from Node's default agent, after 5 s.
    if (options.timeout !== undefined) sent.on('timeout', () => sent.destroy(timeoutError()));
    // Also after the response: an error without a listener would stop the process.
    sent.on('error', reject).end(content);
  });
}

export const isTimeout = (error: unknown): boolean => error instanceof Error && error.name === 'TimeoutError';

/**
 * `Retry-After` (RFC 9110 section 10.2.3) in milliseconds, at most an hour. A date is read only with `now`. `unitMs`: for a service that does
 * not count seconds. Undefined: missing or invalid.
 */
export function parseRetryAfter(value = '', now = Number.NaN, unitMs = 1_000): number | undefined {
  const ms = /^\d{1,9}$/.test(value) ? Number(value) * unitMs : Date.parse(value) - now;
  return Number.isNaN(ms) ? undefined : Math.min(Math.max(ms, 0), 3_600_000);
}
