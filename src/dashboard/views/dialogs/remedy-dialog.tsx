/** The dialog of the action that a finding offers. */

import { useRegionLabel } from '../../hosts/places.ts';
import type { Remedy } from '../../parts/findings.ts';
import type { ChangeRequest } from '../../sources/routes.ts';
import { type DialogProps, ReasonDialog } from './change-dialog.tsx';

export function remedyText(remedy: Remedy, labelOf: (region: string) => string): string {
  switch (remedy.kind) {
    case 'drain-region':
      return `Drain ${labelOf(remedy.region)}`;
    case 'drain-host':
      return `Drain ${remedy.target}`;
    case 'cordon':
      return `Cordon ${remedy.agent}`;
    case 'undo':
      return 'Undo the change';
  }
}

const purposes: Readonly<Record<Remedy['kind'], string>> = {
  'drain-region': 'Clients stay away from the region, also when its health checks pass again, until you undrain it.',
  'drain-host': 'Clients stay away from it for all names, also when its health checks pass again, until you undrain it.',
  cordon: 'Clients stay away from all its backends, also when their health checks pass again, until you uncordon it.',
  undo: 'Restores the earlier values on all overwatches. Failed servers return after their next successful health checks.',
};

function requestOf(remedy: Remedy, reason: string): ChangeRequest {
  switch (remedy.kind) {
    case 'drain-region':
      return { route: 'POST /regions/:name/drain', params: { name: remedy.region }, body: { reason } };
    case 'drain-host':
      return { route: 'POST /hosts/:host/drain', params: { host: remedy.target }, body: { reason } };
    case 'cordon':
      return { route: 'POST /overwatch/agents/:id/cordon', params: { id: remedy.agent }, body: { reason } };
    case 'undo':
      return { route: 'POST /changes/:id/undo', params: { id: remedy.change }, query: { reason } };
  }
}

export function RemedyDialog({ remedy, onClose }: DialogProps & { readonly remedy: Remedy }) {
  const title = remedyText(remedy, useRegionLabel());
  return <ReasonDialog title={title} purpose={purposes[remedy.kind]} requestOf={(reason) => requestOf(remedy, reason)} onClose={onClose} />;
}
