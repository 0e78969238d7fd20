/** The REST API commands about overrides, with schemas as in `node-api.ts`. */
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { type CommandOptions, dryRunShape, type OverrideTarget, overrideShape, yes } from './node-api.ts';

export interface OverrideRequest {
  readonly action: string;
  readonly reason: string;
  readonly expiresIn?: string;
}

const ofTarget = ({ service, target }: OverrideTarget) => `/overrides/${encodeURIComponent(service)}/${encodeURIComponent(target)}`;
const overrideBody = ({ action, reason, expiresIn }: OverrideRequest) => ({
  action,
  reason,
  ...(expiresIn !== undefined && { expires_in: expiresIn }),
});

export interface OverrideOptions {
  readonly force?: boolean;
  readonly onlyThisNode?: boolean;
}

const overrideQuery = ({ force, onlyThisNode }: OverrideOptions) => ({ force: yes(force), only_this_node: yes(onlyThisNode) });

const setShape = overrideShape.extend({ repeated: z.boolean() });
export const setOverride = (
  client: NodeClient,
  target: OverrideTarget,
  change: OverrideRequest,
  options: OverrideOptions & CommandOptions,
) =>
  client.request({
    method: 'PUT',
    path: ofTarget(target),
    query: overrideQuery(options),
    body: overrideBody(change),
    key: options.key,
    shape: setShape,
  });

export const trySetOverride = (client: NodeClient, target: OverrideTarget, change: OverrideRequest, options: OverrideOptions) =>
  client.request({
    method: 'PUT',
    path: ofTarget(target),
    body: overrideBody(change),
    shape: dryRunShape,
    query: { dry_run: true, ...overrideQuery(options) },
  });

const nothing = z.undefined();
export const clearOverride = (
  client: NodeClient,
  target: OverrideTarget,
  reason: string | undefined,
  options: OverrideOptions & CommandOptions,
) =>
  client.request({
    method: 'DELETE',
    path: ofTarget(target),
    query: { reason, ...overrideQuery(options) },
    key: options.key,
    shape: nothing,
  });

export const tryClearOverride = (client: NodeClient, target: OverrideTarget, reason: string | undefined, options: OverrideOptions) =>
  client.request({
    method: 'DELETE',
    path: ofTarget(target),
    query: { reason, ...overrideQuery(options), dry_run: true },
    shape: dryRunShape,
  });
