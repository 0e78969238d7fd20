/** The primary of a failover service, who has chosen it, and the dialog that switches it. */

import { useContext, useState } from 'preact/hooks';
import type { Explanation } from '../../history/explanation.ts';
import { withHosts } from '../../projections/hosts/host-labels.ts';
import { useOperator } from '../edits/permissions.ts';
import { choiceOf, choiceText } from '../hosts/choices.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { useRegionLabel } from '../hosts/places.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { useCurrent } from '../parts/loaded.ts';
import { momentText } from '../parts/time-text.ts';
import { ChangeDialog, type DialogProps, useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';
import { Field } from './dialogs/field.tsx';
import { expiries } from './traffic-moves.tsx';

export function Primary({ explanation }: { readonly explanation: Explanation }) {
  const { source } = useDashboard();
  const { hostOf } = useContext(HostsContext);
  const { chosen: isOpen, choose: setOpen, close, change } = useChangeDialog<true>();
  const node = useOperator('overrides', explanation.name);
  const choice = choiceOf(useCurrent('GET /shifts', {}, change)?.shifts, explanation.name);
  const { primary, primary_wait: wait } = explanation;
  if (primary === undefined && wait === undefined && explanation.algorithm !== 'failover') return null;
  return (
    <section class="card">
      <header class="section">
        <h2>Primary</h2>
        {choice !== undefined && (
          <p>
            <b>{withHosts(choice.to.name, hostOf)}</b>. {choiceText(choice, source.now())}
          </p>
        )}
        {choice === undefined && primary === undefined && <p>{wait === undefined ? 'the first server that works' : 'none'}</p>}
        {choice === undefined && primary !== undefined && <CurrentPrimary primary={primary} />}
        {node !== undefined && (
          <button type="button" onClick={() => setOpen(true)}>
            Switch primary
          </button>
        )}
      </header>
      {wait !== undefined && <p>{wait}</p>}
      {change !== undefined && <Confirmations id={change} />}
      {isOpen && node !== undefined && <SwitchDialog explanation={explanation} onClose={close} />}
    </section>
  );
}

function CurrentPrimary({ primary }: { readonly primary: NonNullable<Explanation['primary']> }) {
  const { source } = useDashboard();
  const { address, region, chosen, awaited, failback_at: failbackAt } = primary;
  return (
    <p>
      <b>{address}</b> in {region}
      {chosen !== undefined && `, chosen by ${chosen.actor?.name ?? chosen.node}: ${chosen.reason}`}
      {failbackAt !== undefined && `; failback at ${momentText(Date.parse(failbackAt), source.now())}`}
      {awaited !== undefined && `; ${awaited} takes over if it is healthy soon`}
    </p>
  );
}

function SwitchDialog({ explanation, onClose }: DialogProps & { readonly explanation: Explanation }) {
  const { name, regions, candidates, primary } = explanation;
  const { hostOf } = useContext(HostsContext);
  const addresses = candidates.map(({ address }) => address).filter((address) => !regions.includes(hostOf(address) ?? ''));
  const targets = [...regions, ...addresses];
  const labelOf = useRegionLabel();
  const standby =
    primary === undefined ? candidates.find(({ tier, answers }) => tier === 'healthy' && !answers)?.servers[0]?.region : undefined;
  const [to, setTo] = useState(standby ?? targets.find((target) => target !== primary?.region) ?? '');
  const [reason, setReason] = useState('');
  const [expiry, setExpiry] = useState('');
  const request = {
    route: 'PUT /domains/:name/primary',
    params: { name },
    query: {},
    body: { to, reason, ...(expiry !== '' && { expires_in: expiry }) },
  } as const;
  return (
    <ChangeDialog title={`Switch the primary of ${name}`} request={request} onClose={onClose}>
      <div class="fields">
        <Field
          label="New primary"
          value={to}
          onChange={setTo}
          choices={targets.map((target) => [target, withHosts(labelOf(target), hostOf)])}
        />
        {primary === undefined && <Field label="Duration" value={expiry} onChange={setExpiry} choices={expiries} />}
        <Field label="Reason" value={reason} onChange={setReason} />
      </div>
    </ChangeDialog>
  );
}
