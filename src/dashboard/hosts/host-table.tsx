/** The machines, those with a problem first, and the actions that concern a whole machine. */
import { useContext, useState } from 'preact/hooks';
import { shellCommand } from '../../base/shell-command.ts';
import type { ListedHost } from '../../projections/hosts/listed-hosts.ts';
import { namesText, type SomeNames } from '../../projections/waits/drain-status.ts';
import { EditButton } from '../edits/editor.tsx';
import { drainHost, replaceHost, setHostAddress, undrainHost } from '../edits/host-edits.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Name } from '../parts/elements.tsx';
import { useCurrent } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { EditableTable, matches, useRows } from '../parts/page-elements.tsx';
import { StopStatus } from '../parts/stop-status.tsx';
import { HostsContext } from './loaded-hosts.tsx';

const rowsAtFirst = 10;
/** Each takes a request to every overwatch. */
const resultsMax = 5;
const worstFirst = ['unhealthy', 'stale', 'draining', 'unknown', 'healthy'] as const;

const statusOf = ({ contents }: ListedHost) => worstFirst.find((status) => contents?.servers[status]);

export function HostTable({ regions }: { readonly regions: readonly string[] }) {
  const { address } = useDashboard();
  const { hosts, error } = useContext(HostsContext);
  const [search, setSearch] = useState('');
  const { drains = [], addresses = [] } = useCurrent('GET /drains', {}) ?? {};
  const regionNames = new Set(regions);
  const isRegion = ({ name, agents, region }: ListedHost) => region === undefined && regionNames.has(name) && !agents.includes(name);
  const drainedRegions = new Set(drains.flatMap(({ region, state }) => (state.startsWith('drain') ? region : [])));
  const drainedAddresses = new Set(addresses.map((drain) => drain.address));
  const isDrained = (host: ListedHost) =>
    drainedRegions.has(host.name) || Boolean(host.contents?.servers.draining) || host.addresses.some((each) => drainedAddresses.has(each));
  const rankOf = (host: ListedHost) => (isDrained(host) || host.overwatch?.moves_to ? -1 : worstFirst.indexOf(statusOf(host) ?? 'healthy'));
  const found = hosts.filter((host) => matches(search, [host.name, ...host.addresses])).sort((a, b) => rankOf(a) - rankOf(b));
  const [rows, more] = useRows(found, rowsAtFirst);
  const judged = rows.filter(isDrained).slice(0, resultsMax);
  if (address.at !== undefined || (hosts.length === 0 && error === undefined)) return null;
  return (
    <section class="card hosts" aria-label="Hosts">
      <header class="section">
        <h2>Hosts</h2>
        {(hosts.length > rowsAtFirst || search !== '') && (
          <input
            type="search"
            placeholder="Name or address"
            aria-label="Filter hosts"
            value={search}
            onInput={({ currentTarget }) => setSearch(currentTarget.value)}
          />
        )}
      </header>
      <EditableTable titles={['Host', 'Servers', 'Names', 'Static records']} empty={error ? '' : 'No host matches the filter.'}>
        {rows.map((host) => (
          <HostRow
            key={host.name}
            host={host}
            isRegion={isRegion(host)}
            hasRegionDrain={drainedRegions.has(host.name)}
            isDrained={isDrained(host)}
            isJudged={judged.includes(host)}
          />
        ))}
      </EditableTable>
      {more}
      {error !== undefined && <p class="more">The hosts are not up to date: {error.message}</p>}
    </section>
  );
}

interface HostRowProps {
  readonly host: ListedHost;
  readonly isRegion: boolean;
  readonly hasRegionDrain: boolean;
  readonly isDrained: boolean;
  readonly isJudged: boolean;
}

function HostRow({ host, isRegion, hasRegionDrain, isDrained, isJudged }: HostRowProps) {
  const { name, addresses, overwatch, contents } = host;
  const counts = Object.entries(contents?.servers ?? {});
  const status = statusOf(host);
  const namesCell = (label: string, names: SomeNames | undefined) => (
    <td data-label={label}>{names && <Name of={namesText(names) || 'none'} />}</td>
  );
  return (
    <tr>
      <th scope="row">
        <StatusMark of={status ?? 'notice'} />
        <Name of={name} />
        <ul class="listed-servers">
          {addresses.map((each) => (
            <li key={each}>{each}</li>
          ))}
        </ul>
      </th>
      <td data-label="Servers">
        {contents && (counts.map(([each, count]) => `${count.toLocaleString('en')} ${each}`).join(', ') || 'none')}
        {contents?.failing ? `, of which ${contents.failing.toLocaleString('en')} not ready to return` : ''}
        {isJudged && <StopStatus scope={{ host: name, addresses }} />}
        {overwatch?.moves_to && (
          <small class="reservation">
            <StatusMark of="warning" /> Its overwatch still has the old address. On the same machine, run{' '}
            <code>{shellCommand`opengslb config set-address ${overwatch.addresses.join()} ${overwatch.moves_to.join()}`}</code>. A new
            machine must join in its place.
          </small>
        )}
      </td>
      {namesCell('Names', contents?.services)}
      {namesCell('Static records', contents?.records)}
      <td class="number">
        {(!isDrained || counts.some(([each]) => each !== 'draining')) && <EditButton edit={drainHost(name, isRegion)} text="Drain" />}{' '}
        {isDrained && <EditButton edit={undrainHost(name, isRegion && hasRegionDrain)} text="Undrain" />}{' '}
        <EditButton edit={setHostAddress(name)} text="New address" /> <EditButton edit={replaceHost(name)} text="Replace" />
      </td>
    </tr>
  );
}
