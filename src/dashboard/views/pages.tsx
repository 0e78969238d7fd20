/** Which pages a source has, their tabs, and the view of each. */

import type { FunctionComponent } from 'preact';
import type { Features } from '../../history/used-features.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, PageLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import type { Page } from '../parts/page-address.ts';
import { OnlyNow } from '../parts/page-elements.tsx';
import { useTick } from '../parts/tick.ts';
import type { HistorySource, LiveNode } from '../sources/history-source.ts';
import { AgentsPage } from './agents.tsx';
import { ClientsPage } from './clients/clients.tsx';
import { MonitorPage } from './monitors/monitor.tsx';
import { MonitorsPage } from './monitors/monitors.tsx';
import { OverviewPage } from './overview.tsx';
import { OverwatchesPage } from './overwatches.tsx';
import { PublishersPage } from './publishers.tsx';
import { ReadinessPage } from './readiness.tsx';
import { RegionPage } from './region.tsx';
import { RegionsPage } from './regions.tsx';
import { ServicePage } from './service.tsx';
import { RecordsPage } from './settings/records.tsx';
import { SettingsPage } from './settings/settings.tsx';
import { TimelinePage } from './timeline.tsx';
import { WhatIfPage } from './what-if.tsx';

interface Tab {
  readonly page: Page;
  readonly text: string;
  /** Whether a recording cannot show it. */
  readonly needsNode?: true;
  /** Otherwise it has no tab, but its address works. */
  readonly isUsed?: (features: Features) => boolean;
}

const monitorTabs: readonly Tab[] = [{ page: 'monitors', text: 'Monitors' }];
const overwatchTabs: readonly Tab[] = [
  { page: 'overview', text: 'Overview' },
  { page: 'records', text: 'Records', needsNode: true, isUsed: (features) => !features.zone_at_provider },
  { page: 'regions', text: 'Regions', isUsed: ({ regions }) => regions > 0 },
  { page: 'clients', text: 'Clients', needsNode: true, isUsed: ({ clients }) => clients },
  { page: 'agents', text: 'Agents', isUsed: ({ agents }) => agents },
  { page: 'overwatches', text: 'Overwatches', needsNode: true, isUsed: ({ overwatches }) => overwatches },
  { page: 'readiness', text: 'Readiness', needsNode: true, isUsed: ({ regions }) => regions > 1 },
  { page: 'timeline', text: 'Timeline' },
  { page: 'what-if', text: 'What if' },
  { page: 'publishers', text: 'Publishers', needsNode: true, isUsed: ({ publishers }) => publishers },
  { page: 'settings', text: 'Settings', needsNode: true },
];

const tabsOf = ({ live }: HistorySource) =>
  live?.mode === 'monitor' ? monitorTabs : overwatchTabs.filter(({ needsNode }) => live !== undefined || !needsNode);

export function PageTabs() {
  const { source, address } = useDashboard();
  const node = source.live?.mode === 'overwatch' ? source.live : undefined;
  const tick = useTick(15_000);
  // The source knows them before the first page is shown.
  const load = async () => (tick === 0 ? undefined : node?.call('GET /features'));
  const features = useLoaded(load, 'features', [tick]).value ?? source.features;
  const tab = address.page === 'changes' ? 'timeline' : address.page;
  const shown = source.live?.mode === 'monitor' ? 'monitors' : tab;
  return (
    <nav aria-label="Pages">
      {tabsOf(source)
        .filter(({ page, isUsed }) => page === shown || (isUsed?.(features) ?? true))
        .map(({ page, text }) => (
          <PageLink key={page} to={{ page }} text={text} isCurrent={shown === page} />
        ))}
    </nav>
  );
}

const comparisonAdvice = 'For an earlier moment, run "opengslb explain NAME --at TIME --all" or "opengslb diff --from TIME --all".';

/** The address may be that of another source. */
export function View() {
  const { source, address } = useDashboard();
  const { live } = source;
  const { page, service = '', monitor, region } = address;
  if (live?.mode === 'monitor') return monitor === undefined ? <MonitorsPage /> : <MonitorPage key={monitor} id={monitor} node={live} />;
  const absent = <Failure error={{ message: `A recording cannot show the page ${page}`, remedy: 'Open it on a running overwatch.' }} />;
  function onlyNow(Shown: FunctionComponent<{ node: LiveNode }>, title: string, reason: string) {
    if (live === undefined) return absent;
    return address.at === undefined ? <Shown node={live} /> : <OnlyNow title={title} reason={reason} />;
  }
  switch (page) {
    case 'overview':
    case 'monitors':
      return <OverviewPage />;
    case 'service':
      return <ServicePage key={service} name={service} />;
    case 'records':
    case 'settings':
      if (page === 'records' && live !== undefined && source.features.zone_at_provider)
        return <p class="more">The zone stays at its DNS provider. Manage its records there.</p>;
      return onlyNow(page === 'records' ? RecordsPage : SettingsPage, 'This page shows only the present', 'The timeline has its changes.');
    case 'regions':
      return region === undefined ? <RegionsPage /> : <RegionPage key={region} name={region} />;
    case 'clients':
      return <ClientsPage />;
    case 'agents':
      return <AgentsPage />;
    case 'overwatches':
      return onlyNow(OverwatchesPage, 'This page compares only the present', comparisonAdvice);
    case 'readiness':
      return onlyNow(ReadinessPage, 'Readiness is known only for the present', 'It uses the current configuration and health.');
    case 'changes':
    case 'timeline':
      return <TimelinePage key={page} />;
    case 'what-if':
      return <WhatIfPage />;
    case 'publishers':
      return live === undefined ? absent : <PublishersPage />;
  }
}
