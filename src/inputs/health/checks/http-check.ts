/**
 * Checks an HTTP server, with or without TLS: one request on a new connection. The result depends on the status and the conditions
 * (`conditions.ts`). Only monitors follow redirects, each on a new connection, and read the whole response (`http-transfer.ts`).
 *
 * A check offers only HTTP/1.1, which costs less and can keep its connection. A server that refuses it gets another connection:
 *
 *     the server                                                        the next connection
 *     rejects the offer with an alert (RFC 7301 section 3.2)            offers HTTP/2; after a second alert, a third one offers nothing
 *     selects no protocol, and soon closes the connection in silence    offers HTTP/2
 *     replies as in `http1-refusal.ts`, with no expected status         the same; without TLS, it begins with HTTP/2
 *     does anything else                                                none
 */
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { type Attempt, attempt } from '../attempt.ts';
import { type Check, type CheckTarget, checkLimits } from '../check.ts';
import { type ConnectionOptions, type Forwarding, failOnError, hostHeader, openConnection } from '../connection/connection.ts';
import { noCommonProtocol, quotedReply, tooManyInformational } from '../failure-reasons.ts';
import { evaluateResponse, wrongStatus } from './conditions.ts';
import { readText } from './http-body.ts';
import { type Cookies, createCookies, headersWithCookies, storeCookies } from './http-cookies.ts';
import { redirectOf } from './http-redirect.ts';
import type { HttpResponse } from './http-response.ts';
import { discardBody, readTransfer } from './http-transfer.ts';
import { refusesHttp1 } from './http1-refusal.ts';
import { sendHttp2Request } from './http2-request.ts';

/** Headers that announce a body. They follow from the body, and without one the server would wait for it. */
const bodyHeaders: readonly string[] = ['content-length', 'transfer-encoding'];

/** After this time, a server that spoke only HTTP/2 is asked for HTTP/1.1 again. */
const http2MemoryMs = 600_000;
const http2ServersMax = 10_000;

/** Headers of the target replace default headers of the same name. */
export function createHttpCheck(options: ConnectionOptions): Check {
  const http2Until = new Map<string, number>();
  return (target, signal) => attempt(target, signal, (attempt) => startExchange({ attempt, options, redirects: 0, http2Until }));
}

/** One request and its response. */
interface Exchange {
  readonly attempt: Attempt;
  readonly options: ConnectionOptions;
  /** Number of redirects that led to this request. */
  readonly redirects: number;
  /** Those that these redirects have set; undefined before the first one. */
  readonly cookies?: Cookies;
  /** By `serverKey`, the servers with TLS that speak only HTTP/2. Without it, each of their checks would need two connections. */
  readonly http2Until?: Map<string, number>;
  /** Called with a new connection before its request of HTTP/1.1. */
  readonly beforeHttp1?: (socket: Socket) => void;
}

const serverKey = ({ address, port, serverName, host }: CheckTarget): string => `${address} ${port} ${serverName ?? host}`;
const protocolOf = (socket: Socket) => (socket as Partial<TLSSocket>).alpnProtocol;

/** Implements the table above. */
export function startExchange(exchange: Exchange): void {
  const { attempt, options, http2Until } = exchange;
  const { target, host } = attempt;
  const rejected = Object.keys(target.headers).find((name) => bodyHeaders.includes(name.toLowerCase()));
  const opened = (socket: Socket, forwarding: Forwarding | undefined) => {
    attempt.recoverWith(undefined);
    if (rejected !== undefined) {
      attempt.end(`header ${quotedReply(rejected)} cannot be set: a check sends no body`);
      socket.end();
    } else if (protocolOf(socket) === 'h2') requestInHttp2(exchange, socket);
    else {
      exchange.beforeHttp1?.(socket);
      sendRequest(exchange, socket, forwarding, forwarding === undefined);
    }
  };
  attempt.recoverWith((reason) => {
    if (reason !== noCommonProtocol) return false;
    attempt.disconnect();
    attempt.recoverWith((second) => {
      if (second !== noCommonProtocol) return false;
      attempt.disconnect();
      failOnError(attempt, () => openConnection(attempt, options, opened));
      return true;
    });
    const openedForHttp2 = (socket: Socket) => {
      rememberProtocol(exchange, socket);
      opened(socket, undefined);
    };
    failOnError(attempt, () => openConnection(attempt, options, openedForHttp2, ['h2']));
    return true;
  });
  const isKnown = http2Until?.size && host.time.monotonic() < (http2Until.get(serverKey(target)) ?? 0);
  openConnection(attempt, options, opened, isKnown ? ['h2', 'http/1.1'] : ['http/1.1']);
}

function rememberProtocol({ attempt: { target, host }, http2Until }: Exchange, socket: Socket): void {
  if (protocolOf(socket) !== 'h2') return;
  if (http2Until?.size === http2ServersMax) http2Until.clear();
  http2Until?.set(serverKey(target), host.time.monotonic() + http2MemoryMs);
}

/** If the server does not speak HTTP/2 either, the check fails with the `reason` and the `status` of its first connection. */
function repeatInHttp2(exchange: Exchange, reason: string, status: number | null): void {
  const { attempt, options } = exchange;
  const giveUp = (socket?: Socket) => {
    attempt.found({ status });
    attempt.end(reason);
    socket?.destroy();
    return true;
  };
  const opened = (socket: Socket) => {
    if (protocolOf(socket) !== 'h2' && attempt.target.type === 'https') return giveUp(socket);
    rememberProtocol(exchange, socket);
    attempt.recoverWith(() => giveUp(socket));
    return requestInHttp2(exchange, socket);
  };
  attempt.disconnect();
  attempt.recoverWith(() => giveUp());
  failOnError(attempt, () => openConnection(attempt, options, opened, ['h2']));
}

function headersOf({ attempt: { target }, options, cookies }: Exchange): CheckTarget['headers'] {
  return {
    'User-Agent': options.userAgent,
    Accept: '*/*',
    ...(cookies === undefined ? target.headers : headersWithCookies(cookies, target)),
  };
}

function requestInHttp2(exchange: Exchange, socket: Socket): void {
  exchange.attempt.enter('firstByte');
  sendHttp2Request(exchange.attempt, socket, headersOf(exchange), (response, firstByteAt) => evaluate(exchange, response, firstByteAt));
}

/** Sends a request of HTTP/1.1. `mayRepeat`: whether a refusal leads to a request of HTTP/2. */
export function sendRequest(exchange: Exchange, socket: Socket, forwarding?: Forwarding, mayRepeat = false): void {
  const { attempt } = exchange;
  const { target } = attempt;
  const sentAt = attempt.elapsedUs();
  attempt.enter('firstByte', sentAt);
  let firstByteAt: number | undefined;
  let [isRefused, isRepeated] = [false, false];
  const body = target.monitor?.body;
  // Node adds it only for methods that usually have a body.
  const length = body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) };
  acceptEarlyResponse(socket);
  const httpRequest = request({
    createConnection: () => socket,
    method: target.method,
    path: forwarding?.url ?? target.path,
    headers: { Host: hostHeader(target), ...headersOf(exchange), ...forwarding?.headers, ...length },
    maxHeaderSize: checkLimits.headerBytesMax,
    // Accepts common malformed headers, such as control characters in a cookie. Nothing is forwarded, so leniency cannot split requests.
    insecureHTTPParser: true,
  });
  const repeat = (reason: string, status: number | null) => {
    isRepeated = true;
    repeatInHttp2(exchange, reason, status);
  };
  if (mayRepeat)
    attempt.recoverWith((reason) => {
      // A repetition after a longer wait could time out, and the server would then seem silent.
      const isSoon = (attempt.elapsedUs() - sentAt) / 1_000 < target.timeoutMs / 4;
      const isDropped = target.type === 'https' && protocolOf(socket) === false && firstByteAt === undefined;
      if (isRefused || (isDropped && isSoon)) repeat(reason, null);
      return isRepeated;
    });
  // Before the parser reads it.
  const readFirst = (chunk: Buffer) => {
    firstByteAt = attempt.elapsedUs();
    const text = chunk.toString('latin1');
    isRefused = mayRepeat && refusesHttp1(text);
    hideRepeatedLength(chunk, text);
  };
  httpRequest.once('socket', () => socket.prependOnceListener('data', readFirst));
  limitInformational(attempt, httpRequest, socket);
  let response: IncomingMessage | undefined;
  // Bytes after a complete response, such as a body in the response to HEAD, do no harm.
  httpRequest.on('error', (error) => !isRepeated && response?.complete !== true && attempt.fail(error));
  httpRequest.once('response', (received) => {
    response = received;
    attempt.recoverWith(undefined);
    const { statusCode: status = 0 } = received;
    const refusal = isRefused ? wrongStatus(status, target.expectedStatus) : null;
    if (refusal === null) evaluate(exchange, response, firstByteAt);
    else repeat(refusal, status);
  });
  httpRequest.once('upgrade', (response) => {
    evaluate(exchange, response, firstByteAt);
    socket.end();
  });
  httpRequest.end(body);
}

/**
 * A script behind inetd may respond before it has read the request. Node drops a socket with unread bytes, because on a reused
 * connection they belong to another request, and has no option for this. A kept connection closes at such bytes (`kept-socket.ts`).
 */
function acceptEarlyResponse(socket: Socket): void {
  const { _handle: handle } = socket as Socket & { readonly _handle?: { hasPendingRead?: () => boolean } | null };
  if (handle?.hasPendingRead !== undefined) handle.hasPendingRead = () => false;
}

/**
 * The parser accepts any number of informational responses and empty lines before the final response: an endless sequence would occupy
 * this process until the timeout. The last chunk does not count, because it may contain the body.
 */
function limitInformational(attempt: Attempt, httpRequest: ClientRequest, socket: Socket): void {
  let responses = 0;
  let bytes = 0;
  const fail = () => {
    stop();
    attempt.end(tooManyInformational);
    socket.destroy();
  };
  const countBytes = (chunk: Buffer) => {
    if (bytes > checkLimits.bytesBeforeResponseMax) fail();
    bytes += chunk.length;
  };
  const countResponse = () => {
    responses += 1;
    if (responses > checkLimits.informationalMax) fail();
  };
  const stop = () => {
    socket.off('data', countBytes);
    httpRequest.off('information', countResponse);
  };
  httpRequest.once('socket', () => socket.prependListener('data', countBytes));
  httpRequest.on('information', countResponse).once('response', stop).once('upgrade', stop);
}

/**
 * Renames repetitions of a Content-Length header with the same value. RFC 9110 section 8.6 allows clients to accept them, as browsers do,
 * but Node's parser never does.
 */
function hideRepeatedLength(chunk: Buffer, text: string): void {
  const [head = ''] = text.split(/\r?\n\r?\n/, 1);
  if (!/\ncontent-length:.*\ncontent-length:/is.test(head)) return;
  const [first, ...others] = head.matchAll(/\ncontent-length:[ \t]*(\d+)[ \t]*(?=\r?\n|$)/gi);
  for (const { index, 1: length } of others) if (length === first?.[1]) chunk.write('x', index + 1, 'latin1');
}

/**
 * A health check ends at the first byte if its result depends on status and headers alone, and otherwise as soon as it is certain. A
 * monitor evaluates the last response, and by default reads it to its end.
 */
function evaluate(exchange: Exchange, response: HttpResponse, firstByteAt: number | undefined): void {
  const { attempt, redirects } = exchange;
  const { target } = attempt;
  const status = response.statusCode ?? 0;
  // An error event without a listener would end the process.
  response.on('error', attempt.fail);
  if (status >= 100) attempt.found({ status });
  if (target.monitor !== undefined) {
    attempt.enter('transfer', firstByteAt);
    const next = redirectOf(target, response, redirects);
    if (next === undefined) readTransfer(attempt, response, evaluateResponse(target, status, response.headers));
    else if (typeof next === 'string') {
      attempt.end(next);
      response.resume();
    } else followRedirect(exchange, response, next);
    return;
  }
  const { failure, body } = evaluateResponse(target, status, response.headers);
  if (body === undefined) {
    attempt.end(failure, firstByteAt);
    response.resume();
    return;
  }
  attempt.enter('transfer', firstByteAt);
  response.once('end', attempt.received);
  readText(response, body.take, (problem) => {
    const readAt = attempt.elapsedUs();
    attempt.end(body.finish(problem), readAt);
  });
}

function followRedirect(exchange: Exchange, response: HttpResponse, target: CheckTarget): void {
  const { attempt, redirects, cookies = createCookies() } = exchange;
  storeCookies(cookies, attempt.target, response);
  discardBody(attempt, response, () => startExchange({ ...exchange, attempt: { ...attempt, target }, redirects: redirects + 1, cookies }));
}
