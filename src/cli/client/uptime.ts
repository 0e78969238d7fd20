/** Uptime and incidents, as the command line reads them. */

import type { getUptime } from '../../api/operations/monitors/uptime.ts';
import type { Answer } from './client.ts';
import { NodeError } from './node-error.ts';

/** Moments as a node reads them. */
export type PeriodQuery = { readonly from: string; readonly to?: string | undefined };

/** For output that is useful without the history. Undefined: the node rejects the request. */
export function unlessRejected<T>(response: Promise<T>): Promise<T | undefined> {
  return response.catch((error: unknown) => (error instanceof NodeError && error.kind === 'rejected' ? undefined : Promise.reject(error)));
}

export type ShownUptime = Answer<typeof getUptime>;
