/** The static records of all zones, one value in each row. The node searches them, so the page never loads all. */
import { recordValue } from '../../../base/values/record-text.ts';
import { EditButton } from '../../edits/editor.tsx';
import { addRecord, editRecord, removeRecord } from '../../edits/record-edits.ts';
import { Search } from '../../parts/controls.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure, Name, PageLink } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import { EditableTable, Headline, Pager, pageRows, useOffset, Warnings } from '../../parts/page-elements.tsx';
import type { LiveNode } from '../../sources/history-source.ts';
import { Delegations, useZones } from './delegations.tsx';

export function RecordsPage({ node }: { readonly node: LiveNode }) {
  const { address, revision } = useDashboard();
  const search = address.search?.trim() ?? '';
  const [offset, setOffset] = useOffset(search);
  const load = () => node.call('GET /records', { query: { search, offset, limit: pageRows } });
  const { value: page, error } = useLoaded(load, 'records', [search, offset, revision]);
  const zones = useZones();
  const rows = (page?.record_sets ?? []).flatMap((set) =>
    set.records.map((record) => ({ set, record, value: recordValue(set.type, record) })),
  );
  const suspended = (page?.suspended ?? []).slice(0, pageRows);
  return (
    <>
      <Headline tone="notice" text="Records">
        <p>
          These records have no health check. Names with servers are on the <PageLink to={{ page: 'overview' }} text="overview" />.
        </p>
      </Headline>
      <section class="card">
        <header class="section">
          <Search aria-label="Search records" placeholder="Name, type or value" />
          {zones.length > 0 && <EditButton edit={addRecord(zones.map(({ name }) => name))} />}
        </header>
        {error !== undefined && <Failure error={error} />}
        <Warnings of={suspended.map(({ name, type, reason }) => `A change of ${name} ${type} is suspended: ${reason}`)} />
        <EditableTable
          titles={['Name', 'Type', 'Value', 'TTL']}
          empty={page && (search ? 'No record matches.' : 'There are no records yet.')}
        >
          {rows.map(({ set, record, value }) => (
            <tr key={`${set.name} ${set.type} ${value}`}>
              <th scope="row">
                <Name of={set.name} /> {set.source === 'file' && <small>from the file</small>}
              </th>
              <td data-label="Type">{set.type}</td>
              <td class="value" data-label="Value">
                <code>{value}</code>
              </td>
              <td data-label="TTL">{record.ttl === undefined ? 'default' : `${record.ttl} s`}</td>
              <td class="number">
                <EditButton edit={editRecord(set, record)} text="Edit" /> <EditButton edit={removeRecord(set, record)} text="Remove" />
              </td>
            </tr>
          ))}
        </EditableTable>
        <Pager of="records" offset={offset} count={page?.total ?? 0} onOffset={setOffset} />
      </section>
      <Delegations zones={zones} />
    </>
  );
}
