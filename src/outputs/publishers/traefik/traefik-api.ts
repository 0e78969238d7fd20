/** Asks a running Traefik: its API for routers and entry points, and an entry point for its certificate. */

import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { z } from 'zod';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import { timeoutError } from '../../../platform/host/time.ts';
import { requestJson } from '../../../platform/http-request.ts';

const timeoutMs = 10_000;
/** A router takes about 500 bytes. */
const bytesMax = 64 * 2 ** 20;

const router = z.object({
  provider: z.string(),
  service: z.string().default(''),
  rule: z.string().default(''),
  priority: z.number().default(0),
  /** `enabled`, `warning` or `disabled`. */
  status: z.string(),
  error: z.array(z.string()).default([]),
  /** Those of its entry points that exist. */
  using: z.array(z.string()).default([]),
  /** Also if it is that of the entry point. */
  tls: z.object({ passthrough: z.boolean().optional() }).optional(),
});
export type LoadedRouter = z.output<typeof router>;

const entryPoint = z.object({ name: z.string(), address: z.string() });

export interface LoadedRouters {
  /** Of all protocols and providers. */
  readonly routers: readonly LoadedRouter[];
  /** Listen addresses by name, such as `:443`. */
  readonly entryPoints: ReadonlyMap<string, string>;
}

/** Rejects with the reason. */
export async function readRouters(host: Host, apiUrl: string, signal: AbortSignal): Promise<LoadedRouters> {
  async function list<Item>(path: string, item: z.ZodType<Item>): Promise<Item[]> {
    const url = `${apiUrl.replace(/\/$/, '')}/api/${path}?per_page=1000000`;
    const { status, json } = await requestJson(host, url, { timeoutMs, bytesMax, signal, agent: false });
    const { data } = z.array(item).safeParse(json());
    if (status !== 200 || data === undefined) throw new Error(`/api/${path} returns status ${status}, and no list`);
    return data;
  }
  const routers = await Promise.all(['http', 'tcp', 'udp'].map((protocol) => list(`${protocol}/routers`, router)));
  const entryPoints = await list('entrypoints', entryPoint);
  return { routers: routers.flat(), entryPoints: new Map(entryPoints.map(({ name, address }) => [name, address])) };
}

/**
 * The certificate for a name, unverified. `listenAddress`: of an entry point; if it is that of all interfaces, the host of the API stands
 * for it. Undefined: the handshake failed, as it does if the entry point requires PROXY headers or client certificates.
 */
export async function certificateAt(
  network: Network,
  apiUrl: string,
  listenAddress: string,
  servername: string,
): Promise<X509Certificate | undefined> {
  const [, own = '', port] = /^(.*):(\d+)(?:\/tcp)?$/.exec(listenAddress) ?? [];
  if (port === undefined) return undefined;
  const host = (['', '0.0.0.0', '[::]'].includes(own) ? new URL(apiUrl).hostname : own).replace(/^\[|\]$/g, '');
  const tcp = await network.dial({ host, port: Number(port) }, { timeoutMs }).catch(() => undefined);
  if (tcp === undefined) return undefined;
  const socket = network.connectTls({ socket: tcp, host, servername, rejectUnauthorized: false });
  socket.unref().setTimeout(timeoutMs, () => socket.destroy(timeoutError()));
  try {
    await once(socket, 'secureConnect');
    return socket.getPeerX509Certificate();
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}
