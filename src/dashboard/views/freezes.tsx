/** The freezes that apply now, what this overwatch holds back because of them, and the dialog that ends them. */

import { endpointText } from '../../projections/servers/endpoint.ts';
import { usePermission } from '../edits/permissions.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { ServiceLink } from '../parts/elements.tsx';
import { useCurrent } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { countText } from '../parts/time-text.ts';
import type { ResponseTo } from '../sources/routes.ts';
import { type DialogProps, ReasonDialog, useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { originText } from './traffic-moves.tsx';

type Freeze = ResponseTo<'GET /freezes'>['freezes'][number];

const rowsMax = 20;

/** Its end would then take out servers that may work. The list of held-back servers may be cut. */
const holdsFailures = ({ held_back: listed, held_back_count: count }: Freeze): boolean =>
  count > listed.length || listed.some(({ status }) => status === 'healthy');

/** `service`: only those that apply to it. */
export function Freezes({ service }: { readonly service?: string }) {
  const { source } = useDashboard();
  const { chosen, choose, close, change } = useChangeDialog<Freeze>();
  const may = usePermission();
  const isShown = (of: string | null) => service === undefined || of === null || of === service;
  const freezes = (useCurrent('GET /freezes', {}, change)?.freezes ?? []).filter(
    (freeze) => isShown(freeze.service) || freeze.derived_names?.some(isShown),
  );
  const heldBack = freezes.flatMap((freeze) => freeze.held_back).filter((server) => isShown(server.service));
  const servers = new Map(heldBack.map((server) => [`${server.service} ${endpointText(server.address, server.port)}`, server]));
  if (freezes.length === 0 && change === undefined) return null;
  return (
    <section class="card">
      <header class="section">
        <h2>Freezes</h2>
        <p>{freezes.length === 0 ? 'none' : 'Health checks change no answer'}</p>
      </header>
      {change !== undefined && <Confirmations id={change} />}
      <table>
        <tbody>
          {freezes.slice(0, rowsMax).map((freeze) => (
            <tr key={freeze.service}>
              <td>
                <StatusMark of="warning" /> {freeze.service === null ? <b>All names</b> : <ServiceLink name={freeze.service} />}:{' '}
                {countText(freeze.held_back_count, 'server')} held back
              </td>
              <td>{originText(freeze, source.now())}</td>
              <td class="number">
                {holdsFailures(freeze) && 'It holds back failed checks'}
                {may('overrides', freeze.service) && !holdsFailures(freeze) && (
                  <button type="button" onClick={() => choose(freeze)}>
                    End freeze
                  </button>
                )}
              </td>
            </tr>
          ))}
          {[...servers].slice(0, rowsMax).map(([key, { service: name, address, port, status, observed }]) => (
            <tr key={key}>
              <td>
                {endpointText(address, port)} of <ServiceLink name={name} /> stays {status}
              </td>
              <td colSpan={2}>
                otherwise {observed.status}: {observed.reason}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {Math.max(freezes.length, servers.size) > rowsMax && <p class="more">The first {rowsMax} freezes and servers</p>}
      {chosen !== undefined && <EndDialog freeze={chosen} onClose={close} />}
    </section>
  );
}

function EndDialog({ freeze: { service }, onClose }: DialogProps & { readonly freeze: Freeze }) {
  const title = service === null ? 'End all freezes' : `End the freeze of ${service}`;
  const scope = service === null ? {} : { services: service };
  return (
    <ReasonDialog title={title} requestOf={(reason) => ({ route: 'DELETE /freezes', query: { reason, ...scope } })} onClose={onClose} />
  );
}
