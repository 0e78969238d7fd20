/**
 * The URL of a monitor. Its scheme is the type of the check:
 *
 *     http, https, ws, wss    https://shop.example.com/health?full=1
 *     tcp, tls                tcp://192.0.2.7:5432             tls://mail.example.com:993
 *     smtp, imap, pop3        smtp://mail.example.com:587      TLS after STARTTLS; the same for postgres
 *     icmp                    icmp://192.0.2.7
 *     dns                     dns://192.0.2.53/example.com?type=MX&answer=10+mail.example.com
 *     grpc, grpcs             grpc://192.0.2.7:50051/shop.v1   the path is the name of the service; without one: the whole server
 */

import { domainToASCII } from 'node:url';
import { tryOr } from '../try-or.ts';
import { canonicalAddress } from './addresses.ts';
import { checkTypes, type MonitorScheme, monitorSchemes } from './check-types.ts';
import { hostOf } from './host-port.ts';

/** Record types that a check of a DNS server can query. */
export const monitoredRecordTypes = ['A', 'AAAA', 'CAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'] as const;
export type MonitoredRecordType = (typeof monitoredRecordTypes)[number];

export interface MonitorUrl {
  readonly scheme: MonitorScheme;
  /** IP address in canonical form, without brackets, or a name. */
  readonly host: string;
  /** 0 for icmp. */
  readonly port: number;
  /** Path and query, at least `/`. */
  readonly path: string;
  /** `user:password`, decoded; empty: none. Only for protocols with HTTP headers. */
  readonly login: string;
}

/** The query of a check of a DNS server. */
export interface DnsQuestion {
  readonly name: string;
  readonly type: MonitoredRecordType;
  /** Records that the answer must contain, in the notation of `dig +short`. */
  readonly answers: readonly string[];
}

/** Returns a sentence if the URL cannot be monitored. */
export function parseMonitorUrl(text: string): MonitorUrl | string {
  if (!URL.canParse(text)) return 'expected a URL such as https://shop.example.com/health or tcp://192.0.2.7:5432';
  const { protocol, hostname, port: portText, username, password, pathname, search } = new URL(text);
  const scheme = protocol.slice(0, -1);
  if (!isScheme(scheme)) return `expected a URL with one of the schemes ${monitorSchemes.join(', ')}`;
  if (username !== '' && checkTypes[scheme].protocol === 'other') return `remove the user: ${scheme} has no login`;
  const written = hostOf(hostname);
  const host = canonicalAddress(written) ?? domainToASCII(written);
  if (host === '') return 'expected a host name or an IP address in the URL';
  const defaultPort = checkTypes[scheme].monitorPort;
  const port = portText === '' ? defaultPort : Number(portText);
  if (port === 'required') return `expected a port, as in ${scheme}://${hostname}:5432`;
  if ((port === 0) !== (defaultPort === 0))
    return defaultPort === 0 ? `${scheme} has no ports: remove it` : 'expected a port from 1 to 65535';
  const login = username === '' ? '' : decodeLogin(`${username}:${password}`);
  const url: MonitorUrl = { scheme, host, port, path: `${pathname === '' ? '/' : pathname}${search}`, login };
  if (scheme === 'dns') {
    const question = dnsQuestionOf(url);
    if (typeof question === 'string') return question;
  }
  if (grpcServiceOf(url).length > grpcServiceCharactersMax)
    return `expected a service name of at most ${grpcServiceCharactersMax} characters`;
  return url;
}

/** A percent sign that begins no character stays as it is. */
export function decodeLogin(text: string): string {
  return tryOr(() => decodeURIComponent(text), text);
}

function isScheme(text: string): text is MonitorScheme {
  return (monitorSchemes as readonly string[]).includes(text);
}

/** As for `grpc_service`. */
const grpcServiceCharactersMax = 127;

/** Empty: the whole server, or not gRPC. */
export function grpcServiceOf({ scheme, path }: MonitorUrl): string {
  return checkTypes[scheme].protocol === 'grpc' ? path.slice(1) : '';
}

/** Returns a sentence if the URL contains no valid question. */
export function dnsQuestionOf({ path }: Pick<MonitorUrl, 'path'>): DnsQuestion | string {
  const { pathname, searchParams } = new URL(path, 'http://dns');
  const name = domainToASCII(pathname.slice(1)).replace(/\.$/, '');
  const type = searchParams.get('type')?.toUpperCase() ?? 'A';
  if (name === '') return 'expected a name to query, as in dns://192.0.2.53/example.com?type=MX';
  if (!isRecordType(type)) return `expected one of the types ${monitoredRecordTypes.join(', ')}`;
  return { name, type, answers: searchParams.getAll('answer') };
}

function isRecordType(text: string): text is MonitoredRecordType {
  return (monitoredRecordTypes as readonly string[]).includes(text);
}
