/** TLS handshakes with a node, without a request. Nothing is sent, so its certificate need not be trusted. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { hostOf } from '../../base/values/host-port.ts';
import { timeoutError } from '../../platform/host/time.ts';
import type { Io } from '../io.ts';

/** That of the server, then that of its authority if it sends one. */
export async function presentedCertificates(io: Io, endpoint: string, timeoutMs: number): Promise<readonly X509Certificate[]> {
  const { protocol, hostname, port } = new URL(endpoint);
  const address = { host: hostOf(hostname), port: Number(port || (protocol === 'http:' ? 80 : 443)) };
  const socket = io.network.connectTls({ ...address, socket: await io.network.dial(address, { timeoutMs }), rejectUnauthorized: false });
  const timer = io.time.setTimeout(() => socket.destroy(timeoutError()), timeoutMs);
  try {
    await once(socket, 'secureConnect');
    const own = socket.getPeerCertificate(true);
    return [own.raw, own.issuerCertificate?.raw].flatMap((raw) => (raw === undefined ? [] : [new X509Certificate(raw)]));
  } finally {
    io.time.clear(timer);
    socket.destroy();
  }
}

/** For a node that closed a plain HTTP connection. */
export async function expectsTls(io: Io, endpoint: string, timeoutMs: number): Promise<boolean> {
  if (!endpoint.startsWith('http:')) return false;
  return presentedCertificates(io, endpoint, timeoutMs).then(
    () => true,
    () => false,
  );
}
