/** The mutes that apply now, and the dialog that starts or ends one. */

import { someName, usePermission } from '../edits/permissions.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { useCurrent } from '../parts/loaded.ts';
import type { ChangeRequest } from '../sources/routes.ts';
import { ChangeDialog, useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { Field } from './dialogs/field.tsx';
import { originText } from './traffic-moves.tsx';

type Form = { readonly target: string; readonly duration?: string; readonly reason?: string };

export function Mutes() {
  const { source } = useDashboard();
  const { chosen: form, choose: setForm, close, change } = useChangeDialog<Form>();
  const may = usePermission();
  const mutes = useCurrent('GET /mutes', {}, change)?.mutes ?? [];
  if (mutes.length === 0 && !may('overrides', someName)) return null;
  const { target = '', duration, reason = '' } = form ?? {};
  const fields = { ...(target.trim() !== '' && { target: target.trim() }), ...(reason !== '' && { reason }) };
  const request: ChangeRequest =
    duration === undefined
      ? { route: 'DELETE /mutes', query: fields }
      : { route: 'POST /mutes', query: {}, body: { ...fields, expires_in: duration } };
  const edit = (field: string) => (value: string) => setForm({ target, ...form, [field]: value });
  return (
    <section class="card">
      <header class="section">
        <h2>Mutes</h2>
        <p>{mutes.length === 0 ? 'none' : 'What still fails at the end is sent then'}</p>
        {may('overrides', someName) && (
          <button type="button" onClick={() => setForm({ target: '', duration: '1h' })}>
            Mute messages
          </button>
        )}
      </header>
      {change !== undefined && <Confirmations id={change} />}
      {mutes.map((mute) => (
        <p key={mute.target} class="more">
          <b>{mute.target ?? 'Everything'}</b> is muted {originText(mute, source.now())}{' '}
          {may('overrides', mute.target) && (
            <button type="button" onClick={() => setForm({ target: mute.target ?? '' })}>
              End mute
            </button>
          )}
        </p>
      ))}
      {form !== undefined && (
        <ChangeDialog title={duration === undefined ? 'End mutes' : 'Mute messages'} request={request} onClose={close}>
          <div class="fields">
            <Field label="Host or name" value={target} onChange={edit('target')} isOptional hint="Empty: all" />
            {duration !== undefined && <Field label="Duration" value={duration} onChange={edit('duration')} hint="At most 24h" />}
            <Field label="Reason" value={reason} onChange={edit('reason')} isOptional />
          </div>
        </ChangeDialog>
      )}
    </section>
  );
}
