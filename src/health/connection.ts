/**
 * The connections of an attempt: TCP, and optionally TLS. A name is resolved first, and its addresses are tried in parallel with a head
 * start each (Happy Eyeballs, RFC 8305); the phase `connect` contains the time lost for addresses that do not respond. An IP address is
 * never sent as TLS server name (RFC 6066 section 3).
 */
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls';
import { isWithoutRoute } from '../events/health.ts';
import { checkTypes } from '../events/values/check-types.ts';
import type { Attempt } from './attempt.ts';
import { type CheckTarget, checkLimits } from './check.ts';
import { reasonOf } from './failure-reasons.ts';
import { resolveName } from './resolve-name.ts';
import type { TlsContexts } from './tls-contexts.ts';

/** Head start of each address. curl has the same. */
const headStartMs = 200;

/** `opened` is called when data may be sent. The PROXY header, if one is configured, was sent then. */
export function openTcp(attempt: Attempt, opened: (socket: Socket) => void): void {
  const { proxyProtocol } = attempt.target;
  withAddresses(attempt, (addresses) => {
    attempt.enter('connect');
    connectFirst(attempt, addresses, (socket) => {
      if (proxyProtocol !== undefined) socket.write(proxyHeader(proxyProtocol, socket));
      opened(socket);
    });
  });
}

/** Calls `resolved` with the address of the target, or with those of its name. Only monitors have names. */
export function withAddresses(attempt: Attempt, resolved: (addresses: readonly string[]) => void): void {
  const { address, monitor } = attempt.target;
  const known = isIP(address) === 0 ? attempt.addresses.get(address) : [address];
  if (known !== undefined) {
    resolved(known);
    return;
  }
  if (monitor === undefined) throw Object.assign(new Error('not an IP address'), { code: 'OPENGSLB_NOT_AN_ADDRESS' });
  attempt.enter('dns');
  const canceller = new AbortController();
  attempt.atEnd(() => canceller.abort());
  resolveName(address, canceller.signal)
    .then((addresses) => {
      if (canceller.signal.aborted) return;
      const tried = addresses.slice(0, checkLimits.addressesMax);
      attempt.addresses.set(address, tried);
      resolved(tried);
    })
    .catch(attempt.fail);
}

/** The next address is tried after the head start of the previous one, or when that failed. The first connection is used. */
function connectFirst(attempt: Attempt, addresses: readonly string[], opened: (socket: Socket) => void): void {
  const waiting = [...addresses];
  const connecting = new Set<Socket>();
  const errors: unknown[] = [];
  let timer: NodeJS.Timeout | undefined;

  const stop = () => {
    clearTimeout(timer);
    waiting.length = 0;
    for (const socket of connecting) socket.destroy();
  };
  const tryNext = () => {
    clearTimeout(timer);
    const address = waiting.shift();
    if (address === undefined) return;
    attempt.found({ address });
    // Without a delay of the request until the server has confirmed the TLS handshake.
    const socket = connect({ host: address, port: attempt.target.port, noDelay: true });
    connecting.add(socket);
    if (waiting.length > 0) timer = setTimeout(tryNext, headStartMs);
    const failed = (error: unknown) => {
      connecting.delete(socket);
      errors.push(error);
      tryNext();
      if (connecting.size === 0) attempt.fail(errors.find((each) => !isWithoutRoute(reasonOf(each))) ?? error);
    };
    socket.once('error', failed);
    socket.once('connect', () => {
      socket.off('error', failed);
      connecting.delete(socket);
      stop();
      attempt.found({ address });
      attempt.use(socket);
      failOnError(attempt, () => opened(socket));
    });
  };
  attempt.atEnd(stop);
  tryNext();
}

/** An error in an event handler, such as a header that cannot be sent, would end the process. */
export function failOnError(attempt: Attempt, action: () => void): void {
  try {
    action();
  } catch (error) {
    attempt.fail(error);
  }
}

/** Common settings of all checks. */
export interface ConnectionOptions {
  readonly userAgent: string;
  readonly tlsContexts: TlsContexts;
}

/**
 * With TLS, `opened` is called after the certificate was verified as `verifyTls` requires: no data is sent before. `protocols` are offered
 * to the server (ALPN).
 */
export function openConnection(
  attempt: Attempt,
  { tlsContexts }: ConnectionOptions,
  opened: (socket: Socket) => void,
  protocols: readonly string[] = [],
): void {
  const { target } = attempt;
  if (!checkTypes[target.type].usesTls) {
    openTcp(attempt, opened);
    return;
  }
  const secureContext = tlsContexts.get(target);
  const name = target.serverName ?? serverName(target.host ?? target.address);
  openTcp(attempt, (tcp) => {
    attempt.enter('tls');
    const socket = connectTls({
      socket: tcp,
      secureContext,
      // Verified below instead: Node discards a rejected certificate, and the result contains its expiry.
      rejectUnauthorized: false,
      checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate),
      ...(protocols.length > 0 && { ALPNProtocols: [...protocols] }),
      ...(isIP(name) === 0 && { servername: name }),
    });
    attempt.use(socket);
    socket.once('secureConnect', () => {
      attempt.found({ certificateExpiresAt: expiryOf(socket) });
      if (target.verifyTls && !socket.authorized)
        attempt.fail(Object.assign(new Error('not verified'), { code: socket.authorizationError }));
      else failOnError(attempt, () => opened(socket));
    });
  });
}

/** The first expiry in the chain that the server sent. Null: it sent no certificate, or none with a readable date. */
function expiryOf(socket: TLSSocket): number | null {
  const expiries: number[] = [];
  for (let certificate = socket.getPeerX509Certificate(); certificate !== undefined; certificate = certificate.issuerCertificate)
    expiries.push(Date.parse(certificate.validTo));
  const readable = expiries.filter((expiresAt) => expiresAt >= 0);
  return readable.length === 0 ? null : Math.min(...readable);
}

/**
 * The header of the PROXY protocol (haproxy.org/download/2.9/doc/proxy-protocol.txt). Version 2 has a command for connections
 * that the proxy opens itself, LOCAL; version 1 describes the connection of the check.
 */
function proxyHeader(version: 'v1' | 'v2', { localAddress, localPort, remoteAddress, remotePort, remoteFamily }: Socket): string | Buffer {
  if (version === 'v2') return Buffer.from('0d0a0d0a000d0a515549540a20000000', 'hex');
  return `PROXY ${remoteFamily === 'IPv6' ? 'TCP6' : 'TCP4'} ${localAddress} ${remoteAddress} ${localPort} ${remotePort}\r\n`;
}

/** The name or address that the certificate must match: without port, brackets and trailing dot. */
export function serverName(host: string): string {
  if (isIP(host) !== 0) return host;
  const bracketed = /^\[(.*)\](?::\d+)?$/.exec(host)?.[1];
  return bracketed ?? host.replace(/:\d+$/, '').replace(/\.$/, '');
}

/** The configured `host`, else the address, with the port if it is not the default of the scheme (RFC 9110 section 7.2). */
export function hostHeader({ type, host, address, port }: CheckTarget): string {
  const name = host ?? address;
  const bracketed = isIPv6(name) ? `[${name}]` : name;
  const defaultPort = checkTypes[type].usesTls ? 443 : 80;
  return host !== undefined || port === defaultPort ? bracketed : `${bracketed}:${port}`;
}
