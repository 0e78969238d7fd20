/**
 * Keeps a list of hosts of the tailnet up to date, selected by their tags. While tailscaled does not answer, the last hosts stay in the
 * list: they may still be reachable.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { readTailnet, type Tailnet, TailscaleError } from './tailscale.ts';

/** Delay between requests, which stay on this host. */
const intervalMs = 5_000;
/** More than the overwatches of any cluster. */
export const hostsMax = 64;

export interface TailscaleHosts {
  /** The address of this host; undefined: not known yet. */
  ownAddress(): string | undefined;
  /** The addresses of the selected hosts, in order. */
  addresses(): readonly string[];
  /** Whether more than `hostsMax` hosts match. */
  isTruncated(): boolean;
  /** Why the latest request failed; undefined: it succeeded. */
  problem(): { readonly reason: string; readonly remedy: string } | undefined;
  /** Sets the function that is called after each change of an address. */
  onChange(callback: () => void): void;
  stop(): void;
}

export interface Selection {
  /** Hosts with one of these tags; empty: all hosts; null: none, because only the address of this host is needed. */
  readonly tags: readonly string[] | null;
  /** Whether this host can be selected, by its address. */
  readonly withSelf: (address: string) => boolean;
}

export interface TailscaleHostsOptions extends Selection {
  /** Unix socket of tailscaled. */
  readonly socket: string;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/** Resolves after the first request, whether it succeeded or not. */
export async function watchTailscaleHosts(
  host: Host,
  { socket, clock, logger, ...selection }: TailscaleHostsOptions,
): Promise<TailscaleHosts> {
  let own: string | undefined;
  let selected: readonly string[] = [];
  let problem: ReturnType<TailscaleHosts['problem']>;
  let changed = () => {};
  let cancel = () => {};
  let isStopped = false;

  const apply = (tailnet: Tailnet) => {
    if (problem !== undefined) logger.info('Tailscale available again');
    problem = undefined;
    const before = [own, selected.join()];
    own = tailnet.self.address;
    selected = selectHosts(tailnet, selection, selected);
    if (own === before[0] && selected.join() === before[1]) return;
    logger.info({ address: own, hosts: selected.slice(0, hostsMax) }, 'Tailscale hosts changed');
    changed();
  };
  const fail = (error: TailscaleError) => {
    const { message: reason, remedy } = error;
    if (reason !== problem?.reason) logger.warn({ reason, remedy, hosts: selected.length }, 'Tailscale unavailable, retrying');
    problem = { reason, remedy };
  };
  const update = async () => {
    const result = await readTailnet(host, socket).catch((error: unknown) => {
      if (error instanceof TailscaleError) return error;
      throw error;
    });
    if (isStopped) return;
    if (result instanceof TailscaleError) fail(result);
    else apply(result);
    cancel = clock.schedule(clock.now() + intervalMs, () => void update());
  };

  await update();
  return {
    ownAddress: () => own,
    addresses: () => selected.slice(0, hostsMax),
    isTruncated: () => selected.length > hostsMax,
    problem: () => problem,
    onChange(callback) {
      changed = callback;
    },
    stop() {
      isStopped = true;
      cancel();
    },
  };
}

/**
 * Selects hosts by their tags, and returns their addresses in order.
 *
 *     host                                         selected
 *     has none of the tags                         no
 *     this host                                    if `withSelf`
 *     online                                       yes
 *     offline, and was selected before             yes: only its connection to the control server may be interrupted
 *     offline, and was not selected before         no
 */
export function selectHosts({ self, peers }: Tailnet, { tags, withSelf }: Selection, before: readonly string[]): readonly string[] {
  if (tags === null) return [];
  const known = new Set(before);
  const hosts = [
    ...(withSelf(self.address) ? [self] : []),
    ...peers.filter(({ address, isOnline }) => isOnline || known.has(address)),
  ].filter((host) => tags.length === 0 || host.tags.some((tag) => tags.includes(tag)));
  return [...new Set(hosts.map(({ address }) => address))].sort();
}
