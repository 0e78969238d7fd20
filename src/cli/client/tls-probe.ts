/** TLS handshakes with a node, without a request. Nothing is sent, so its certificate need not be trusted. */
import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { hostOf } from '../../base/values/host-port.ts';
import { timeoutError } from '../../platform/http-request.ts';

export async function presentedCertificate(endpoint: string, timeoutMs: number): Promise<X509Certificate | undefined> {
  const { protocol, hostname, port } = new URL(endpoint);
  const socket = connect({ host: hostOf(hostname), port: Number(port || (protocol === 'http:' ? 80 : 443)), rejectUnauthorized: false });
  const timer = setTimeout(() => socket.destroy(timeoutError()), timeoutMs);
  try {
    await once(socket, 'secureConnect');
    return socket.getPeerX509Certificate();
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** For a node that closed a plain HTTP connection. */
export async function expectsTls(endpoint: string, timeoutMs: number): Promise<boolean> {
  if (!endpoint.startsWith('http:')) return false;
  return presentedCertificate(endpoint, timeoutMs).then(
    () => true,
    () => false,
  );
}
