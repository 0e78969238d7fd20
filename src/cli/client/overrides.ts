/** The commands about overrides. */

import type { RequestOf } from '../../api/operations/operation.ts';
import type { clearOverride, setOverride } from '../../api/operations/override-changes.ts';
import { yes } from './client.ts';
import type { OverrideTarget } from './node-api.ts';

export interface OverrideRequest {
  readonly action: 'up' | 'down' | 'drain';
  readonly reason: string;
  readonly expiresIn?: string;
}

export interface OverrideOptions {
  readonly force?: boolean;
  readonly onlyThisNode?: boolean;
}

/** For `setOverride`. */
export function settingRequest(
  params: OverrideTarget,
  { action, reason, expiresIn }: OverrideRequest,
  options: OverrideOptions,
): RequestOf<typeof setOverride> {
  return { params, query: queryOf(options), body: { action, reason, expires_in: expiresIn } };
}

/** For `clearOverride`. */
export function clearingRequest(
  params: OverrideTarget,
  reason: string | undefined,
  options: OverrideOptions,
): RequestOf<typeof clearOverride> {
  return { params, query: { reason, ...queryOf(options) } };
}

function queryOf({ force, onlyThisNode }: OverrideOptions): Record<'force' | 'only_this_node', true | undefined> {
  return { force: yes(force), only_this_node: yes(onlyThisNode) };
}
