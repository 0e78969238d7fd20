/** A temporary settings folder for one test, with the environment that selects it. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Environment } from '../../../../src/inputs/configuration/environment.ts';

export interface SettingsFolder {
  /** The path of `cli.yaml`, which may not exist. */
  readonly path: string;
  readonly environment: Environment;
  /** Writes `cli.yaml` or another file in its folder. */
  write(text: string, options?: { readonly name?: string; readonly mode?: number }): string;
}

export function settingsFolder(test: TestContext, variables: Environment = {}): SettingsFolder {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-settings-'));
  test.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'opengslb', 'cli.yaml');
  mkdirSync(dirname(path));
  return {
    path,
    environment: { XDG_CONFIG_HOME: folder, HOME: folder, ...variables },
    write(text, { name = 'cli.yaml', mode = 0o600 } = {}) {
      const file = join(dirname(path), name);
      writeFileSync(file, text);
      chmodSync(file, mode);
      return file;
    },
  };
}
