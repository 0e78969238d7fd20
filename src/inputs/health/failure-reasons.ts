/**
 * Converts errors of a check to short sentences. Errors are matched by code, and the sentences contain no data from the server, so that
 * no such data reaches the logs.
 */
import { isIPv4 } from 'node:net';
import {
  certificateOutOfDate,
  certificateUntrusted,
  connectionRejected,
  noAnswer,
  withoutRoute,
} from '../../events/health/check-errors.ts';
import { connectionErrorCode } from '../../platform/error-code.ts';
import { truncateText } from '../../platform/truncate-text.ts';
import { checkLimits } from './check.ts';

/** These last until somebody acts. Each has its remedy after the colon. */
const withoutIcmp = {
  OPENGSLB_ICMP_NOT_PERMITTED:
    'this machine does not permit ICMP: write "net.ipv4.ping_group_range = 0 2147483647" to /etc/sysctl.d/60-ping.conf, and run sysctl --system',
  OPENGSLB_ICMP_WITHOUT_KOFFI: 'this machine cannot load koffi, which ICMP checks require: install opengslb again',
} as const;

export const isWithoutIcmp = (reason: string | null): reason is string => Object.values<string | null>(withoutIcmp).includes(reason);

/** This machine lacks a resource or a permission, so the check did not reach the server. */
const withoutResources = {
  EMFILE: 'this machine has too many open files',
  ENFILE: 'this machine has too many open files',
  ENOBUFS: 'this machine has no buffers left',
  ENOMEM: 'this machine has no memory left',
  ...withoutIcmp,
} as const;

/**
 * `reason`: as returned by `reasonOf`. For an IPv4 `address`, Linux returns EADDRNOTAVAIL only if all local ports are in use; for IPv6 it
 * usually means that this machine has no such address, which is a missing route.
 */
export function isWithoutResources(reason: string | null, address = ''): boolean {
  if (reason === null) return false;
  return Object.values<string>(withoutResources).includes(reason) || (reason === withoutRoute.EADDRNOTAVAIL && isIPv4(address));
}

/** Before TLS 1.3, a missing client certificate has no alert of its own. */
const handshakeFailure = 'the server rejected the TLS handshake: it may require client_cert_path, or another TLS version or cipher';

export const noCommonProtocol = 'the server rejected the protocols of the TLS handshake (ALPN)';
export const tooManyInformational = 'too many informational responses (1xx) before the answer';

const sentences: Readonly<Record<string, string>> = {
  // Connection errors.
  ...connectionRejected,
  EPIPE: connectionRejected.ECONNRESET,
  ECONNABORTED: 'connection aborted',
  ETIMEDOUT: noAnswer,
  EHOSTUNREACH: 'host unreachable',
  EHOSTDOWN: 'host down',
  // Local errors: the check could not run.
  ...withoutRoute,
  ...withoutResources,
  EINVAL: 'this machine cannot connect to this address',
  // Name resolution. The prefix tells errors of the DNS server from those of the checked server.
  DNS_ENOTFOUND: 'the name does not exist',
  DNS_ENODATA: 'the name has no address',
  DNS_ETIMEOUT: 'no answer from the DNS server',
  DNS_ESERVFAIL: 'the DNS server failed to resolve the name',
  DNS_EREFUSED: 'the DNS server rejected the query',
  DNS_ECONNREFUSED: 'the DNS server cannot be reached',
  DNS_EBADNAME: 'the name is not valid',
  // Certificate errors.
  ...certificateOutOfDate,
  ...certificateUntrusted,
  CERT_REVOKED: 'certificate revoked',
  CERT_REJECTED: 'certificate rejected',
  CERT_UNTRUSTED: 'certificate not trusted',
  CERT_SIGNATURE_FAILURE: 'certificate has a bad signature',
  INVALID_CA: 'certificate signed by an invalid authority',
  INVALID_PURPOSE: 'certificate not valid for servers',
  CERT_CHAIN_TOO_LONG: 'certificate chain too long',
  ERR_TLS_CERT_ALTNAME_INVALID: 'certificate is for another host',
  ERR_TLS_CERT_ALTNAME_FORMAT: 'certificate has malformed names',
  // TLS errors.
  EPROTO: 'TLS failed',
  ERR_SSL_WRONG_VERSION_NUMBER: 'the port does not use TLS',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'the port does not use TLS',
  ERR_SSL_HTTP_REQUEST: 'the port does not use TLS',
  ERR_SSL_UNSUPPORTED_PROTOCOL: 'no TLS version in common',
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: 'no TLS version in common',
  ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: handshakeFailure,
  // Its name since OpenSSL 3.2.
  'ERR_SSL_SSL/TLS_ALERT_HANDSHAKE_FAILURE': handshakeFailure,
  ERR_SSL_TLSV1_UNRECOGNIZED_NAME: 'the server rejected the TLS server name',
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: 'the server requires a client certificate',
  ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL: noCommonProtocol,
  // Response errors.
  ERR_HTTP2_STREAM_ERROR: 'the server reset the HTTP/2 stream',
  ERR_HTTP2_SESSION_ERROR: 'the server ended the HTTP/2 connection with an error',
  ERR_HTTP2_ERROR: 'the server does not use HTTP/2',
  HPE_HEADER_OVERFLOW: `header of the answer is longer than ${checkLimits.headerBytesMax / 1024} KiB`,
  // Errors in the settings of the check.
  ERR_UNESCAPED_CHARACTERS: 'path of the check contains characters that must be percent-encoded',
  ERR_INVALID_CHAR: 'host or a header of the check contains invalid characters',
  ERR_HTTP2_INVALID_CONNECTION_HEADERS: 'a header of the check is not allowed in HTTP/2',
  ERR_INVALID_HTTP_TOKEN: 'method or a header name of the check is not valid',
  SyntaxError: 'Sec-WebSocket-Protocol of the check is not a list of subprotocols',
  ERR_SOCKET_BAD_PORT: 'port of the check is not a port',
  'tls-file-unreadable': 'a TLS file of the check cannot be read on this machine',
  'tls-file-invalid': 'a TLS file of the check contains no PEM certificate or key',
  'tls-file-mismatch': 'the client key of the check does not match its certificate',
  OPENGSLB_ICMP_NOT_SUPPORTED: 'ICMP checks require Linux',
  OPENGSLB_NOT_A_PROXY: 'http_proxy, https_proxy or all_proxy of this node is not the URL of an HTTP or SOCKS5 proxy',
  OPENGSLB_REPLY_TOO_LONG: `a reply is longer than ${checkLimits.replyBytesMax / 1024} KiB`,
  OPENGSLB_NOT_AN_ADDRESS: 'address of the check is not an IP address',
};

/** Codes that are not in the table, by prefix. */
const families: readonly (readonly [prefix: string, sentence: string])[] = [
  ['HPE_', 'the answer is not HTTP'],
  ['ERR_SSL_', 'TLS failed'],
  ['CERT_', 'certificate not valid'],
  ['DNS_', 'resolving the name failed'],
];

/** Returns the sentence for an error of a socket, of TLS or of Node's HTTP client. */
export function reasonOf(error: unknown): string {
  return reasonOfCode(connectionErrorCode(error));
}

export function reasonOfCode(code: string): string {
  const known = sentences[code];
  if (known !== undefined) return known;
  const family = families.find(([prefix]) => code.startsWith(prefix));
  return printableReason(`${family?.[1] ?? 'the check failed'} (${code})`);
}

/** Text from the configuration, quoted and truncated. */
export function quotedReply(text: string): string {
  const shown = [...text].slice(0, checkLimits.quotedCharactersMax).join('');
  return `"${shown === text ? text : `${truncateText(text, shown.length)}…`}"`;
}

/** One printable line: no control characters, invisible characters or lone surrogates, within the length limit of an event. */
export function printableReason(text: string): string {
  const line = text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  if (line.length <= checkLimits.errorCharactersMax) return line;
  return `${truncateText(line, checkLimits.errorCharactersMax - 1)}…`;
}
