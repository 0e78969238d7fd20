/** The status of a region and its figures, as the list of regions and the page of one show them. */

import type { RegionSummary } from '../../history/region-summaries.ts';
import { type FullLoads, type Load, loadOf } from '../../history/traffic/region-load.ts';
import type { LiveNode } from '../sources/history-source.ts';
import { useDashboard } from './dashboard-context.ts';
import { Name } from './elements.tsx';
import { findingOfCause } from './findings.ts';
import { useLoaded } from './loaded.ts';
import { amountText, LoadMeter, loadText, Meter, Stat, type Tone } from './page-elements.tsx';
import { loadNotes, recentTrafficOf, useTrafficHistory } from './recent-traffic.ts';
import { regionColor } from './region-color.ts';
import { useTick } from './tick.ts';
import { shareText } from './time-text.ts';

export const regionTones: Readonly<Record<RegionSummary['status'], Tone>> = {
  down: 'critical',
  degraded: 'warning',
  drained: 'warning',
  draining: 'warning',
  returning: 'warning',
  unknown: 'notice',
  empty: 'notice',
  healthy: 'fine',
};

interface Usage {
  /** Of the queries for services. Undefined: not known. */
  shareOf(region: string): number | undefined;
  /** Undefined: not known. */
  loadOf(region: RegionSummary): Load | undefined;
  /** Their basis, and missing data. */
  readonly note: string;
}

/** Of all overwatches. */
export function useUsage(): Usage {
  const { source, address } = useDashboard();
  const history = useTrafficHistory();
  const node = address.at === undefined ? source.live : undefined;
  const readiness = useReadiness(node);
  const traffic = history && recentTrafficOf(history);
  const shareOf = (region: string) => traffic?.ofRegion(region).share;
  const notes = [
    `Health as ${source.node} finds it.`,
    source.live === undefined ? 'A recording has no queries.' : [],
    source.live !== undefined && node === undefined ? 'Loads are known only for the present.' : [],
    node === undefined || traffic === undefined ? [] : loadNotes(traffic),
    history?.overwatches.missing.map(({ name }) => `Traffic and load lack the queries of ${name}.`) ?? [],
  ];
  return {
    shareOf,
    loadOf: (region) => loadOf(region, shareOf(region.name), readiness),
    note: (source.features.zone_at_provider ? notes.slice(0, 1) : notes).flat().join(' '),
  };
}

export const isOverloaded = (of: ReturnType<Usage['loadOf']>): boolean => of !== undefined && of.load > of.capacity;

interface RegionFiguresProps {
  readonly region: RegionSummary;
  /** Of all regions. */
  readonly names: readonly string[];
  readonly usage: Usage;
}

export function RegionFigures({ region, names, usage }: RegionFiguresProps) {
  const { name, servers } = region;
  const total = Object.values(servers).reduce((a, b) => a + b);
  const share = usage.shareOf(name);
  const load = usage.loadOf(region);
  return (
    <dl class="stats region-figures">
      <Stat name="Healthy servers">
        {amountText(servers.healthy)} <small>of {amountText(total)}</small>
        <Meter
          parts={[
            [servers.healthy / total, 'var(--up)'],
            [servers.draining / total, 'var(--degraded)'],
            [(servers.unhealthy + servers.stale) / total, 'var(--down)'],
          ]}
        />
      </Stat>
      <Stat name="Traffic">
        {share === undefined ? <small>no data</small> : shareText(share)}
        <Meter parts={[[share ?? 0, regionColor(names, name)]]} />
      </Stat>
      <Stat name="Load at peak" tone={isOverloaded(load) && 'critical'}>
        {load !== undefined && `${loadText(load.load, load.capacity)} `}
        <small>{region.capacity === null ? 'no capacity set' : capacityText(load?.capacity)}</small>
        <LoadMeter load={0} capacity={1} {...load} />
      </Stat>
    </dl>
  );
}

/** Why it has its status. Nothing for a healthy region. */
export function RegionReasons({ region: { causes, drain }, at }: { readonly region: RegionSummary; readonly at: string }) {
  return (
    <>
      {drain !== null && (
        <p>
          {drain.percent > 0 ? `Has ${drain.percent} % of its clients, moved` : 'Drained'}
          {drain.by !== null && ` by ${drain.by}`}: {drain.reason}
        </p>
      )}
      {causes
        .map((cause) => findingOfCause(cause, Date.parse(at)))
        .map(({ key, title, effect, detail }) => (
          <p key={key}>
            <b>
              <Name of={title} />.
            </b>{' '}
            {[effect, detail].filter(Boolean).join(' ')}.
          </p>
        ))}
    </>
  );
}

function capacityText(capacity: number | undefined): string {
  return capacity === undefined ? 'no data' : `of ${amountText(capacity)}`;
}

/** Without a node, it loads nothing. */
function useReadiness(node: LiveNode | undefined): FullLoads | undefined {
  async function load(): Promise<FullLoads | undefined> {
    const { losses } = (await node?.call('GET /readiness', { query: { compact: true } })) ?? {};
    return losses && new Map(losses.map(({ region, full_load: load, capacity }) => [region, { load, capacity }]));
  }
  return useLoaded(load, String(!node), [useTick(60_000)]).value;
}
