/** The derived names that several applications had at once. They are stored, so that the first container after a boot cannot take one. */
import { z } from 'zod';
import type { ContestedNames } from '../../../inputs/discovery/docker/derived-names.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { StateFolder } from '../state-folder.ts';

const file = 'contested-names.json';
const schema = z.strictObject({ names: z.array(z.string()) });
/** The newest ones are stored. */
const namesMax = 2_000;

/** Throws `StateFolderError`. */
export function openContestedNames(folder: StateFolder, logger: Pick<Logger, 'warn'>): ContestedNames {
  const names = new Set(folder.read(file, schema)?.names);
  return {
    has: (name) => names.has(name),
    add(name) {
      if (names.has(name)) return;
      names.add(name);
      try {
        folder.write(file, { names: [...names].slice(-namesMax) });
      } catch (error) {
        logger.warn({ err: error, name }, 'contested name not stored, and forgotten at the next start');
      }
    },
  };
}
