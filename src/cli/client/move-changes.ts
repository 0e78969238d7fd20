/** Starts and ends drains of regions and shifts of names. */

import type { RequestOf } from '../../api/operations/operation.ts';
import { drainRegion, endShift, type getDrainProgress, startShift, undrainRegion } from '../../api/operations/traffic-move-changes.ts';
import { type Answer, type NodeCommand, nodeCommand, yes } from './client.ts';
import type { Received } from './read-response.ts';

export type DrainProgress = Answer<typeof getDrainProgress>;
export type MovedRegion = Answer<typeof drainRegion>;
export type DrainPreview = Received<typeof drainRegion.preview>;
export type DrainEffect = Pick<DrainProgress, keyof DrainProgress & keyof DrainPreview>;

export interface RegionMove {
  readonly action: 'drain' | 'undrain';
  readonly region: string;
  /** Undefined: all. */
  readonly services: readonly string[] | undefined;
  readonly over: string | undefined;
  readonly reason: string | undefined;
  readonly expiresIn: string | undefined;
  readonly force: boolean;
}

export interface NameMove {
  readonly service: string;
  readonly reason: string | undefined;
  readonly force: boolean;
  /** Fields of the request. Undefined: the shift ends. */
  readonly start: Omit<RequestOf<typeof startShift>['body'], 'reason'> | undefined;
}

export function regionCommand({ action, region, services, over, reason, expiresIn, force }: RegionMove): NodeCommand<typeof drainRegion> {
  const [params, query] = [{ name: region }, { force: yes(force) }];
  if (action === 'undrain') return nodeCommand(undrainRegion, { params, query: { ...query, services: services?.join(), over, reason } });
  const body = { services: services && [...services], over, reason: reason as string, expires_in: expiresIn };
  return nodeCommand(drainRegion, { params, query, body });
}

export function nameCommand({ service, reason, force, start }: NameMove): NodeCommand<typeof startShift> {
  const [params, query] = [{ name: service }, { force: yes(force) }];
  if (start === undefined) return nodeCommand(endShift, { params, query: { ...query, reason } });
  return nodeCommand(startShift, { params, query, body: { ...start, reason: reason as string } });
}
