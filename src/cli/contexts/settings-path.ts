/** The path of the client's settings file. */
import { isAbsolute, join } from 'node:path';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { homeFolder } from '../../platform/host-path.ts';

/**
 * `$XDG_CONFIG_HOME/opengslb/cli.yaml`. A relative path in that variable is ignored, as the XDG specification
 * requires.
 */
export function settingsPath(environment: Environment): string {
  const configured = environment.XDG_CONFIG_HOME ?? '';
  const folder = isAbsolute(configured) ? configured : join(homeFolder(environment), '.config');
  return join(folder, 'opengslb', 'cli.yaml');
}
