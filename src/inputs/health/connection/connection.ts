/**
 * The connections of an attempt: TCP, optionally through a proxy, and optionally TLS.
 * A name is resolved first, and its addresses are tried in parallel (`connect-first.ts`). The phase `connect` contains the time lost for
 * addresses that do not respond. An IP address is never sent as TLS server name (RFC 6066 section 3).
 */

import { isIP, isIPv6, type Socket } from 'node:net';
import { checkTypes } from '../../../base/values/check-types.ts';
import type { ProxyServer } from '../../../base/values/proxy-url.ts';
import { connectFirst } from '../../../platform/host/connect-first.ts';
import type { Attempt } from '../attempt.ts';
import { type CheckTarget, checkLimits } from '../check.ts';
import { isWithoutResources, reasonOf } from '../failure-reasons.ts';
import { expiryOf, firstToExpire, seenCertificate } from './certificate-path.ts';
import { hasCheckSubscribers, publishCheckConnection } from './check-connections.ts';
import { proxyOf } from './proxy-choice.ts';
import { proxyHeaders, requestTunnel } from './proxy-tunnel.ts';
import { resolveName } from './resolve-name.ts';
import { requestTls, startTlsOf } from './starttls.ts';
import { connectTlsClient, withoutCertificate } from './tls-client.ts';
import type { TlsContexts } from './tls-contexts.ts';

/** For a plain HTTP request that a proxy forwards: its target in absolute form (RFC 9112 section 3.2.2), and further headers. */
export interface Forwarding {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

type Opened = (socket: Socket, forwarding?: Forwarding) => void;

/** `opened` is called when data may be sent. The PROXY header, if one is configured, was sent then. */
export function openTcp(attempt: Attempt, opened: Opened): void {
  const { target } = attempt;
  const { proxyProtocol } = target;
  const connected = (socket: Socket) => {
    if (proxyProtocol !== undefined) socket.write(proxyHeader(proxyProtocol, socket));
    opened(socket);
  };
  const proxy = proxyOf(target, attempt.host.env);
  if (proxy === undefined) connectTo(attempt, connected);
  else if (proxy.protocol !== 'socks5' && canBeForwarded(target)) {
    const forwarding = { url: `http://${hostHeader(target)}${target.path}`, headers: proxyHeaders(proxy) };
    connectToProxy(attempt, proxy, (socket) => opened(socket, forwarding));
  } else connectToProxy(attempt, proxy, (socket) => afterDialogue(attempt, socket, requestTunnel(attempt, socket, proxy), connected));
}

/** Many proxies allow CONNECT to port 443 only. But one that forwards a request replaces its Host header. */
function canBeForwarded({ type, host, headers, proxyProtocol }: CheckTarget): boolean {
  return type === 'http' && (host ?? headerHost(headers) ?? proxyProtocol) === undefined;
}

function connectTo(attempt: Attempt, opened: (socket: Socket) => void): void {
  withAddresses(attempt, (addresses) => {
    attempt.enter('connect');
    connectToAny(attempt, addresses, opened);
  });
}

/** The TLS settings of the target do not apply to a proxy. */
function connectToProxy(attempt: Attempt, { protocol, host, port }: ProxyServer, opened: (socket: Socket) => void): void {
  const fail = (error: unknown) => {
    const reason = reasonOf(error);
    attempt.end(isWithoutResources(reason) ? reason : `cannot connect to the proxy: ${reason}`);
  };
  const target = { ...attempt.target, address: host, port, resolvesName: true };
  connectTo({ ...attempt, target, fail }, (tcp) => {
    if (protocol !== 'https') return opened(tcp);
    const socket = attempt.host.network.connectTls({ socket: tcp, host, ...(isIP(host) === 0 && { servername: host }) });
    socket.once('error', fail).once('secureConnect', () => {
      socket.off('error', fail);
      failOnError(attempt, () => opened(socket));
    });
    attempt.use(socket);
  });
}

/** `dialogue` resolves to the reason of a failure, or to null. */
function afterDialogue(attempt: Attempt, socket: Socket, dialogue: Promise<string | null>, next: (socket: Socket) => void): void {
  dialogue
    .then((problem) => {
      if (problem === null) return next(socket);
      attempt.end(problem);
      socket.destroy();
    })
    .catch(attempt.fail);
}

/** Calls `resolved` with the address of the target, or with those of its name. The server of a health check has no name. */
export function withAddresses(attempt: Attempt, resolved: (addresses: readonly string[]) => void): void {
  const { address, addressFamily, monitor, resolvesName = monitor !== undefined } = attempt.target;
  const known = isIP(address) === 0 ? attempt.addresses.get(address) : [address];
  if (known !== undefined) {
    resolved(known);
    return;
  }
  if (!resolvesName) throw Object.assign(new Error('not an IP address'), { code: 'OPENGSLB_NOT_AN_ADDRESS' });
  attempt.enter('dns');
  const canceller = new AbortController();
  attempt.atEnd(() => canceller.abort());
  resolveName(attempt.host, address, canceller.signal, addressFamily)
    .then((addresses) => {
      if (canceller.signal.aborted) return;
      const tried = addresses.slice(0, checkLimits.addressesMax);
      attempt.addresses.set(address, tried);
      resolved(tried);
    })
    .catch(attempt.fail);
}

function connectToAny(attempt: Attempt, addresses: readonly string[], opened: (socket: Socket) => void): void {
  const { port } = attempt.target;
  const cancel = connectFirst(attempt.host.time, addresses, {
    connect(address) {
      attempt.found({ address });
      // Without a delay of the request until the server has confirmed the TLS handshake.
      return attempt.host.network.connect({ host: address, port, noDelay: true });
    },
    opened(socket, address) {
      const sourcePort = hasCheckSubscribers() ? socket.localPort : undefined;
      if (sourcePort !== undefined) publishCheckConnection({ address, port, sourcePort });
      attempt.found({ address });
      attempt.use(socket);
      failOnError(attempt, () => opened(socket));
    },
    failed: attempt.fail,
  });
  attempt.atEnd(cancel);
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
  readonly tlsContexts: Pick<TlsContexts, 'get'>;
}

/**
 * With TLS, `opened` is called after the certificate was verified as `verifyTls` requires: no data is sent before. `protocols` are offered
 * to the server (ALPN).
 */
export function openConnection(
  attempt: Attempt,
  { tlsContexts }: Pick<ConnectionOptions, 'tlsContexts'>,
  opened: Opened,
  protocols: readonly string[] = [],
): void {
  const { target } = attempt;
  if (!checkTypes[target.type].usesTls) {
    openTcp(attempt, opened);
    return;
  }
  const { secureContext, options, authorities } = tlsContexts.get(target);
  const { offeredSession } = target;
  // Monitors report the expiry, and a session must not outlive it.
  const trusted = target.monitor !== undefined || target.reportsCertificate || offeredSession !== undefined ? authorities() : undefined;
  const name = target.serverName ?? tlsServerName(target.host ?? target.address);
  const handshake = (tcp: Socket) => {
    const { socket, certificate } = connectTlsClient(attempt.host.network, name, {
      socket: tcp,
      secureContext,
      ca: options.ca,
      // Verified below instead: Node discards a rejected certificate, and the result contains its expiry.
      rejectUnauthorized: false,
      ...(protocols.length > 0 && { ALPNProtocols: [...protocols] }),
      ...(isIP(name) === 0 && { servername: name }),
      ...(typeof offeredSession === 'string' && { session: Buffer.from(offeredSession, 'latin1') }),
    });
    attempt.use(socket);
    let isResumed = false;
    if (offeredSession !== undefined) socket.on('session', (der) => attempt.keepSession({ bytes: withoutCertificate(der), isResumed }));
    socket.once('secureConnect', () => {
      // Only the session of a verified connection is offered, and only its server can resume it.
      isResumed = typeof offeredSession === 'string' && socket.isSessionReused();
      if (isResumed) attempt.keepSession({ bytes: offeredSession as string, isResumed });
      const first = isResumed || trusted === undefined ? undefined : firstToExpire(certificate(), trusted);
      if (first !== undefined)
        attempt.found({
          certificateExpiresAt: expiryOf(first),
          ...(target.monitor !== undefined && { certificateValidFrom: Math.max(0, Date.parse(first.validFrom) || 0) }),
          ...(target.reportsCertificate && { certificate: seenCertificate(first) }),
        });
      if (target.verifyTls && !socket.authorized && !isResumed)
        attempt.fail(Object.assign(new Error('not verified'), { code: socket.authorizationError }));
      else failOnError(attempt, () => opened(socket));
    });
  };
  const startTls = startTlsOf[target.type];
  openTcp(attempt, (tcp) => {
    attempt.enter('tls');
    if (startTls === undefined) handshake(tcp);
    else afterDialogue(attempt, tcp, requestTls(attempt, tcp, startTls), handshake);
  });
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
export function tlsServerName(host: string): string {
  if (isIP(host) !== 0) return host;
  const bracketed = /^\[(.*)\](?::\d+)?$/.exec(host)?.[1];
  return bracketed ?? host.replace(/:\d+$/, '').replace(/\.$/, '');
}

/** The configured `host`, else the address, with the port if it is not the default of the scheme (RFC 9110 section 7.2). */
export function hostHeader({ type, host, hostWithPort, address, port }: CheckTarget): string {
  const name = host ?? address;
  const bracketed = isIPv6(name) ? `[${name}]` : name;
  const defaultPort = checkTypes[type].usesTls ? 443 : 80;
  return (host !== undefined && !hostWithPort) || port === defaultPort ? bracketed : `${bracketed}:${port}`;
}

/** The value of a Host among the headers. */
export function headerHost(headers: CheckTarget['headers']): string | undefined {
  return Object.entries(headers).find(([name]) => name.toLowerCase() === 'host')?.[1];
}
