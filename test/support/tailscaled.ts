/** The LocalAPI of tailscaled on a Unix socket. It returns a status in its documented form, or an error. */
import { once } from 'node:events';
import { createServer } from 'node:http';

export interface TailnetHostOfTest {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly tags?: readonly string[];
  readonly online?: boolean;
}

/** A status with all documented fields that matter to readers, and some others. Lists without entries are null. */
export function tailscaleStatus(self: TailnetHostOfTest, peers: readonly TailnetHostOfTest[], state = 'Running') {
  const host = ({ name, addresses, tags, online = true }: TailnetHostOfTest) => ({
    ID: `n-${name}`,
    PublicKey: `nodekey:${name}`,
    HostName: name,
    DNSName: `${name}.tail1234.ts.net.`,
    OS: 'linux',
    UserID: 1,
    TailscaleIPs: addresses,
    Tags: tags ?? null,
    PrimaryRoutes: null,
    Addrs: null,
    CurAddr: '',
    Relay: 'fra',
    RxBytes: 0,
    TxBytes: 0,
    Created: '2026-01-01T00:00:00Z',
    LastSeen: '0001-01-01T00:00:00Z',
    Online: online,
    ExitNode: false,
    Active: true,
  });
  return {
    Version: '1.90.6-t0123456789',
    TUN: true,
    BackendState: state,
    AuthURL: '',
    TailscaleIPs: self.addresses,
    Self: host(self),
    Health: null,
    MagicDNSSuffix: 'tail1234.ts.net',
    CurrentTailnet: { Name: 'example.com', MagicDNSEnabled: true },
    Peer: peers.length === 0 ? null : Object.fromEntries(peers.map((peer) => [`nodekey:${peer.name}`, host(peer)])),
    User: {},
  };
}

export interface Tailscaled {
  /** The next replies. */
  reply: { readonly code: number; readonly body: unknown };
  close(): Promise<void>;
}

export async function startTailscaled(socket: string, status: unknown): Promise<Tailscaled> {
  const server = createServer((request, response) => {
    const isValid = request.headers.host === 'local-tailscaled.sock' && request.url === '/localapi/v0/status';
    const { code, body } = isValid ? tailscaled.reply : { code: 403, body: { error: 'invalid localapi request' } };
    response.writeHead(code, { 'content-type': 'application/json' });
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  }).listen(socket);
  await once(server, 'listening');
  const tailscaled: Tailscaled = {
    reply: { code: 200, body: status },
    async close() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
  return tailscaled;
}
