/**
 * Identifies the log of a node. The id is stored beside the log, so that it ends with it: a new log, which uses the same positions again,
 * has another one.
 */
import { join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { keepDamaged, replaceSynced } from '../../platform/synced-files.ts';

export interface LogId {
  /** The current id. Throws if it cannot be stored. */
  get(): string;
  /** Another id instead of `replaced`, unless that was replaced already. */
  replace(replaced: string): void;
}

const form = /^[0-9a-f-]{36}$/;

/** `directory`: that of the log. */
export function openLogId(host: Host, directory: string): LogId {
  const path = join(directory, 'export-id');
  let id = readId(host.files, path);
  function create(): string {
    const created = host.randomness.uuid();
    replaceSynced(host.files, path, created, 0o600);
    id = created;
    return created;
  }
  return {
    get: () => id ?? create(),
    replace(replaced) {
      if (id === replaced) create();
    },
  };
}

function readId(files: Files, path: string): string | undefined {
  try {
    const text = files.readFileSync(path, 'utf8').trim();
    if (form.test(text)) return text;
  } catch {
    // There is none yet, or it is kept below.
  }
  keepDamaged(files, path);
  return undefined;
}
