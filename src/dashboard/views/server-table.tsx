/** Why each server of a service is in DNS or not, with the overrides that people set. */

import type { ComponentChildren } from 'preact';
import type { Explanation } from '../../history/explanation.ts';
import { clusterObjectText } from '../../projections/kubernetes/cluster-names.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { EditButton } from '../edits/editor.tsx';
import { usePermission } from '../edits/permissions.ts';
import { addServer, editServer, removeServer } from '../edits/server-edits.ts';
import { HostAddress } from '../hosts/loaded-hosts.tsx';
import { rateText } from '../parts/chart-steps.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { useCurrent } from '../parts/loaded.ts';
import { StatusMark, VerdictMark } from '../parts/marks.tsx';
import { Table } from '../parts/page-elements.tsx';
import { usePeerAnswers } from '../parts/peers.tsx';
import { localOverrideOf, overridesOf, reservationsOf } from '../parts/reservations.ts';
import { StopStatus } from '../parts/stop-status.tsx';
import { useTick } from '../parts/tick.ts';
import { momentText } from '../parts/time-text.ts';
import type { ResponseTo } from '../sources/routes.ts';
import { useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { OverrideDialog } from './dialogs/override-dialog.tsx';
import { checkText } from './settings/health-check.tsx';

type Candidate = Explanation['candidates'][number];
type Server = Candidate['servers'][number];

type Registered = ResponseTo<'GET /services/:service/servers/:server'>;
type ServerConnections = ResponseTo<'GET /connections'>['servers'][number];

const rowsMax = 200;
/** Each takes a request to every overwatch. */
const resultsMax = 5;
const connectionsMs = 3_000;

export function ServerTable({ explanation: { name, behind, candidates, regions, at, provider } }: { readonly explanation: Explanation }) {
  const { source } = useDashboard();
  const { chosen, choose, close, change } = useChangeDialog<Server>();
  const peers = usePeerAnswers(name);
  const overrides = useCurrent('GET /overrides', {})?.overrides ?? [];
  const localOf = (server: Server) => localOverrideOf(server, overrides);
  const may = usePermission();
  const mayChange = may('drains', name) || may('servers', name);
  const registered = useCurrent('GET /services/:service/servers', { params: { service: name } })?.servers ?? [];
  const settingsOf = ({ address, port }: Server) => registered.find((each) => each.address === address && each.port === port);
  const rows = candidates.flatMap((candidate) => candidate.servers.map((server) => ({ candidate, server })));
  const judged = rows.filter(({ server }) => server.health.status === 'draining').slice(0, resultsMax);
  const connections = useConnections(name);
  // A past moment has only the selection, which the provider may never have got.
  const inDns = source.features.zone_at_provider && !provider?.addresses ? 'Selected' : 'In DNS';
  const used = behind === undefined ? inDns : 'Used by proxies';
  return (
    <section class="card">
      <header class="section">
        <h2>Servers</h2>
        <EditButton edit={addServer(name, regions, rows[0]?.server.port, may('domains'))} />
      </header>
      {change !== undefined && <Confirmations id={change} />}
      <Table class="servers" titles={['Server', 'Region', used, 'Why', 'Since', connections.size > 0 && 'Connections', mayChange && '']}>
        {rows.slice(0, rowsMax).map(({ candidate, server }) => (
          <tr key={endpointText(server.address, server.port)}>
            <th scope="row">
              <StatusMark of={server.health.status} label={server.health.status} />
              <HostAddress address={server.address} port={server.port} />
            </th>
            <td data-label="Region">{server.region}</td>
            <td class="used" data-label={used}>
              {placeOf(candidate, provider?.addresses)}
              <VerdictMark verdict={candidate.comparison?.verdict} />
              {[
                ...(localOf(server) ? ['override only on this overwatch'] : []),
                ...overridesOf(name, server, overrides).overruled.map(
                  ({ action, source }) => `override "${action}" of ${source} is overruled`,
                ),
                ...(provider ? [] : reservationsOf(candidate, server, peers)),
              ].map((text) => (
                <small key={text} class="reservation">
                  <StatusMark of="warning" /> {text}
                </small>
              ))}
              {judged.some((row) => row.server === server) && <StopStatus scope={{ address: server.address, services: [name] }} />}
            </td>
            <td class="why">
              {reasonOf(candidate, server)}
              <OwnCheck of={settingsOf(server)} />
            </td>
            <td class="since" data-label="Since">
              {momentText(Date.parse(server.health.since), Date.parse(at))}
            </td>
            {connections.size > 0 && (
              <td class="connections">{connectionsText(connections.get(endpointText(server.address, server.port)))}</td>
            )}
            {mayChange && (
              <td class="number">
                {may('drains', name) && (
                  <button
                    type="button"
                    aria-label={`Drain or override ${endpointText(server.address, server.port)}`}
                    onClick={() => choose(server)}
                  >
                    Drain or override
                  </button>
                )}{' '}
                <ServerEdits of={settingsOf(server)} regions={regions} />
              </td>
            )}
          </tr>
        ))}
      </Table>
      {rows.length > rowsMax && <p class="more">{rows.length - rowsMax} further servers</p>}
      {chosen !== undefined && (
        <OverrideDialog
          service={name}
          server={chosen}
          isLocal={localOf(chosen) !== undefined}
          overrides={overridesOf(name, chosen, overrides)}
          onClose={close}
        />
      )}
    </section>
  );
}

function OwnCheck({ of }: { readonly of: Registered | undefined }) {
  const text = checkText({ ...(of?.host !== undefined && { host: of.host }), ...of?.health_check });
  return text === '' ? null : <small class="own-check">Its own check: {text}</small>;
}

function ServerEdits({ of, regions }: { readonly of: Registered | undefined; readonly regions: readonly string[] }) {
  if (of === undefined) return null;
  return (
    <>
      <EditButton edit={editServer(of, regions)} text="Edit" /> <EditButton edit={removeServer(of)} text="Remove" />
    </>
  );
}

/** By server. Empty unless one of them has an agent, and the page shows the present. */
function useConnections(service: string): ReadonlyMap<string, ServerConnections> {
  const servers = useCurrent('GET /connections', { query: { service } }, String(useTick(connectionsMs)))?.servers ?? [];
  return new Map(servers.some(({ agent }) => agent !== null) ? servers.map((each) => [endpointText(each.address, each.port), each]) : []);
}

function connectionsText(counted: ServerConnections | undefined): ComponentChildren {
  if (counted?.state !== 'measured') return <small>not counted: {counted?.agent == null ? 'no agent' : counted.reason}</small>;
  const { open, new_per_second: rate } = counted;
  return `${open?.toLocaleString('en')} open${rate === null ? '' : `, ${rateText(rate)} new/s`}`;
}

function placeOf({ address, answers, standby, tier }: Candidate, served: readonly string[] | null | undefined): string {
  if (served?.includes(address) ?? answers) return 'yes';
  if (standby) return 'standby';
  return tier === null ? 'taken out' : 'no';
}

/** The explanation of an address is that of its worst port, which is the first one. */
function reasonOf({ explanation, servers }: Candidate, server: Server): string {
  const { status, reason } = server.health;
  const own = server === servers[0] ? explanation.replace(/^[\w ]+: /, '') : `${status}: ${reason}`;
  return [own, server.overruled?.text ?? [], server.kubernetes ? clusterObjectText(server.kubernetes) : []].flat().join('; ');
}
