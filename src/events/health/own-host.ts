/** What an overwatch that shares its host with servers learns from others, because its own checks pass neither firewall nor uplink. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { lossyUplink, sharedOutlier } from './outliers.ts';

/**
 *     outside   the server is on the host of this overwatch, passes here, and fails for the peers
 *     start     the server fails for the peers, and the results of this overwatch are from before its start
 *     cut-off   the server is answered although it fails, because a host has fallen silent together with these peers
 *     inside    the server has never passed here, and passes for the peer on its host
 */
export const hostReportKind = z.enum(['outside', 'start', 'cut-off', 'inside']);
export type HostReportKind = z.output<typeof hostReportKind>;

export const outsideReported = defineEvent({
  type: 'outside.reported',
  code: 27,
  meaning: 'The checks of peers, or their silence, began or ceased to count for a server. It replaces the earlier report of the server.',
  data: z.strictObject({
    service: serviceName,
    address,
    port,
    kind: hostReportKind,
    /** The names of the peers. Empty: the report has ended. */
    peers: z.array(z.string()),
    /** Why the check of the first peer has failed. For `inside`, why the report has ended. */
    error: z.string().max(200).optional(),
  }),
});

export const outliersAdopted = defineEvent({
  type: 'outliers.adopted',
  code: 28,
  meaning: 'At its start, this overwatch took the holds of outliers from a peer, with their end times.',
  data: z.strictObject({ service: serviceName, peer: z.string(), outliers: z.array(sharedOutlier.omit({ causes: true })) }),
});

export const uplinkJudged = defineEvent({
  type: 'uplink.judged',
  code: 29,
  meaning:
    'Witnesses showed that the host of this overwatch loses packets, and not the other servers of a name. Without addresses, that has ended.',
  data: z.strictObject({ service: serviceName, ...lossyUplink.shape }),
});
