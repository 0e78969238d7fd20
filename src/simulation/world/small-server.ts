/** The load of a server that is too small. Each Host header has a queue of its own, whose load is the requests of the last second. */
import { createRequestQueue, waitMsMax } from './request-queue.ts';

export interface SmallServer {
  /** Counts the request of a client. Returns its wait, and the chance that it is rejected. */
  admit(host: string, now: number): { readonly waitMs: number; readonly rejectedShare: number };
  /** In the longest queue. */
  waitMs(now: number): number;
}

export function createSmallServer(capacityPerSecond: number): SmallServer {
  const sites = new Map<string, ReturnType<typeof newSite>>();
  const newSite = () => ({ queue: createRequestQueue(capacityPerSecond), second: 0, requests: 0, load: 0 });

  function siteAt(host: string, now: number): ReturnType<typeof newSite> {
    const site = sites.getOrInsertComputed(host, newSite);
    const second = Math.floor(now / 1_000);
    if (second === site.second) return site;
    site.queue.setLoad(site.requests, 1_000 * (site.second + 1));
    site.load = second === site.second + 1 ? site.requests : 0;
    if (site.load === 0) site.queue.setLoad(0, 1_000 * Math.min(second, site.second + 2));
    return Object.assign(site, { second, requests: 0 });
  }

  return {
    admit(host, now) {
      const site = siteAt(host, now);
      const waitMs = site.queue.waitMs(now);
      site.requests += 1;
      return { waitMs, rejectedShare: waitMs < waitMsMax ? 0 : Math.max(0, 1 - capacityPerSecond / site.load) };
    },
    waitMs: (now) => Math.max(0, ...Array.from(sites.keys(), (host) => siteAt(host, now).queue.waitMs(now))),
  };
}
