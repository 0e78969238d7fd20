/** All services, the worst first, in pages. The source filters them, so that the result covers all and not only the loaded ones. */

import { useContext } from 'preact/hooks';
import { servedText } from '../../history/availability/price-text.ts';
import type { Overview, ServiceFilter } from '../../history/overview.ts';
import { withHosts } from '../../projections/hosts/host-labels.ts';
import { EditButton } from '../edits/editor.tsx';
import { addName } from '../edits/name-edits.tsx';
import { someName, usePermission } from '../edits/permissions.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { useRegionLabel } from '../hosts/places.ts';
import { Answer } from '../parts/answer.tsx';
import { sharesOf } from '../parts/answer-shares.ts';
import { AvailabilityStrip, MissingRecords, useAvailability, type WithVisitors } from '../parts/availability.tsx';
import { Search, Select } from '../parts/controls.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, ServiceLink } from '../parts/elements.tsx';
import { useHistoryAfter, useLoaded } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { Pager, pageRows, Table, useOffset } from '../parts/page-elements.tsx';

type Service = Overview['services'][number];
type Status = NonNullable<ServiceFilter['status']>;

const serversMax = 3;
const stripSteps = 40;
const statusTexts: Readonly<Record<Status, string>> = {
  problem: 'With a problem',
  critical: 'Critical',
  warning: 'Warning',
  notice: 'Drained or moved',
  fine: 'Fine',
};

export function ServiceTable({ overview }: { readonly overview: Pick<Overview, 'regions'> }) {
  const { source, address, revision, open } = useDashboard();
  const status = Object.hasOwn(statusTexts, address.status ?? '') ? (address.status as Status) : undefined;
  const filter = { search: address.search?.trim() || undefined, status, region: address.region || undefined };
  const filterText = JSON.stringify(filter);
  const [offset, setOffset] = useOffset(filterText);
  const may = usePermission();
  const labelOf = useRegionLabel();
  const { value: page, error } = useLoaded(
    async () => ({ offset, ...(await source.overview(address.at, { ...filter, offset, servicesMax: pageRows })) }),
    'services',
    [filterText, offset, address.at, revision],
  );
  useHistoryAfter(page !== undefined || error !== undefined);
  const services = page?.services ?? [];
  const count = page?.matching ?? page?.totals.services ?? 0;
  const { value: availability, error: stripError } = useAvailability(
    services.map(({ name }) => name),
    stripSteps,
  );
  const regions = [...new Set([...overview.regions, ...(filter.region === undefined ? [] : [filter.region])])];
  return (
    <section class="card">
      <header class="section">
        <h2>Names</h2>
        <div class="toolbar service-filters">
          <Search aria-label="Filter names by text" placeholder="Filter by name" maxLength={253} />
          <Select
            aria-label="Filter names by status"
            value={status ?? ''}
            choices={Object.entries({ '': 'Any status', ...statusTexts })}
            onChoose={(chosen) => open({ status: chosen })}
          />
          <Select
            aria-label="Filter names by region"
            value={filter.region ?? ''}
            choices={[['', 'Any region'], ...regions.map((name) => [name, labelOf(name)] as const)]}
            onChoose={(region) => open({ region })}
          />
          {may('servers', someName) && <EditButton edit={addName} />}
        </div>
      </header>
      {error !== undefined && <Failure error={error} />}
      {services.length > 0 && (
        <Table class="services" titles={['Name', 'Healthy servers', 'Clients receive', 'Visitors served (estimate)']}>
          {services.map((service) => (
            <ServiceRow key={service.name} service={service} availability={availability} />
          ))}
        </Table>
      )}
      <MissingRecords of={availability?.served} />
      {stripError !== undefined && <p class="more">Availability is not up to date: {stripError.message}</p>}
      {page === undefined && error === undefined && <p class="loading">Loading</p>}
      {page !== undefined && count === 0 && <p class="more">No name matches the filters.</p>}
      <Pager of="names" offset={page?.offset ?? 0} count={count} onOffset={setOffset} />
    </section>
  );
}

function ServiceRow({ service, availability }: { readonly service: Service; readonly availability: WithVisitors | undefined }) {
  const { name, problems, servers, families } = service;
  const { hostOf } = useContext(HostsContext);
  const hasRegions = families.A?.regions !== undefined || families.AAAA?.regions !== undefined;
  const healthy = servers.filter(({ health }) => health.status === 'healthy').length;
  const severity = problems[0]?.severity ?? 'fine';
  const own = availability?.services.find((each) => each.service === name);
  const visitors = availability?.served.services.find((each) => each.service === name);
  return (
    <tr>
      <th scope="row">
        <StatusMark of={severity} label={problems[0] === undefined ? 'no problem' : `${severity}: ${problems[0].text}`} />
        <ServiceLink name={name} />
      </th>
      <td class="healthy-count">
        {healthy}
        <span class="of"> of {servers.length}</span>
        <ul class="listed-servers">
          {servers.slice(0, serversMax).map(({ address, port, health }) => (
            <li key={`${address} ${port}`}>
              <StatusMark of={health.status} label={health.status} /> {withHosts(address, hostOf)}
            </li>
          ))}
        </ul>
      </td>
      <td class={`received ${severity === 'critical' ? 'is-critical' : ''}`}>
        {service.records_unknown ? 'unknown' : <Answer shares={sharesOf(families)} addressesMax={3} />}
        {hasRegions && <small>others by region</small>}
      </td>
      <td class="available">
        {availability !== undefined && own !== undefined && (
          <div>
            <AvailabilityStrip of={availability} strip={own.strip} />
            <span class={visitors?.error_seconds ? 'lowered' : 'of'}>{visitors && servedText(visitors)}</span>
          </div>
        )}
      </td>
    </tr>
  );
}
