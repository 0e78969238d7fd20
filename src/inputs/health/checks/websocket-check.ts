/**
 * Checks a WebSocket server, with or without TLS: it must accept the connection (RFC 6455 section 4) and answer a ping. A message that is
 * too long to be read is sufficient too. The phase `firstByte` ends with the accepted connection, `transfer` with the answer to the ping.
 */
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { errorCode } from '../../../platform/error-code.ts';
import { type Attempt, attempt } from '../attempt.ts';
import { type Check, type CheckTarget, checkLimits } from '../check.ts';
import { type ConnectionOptions, hostHeader, openConnection } from '../connection/connection.ts';

type Library = typeof import('ws');

const require = createRequire(import.meta.url);

export function createWebSocketCheck(options: ConnectionOptions): Check {
  return (target, signal) => {
    // Loaded with the first check, before its time is measured.
    const library = require('ws') as Library;
    return attempt(target, signal, (attempt) =>
      openConnection(attempt, options, (socket) => sendPing(library, attempt, socket, options.userAgent)),
    );
  };
}

function sendPing({ WebSocket }: Library, attempt: Attempt, connection: Socket, userAgent: string): void {
  const { target } = attempt;
  const host = hostHeader(target);
  const { protocols, headers } = separateProtocols(target.headers);
  attempt.enter('firstByte');
  // Always `ws`, because the connection has its TLS already.
  const socket = new WebSocket(`ws://${host}${target.path}`, protocols, {
    createConnection: () => connection,
    headers: { Host: host, 'User-Agent': userAgent, ...headers },
    maxHeaderSize: checkLimits.headerBytesMax,
    maxPayload: checkLimits.bodyBytesMax,
    perMessageDeflate: false,
  });
  socket.once('upgrade', ({ statusCode = 101 }) => {
    attempt.found({ status: statusCode });
    attempt.enter('transfer');
  });
  socket.once('unexpected-response', (_request, response) => {
    const { statusCode = 0 } = response;
    if (statusCode >= 100) attempt.found({ status: statusCode });
    attempt.end(`status ${statusCode}, expected 101`);
    response.resume();
  });
  socket.once('open', () => socket.ping());
  socket.once('pong', () => {
    attempt.end(null);
    socket.close();
  });
  // Errors of the handshake have no code. The library passes them to the connection, where the attempt would report them.
  const failed = (error: Error) => {
    if (errorCode(error) === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') attempt.end(null);
    else if (errorCode(error) === undefined) attempt.end('the server did not accept the WebSocket');
    else attempt.fail(error);
  };
  connection.prependListener('error', failed);
  socket.on('error', failed);
}

/** The library compares the subprotocol that the server selects with those that it knows, and rejects any other. */
function separateProtocols(all: CheckTarget['headers']): { readonly protocols: string[]; readonly headers: CheckTarget['headers'] } {
  const isProtocols = (name: string) => name.toLowerCase() === 'sec-websocket-protocol';
  const entries = Object.entries(all);
  const listed = entries.flatMap(([name, value]) => (isProtocols(name) ? value.split(',') : []));
  return {
    protocols: [...new Set(listed.map((protocol) => protocol.trim()))].filter((protocol) => protocol !== ''),
    headers: Object.fromEntries(entries.filter(([name]) => !isProtocols(name))),
  };
}
