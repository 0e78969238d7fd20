/**
 * Asks a proxy for a connection to the target: with CONNECT (RFC 9110 section 9.3.6), or with SOCKS5 (RFC 1928, and RFC 1929 for the
 * login). The proxy resolves names.
 */
import { isIP, type Socket } from 'node:net';
import ipaddr from 'ipaddr.js';
import { joinHostPort } from '../../../base/values/host-port.ts';
import type { ProxyServer } from '../../../base/values/proxy-url.ts';
import type { Attempt } from '../attempt.ts';
import { endingWith, type ReplyLength, readReply } from './read-reply.ts';

/** Resolves to the reason of a failure; null: the socket leads to the target. */
export function requestTunnel(attempt: Attempt, socket: Socket, proxy: ProxyServer): Promise<string | null> {
  return proxy.protocol === 'socks5' ? requestSocks(attempt, socket, proxy) : requestConnect(attempt, socket, proxy);
}

/** The headers of a request to an HTTP proxy. */
export function proxyHeaders({ login }: ProxyServer): Readonly<Record<string, string>> {
  return login === undefined ? {} : { 'Proxy-Authorization': `Basic ${Buffer.from(login.join(':')).toString('base64')}` };
}

const loginProblem = ({ login }: ProxyServer) => (login === undefined ? 'the proxy requires a login' : 'the proxy rejected the login');

async function requestConnect(attempt: Attempt, socket: Socket, proxy: ProxyServer): Promise<string | null> {
  const authority = joinHostPort(attempt.target.address, attempt.target.port);
  const fields = Object.entries({ Host: authority, ...proxyHeaders(proxy) }).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`CONNECT ${authority} HTTP/1.1\r\n${fields.join('')}\r\n`);
  const reply = await readReply(attempt, socket, endingWith(/\r?\n\r?\n/));
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(reply.toString('latin1'))?.[1];
  if (status === undefined) return 'the answer of the proxy is not HTTP';
  if (status === '401' || status === '407') return loginProblem(proxy);
  return status.startsWith('2') ? null : `the proxy did not connect to the server (status ${status})`;
}

const socks = { version: 5, noLogin: 0, withLogin: 2, loginVersion: 1, connect: 1, ipv4: 1, name: 3, ipv6: 4 } as const;
const socksFailures: Readonly<Record<number, string>> = {
  2: 'not allowed',
  3: 'network unreachable',
  4: 'host unreachable',
  5: 'connection refused',
};

async function requestSocks(attempt: Attempt, socket: Socket, proxy: ProxyServer): Promise<string | null> {
  const exchange = (request: readonly number[], lengthOf: ReplyLength) => {
    socket.write(Buffer.from(request));
    return readReply(attempt, socket, lengthOf);
  };
  const { login } = proxy;
  const { address, port } = attempt.target;
  if ([address, ...(login ?? [])].some((text) => Buffer.byteLength(text) > 255)) return 'name or login is too long for SOCKS5';
  const methods = login === undefined ? [socks.noLogin] : [socks.noLogin, socks.withLogin];
  const [version, method] = await exchange([socks.version, methods.length, ...methods], () => 2);
  if (version !== socks.version) return 'the answer of the proxy is not SOCKS5';
  if (method !== socks.noLogin) {
    if (method !== socks.withLogin || login === undefined) return loginProblem(proxy);
    const [, status] = await exchange([socks.loginVersion, ...login.flatMap(withLength)], () => 2);
    if (status !== 0) return loginProblem(proxy);
  }
  const family = isIP(address);
  const host =
    family === 0 ? [socks.name, ...withLength(address)] : [family === 4 ? socks.ipv4 : socks.ipv6, ...ipaddr.parse(address).toByteArray()];
  const [, code = 1] = await exchange([socks.version, socks.connect, 0, ...host, port >> 8, port & 0xff], socksReplyLength);
  return code === 0 ? null : `the proxy did not connect to the server (${socksFailures[code] ?? `SOCKS5 reply ${code}`})`;
}

const withLength = (text: string): readonly number[] => [Buffer.byteLength(text), ...Buffer.from(text)];

/** Version, code, a reserved byte, the type of an address, that address, and a port. */
const socksReplyLength: ReplyLength = ([, , , type, nameLength = 0]) => 6 + socksAddressLength(type, nameLength);

function socksAddressLength(type: number | undefined, nameLength: number): number {
  if (type === socks.ipv4) return 4;
  return type === socks.ipv6 ? 16 : 1 + nameLength;
}
