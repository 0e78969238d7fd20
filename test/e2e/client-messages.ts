/** The first bytes that ordinary clients and proxies send on a connection, also those of clients that have reached the wrong port. */
import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { connect } from 'node:tls';
import { streamEncode } from 'dns-packet';
import { apiToken, type HttpRoutes, type Listener, service } from './listening-nodes.ts';

export interface Message {
  readonly name: string;
  readonly bytes: Buffer;
  /** The statuses of the first responses that the listener owes. Undefined: it may also close the connection, or wait. */
  readonly statuses?: readonly number[] | undefined;
}

const body = JSON.stringify({ action: 'drain', reason: 'test' });
const json = 'Content-Type: application/json';
const sized = [json, `Content-Length: ${body.length}`];
const streamPath = '/api/v1/events/stream';
const webSocket = ['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Version: 13', 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=='];
const offers = {
  h2c: ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: AAMAAABk'],
  'TLS/1.2': ['Connection: Upgrade', 'Upgrade: TLS/1.2'],
  'a WebSocket': webSocket,
};

export const clientHello = await captureClientHello();

async function captureClientHello(): Promise<Buffer> {
  const sent = new PassThrough();
  const client = connect({ socket: Duplex.from({ readable: new PassThrough(), writable: sent }) }).on('error', () => {});
  const [bytes] = await once(sent, 'data');
  client.destroy();
  return bytes;
}

/** A listener that does not speak HTTP gets the requests for any page. */
const anyPage: HttpRoutes = { read: ['/', 0], write: ['POST', '/', 0] };

export function messagesFor({ http, usesTls }: Listener): Message[] {
  const { read, write, hasEventStream } = http ?? anyPage;
  const [path, status] = read;
  const [method, writePath, writeStatus] = write;
  // Only the API with TLS has tokens.
  const common = ['Host: 127.0.0.1', ...(usesTls ? [`Authorization: Bearer ${apiToken}`] : [])];
  const head = (line: string, ...headers: string[]) => `${[`${line} HTTP/1.1`, ...common, ...headers].join('\r\n')}\r\n\r\n`;
  const message = (name: string, bytes: string | Buffer, ...statuses: number[]): Message => ({
    name,
    bytes: typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes,
    statuses: http !== undefined && statuses.length > 0 ? statuses : undefined,
  });
  const ofStream = (...statuses: number[]) => (hasEventStream ? statuses : []);
  const get = head(`GET ${path}`);
  const writing = (...headers: string[]) => head(`${method} ${writePath}`, ...headers);
  const chunked = (...headers: string[]) =>
    `${writing(json, 'Transfer-Encoding: chunked', ...headers)}${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
  const stream = head(`GET ${streamPath}`, ...webSocket);
  return [
    message('GET', get, status),
    message('HEAD', head(`HEAD ${path}`), status),
    message('a body', writing(...sized) + body, writeStatus),
    message('two requests at once', get + get, status),
    message('HTTP/1.0', get.replace('HTTP/1.1', 'HTTP/1.0'), status),
    message('a target in absolute form', head(`GET http://127.0.0.1${path}`), status),
    message('Expect: 100-continue', writing(...sized, 'Expect: 100-continue') + body, 100, writeStatus),
    ...Object.entries(offers).flatMap(([protocol, offer]) => [
      message(`an offer of ${protocol}`, head(`GET ${path}`, ...offer), status),
      message(`an offer of ${protocol} with a body`, writing(...sized, ...offer) + body, writeStatus),
    ]),
    message('an offer of h2c with chunks', chunked(...offers.h2c), writeStatus),
    message('an offer of h2c with Expect', writing(...sized, ...offers.h2c, 'Expect: 100-continue') + body, 100, writeStatus),
    message('an offer of h2c at the event stream', head(`GET ${streamPath}`, ...offers.h2c), ...ofStream(426)),
    message('the event stream', stream, ...ofStream(101)),
    message('the event stream, and a frame without a mask', `${stream}\x81\x02hi`, ...ofStream(101)),
    message('the event stream without a key', head(`GET ${streamPath}`, ...webSocket.slice(0, -1)), ...ofStream(400)),
    message('the event stream with a body', head(`GET ${streamPath}`, ...webSocket, ...sized) + body, ...ofStream(101)),
    message('a POST at the event stream', head(`POST ${streamPath}`, ...webSocket, ...sized) + body, ...ofStream(405)),
    message('the event stream behind another request', get + stream, ...ofStream(status, 426)),
    message('an unknown expectation', head(`GET ${path}`, 'Expect: wonders')),
    message('CONNECT', head('CONNECT 127.0.0.1:443')),
    message('OPTIONS *', head('OPTIONS *')),
    message('the check of HAProxy', 'OPTIONS / HTTP/1.0\r\n\r\n'),
    message('no Host', `GET ${path} HTTP/1.1\r\n\r\n`),
    message('an invalid Host', `GET ${path} HTTP/1.1\r\nHost: [\r\n\r\n`),
    message('an invalid path', head('GET //manual/%zz\xff?%')),
    message('an invalid target in absolute form', head('GET http://[/')),
    message('an invalid chunk', `${writing(json, 'Transfer-Encoding: chunked')}zz\r\n`),
    message('large cookies', head(`GET ${path}`, `Cookie: a=${'b'.repeat(20_000)}`)),
    message('the preface of HTTP/2', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0'),
    message('PROXY version 1', `PROXY TCP4 192.0.2.1 192.0.2.2 50000 80\r\n${get}`),
    message('PROXY version 2', `\r\n\r\n\0\r\nQUIT\n\x20\0\0\0${get}`),
    message('TLS', clientHello),
    message('DNS', streamEncode({ type: 'query', id: 1, questions: [{ type: 'A', name: service }] })),
    message('SSH', 'SSH-2.0-OpenSSH_9.2\r\n'),
    message('a command for an agent', '{"command":"status"}\n'),
  ];
}
