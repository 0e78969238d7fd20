/** One region: its status, traffic and hosts, and the actions that move its clients. */

import { useContext } from 'preact/hooks';
import { shellCommand } from '../../base/shell-command.ts';
import type { RegionSummary } from '../../history/region-summaries.ts';
import { isNamedAfterAddress, withHosts } from '../../projections/hosts/host-labels.ts';
import { type Edit, numberOf } from '../edits/edit.ts';
import { EditButton } from '../edits/editor.tsx';
import { undrainHost } from '../edits/host-edits.tsx';
import { someName, usePermission } from '../edits/permissions.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { useRegionLabel } from '../hosts/places.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, Name, PageLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { amountText, Headline, Pending, Table, useRows } from '../parts/page-elements.tsx';
import { PastNotices } from '../parts/past-notices.tsx';
import { RegionFigures, RegionReasons, regionTones, useUsage } from '../parts/region-figures.tsx';
import { countText, momentText } from '../parts/time-text.ts';
import { useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { Freezes } from './freezes.tsx';
import { TrafficChart } from './traffic-chart.tsx';
import { MoveDialog, TrafficMoves } from './traffic-moves.tsx';

export function RegionPage({ name: linked }: { readonly name: string }) {
  const { source, address, revision } = useDashboard();
  // A link may have the stored name of a host's region.
  const readName = async () =>
    isNamedAfterAddress(linked) ? source.live?.call('GET /regions/:name', { params: { name: linked } }) : undefined;
  const name = useLoaded(readName, linked, []).value?.region.name ?? linked;
  const { value, error } = useLoaded(() => source.regions(address.at, true), 'regions', [address.at, revision]);
  const usage = useUsage();
  const label = useRegionLabel()(name);
  if (value === undefined) return <Pending error={error} />;
  const region = value.regions.find((each) => each.name === name);
  if (region === undefined) return <Failure error={{ message: `There is no region ${name}`, remedy: 'The tab Regions lists them.' }} />;
  const predicate = region.status === 'empty' ? 'has no server' : `is ${region.status === 'unknown' ? 'not checked yet' : region.status}`;
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      <PastNotices of={value} />
      <Headline tone={regionTones[region.status]} text={`${label} ${predicate}`}>
        <RegionReasons region={region} at={value.at} />
        <p>{usage.note}</p>
        <Actions region={region} />
      </Headline>
      <section>
        <RegionFigures region={region} names={value.regions.map((each) => each.name)} usage={usage} />
      </section>
      <Freezes />
      <TrafficMoves regions={[name]} isOfRegion />
      <TrafficChart region={name} />
      <Hosts region={region} />
    </>
  );
}

function Actions({ region }: { readonly region: RegionSummary }) {
  const { source } = useDashboard();
  const may = usePermission();
  const { chosen: kind, choose, close, change } = useChangeDialog<'drain' | 'undrain' | 'shift'>();
  const { hosts } = useContext(HostsContext);
  const label = useRegionLabel()(region.name);
  if (source.live === undefined) return null;
  const { name, drain, status } = region;
  const isHostDrained = status === 'drained' && drain === null && hosts.some((host) => host.name === name && host.region !== undefined);
  const button = (text: string, chosen: typeof kind) => (
    <button type="button" onClick={() => choose(chosen)}>
      {text}
    </button>
  );
  return (
    <>
      <div class="toolbar">
        {isHostDrained && <EditButton edit={undrainHost(name, false)} />}
        {may('drains') &&
          !isHostDrained &&
          (drain !== null && status !== 'returning' ? button(`Undrain ${label}`, 'undrain') : button(`Drain ${label}`, 'drain'))}
        {may('overrides', someName) && button('Shift clients here', 'shift')}
        <EditButton edit={setCapacity(region)} text="Set capacity" />
      </div>
      {change !== undefined && <Confirmations id={change} />}
      {kind !== undefined && (
        <MoveDialog
          action={kind === 'undrain' ? { kind, drain: { region: name, service: null } } : { kind }}
          targets={[name]}
          onClose={close}
        />
      )}
    </>
  );
}

function setCapacity({ name, weight, capacity }: RegionSummary): Edit {
  const ofWeight = weight === null ? '' : ` of ${amountText(weight)}`;
  const hint = `The load that it can carry with all servers: in the unit of its weight${ofWeight}, or relative to it, such as 150%.`;
  return {
    title: `Set capacity of ${name}`,
    need: ['domains'],
    fields: { capacity: { label: 'Capacity', initial: String(capacity ?? ''), hint } },
    requestOf(values) {
      const entered = numberOf((values.capacity ?? '').replaceAll(' ', ''));
      return {
        request: { route: 'PATCH /regions/:name', params: { name }, body: { capacity: entered } },
        command: shellCommand`opengslb regions set ${name} ${`capacity=${entered}`}`,
      };
    },
  };
}

function Hosts({ region: { name, hosts, host_count: count } }: { readonly region: RegionSummary }) {
  const { source } = useDashboard();
  const { hostOf } = useContext(HostsContext);
  const [rows, more] = useRows(hosts);
  if (count === 0) return null;
  return (
    <section class="card">
      <header class="section">
        <h2>{countText(count, 'address', 'addresses')}</h2>
        <PageLink to={{ page: 'overview', region: name }} text={`Names in ${name}`} />
      </header>
      <Table titles={['Address', 'Healthy servers', 'Status', 'Since']} numbers={['Since']}>
        {rows.map(({ address, agent, servers, status, reason, since }) => (
          <tr key={address}>
            <th scope="row">
              <StatusMark of={status} />
              <Name of={agent === null ? withHosts(address, hostOf) : address} />{' '}
              {agent !== null && <PageLink to={{ page: 'agents', search: agent }} text={<small>{agent}</small>} />}
            </th>
            <td data-label="Healthy servers">
              {amountText(servers.healthy)}
              <span class="of"> of {amountText(Object.values(servers).reduce((a, b) => a + b))}</span>
            </td>
            <td data-label="Status">{status === 'healthy' ? status : `${status}: ${reason}`}</td>
            <td class="number" data-label="Since">
              {momentText(Date.parse(since), source.now())}
            </td>
          </tr>
        ))}
      </Table>
      {more}
      {count > hosts.length && <p class="more">The worst {countText(hosts.length, 'address', 'addresses')} are listed.</p>}
    </section>
  );
}
