/** The main figures, and a card for each region with its share of the real queries of all overwatches, and its servers. */

import { useContext } from 'preact/hooks';
import type { Overview } from '../../history/overview.ts';
import type { RegionSummary } from '../../history/region-summaries.ts';
import { choiceText } from '../hosts/choices.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { type Place, placesOf } from '../hosts/places.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { PageLink } from '../parts/elements.tsx';
import { servingCount } from '../parts/findings.ts';
import { useCurrent, useLoaded } from '../parts/loaded.ts';
import { amountText, Meter, Stat } from '../parts/page-elements.tsx';
import { type RecentTraffic, recentTrafficOf, type useTrafficHistory } from '../parts/recent-traffic.ts';
import { regionColor } from '../parts/region-color.ts';
import { SituationContext } from '../parts/situation.ts';
import { countText, shareText } from '../parts/time-text.ts';

const cardsMax = 8;

interface SitesProps {
  readonly overview: Overview;
  readonly history: ReturnType<typeof useTrafficHistory>;
}

export function Sites({ overview, history }: SitesProps) {
  const { causes, regions: names } = overview;
  const { source, address, revision } = useDashboard();
  const regions = useLoaded(() => source.regions(address.at, false), 'regions', [address.at, revision]).value?.regions ?? [];
  const traffic = history && recentTrafficOf(history);
  const isWell = ({ status }: RegionSummary) => Number(status === 'healthy');
  const places = placesOf(overview, useContext(HostsContext).hostOf, useCurrent('GET /shifts', {})?.shifts);
  const rankOf = ({ name }: RegionSummary) => places.get(name)?.rank ?? Number.MAX_SAFE_INTEGER;
  const shown = regions.toSorted((a, b) => (regions.length > cardsMax ? isWell(a) - isWell(b) : rankOf(a) - rankOf(b))).slice(0, cardsMax);
  return (
    <section class="sites" aria-label="Regions">
      <ul class="cards">
        {shown.map((region) => (
          <RegionCard
            key={region.name}
            region={region}
            place={places.get(region.name)}
            isDown={causes.some(({ key }) => key === `region:${region.name}`)}
            color={regionColor(names, region.name)}
            traffic={traffic}
          />
        ))}
      </ul>
      {regions.length > shown.length && <PageLink to={{ page: 'regions' }} text={`All ${regions.length} regions`} />}
    </section>
  );
}

export function Figures({ overview, history }: SitesProps) {
  const [{ totals }, services] = [overview, servingCount(overview)];
  const { source } = useDashboard();
  const { peers = [], isOutdated } = useContext(SituationContext);
  const traffic = history && recentTrafficOf(history);
  const missing = [...(history?.overwatches.missing.map(({ name }) => name) ?? []), ...(traffic?.unrecorded ?? [])];
  const failed = traffic?.failedPerSecond ?? 0;
  const connected = peers.filter(({ connection }) => connection === 'connected').length;
  return (
    <section class="sites" aria-label="Figures">
      <dl class="stats">
        <Stat name="Names with a healthy server" tone={totals.critical > 0 && 'critical'}>
          {amountText(services - totals.critical)} <small>of {amountText(services)}</small>
        </Stat>
        {source.live !== undefined && !history?.zone_at_provider && (
          <>
            <Stat name="Queries per second">
              {traffic ? amountText(traffic.perSecond) : <small>no data</small>}{' '}
              {missing.length > 0 && <small>without {missing.join(', ')}</small>}
            </Stat>
            <Stat name="Failed queries" tone={failed > 0 && 'critical'}>
              {traffic ? shareText(failed / (traffic.perSecond || 1)) : <small>no data</small>}{' '}
              {failed > 0 && <small>{amountText(failed)}/s</small>}
            </Stat>
          </>
        )}
        {peers.length > 0 && !isOutdated && (
          <Stat name="Overwatches reachable" tone={connected < peers.length && 'warning'}>
            {connected + 1} <small>of {peers.length + 1}</small>
          </Stat>
        )}
      </dl>
    </section>
  );
}

const tones: Partial<Record<RegionSummary['status'], string>> = { healthy: 'fine', down: 'critical', degraded: 'warning' };

interface RegionCardProps {
  readonly region: RegionSummary;
  readonly place: Place | undefined;
  /** By the causes, which may be newer than the summary. */
  readonly isDown: boolean;
  readonly color: string;
  readonly traffic: RecentTraffic | undefined;
}

function RegionCard({ region, place, isDown, color, traffic }: RegionCardProps) {
  const { name, servers, host_count: hosts } = region;
  const { label = name, role, visitors, health, choice } = place ?? {};
  const { source } = useDashboard();
  const status = isDown ? 'down' : region.status;
  const { share, rates = [] } = traffic?.ofRegion(name) ?? {};
  const all = Object.values(servers).reduce((sum, count) => sum + count, 0);
  const parts = { up: servers.healthy, down: servers.unhealthy + servers.stale, maintenance: servers.draining };
  return (
    <li class={`card ${status}`}>
      <h2>
        <span class="swatch" style={{ background: color }} />
        <PageLink to={{ page: 'regions', region: name }} text={label} />
        <span class={`pill ${tones[status] ?? ''}`}>{status}</span>
      </h2>
      {role !== undefined && (
        <p class="toolbar">
          <span class="pill">{role}</span>
          {visitors !== undefined && <b>{visitors}</b>}
        </p>
      )}
      {choice !== undefined && <small>{choiceText(choice, source.now())}</small>}
      {share !== undefined && (
        <div class="share">
          <span>
            <b>{shareText(share)}</b>
            <small>of queries, {amountText(rates.at(-1) ?? 0)}/s</small>
          </span>
          {rates.length > 1 && <Trend rates={rates} color={color} />}
        </div>
      )}
      {status === region.status && (
        <>
          <Meter parts={Object.entries(parts).map(([kind, count]) => [count / all, `var(--${kind})`])} />
          <small>
            {health ??
              `${servers.healthy.toLocaleString('en')} of ${countText(all, 'server')} healthy, on ${countText(hosts, 'address', 'addresses')}`}
          </small>
        </>
      )}
    </li>
  );
}

/** From zero to the highest rate. */
function Trend({ rates, color }: { readonly rates: readonly number[]; readonly color: string }) {
  const highest = Math.max(...rates) || 1;
  const points = rates.map((rate, index) => `${index},${(48 - (42 * rate) / highest).toFixed(1)}`).join(' ');
  return (
    <svg
      viewBox={`0 0 ${rates.length - 1} 50`}
      preserveAspectRatio="none"
      style={{ color }}
      role="img"
      aria-label="Queries of five minutes"
    >
      <path d={`M0,50 ${points} V50z`} />
      <polyline points={points} />
    </svg>
  );
}
