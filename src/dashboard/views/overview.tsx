/** The first page: who has the visitors, and the names; or the form for the first name. While something is wrong, the traffic precedes the names. */

import { useContext, useEffect } from 'preact/hooks';
import { EditCard } from '../edits/editor.tsx';
import { addName } from '../edits/name-edits.tsx';
import { HostTable } from '../hosts/host-table.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { PastNotices } from '../parts/past-notices.tsx';
import { useTrafficHistory } from '../parts/recent-traffic.ts';
import { SituationContext } from '../parts/situation.ts';
import { Findings } from './findings.tsx';
import { Freezes } from './freezes.tsx';
import { Mutes } from './mutes.tsx';
import { ServiceTable } from './service-table.tsx';
import { Delegations, useZones } from './settings/delegations.tsx';
import { Figures, Sites } from './sites.tsx';
import { TrafficChart } from './traffic-chart.tsx';
import { TrafficMoves } from './traffic-moves.tsx';

export function OverviewPage() {
  const { overview, tone } = useContext(SituationContext);
  const { status } = useDashboard().address;
  const history = useTrafficHistory();
  const isIncident = tone === 'critical' || (overview?.causes.length ?? 0) > 0;
  // Findings link to the filtered table, which is below the first screen.
  useEffect(() => {
    if (status) document.querySelector('.service-filters')?.closest('section')?.scrollIntoView({ block: 'start' });
  }, [status]);
  return (
    <>
      <PastNotices of={overview} />
      <Findings>{overview !== undefined && overview.totals.services > 0 && <Sites overview={overview} history={history} />}</Findings>
      {overview?.totals.services === 0 && <FirstSteps regions={overview.regions} />}
      {overview !== undefined && overview.totals.services > 0 && (
        <>
          {!isIncident && <ServiceTable key="names" overview={overview} />}
          {!isIncident && <HostTable key="hosts" regions={overview.regions} />}
          <Figures overview={overview} history={history} />
          <TrafficChart />
          <Freezes />
          <TrafficMoves regions={overview.regions} />
          <Mutes />
          {isIncident && <ServiceTable key="names" overview={overview} />}
          {isIncident && <HostTable key="hosts" regions={overview.regions} />}
        </>
      )}
    </>
  );
}

function FirstSteps({ regions }: { readonly regions: readonly string[] }) {
  return (
    <>
      <EditCard edit={addName} />
      <Delegations zones={useZones()} />
      <HostTable regions={regions} />
    </>
  );
}
