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

const actions = [
  ['drain-all', 'Drain for all names', 'DNS stops returning this address for each name that has another healthy server'],
  ['drain', 'Drain for this name', 'other names keep using it, so it is not safe to stop'],
  ['down', 'Take out', 'DNS never returns it for this name'],
  ['up', 'Keep in', 'DNS returns it, whatever health checks find'],
] as const;

type Action = (typeof actions)[number][0] | 'undrain' | 'clear';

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
  const isPermitted = { 'drain-all': may('drains'), drain: true, down: may('overrides', service), up: may('overrides', service) };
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
        {isDrainedHere(server) && may('drains') && (
          <Choice
            name="undrain"
            label="Undrain for all names"
            effect="ends the drains of this address"
            chosen={action}
            onChoose={setAction}
          />
        )}
        {isOverridden(server) && (
          <Choice name="clear" label="Clear the override" effect={clearingEffect(props)} chosen={action} onChoose={setAction} />
        )}
        {actions
          .filter(([name]) => isPermitted[name])
          .map(([name, label, effect]) => (
            <Choice key={name} name={name} label={label} effect={effect} chosen={action} onChoose={setAction} />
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

interface ChoiceProps {
  readonly name: Action;
  readonly label: string;
  readonly effect: string;
  readonly chosen: Action;
  readonly onChoose: (name: Action) => void;
}

function Choice({ name, label, effect, chosen, onChoose }: ChoiceProps) {
  return (
    <label>
      <input type="radio" name="action" checked={chosen === name} onChange={() => onChoose(name)} />
      <b>{label}</b> <small>{effect}</small>
    </label>
  );
}
