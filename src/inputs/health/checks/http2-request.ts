/** Sends one request of HTTP/2 (RFC 9113) on a connection of an attempt, for the HTTP check and the gRPC check. */
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { checkTypes } from '../../../base/values/check-types.ts';
import type { Attempt } from '../attempt.ts';
import { type CheckTarget, checkLimits } from '../check.ts';
import { headerHost, hostHeader } from '../connection/connection.ts';
import { tooManyInformational } from '../failure-reasons.ts';
import type { HttpResponse } from './http-response.ts';

/** Node's default of 128 would reject responses that pass in HTTP/1.1. */
const headerFieldsMax = 2_000;

export function openHttp2Session({ target }: Attempt, socket: Socket): ClientHttp2Session {
  return connect(`${checkTypes[target.type].usesTls ? 'https' : 'http'}://${hostHeader(target)}`, {
    createConnection: () => socket,
    maxHeaderListPairs: headerFieldsMax,
    settings: { enablePush: false, maxHeaderListSize: checkLimits.headerBytesMax },
  });
}

/** RFC 9113 section 8.2.2 forbids these, and `:authority` replaces Host. */
const ofHttp1 = /^(?:host|connection|keep-alive|proxy-connection|upgrade|http2-settings|te)$/;

/** `receive` gets the response and the time of its first byte. Of two headers with one name, the later one is sent. */
export function sendHttp2Request(
  attempt: Attempt,
  socket: Socket,
  headers: CheckTarget['headers'],
  receive: (response: HttpResponse, firstByteAt: number) => void,
): void {
  const { target } = attempt;
  const body = target.monitor?.body;
  const fields = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value] as const);
  let isCurrent = true;
  // After a redirect, the end of this session must not end the attempt.
  const fail = (error: unknown) => isCurrent && attempt.fail(error);
  const session = openHttp2Session(attempt, socket).on('error', fail);
  session.once('remoteSettings', () => attempt.recoverWith(undefined));
  const stream = session.request(
    {
      ...Object.fromEntries(fields.filter(([name]) => !ofHttp1.test(name))),
      ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
      ':method': target.method,
      ':authority': headerHost(headers) ?? hostHeader(target),
      ':path': target.path,
    },
    { endStream: body === undefined },
  );
  if (body !== undefined) stream.end(body);
  attempt.atDisconnect(() => {
    isCurrent = false;
    stream.close(constants.NGHTTP2_CANCEL);
    session.close();
  });

  let informational = 0;
  let response: PassThrough | undefined;
  stream.on('error', fail);
  stream.on('headers', () => ++informational > checkLimits.informationalMax && attempt.end(tooManyInformational));
  stream.once('response', (received) => {
    const firstByteAt = attempt.elapsedUs();
    response = new PassThrough();
    receive(Object.assign(response, { statusCode: received[':status'], headers: withoutPseudoHeaders(received) }), firstByteAt);
    stream.pipe(response, { end: false });
  });
  const failAsReset = () => fail(Object.assign(new Error('reset'), { code: 'ERR_HTTP2_STREAM_ERROR' }));
  stream.once('close', () => response?.writableEnded || failAsReset());
  // Node also ends a stream that was cancelled, and its part of the body must not pass for the whole.
  stream.once('end', () => {
    if (response === undefined || stream.rstCode) return failAsReset();
    if (isCurrent) attempt.received();
    return response.end();
  });
}

function withoutPseudoHeaders(headers: IncomingHttpHeaders): HttpResponse['headers'] {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(':')));
}
