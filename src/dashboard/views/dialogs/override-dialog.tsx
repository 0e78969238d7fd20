/** Takes a server out of DNS, drains it, or keeps it in. */
import { useState } from 'preact/hooks';
import { Name } from '../../parts/elements.tsx';
import type { LiveNode } from '../../sources/history-source.ts';
import type { ChangeRequest } from '../../sources/routes.ts';
import { ChangeDialog, Field } from './change-dialog.tsx';

const actions = [
  ['drain', 'Drain', 'DNS stops returning it, unless no other server is left'],
  ['down', 'Take out', 'DNS never returns it'],
  ['up', 'Keep in', 'DNS returns it, whatever health checks find'],
] as const;

type Action = (typeof actions)[number][0] | 'clear';

const durations = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['8h', '8 hours'],
  ['', 'Until it is cleared'],
] as const;

export interface OverrideDialogProps {
  readonly node: LiveNode;
  readonly service: string;
  /** Address and port. */
  readonly server: string;
  readonly isOverridden: boolean;
  /** Whether its override is for this node only. */
  readonly isLocal: boolean;
  /** Receives the id of the change, if there is one. */
  readonly onClose: (change?: string) => void;
}

export function OverrideDialog({ node, service, server, isOverridden, isLocal, onClose }: OverrideDialogProps) {
  const [action, setAction] = useState<Action>(isOverridden ? 'clear' : 'drain');
  const [reason, setReason] = useState('');
  const [duration, setDuration] = useState<string>('1h');
  const params = { service, target: server };
  const request: ChangeRequest =
    action === 'clear'
      ? { route: 'DELETE /overrides/:service/:target', params, ...(isLocal && { query: { only_this_node: true } }) }
      : { route: 'PUT /overrides/:service/:target', params, body: { action, reason, ...(duration !== '' && { expires_in: duration }) } };
  const title = (
    <>
      <code>{server}</code> of <Name of={service} />
    </>
  );
  return (
    <ChangeDialog node={node} title={title} request={request} onClose={onClose}>
      <fieldset>
        <legend>Action</legend>
        {isOverridden && (
          <Choice
            name="clear"
            label="Clear the override"
            effect={isLocal ? 'on this overwatch, the only one that has it' : 'health checks decide again'}
            chosen={action}
            onChoose={setAction}
          />
        )}
        {actions.map(([name, label, effect]) => (
          <Choice key={name} name={name} label={label} effect={effect} chosen={action} onChoose={setAction} />
        ))}
      </fieldset>
      {action !== 'clear' && (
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
