/**
 * Finds the system folders of opengslb on this host. Configurations, defaults and documents name them as on Linux.
 *
 *     Linux                                                 Windows
 *     /etc/opengslb, /var/lib/opengslb, /run/opengslb       %ProgramData%\opengslb
 *     any other path                                        the same
 */
import { homedir } from 'node:os';
import { win32 } from 'node:path';

const systemFolder = /^\/(?:etc|var\/lib|run)\/opengslb(?=\/|$)/;

export type Host = Pick<NodeJS.Process, 'platform' | 'env'>;

export function hostPath(path: string, { platform, env }: Host = process): string {
  if (platform !== 'win32' || !systemFolder.test(path)) return path;
  return win32.join(env.ProgramData ?? 'C:\\ProgramData', 'opengslb', path.replace(systemFolder, ''));
}

/** Applies `hostPath` to every text in a value of plain objects and lists. */
export function withHostPaths<T>(value: T, host: Host = process): T {
  if (host.platform !== 'win32') return value;
  const convert = (each: unknown): unknown => {
    if (typeof each === 'string') return hostPath(each, host);
    if (Array.isArray(each)) return each.map(convert);
    if (typeof each !== 'object' || each === null) return each;
    return Object.fromEntries(Object.entries(each).map(([key, part]) => [key, convert(part)]));
  };
  return convert(value) as T;
}

/** A container's user may have neither `HOME` nor an account; container runtimes then use `/`. */
export function homeFolder({ HOME: home }: Host['env']): string {
  if (home) return home;
  try {
    return homedir();
  } catch {
    return '/';
  }
}
