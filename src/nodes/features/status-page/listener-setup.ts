/** Opens the public status page of a monitor node or an overwatch. */
import { dayMs, floorTo } from '../../../base/values/duration.ts';
import type { StatusPage } from '../../../events/settings/status-page.ts';
import type { Period } from '../../../history/uptime/timeline.ts';
import type { cachePage } from '../../../outputs/status-page/listen.ts';
import type { PublicStatus } from '../../../outputs/status-page/render.ts';
import type { Node } from '../../node.ts';

export const shownDays = 90;

export function shownPeriod(at: number): Period {
  const to = floorTo(at, dayMs) + dayMs;
  return [to - shownDays * dayMs, to];
}

type ReadRows = (period: Period) => Promise<Pick<PublicStatus, 'isCurrent' | 'monitors' | 'emptyText'>>;
export type Page = ReturnType<typeof createPage>;

/** All its listeners share one cache. */
export function createPage(node: Node, titleOf: () => string | undefined, readRows: ReadRows) {
  const { host, world, logger } = node;
  let cache: ReturnType<typeof cachePage> | undefined;

  async function read(): Promise<PublicStatus> {
    const at = world.clock.now();
    const period = shownPeriod(at);
    return { title: titleOf() ?? 'Status', at, from: period[0], ...(await readRows(period)) };
  }

  function logFailure(error: Error): never {
    logger.error({ error: error.message }, 'status page failed');
    throw error;
  }

  async function listen(address: string) {
    const { cachePage, listenStatusPage } = await host.time.waitFor(import('../../../outputs/status-page/listen.ts'));
    cache ??= cachePage(host.time, () => read().catch(logFailure), world.clock);
    return listenStatusPage(host.network, cache.content, address);
  }

  const clearCache = () => cache?.clear();
  node.onReload(clearCache);
  return { listen, clearCache };
}

/** Serves the page of a configuration file. A port that is taken stops the start. */
export async function servePage(node: Node, { address, title }: StatusPage, readRows: ReadRows): Promise<void> {
  const listener = await createPage(node, () => title, readRows).listen(address);
  node.onStop(() => listener.close());
  node.logger.info({ port: listener.port }, 'status page listening');
}
