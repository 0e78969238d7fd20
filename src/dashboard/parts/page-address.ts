/**
 * What the page shows, as the fragment of its URL, so that a view of a moment can be sent to others: `#/services/app.example.com?at=TIME`.
 * It never contains a token.
 *
 *     #/                                            overview, live
 *     #/timeline?at=2026-12-23T03:12:07.500Z        timeline, at that moment
 *     #/services/app.example.com?client=192.0.2.7   a service, and the answer for that client
 *     #/regions/fra                                 a region
 *     #/clients/app.example.com?color=latency       the clients of a name, on a map of latencies
 *     #/agents?status=stale&region=fra              a list, filtered
 *     #/monitors/shop?period=7d                     a monitor, with its last week
 */
import { tryOr } from '../../base/try-or.ts';
import { parseTime, restorePlus } from '../../history/moments/parse-moment.ts';

const pages = [
  'overview',
  'records',
  'settings',
  'regions',
  'clients',
  'agents',
  'overwatches',
  'readiness',
  'changes',
  'timeline',
  'what-if',
  'monitors',
  'publishers',
] as const;
/** Parameters that a page interprets itself. */
const filters = ['period', 'status', 'region', 'search', 'color'] as const;
export type Page = (typeof pages)[number] | 'service';

export interface PageAddress {
  readonly page: Page;
  /** The service that is shown. */
  readonly service?: string | undefined;
  /** Milliseconds since 1970. Undefined: now. */
  readonly at?: number | undefined;
  readonly client?: string | undefined;
  /** The monitor that is shown. */
  readonly monitor?: string | undefined;
  /** On the page of regions, the region that is shown. Elsewhere a filter. */
  readonly region?: string | undefined;
  readonly period?: string | undefined;
  readonly status?: string | undefined;
  readonly search?: string | undefined;
  readonly color?: string | undefined;
  /** Why the moment of the URL is not shown. */
  readonly problem?: string | undefined;
}

/** An unknown fragment is the overview. `now`: the time of the node, or the end of the recording. */
export function parseAddress(fragment: string, now: number): PageAddress {
  const [path = '', query = ''] = fragment.replace(/^#?\/?/, '').split('?');
  const parameters = new URLSearchParams(query);
  const time = parseTime(restorePlus(parameters.get('at') || 'now'), now);
  const shared = {
    at: 'at' in time && time.at !== now ? time.at : undefined,
    client: parameters.get('client') ?? undefined,
    ...Object.fromEntries([...parameters].filter(([name]) => filters.some((filter) => filter === name))),
    ...('problem' in time && { problem: time.problem }),
  };
  const [first = '', name = ''] = path.split('/');
  const decodedName = tryOr(() => decodeURIComponent(name), name);
  if (first === 'services' && name !== '') return { page: 'service', service: decodedName, ...shared };
  if (first === 'clients' && name !== '') return { page: 'clients', service: decodedName, ...shared };
  if (first === 'monitors' && name !== '') return { page: 'monitors', monitor: decodedName, ...shared };
  if (first === 'regions' && name !== '') return { page: 'regions', ...shared, region: decodedName };
  return { page: pages.find((page) => page === first) ?? 'overview', ...shared };
}

export function pageAddressText(address: PageAddress): string {
  const { page, service = '', monitor, region, at, client } = address;
  const pagePath = page === 'overview' ? '' : page;
  const path = page === 'service' ? `services/${encodeURIComponent(service)}` : pagePath;
  const parameters = new URLSearchParams();
  if (at !== undefined) parameters.set('at', new Date(at).toISOString());
  if (client !== undefined && page === 'service') parameters.set('client', client);
  for (const name of filters) if (address[name]) parameters.set(name, address[name]);
  if (page === 'regions') parameters.delete('region');
  const subjects: Partial<Record<Page, string | undefined>> = { regions: region, clients: address.service };
  const subject = page in subjects ? subjects[page] : monitor;
  const query = parameters.toString().replaceAll('%3A', ':');
  return `#/${path}${subject === undefined ? '' : `/${encodeURIComponent(subject)}`}${query === '' ? '' : `?${query}`}`;
}
