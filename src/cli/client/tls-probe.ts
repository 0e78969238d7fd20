/** Finds out whether a node that closed a plain HTTP connection expects TLS. */
import { once } from 'node:events';
import { connect } from 'node:tls';
import { hostOf } from '../../base/values/host-port.ts';

/** Sends nothing but the handshake, so the certificate does not matter. */
export async function expectsTls(endpoint: string, timeoutMs: number): Promise<boolean> {
  const { protocol, hostname, port } = new URL(endpoint);
  if (protocol !== 'http:') return false;
  const host = hostOf(hostname);
  const socket = connect({ host, port: Number(port || 80), rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(timeoutMs) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
