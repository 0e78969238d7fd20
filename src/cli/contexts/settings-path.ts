/** The path of the client's settings file. */
import { isAbsolute, join } from 'node:path';
import type { Environment } from '../../inputs/configuration/environment.ts';
import type { System } from '../../platform/host/system.ts';
import { homeFolder } from '../../platform/host-path.ts';

/**
 * `$XDG_CONFIG_HOME/opengslb/cli.yaml`. A relative path in that variable is ignored, as the XDG specification
 * requires.
 */
export function settingsPath(system: System, environment: Environment): string {
  const configured = environment.XDG_CONFIG_HOME ?? '';
  const folder = isAbsolute(configured) ? configured : join(homeFolder(system, environment), '.config');
  return join(folder, 'opengslb', 'cli.yaml');
}
