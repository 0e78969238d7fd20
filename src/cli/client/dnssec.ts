/** DNSSEC keys in the REST API, as the command line uses them. */

import type { getDnssecStatus, listZoneKeys, rotateZoneKey } from '../../api/operations/dnssec.ts';
import type { Answer } from './client.ts';

export type ShownKey = Answer<typeof listZoneKeys>['keys'][number];
export type ShownZone = Answer<typeof getDnssecStatus>['zones'][number];
export type ChangedZone = Answer<typeof rotateZoneKey>;
