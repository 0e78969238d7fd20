/**
 * Checks a gRPC server, with or without TLS, by the gRPC health checking protocol (github.com/grpc/grpc/blob/master/doc/health-checking.md):
 * `grpc.health.v1.Health/Check` must answer SERVING. The two messages have one field each, so they are encoded here.
 */
import { type ClientHttp2Stream, constants } from 'node:http2';
import type { Socket } from 'node:net';
import { type Attempt, attempt } from '../attempt.ts';
import type { Check } from '../check.ts';
import { type ConnectionOptions, hostHeader, openConnection } from '../connection/connection.ts';
import { openHttp2Session } from './http2-request.ts';

export function createGrpcCheck(options: ConnectionOptions): Check {
  return (target, signal) =>
    attempt(target, signal, (attempt) =>
      openConnection(attempt, options, (socket) => requestHealth(attempt, socket, options.userAgent), ['h2']),
    );
}

function requestHealth(attempt: Attempt, socket: Socket, userAgent: string): void {
  const { target } = attempt;
  const scheme = target.type === 'grpcs' ? 'https' : 'http';
  attempt.enter('firstByte');
  const session = openHttp2Session(attempt, socket);
  session.on('error', attempt.fail);
  const own = Object.fromEntries(Object.entries(target.headers).map(([name, value]) => [name.toLowerCase(), value]));
  const stream = session.request({
    'user-agent': userAgent,
    ...own,
    ':method': 'POST',
    ':scheme': scheme,
    ':authority': hostHeader(target),
    ':path': '/grpc.health.v1.Health/Check',
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  stream.on('error', attempt.fail);
  stream.end(encodeRequest(target.grpcService ?? ''));
  readAnswer(attempt, stream, () => session.close());
}

function readAnswer(attempt: Attempt, stream: ClientHttp2Stream, close: () => void): void {
  let firstByteAt: number | undefined;
  let httpStatus = 0;
  /** In the trailers, or in the header of a response without a body. */
  let grpcStatus: unknown;
  let body = Buffer.alloc(0);
  const end = (reason: string | null) => {
    attempt.end(reason, firstByteAt);
    close();
  };
  stream.on('response', (headers) => {
    firstByteAt = attempt.elapsedUs();
    httpStatus = headers[':status'] ?? 0;
    attempt.found({ status: httpStatus });
    grpcStatus = headers['grpc-status'];
  });
  stream.on('trailers', (trailers) => {
    grpcStatus = trailers['grpc-status'];
  });
  stream.on('data', (chunk: Buffer) => {
    body = Buffer.concat([body, chunk]);
    if (body.length <= answerBytesMax) return;
    end('the answer is not a gRPC health status');
    stream.close(constants.NGHTTP2_CANCEL);
  });
  stream.once('end', () => end(problemOf(httpStatus, grpcStatus, body)));
}

/** A health response has 7 bytes. */
const answerBytesMax = 1_024;

/** By number, as gRPC defines them. */
const grpcStatuses =
  'OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED'.split(
    ' ',
  );
const healthStatuses = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const;

/** Null: the server is healthy. */
function problemOf(httpStatus: number, grpcStatus: unknown, body: Buffer): string | null {
  if (httpStatus !== 200) return `status ${httpStatus}, expected 200`;
  const code = grpcStatuses[Number(grpcStatus)];
  if (grpcStatus === undefined || code === undefined) return 'the answer is not gRPC';
  if (code === 'NOT_FOUND') return 'the gRPC server does not know this service';
  if (code === 'UNIMPLEMENTED') return 'the gRPC server does not implement grpc.health.v1.Health';
  if (code !== 'OK') return `gRPC status ${code}`;
  const status = healthStatuses[decodeStatus(body)];
  if (status === undefined) return 'the answer is not a gRPC health status';
  return status === 'SERVING' ? null : `gRPC health status ${status}`;
}

/** A message has a byte for its compression and its length in four bytes before it. */
const prefixBytes = 5;

/** `string service = 1`; an empty text is left out. The name has at most 127 bytes, so that its length is one byte. */
function encodeRequest(service: string): Buffer {
  const message = service === '' ? Buffer.alloc(0) : Buffer.concat([Buffer.from([0x0a, service.length]), Buffer.from(service)]);
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** `ServingStatus status = 1`; 0 is left out. -1: another message. */
function decodeStatus(body: Buffer): number {
  const [isCompressed] = body;
  if (isCompressed !== 0 || body.length < prefixBytes || body.readUInt32BE(1) !== body.length - prefixBytes) return -1;
  const [field, value] = body.subarray(prefixBytes);
  if (field === undefined) return 0;
  return field === 0x08 && value !== undefined ? value : -1;
}
