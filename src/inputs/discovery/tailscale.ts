/**
 * Reads the hosts of the tailnet from the LocalAPI of tailscaled: `GET /localapi/v0/status` on its Unix socket. Every failure has a
 * remedy. The API has no stable format, so only the needed fields are validated, and unknown ones are ignored.
 */
import { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { connectionErrorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import { requestJson } from '../../platform/http-request.ts';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';

export interface TailnetHost {
  /** Its IPv4 address, or its IPv6 address if it has no other. */
  readonly address: string;
  readonly tags: readonly string[];
  /** Whether the control server of the tailnet reports a connection. */
  readonly isOnline: boolean;
}

export interface Tailnet {
  readonly self: TailnetHost;
  /** All other hosts. */
  readonly peers: readonly TailnetHost[];
}

export class TailscaleError extends ProgramError {}

const limits = {
  /** A host takes about 1 KiB. */
  bytesMax: 32 * 1_048_576,
  timeoutMs: 5_000,
} as const;

const list = z
  .array(z.string())
  .nullish()
  .transform((values) => values ?? []);
const host = z.object({ TailscaleIPs: list, Tags: list, Online: z.boolean().nullish() });
const status = z.object({
  BackendState: z.string(),
  Self: host.nullish(),
  Peer: z.record(z.string(), host).nullish(),
});

/** Rejects with a `TailscaleError`. */
export async function readTailnet(host: Host, socket: string): Promise<Tailnet> {
  return tailnetOf(await requestStatus(host, socket));
}

async function requestStatus(host: Host, socketPath: string): Promise<unknown> {
  // tailscaled rejects any other host name, against requests from browsers.
  const url = 'http://local-tailscaled.sock/localapi/v0/status';
  const { status: code, bytes: body } = await requestJson(host, url, { socketPath, agent: false, ...limits }).catch((error: unknown) => {
    throw connectionError(socketPath, error);
  });
  if (code === 403) throw permissionDenied(socketPath);
  if (code !== 200 || body === undefined) {
    const reason = body === undefined ? 'the reply is too large' : truncateWithEllipsis(body.toString().trim(), 200);
    throw new TailscaleError(`tailscaled returned status ${code}: ${reason}`, unexpectedRemedy);
  }
  try {
    return JSON.parse(body.toString());
  } catch (cause) {
    throw new TailscaleError('tailscaled returned no valid JSON', unexpectedRemedy, cause);
  }
}

/** A mount keeps the file or folder that existed at the start of the container. */
const mountRemedy = 'in a container, mount the folder of the socket, and set RuntimeDirectoryPreserve=yes for tailscaled.service';
const unexpectedRemedy = 'check that tailscale.socket is the socket of tailscaled, and update Tailscale';

function permissionDenied(socket: string, cause?: unknown): TailscaleError {
  const remedy = 'run this node as root, or run: tailscale set --operator=USER, with the user of this node';
  return new TailscaleError(`permission denied for the socket of tailscaled, ${socket}`, remedy, cause);
}

function connectionError(socket: string, cause: unknown): TailscaleError {
  const code = connectionErrorCode(cause);
  switch (code) {
    case 'ENOENT':
      return new TailscaleError(
        `there is no socket ${socket}`,
        `start tailscaled, or set tailscale.socket to its socket; ${mountRemedy}`,
        cause,
      );
    case 'ECONNREFUSED':
      return new TailscaleError('tailscaled is not running', `start it: systemctl start tailscaled; ${mountRemedy}`, cause);
    case 'EACCES':
    case 'EPERM':
      return permissionDenied(socket, cause);
    case 'TimeoutError':
      return new TailscaleError(`tailscaled did not reply within ${limits.timeoutMs / 1_000} s`, 'restart it', cause);
    default:
      return new TailscaleError(`cannot read from the socket of tailscaled, ${socket}: ${code}`, unexpectedRemedy, cause);
  }
}

/**
 * The hosts in a status. A host keeps its addresses while it is logged out, so they count only in the state `Running`.
 *
 *     state                            result
 *     NeedsLogin, NeedsMachineAuth     error: log in, approve this host
 *     Stopped                          error: run tailscale up
 *     NoState, Starting, others        error: wait
 *     Running, without an address      error: wait
 *     Running                          the hosts
 */
export function tailnetOf(reply: unknown): Tailnet {
  const parsed = status.safeParse(reply);
  if (!parsed.success) throw new TailscaleError('tailscaled returned an unknown format', unexpectedRemedy, parsed.error);
  const { BackendState: state, Self: own, Peer: peers } = parsed.data;
  if (state !== 'Running') throw new TailscaleError(`Tailscale is not connected: ${truncateWithEllipsis(state, 40)}`, remedyOf(state));
  const self = hostOf(own ?? undefined);
  if (self === undefined) throw new TailscaleError('this host has no Tailscale address yet', 'wait, or run: tailscale up');
  return { self, peers: Object.values(peers ?? {}).flatMap((peer) => hostOf(peer) ?? []) };
}

function remedyOf(state: string): string {
  switch (state) {
    case 'NeedsLogin':
      return 'log in: tailscale up';
    case 'NeedsMachineAuth':
      return 'approve this host in the admin console of the tailnet';
    case 'Stopped':
      return 'run: tailscale up';
    default:
      return 'wait, or check: tailscale status';
  }
}

/** Undefined: it has no address. */
function hostOf(from: z.output<typeof host> | undefined): TailnetHost | undefined {
  const addresses = (from?.TailscaleIPs ?? []).flatMap((text) => canonicalAddress(text) ?? []);
  const address = addresses.find((one) => !one.includes(':')) ?? addresses[0];
  return from === undefined || address === undefined ? undefined : { address, tags: from.Tags, isOnline: from.Online === true };
}
