/** Lets a person confirm the data of a node that no peer can confirm. */
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { beginAlone } from '../../../api/operations/peers/recovery.ts';
import { serve } from '../../../api/serve.ts';
import { type DataStatus, needsConfirmation } from '../../../cluster/recovery/data-status.ts';

export function recoveryRoutes(api: Api, recovery: { status(): DataStatus; beginAlone(actor: string): void }): void {
  serve(api, beginAlone, (request) => {
    const status = recovery.status();
    if (!needsConfirmation(status)) return { was: null };
    recovery.beginAlone(identityOf(request).actor.name);
    return { was: status };
  });
}
