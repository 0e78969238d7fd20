/**
 * Parses one line of an access log. Clients write parts of each line, so no field is found by a search for text that a client could send.
 *
 *     format           recognized by                                      host name
 *     common           ADDRESS - USER [TIME] "REQUEST" STATUS BYTES       a word before the address
 *     combined         the same, then "REFERER" "USER-AGENT"              the same
 *     proxy-manager    [TIME] ... STATUS - METHOD SCHEME HOST "PATH"      HOST
 *                      [Client ADDRESS] ...
 *     caddy            JSON of the logger http.log.access, or its         request.host
 *                      console form, which ends with JSON
 *     traefik          JSON with DownstreamStatus                         RequestHost
 */

import { familySpans, numberOfNetwork } from '../../base/client-networks.ts';
import { addressBits } from '../../base/network-bits.ts';
import { tryOr } from '../../base/try-or.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { type CaddyDurations, createCaddyDurations } from './caddy-durations.ts';

export type LogFormat = 'common' | 'combined' | 'proxy-manager' | 'caddy' | 'traefik';

export interface LoggedRequest {
  readonly format: LogFormat;
  /** The address of the client. Web servers write it in canonical form. */
  readonly client: string;
  /** The number of its /24 or /48: see `base/client-networks.ts`. */
  readonly network: number;
  /** Milliseconds since 1970. Undefined: the line has no time with a zone. */
  readonly at: number | undefined;
  /** In lower case, and without a port. Undefined: the format has none. */
  readonly host: string | undefined;
  readonly path: string;
  readonly status: number;
  /** For how long the web server had the request. Undefined: the format has no duration, or the request asks for a WebSocket. */
  readonly durationMs: number | undefined;
  /** The size of the body that was sent with the status 200. Undefined: the response has none, or the format has no duration. */
  readonly bytes: number | undefined;
  /** `stalled`: the visitor has waited in vain for the rest of the body. `uncertain`: only its usual size can show whether it is whole. */
  readonly body: 'whole' | 'stalled' | 'uncertain';
  readonly userAgent: string | undefined;
  /** Whether a header of a proxy names another client than the line does. */
  readonly isForwarded: boolean;
  /** The web server has `passed` it to another host, or has `received` it from one, as in `docs/passing-on.md`. */
  readonly mark: 'passed' | 'received' | undefined;
}

/**
 * `other`: a message of the web server that is about no request. `forgeable`: Traefik's common format escapes nothing, and decodes the
 * user name of a URL, so that one client can write whole lines with any address. `unknown`: the line has none of the formats.
 */
export type ParsedLine = LoggedRequest | 'other' | 'forgeable' | 'unknown';

/** Clients and rate limits provoke 501, 503 and 505. */
export const isServerError = (status: number): boolean =>
  status >= 500 && status < 600 && status !== 501 && status !== 503 && status !== 505;

/**
 * `passed`: the application has failed, and another host has responded instead. `given-up`: the visitor closed the connection while
 * waiting. `other`: neither a page nor a sign of a fault, such as 404.
 */
export type Outcome = 'success' | 'error' | 'passed' | 'unavailable' | 'given-up' | 'other';

/** A visitor who only follows the next link leaves sooner. */
const givenUpFromMs = 2_000;
/** A larger part of a body belongs to a download that the visitor has cancelled. */
const stalledBytesMax = 64 * 1024;

/** For a closed connection, Caddy logs 0 or 499, and Traefik and nginx log 499. */
export function outcomeOf({ status, durationMs = 0, body, mark }: LoggedRequest): Outcome {
  if (body === 'stalled') return 'given-up';
  if (mark === 'passed' && status >= 100 && status < 499) return 'passed';
  if (status >= 100 && status < 400) return 'success';
  if (isServerError(status)) return 'error';
  if (status === 503) return 'unavailable';
  return (status === 0 || status === 499) && durationMs >= givenUpFromMs ? 'given-up' : 'other';
}

const consoleHead = /^[^\t"]*\t[^\t]*\t([^\t]*)(?:\t[^\t]*\t(?=\{))?/;
const traefikEnd = / \d+ (?:"[^"]*"|-) (?:"[^"]*"|-) \d+ms$/;

/** Never throws, and takes linear time. All lines of a log share their `durations`. */
export function parseLine(line: string, durations: CaddyDurations = createCaddyDurations()): ParsedLine {
  if (line.startsWith('{"')) return parseJson(line, durations);
  if (line.endsWith('ms') && traefikEnd.test(line.slice(-1_024))) return 'forgeable';
  const request = parseProxyManager(line) ?? parseCommon(line);
  if (request !== 'unknown') return request;
  const [head, logger] = consoleHead.exec(line) ?? [];
  if (head === undefined || !/INFO|WARN|ERROR|DEBUG/.test(head)) return 'unknown';
  return isAccessLogger(logger) ? caddyRequest(objectIn(line.slice(head.length)), durations) : 'other';
}

/** The second word is a dash only in a line without a host name, so a Host that looks like an address is not taken for the client. */
const commonHead = /^(?:([^ ]*) )??([^ ]+) - /;
const quoted = String.raw`"([^"\\]*(?:\\.[^"\\]*)*)"`;
const commonTail = new RegExp(
  String.raw`^${quoted} (\d{3}) (?:\d+|-)(?: ${quoted} ${quoted}(?: ${quoted})?(?: (passed|received)$)?)?`,
  's',
);
const commonTimeLength = '03/Jan/2027:02:15:56 +0000'.length;

function parseCommon(line: string): LoggedRequest | 'unknown' {
  const [, host, address] = commonHead.exec(line) ?? [];
  // A user name may contain brackets and spaces, but nginx and Apache escape its quotes.
  const timeEnd = line.indexOf('] "');
  if (address === undefined || line[timeEnd - commonTimeLength - 1] !== '[') return 'unknown';
  const at = commonTime(line.slice(timeEnd - commonTimeLength, timeEnd));
  const [, request, status, , userAgent, next, mark] = commonTail.exec(line.slice(timeEnd + 2)) ?? [];
  if (request === undefined || at === undefined) return 'unknown';
  const path = request.slice(request.indexOf(' ') + 1, request.lastIndexOf(' '));
  // The format `main` of nginx ends with X-Forwarded-For. Other formats have other text there.
  const forwardedFor = next !== undefined && usualClient(lastOf(next)) !== undefined ? next : undefined;
  const format = userAgent === undefined ? 'common' : 'combined';
  return requestOf(format, {
    address,
    at,
    host,
    path,
    status: Number(status),
    userAgent,
    forwardedFor,
    mark: mark as LoggedRequest['mark'],
  });
}

const lastOf = (chain: string): string => chain.slice(chain.lastIndexOf(',') + 1).trim();

/** The statuses of the cache and of the upstreams come before the one that the client got. */
const proxyManagerLine =
  /^\[([^\]]{26})\] (?:[-\w ,:]{1,200} )?(\d{3}) - [^ "]+ https? ([^ "]*) "([^"]*)" \[Client ([^\] ]+)\] [^"]*"([^"]*)"/;

function parseProxyManager(line: string): LoggedRequest | 'unknown' | undefined {
  const [, time, status, host, path, address, userAgent] = proxyManagerLine.exec(line) ?? [];
  if (time === undefined) return undefined;
  return requestOf('proxy-manager', { address, at: commonTime(time), host, path, status: Number(status), userAgent });
}

const timeForm = /^\d\d\/\w{3}\/\d{4}:\d\d:\d\d:\d\d [+-]\d{4}$/;
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

function commonTime(text: string): number | undefined {
  const month = months.indexOf(text.slice(3, 6));
  if (month < 0 || !timeForm.test(text)) return undefined;
  const pair = (at: number) => 10 * (text.charCodeAt(at) - 48) + text.charCodeAt(at + 1) - 48;
  const zone = (60 * pair(22) + pair(24)) * (text[21] === '-' ? -1 : 1);
  return Date.UTC(100 * pair(7) + pair(9), month, pair(0), pair(12), pair(15) - zone, pair(18));
}

type Fields = Readonly<Record<string, unknown>>;

const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});
const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
const firstOf = (header: unknown): string | undefined => textOf(Array.isArray(header) ? header[0] : undefined);
/** The logger `http.log.error` repeats the request and the status. */
const isAccessLogger = (logger: unknown): boolean => textOf(logger)?.startsWith('http.log.access') === true;

function objectIn(text: string): Fields {
  return tryOr(() => fieldsOf(JSON.parse(text)), {});
}

function parseJson(line: string, durations: CaddyDurations): ParsedLine {
  const entry = objectIn(line);
  if (entry.DownstreamStatus !== undefined) return traefikRequest(entry);
  if (isAccessLogger(entry.logger)) return caddyRequest(entry, durations);
  return entry.level !== undefined && entry.ts !== undefined && entry.msg !== undefined ? 'other' : 'unknown';
}

function caddyRequest(entry: Fields, durations: CaddyDurations): LoggedRequest | 'unknown' {
  const request = fieldsOf(entry.request);
  const headers = fieldsOf(request.headers);
  const duration = headers.Upgrade === undefined ? durations(entry.duration, entry.status) : undefined;
  const bytes = bodyBytes(request.method, entry.status, entry.size);
  // No client can write a header of the response. On the second host it names the client, which Caddy 2.6 cannot log otherwise.
  const passed = firstOf(fieldsOf(entry.resp_headers)['Opengslb-Passed']) ?? '';
  const mark = passed.startsWith('for ') ? 'received' : undefined;
  return requestOf('caddy', {
    address: mark === 'received' ? lastOf(passed.slice(4)) : textOf(request.client_ip ?? request.remote_ip),
    mark: passed === 'on' ? 'passed' : mark,
    at: jsonTime(entry.ts),
    host: textOf(request.host),
    path: textOf(request.uri),
    status: entry.status,
    durationMs: duration === 'aborted' ? undefined : duration,
    bytes,
    body: bytes === undefined ? 'whole' : caddyBody(entry, bytes, duration),
    userAgent: firstOf(headers['User-Agent']),
    forwardedFor: firstOf(headers['Cf-Connecting-Ip'] ?? headers['X-Forwarded-For'] ?? headers['X-Real-Ip']),
  });
}

function traefikRequest(entry: Fields): LoggedRequest | 'unknown' {
  const chain = textOf(entry.ClientHost);
  const bytes = bodyBytes(entry.RequestMethod, entry.DownstreamStatus, entry.DownstreamContentSize);
  return requestOf('traefik', {
    // Behind a trusted proxy, this is the whole X-Forwarded-For. The client has written all but its last address.
    address: chain && lastOf(chain),
    at: jsonTime(entry.time),
    host: textOf(entry.RequestHost),
    path: textOf(entry.RequestPath),
    // Traefik logs 0 for a WebSocket that has worked.
    status: entry.DownstreamStatus === 0 ? 101 : entry.DownstreamStatus,
    durationMs: typeof entry.Duration === 'number' ? entry.Duration / 1e6 : undefined,
    bytes,
    body: bytes === 0 ? 'uncertain' : 'whole',
    userAgent: textOf(entry['request_User-Agent']),
    forwardedFor: textOf(entry['request_Cf-Connecting-Ip']),
  });
}

function bodyBytes(method: unknown, status: unknown, size: unknown): number | undefined {
  return method === 'GET' && status === 200 && typeof size === 'number' ? size : undefined;
}

/** Caddy logs the status of the header, also if the body never follows. A stream of events is silent and ends early by design. */
function caddyBody(entry: Fields, bytes: number, duration: ReturnType<CaddyDurations>): LoggedRequest['body'] {
  const headers = fieldsOf(entry.resp_headers);
  const [length, type = ''] = [firstOf(headers['Content-Length']), firstOf(headers['Content-Type'])];
  if (bytes >= stalledBytesMax || bytes >= Number(length) || type.startsWith('text/event-stream')) return 'whole';
  if (duration === 'aborted' || (duration === 0 && length !== undefined)) return 'stalled';
  if ((duration ?? 0) < givenUpFromMs) return 'whole';
  if (length !== undefined) return 'stalled';
  return type.includes('json') && bytes > 0 ? 'whole' : 'uncertain';
}

/** Caddy writes seconds, milliseconds or nanoseconds, or text. */
function jsonTime(value: unknown): number | undefined {
  if (typeof value === 'number' && value < 1e11) return value * 1_000;
  if (typeof value === 'number') return value < 1e14 ? value : value / 1e6;
  return typeof value === 'string' && /^\d{4}-[\dT:.-]{14,25}(?:Z|[+-][\d:]{4,5})$/.test(value)
    ? Date.parse(value) || undefined
    : undefined;
}

interface WrittenRequest
  extends Pick<LoggedRequest, 'at' | 'host' | 'userAgent'>,
    Partial<Pick<LoggedRequest, 'durationMs' | 'bytes' | 'body' | 'mark'>> {
  readonly address: string | undefined;
  readonly path: string | undefined;
  readonly status: unknown;
  readonly forwardedFor?: string | undefined;
}

function requestOf(format: LogFormat, written: WrittenRequest): LoggedRequest | 'unknown' {
  const { address = '', at, host, path = '', status, durationMs, bytes, body = 'whole', userAgent, forwardedFor, mark } = written;
  const found = usualClient(address) ?? otherClient(address);
  if (found === undefined || typeof status !== 'number') return 'unknown';
  const { client, network } = found;
  // An anonymized address has lost its last part, so only the start is compared.
  const isForwarded = forwardedFor !== undefined && !forwardedFor.includes(client.replace(/(?<=\.)0$|(?<=:):$/, ''));
  const name = host?.replace(/\.?:\d*$|\.$/, '').toLowerCase();
  return { format, client, network, at, host: name, path, status, durationMs, bytes, body, userAgent, isForwarded, mark };
}

type Client = Pick<LoggedRequest, 'client' | 'network'>;

const byte = String.raw`(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const usualIpv4 = new RegExp(String.raw`^(?:::ffff:)?(${byte}\.${byte}\.${byte}\.${byte})$`);
const usualIpv6 = /^([23][\da-f]{3}):([\da-f]{1,4}):(?:([\da-f]{1,4}):[\da-f:]{1,24}|(?::[\da-f]{1,4}){1,5})$/;

/** The general parser of addresses takes several times as long as the rest of a line. */
function usualClient(address: string): Client | undefined {
  const ipv4 = usualIpv4.exec(address);
  if (ipv4 !== null) return { client: ipv4[1] as string, network: (Number(ipv4[2]) << 16) + (Number(ipv4[3]) << 8) + Number(ipv4[4]) };
  const ipv6 = usualIpv6.exec(address);
  if (ipv6 === null) return undefined;
  const group = (index: number) => Number.parseInt(ipv6[index] ?? '0', 16);
  return { client: address, network: familySpans[128][0] + (group(1) * 0x1_0000 + group(2)) * 0x1_0000 + group(3) };
}

function otherClient(address: string): Client | undefined {
  // nginx writes `unix:` for a proxy that connects to a Unix socket.
  const client = address === 'unix:' ? '127.0.0.1' : canonicalAddress(address.slice(0, 64).replace(/%.*/, ''));
  return client === undefined ? undefined : { client, network: numberOfNetwork(addressBits(client)) };
}
