/** The drains of regions and addresses, and the shifts that apply now, with who set them and why, and the dialogs that start and end them. */

import { useContext, useState } from 'preact/hooks';
import { withHosts } from '../../projections/hosts/host-labels.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import { type Need, usePermission } from '../edits/permissions.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { ServiceLink } from '../parts/elements.tsx';
import { useCurrent } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { StopStatus } from '../parts/stop-status.tsx';
import { momentText } from '../parts/time-text.ts';
import type { ChangeRequest, ResponseTo } from '../sources/routes.ts';
import { ChangeDialog, type DialogProps, useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { Field } from './dialogs/field.tsx';

type Drain = ResponseTo<'GET /drains'>['drains'][number];

type AddressDrain = ResponseTo<'GET /drains'>['addresses'][number];

type Shift = ResponseTo<'GET /shifts'>['shifts'][number];

type Action =
  | { readonly kind: 'drain' }
  | { readonly kind: 'undrain'; readonly drain: Pick<Drain, 'region' | 'service'> }
  | { readonly kind: 'undrain-address'; readonly drain: AddressDrain }
  // Without a service, the dialog asks for one.
  | { readonly kind: 'shift' | 'end'; readonly service?: string };

interface TrafficMovesProps {
  readonly regions: readonly string[];
  /** Undefined: all. */
  readonly service?: string;
  /** Of the servers of the service. */
  readonly addresses?: readonly string[];
  /** Only the moves of these regions, for a page that starts them itself. */
  readonly isOfRegion?: boolean;
}

const rowsMax = 20;

export function TrafficMoves({ regions, service, addresses = [], isOfRegion = false }: TrafficMovesProps) {
  const { source } = useDashboard();
  const { hostOf } = useContext(HostsContext);
  const { chosen: action, choose, close, change } = useChangeDialog<Action>();
  const [loadedDrains, loadedShifts] = [useCurrent('GET /drains', {}, change), useCurrent('GET /shifts', {}, change)];
  const { drains: allDrains = [], addresses: allOfAddresses = [] } = loadedDrains ?? {};
  const allShifts = loadedShifts?.shifts ?? [];
  const drainOf = (name: string | null, region: string) => allDrains.find((drain) => drain.region === region && drain.service === name);
  const isShown = (region: string) => !isOfRegion || regions.includes(region);
  const drains =
    service === undefined
      ? allDrains.filter(({ region }) => isShown(region))
      : regions.flatMap((region) => drainOf(service, region) ?? drainOf(null, region) ?? []);
  const shifts = allShifts.filter((shift) => (service === undefined ? isShown(shift.to.name) : shift.service === service));
  const isOfService = (drain: AddressDrain) => (drain.service ?? service) === service && addresses.includes(drain.address);
  const ofAddresses = isOfRegion ? [] : allOfAddresses.filter((drain) => service === undefined || isOfService(drain));
  const may = usePermission();
  const start: Action = service === undefined ? { kind: 'drain' } : { kind: 'shift', service };
  const count = drains.length + ofAddresses.length + shifts.length;
  if (count === 0 && (!may(...needOf(start)) || isOfRegion)) return null;
  const button = (text: string, chosen: Action) =>
    may(...needOf(chosen)) && (
      <button type="button" onClick={() => choose(chosen)}>
        {text}
      </button>
    );
  return (
    <section class="card">
      <header class="section">
        <h2>Drains and shifts</h2>
        {count === 0 && <p>{loadedDrains && loadedShifts ? 'none' : 'not loaded yet'}</p>}
        {!isOfRegion && button(service === undefined ? 'Drain a region' : 'Shift clients', start)}
      </header>
      {change !== undefined && <Confirmations id={change} />}
      {count > 0 && (
        <table>
          <tbody>
            {drains.slice(0, rowsMax).map((drain) => (
              <tr key={`${drain.service} ${drain.region}`}>
                <td>
                  <StatusMark of="draining" /> <b>{drain.region}</b> {drain.state === 'returned' ? 'has' : 'is'} {drain.state} for{' '}
                  {drain.service ?? 'all names'}
                  {drain.next_step !== null && `, and has ${drain.percent} % of its clients`}
                  {Boolean(drain.actual_percent) &&
                    `; it gets ${drain.service === null ? 'up to ' : ''}${drain.actual_percent} % of all clients`}
                  {drain.state === 'drained' && <StopStatus scope={{ region: drain.region, services: servicesOf(drain) }} />}
                </td>
                <td>{originText(drain, source.now())}</td>
                <td class="number">{drain.state.startsWith('drain') && button('Undrain', { kind: 'undrain', drain })}</td>
              </tr>
            ))}
            {ofAddresses.slice(0, rowsMax).map((drain) => (
              <tr key={`${drain.service} ${drain.address} ${drain.port} ${drain.change}`}>
                <td>
                  <StatusMark of="draining" /> <b>{withHosts(targetText(drain.address, drain.port), hostOf)}</b> is drained for{' '}
                  {drain.service ?? 'all names'}
                  <StopStatus scope={{ address: drain.address, port: drain.port, services: servicesOf(drain) }} />
                </td>
                <td>{originText(drain, source.now())}</td>
                <td class="number">{button('Undrain', { kind: 'undrain-address', drain })}</td>
              </tr>
            ))}
            {shifts.slice(0, rowsMax).map((shift) => (
              <tr key={shift.service}>
                <td>
                  <StatusMark of={shift.state === 'active' && !shift.paused ? 'notice' : 'warning'} /> <ServiceLink name={shift.service} />{' '}
                  {shiftText(shift, source.now())}
                  {(shift.aborted !== null || shift.actual_percent !== shift.percent) &&
                    `; the target gets ${shift.actual_percent} % of all clients`}
                </td>
                <td>{originText(shift, source.now())}</td>
                <td class="number">{button('End', { kind: 'end', service: shift.service })}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {Math.max(drains.length, ofAddresses.length, shifts.length) > rowsMax && <p class="more">The first {rowsMax} of each kind</p>}
      {action !== undefined && <MoveDialog action={action} targets={[...regions, ...addresses]} onClose={close} />}
    </section>
  );
}

function needOf(action: Action): Need {
  if (action.kind === 'shift' || action.kind === 'end') return ['overrides', action.service];
  return ['drains', 'drain' in action ? action.drain.service : undefined];
}

const servicesOf = ({ service }: Pick<Drain, 'service'>) => (service === null ? undefined : [service]);

function shiftText({ to, percent, paused, aborted, next_step: next }: Shift, now: number): string {
  const share = `${percent} % to ${to.name}`;
  if (aborted !== null) return `shift of ${share} was aborted by overwatch ${aborted.node}: ${aborted.reason}`;
  if (paused) return `shift of ${share} is paused: ${paused.reason}`;
  return `shifts ${share}${next === null ? '' : `, ${next.percent} % at ${momentText(Date.parse(next.at), now)}`}`;
}

type Origin = Pick<Drain, 'actor' | 'reason' | 'started_at' | 'expires_at'>;

export function originText({ actor, reason, started_at: since, expires_at: until }: Origin, now: number): string {
  const end = until === null ? '' : ` until ${momentText(Date.parse(until), now)}`;
  return `${actor === undefined ? '' : `by ${actor.name} `}since ${momentText(Date.parse(since), now)}${end}: ${reason}`;
}

interface MoveDialogProps extends DialogProps {
  readonly action: Action;
  readonly targets: readonly string[];
}

interface Fields {
  readonly service: string;
  readonly expiry: string;
  readonly target: string;
  readonly percent: string;
  readonly over: string;
  readonly reason: string;
}

const paces = [
  ['', 'At once'],
  ['10m', 'Over 10 minutes'],
  ['1h', 'Over 1 hour'],
] as const;
export const expiries = [
  ['', 'Until it is ended'],
  ['30m', '30 minutes'],
  ['2h', '2 hours'],
  ['8h', '8 hours'],
  ['24h', '24 hours'],
] as const;
const percents = ['1', '5', '10', '25', '50', '100'].map((percent) => [percent, `${percent} %`] as const);

export function MoveDialog({ action, targets, onClose }: MoveDialogProps) {
  const [fields, setFields] = useState<Fields>({ service: '', expiry: '', target: targets[0] ?? '', percent: '10', over: '', reason: '' });
  const bound = (name: keyof Fields) => ({
    value: fields[name],
    onChange: (value: string) => setFields((all) => ({ ...all, [name]: value })),
  });
  const { kind } = action;
  const isStart = kind === 'drain' || kind === 'shift';
  const { title, ...request } = requestOf(action, fields);
  const { hostOf } = useContext(HostsContext);
  const choices = targets.map((target) => [target, withHosts(target, hostOf)] as const);
  return (
    <ChangeDialog title={title} request={request} onClose={onClose}>
      {kind === 'drain' && <FreezeHint />}
      <div class="fields">
        {action.kind === 'shift' && action.service === undefined && <Field label="Name" {...bound('service')} />}
        {isStart && <Field label={kind === 'drain' ? 'Region' : 'Target'} choices={choices} {...bound('target')} />}
        {kind === 'shift' && <Field label="Share" choices={percents} {...bound('percent')} />}
        {(kind === 'drain' || kind === 'undrain') && <Field label="Pace" choices={paces} {...bound('over')} />}
        {isStart && <Field label="Duration" choices={expiries} {...bound('expiry')} />}
        <Field label="Reason" {...bound('reason')} />
      </div>
    </ChangeDialog>
  );
}

/** The button stays during a freeze, because only a drain then takes the clients from a region that is really down. */
function FreezeHint() {
  if (!useCurrent('GET /freezes', {})?.freezes.length) return null;
  return (
    <p class="hint">
      A freeze is active, so failed health checks are expected, and are no reason to drain. The preview cannot tell whether the other
      regions work for the frozen names.
    </p>
  );
}

function requestOf(action: Action, fields: Fields): ChangeRequest & { readonly title: string } {
  const { target, percent, over, expiry, reason } = fields;
  const expiring = expiry === '' ? {} : { expires_in: expiry };

  const paced = { reason, ...(over !== '' && { over }) };
  if (action.kind === 'drain')
    return {
      title: 'Drain a region for all names',
      route: 'POST /regions/:name/drain',
      params: { name: target },
      body: { ...paced, ...expiring },
    };
  if (action.kind === 'undrain') {
    const { region, service } = action.drain;
    const query = { ...paced, ...(service !== null && { services: service }) };
    return {
      title: `Undrain ${region} for ${service ?? 'all names'}`,
      route: 'DELETE /regions/:name/drain',
      params: { name: region },
      query,
    };
  }
  if (action.kind === 'undrain-address') {
    const { address, port, service } = action.drain;
    const host = targetText(address, port);
    const query = { reason, ...(service !== null && { services: service }) };
    return { title: `Undrain ${host} for ${service ?? 'all names'}`, route: 'DELETE /hosts/:host/drain', params: { host }, query };
  }
  const params = { name: action.service ?? fields.service.trim() };
  if (action.kind === 'end')
    return { title: `End the shift of ${action.service}`, route: 'DELETE /domains/:name/shift', params, query: { reason } };
  return {
    title: `Shift clients of ${action.service ?? 'a name'}`,
    route: 'PUT /domains/:name/shift',
    params,
    body: { to: target, percent: Number(percent), reason, ...expiring },
  };
}
