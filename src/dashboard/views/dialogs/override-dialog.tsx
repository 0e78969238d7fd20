/** Drains or undrains a server, takes it out of DNS, or keeps it in. */

import { useState } from 'preact/hooks';
import type { Explanation } from '../../../history/explanation.ts';
import { endpointText, targetText } from '../../../projections/servers/endpoint.ts';
import { usePermission } from '../../edits/permissions.ts';
import { Name } from '../../parts/elements.tsx';
import { isOverridden, type ServerOverrides } from '../../parts/reservations.ts';
import type { ChangeRequest } from '../../sources/routes.ts';
import { ChangeDialog, type DialogProps } from './change-dialog.tsx';
import { Field } from './field.tsx';

type Action = 'undrain' | 'clear' | 'drain-all' | 'drain' | 'down' | 'up';

const actionsOf = (props: OverrideDialogProps): [Action, label: string, effect: string][] => [
  ['undrain', 'Undrain for all names', 'ends the drains of this address'],
  ['clear', 'Clear the override', clearingEffect(props)],
  ['drain-all', 'Drain for all names', 'DNS stops returning this address for each name that has another healthy server'],
  ['drain', 'Drain for this name', 'other names keep using it, so it is not safe to stop'],
  ['down', 'Take out', 'DNS never returns it for this name'],
  ['up', 'Keep in', 'DNS returns it, whatever health checks find'],
];

const durations = [
  ['', 'Until it is ended'],
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['8h', '8 hours'],
] as const;

type Server = Explanation['candidates'][number]['servers'][number];

export interface OverrideDialogProps extends DialogProps {
  readonly service: string;
  readonly server: Server;
  /** Whether its override is for this node only. */
  readonly isLocal: boolean;
  readonly overrides: ServerOverrides;
}

interface Fields {
  readonly action: Action;
  readonly reason: string;
  readonly duration: string;
}

function requestOf({ service, server, isLocal, overrides }: OverrideDialogProps, { action, reason, duration }: Fields): ChangeRequest {
  const [host, params] = [{ host: server.address }, { service, target: endpointText(server.address, server.port) }];
  const body = { reason, ...(duration !== '' && { expires_in: duration }) };
  if (action === 'drain-all') return { route: 'POST /hosts/:host/drain', params: host, body };
  if (action === 'undrain') return { route: 'DELETE /hosts/:host/drain', params: host };
  if (action !== 'clear') return { route: 'PUT /overrides/:service/:target', params, body: { action, ...body } };
  // The override may be one of the whole address.
  const target = targetText(server.address, (overrides.deciding ?? server).port);
  return { route: 'DELETE /overrides/:service/:target', params: { service, target }, ...(isLocal && { query: { only_this_node: true } }) };
}

function clearingEffect({ isLocal, overrides }: OverrideDialogProps): string {
  if (isLocal) return 'on this overwatch, the only one that has it';
  return overrides.overruled.length === 0 ? 'health checks decide again' : 'an overruled override may decide again';
}

/** Whether an undrain of its address ends what decides its status. */
function isDrainedHere(server: Server): boolean {
  const { status, decided_by: source } = server.health;
  return source === 'address-drain' || (status === 'draining' && isOverridden(server));
}

function usualAction({ server, isLocal }: OverrideDialogProps, mayDrainAll: boolean): Action {
  if (isDrainedHere(server) && !isLocal && mayDrainAll) return 'undrain';
  if (isOverridden(server)) return 'clear';
  return mayDrainAll ? 'drain-all' : 'drain';
}

export function OverrideDialog(props: OverrideDialogProps) {
  const { service, server, onClose } = props;
  const may = usePermission();
  const isOffered: Record<Action, boolean> = {
    undrain: isDrainedHere(server) && may('drains'),
    clear: isOverridden(server),
    'drain-all': may('drains'),
    drain: true,
    down: may('overrides', service),
    up: may('overrides', service),
  };
  const choices = actionsOf(props).filter(([name]) => isOffered[name]);
  const [action, setAction] = useState(usualAction(props, may('drains')));
  const [reason, setReason] = useState('');
  const [chosenDuration, setDuration] = useState<string>();
  // A drain that expires unnoticed sends clients to a stopped machine.
  const duration = chosenDuration ?? (action.startsWith('drain') ? '' : '1h');
  const request = requestOf(props, { action, reason, duration });
  const title = (
    <>
      <code>{endpointText(server.address, server.port)}</code> of <Name of={service} />
    </>
  );
  return (
    <ChangeDialog title={title} request={request} onClose={onClose}>
      <fieldset>
        <legend>Action</legend>
        {choices.map(([name, label, effect]) => (
          <label key={name}>
            <input type="radio" name="action" checked={action === name} onChange={() => setAction(name)} />
            <b>{label}</b> <small>{effect}</small>
          </label>
        ))}
      </fieldset>
      {action !== 'clear' && action !== 'undrain' && (
        <div class="fields">
          <Field label="Reason" value={reason} onChange={setReason} />
          <Field label="Duration" value={duration} onChange={setDuration} choices={durations} />
        </div>
      )}
    </ChangeDialog>
  );
}
