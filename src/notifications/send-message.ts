/**
 * Sends one POST request. Redirects are not followed: they would send the message, and often a token in its URL, to another host. The body is
 * sent only after `mayStillSend` agrees on the open connection: a node that was stopped for a while may have lost its lease.
 */
import { type ClientRequest, type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { reasonOf } from '../health/failure-reasons.ts';
import { resolveName } from '../health/resolve-name.ts';
import { parseRetryAfter } from '../platform/http-request.ts';

export interface Request {
  /** A secret. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/**
 *     the receiver                                 outcome
 *     answers 2xx                                  accepted
 *     cannot be reached, or answers 3xx or 4xx     rejected
 *     answers 502 or 503: a proxy without server   rejected
 *     answers 500, 504 or another status           unclear: it may have processed the message
 *     does not answer in time, or disconnects      unclear
 */
export type Outcome =
  | { readonly kind: 'accepted' }
  | {
      readonly kind: 'rejected' | 'unclear';
      /** Contains no part of the URL. */
      readonly reason: string;
      /** `Retry-After`, at most an hour. */
      readonly retryAfterMs?: number;
    }
  /** `mayStillSend` returned false. Nothing was sent. */
  | { readonly kind: 'withheld' };

export interface SendOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly mayStillSend: () => boolean;
}

/** Never rejects. */
export function sendMessage({ url, headers, body }: Request, { timeoutMs, signal, mayStillSend }: SendOptions): Promise<Outcome> {
  return new Promise((resolve) => {
    const resolution = new AbortController();
    let isSent = false;
    let timer: NodeJS.Timeout | undefined;
    let request: ClientRequest | undefined;
    const end = (outcome: Outcome) => {
      clearTimeout(timer);
      resolution.abort();
      signal.removeEventListener('abort', cancel);
      resolve(outcome);
      request?.destroy();
    };
    const fail = (reason: string) => end({ kind: isSent ? 'unclear' : 'rejected', reason });
    const cancel = () => fail('the node stopped');
    timer = setTimeout(() => fail(`no answer within ${timeoutMs / 1_000} s`), timeoutMs);
    signal.addEventListener('abort', cancel);
    try {
      const isSecure = /^https:/i.test(url);
      request = (isSecure ? requestHttps : requestHttp)(url, {
        method: 'POST',
        agent: false,
        lookup: lookup(resolution.signal),
        // @ts-expect-error: passed on to the socket, but missing in the types of Node 20.
        autoSelectFamily: true,
        headers: { ...headers, 'Content-Length': Buffer.byteLength(body) },
      });
      request.once('socket', (socket) => {
        socket.once(isSecure ? 'secureConnect' : 'connect', () => {
          if (!mayStillSend()) return end({ kind: 'withheld' });
          isSent = true;
          request?.end(body);
        });
      });
      request.once('response', (response) => end(outcomeOf(response)));
      // Also after the end: an error without a listener would stop the process.
      request.on('error', (error) => fail(reasonOf(error)));
    } catch (error) {
      fail(reasonOf(error));
    }
  });
}

function outcomeOf({ statusCode: status = 0, headers }: IncomingMessage): Outcome {
  if (status >= 200 && status < 300) return { kind: 'accepted' };
  const isRejected = (status >= 300 && status < 500) || status === 502 || status === 503;
  const retryAfterMs = parseRetryAfter(headers['retry-after'], Date.now());
  return {
    kind: isRejected ? 'rejected' : 'unclear',
    reason: `the receiver answered ${status}${status >= 300 && status < 400 ? '; redirects are not followed' : ''}`,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  };
}

/** Without the C library, which blocks a thread for each name. */
function lookup(signal: AbortSignal): LookupFunction {
  return (name, _options, callback) => {
    resolveName(name, signal).then(
      (addresses) =>
        callback(
          null,
          Array.from(addresses, (address) => ({ address, family: isIP(address) })),
        ),
      (error: Error) => callback(error, []),
    );
  };
}
