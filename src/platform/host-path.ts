/**
 * Finds the system folders of opengslb on this host. Configurations, defaults and documents name them as on Linux.
 *
 *     path                                Windows                   in the agent's systemd unit
 *     /etc/opengslb, /run/opengslb        %ProgramData%\opengslb    the same
 *     /var/lib/opengslb                   %ProgramData%\opengslb    /var/lib/opengslb-agent
 *     any other                           the same                  the same
 */

import { win32 } from 'node:path';
import { tryOr } from '../base/try-or.ts';
import type { System } from './host/system.ts';

const systemFolder = /^\/(?:etc|var\/lib|run)\/opengslb(?=\/|$)/;

export const sharedFolder = '/var/lib/opengslb';
export const agentFolder = '/var/lib/opengslb-agent';

/** Where the agent's unit has a path of its configuration. */
export const inAgentFolder = (path: string): string => path.replace(/^\/var\/lib\/opengslb(?=\/|$)/, agentFolder);

const isAgentUnit = ({ STATE_DIRECTORY: folders = '' }: NodeJS.ProcessEnv): boolean => folders.split(':').includes(agentFolder);

export function hostPath(path: string, env: NodeJS.ProcessEnv, platform: NodeJS.Platform = process.platform): string {
  if (!systemFolder.test(path)) return path;
  if (platform !== 'win32') return isAgentUnit(env) ? inAgentFolder(path) : path;
  return win32.join(env.ProgramData ?? 'C:\\ProgramData', 'opengslb', path.replace(systemFolder, ''));
}

/** Applies `hostPath` to every text in a value of plain objects and lists. */
export function withHostPaths<T>(value: T, env: NodeJS.ProcessEnv, platform: NodeJS.Platform = process.platform): T {
  if (platform !== 'win32' && !isAgentUnit(env)) return value;
  const convert = (each: unknown): unknown => {
    if (typeof each === 'string') return hostPath(each, env, platform);
    if (Array.isArray(each)) return each.map(convert);
    if (typeof each !== 'object' || each === null) return each;
    return Object.fromEntries(Object.entries(each).map(([key, part]) => [key, convert(part)]));
  };
  return convert(value) as T;
}

/** A container's user may have neither `HOME` nor an account; container runtimes then use `/`. */
export function homeFolder(system: System, { HOME: home }: NodeJS.ProcessEnv): string {
  if (home) return home;
  return tryOr(() => system.homeFolder(), '/');
}
