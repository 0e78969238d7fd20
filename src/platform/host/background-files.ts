/** Small files that a running node writes and reads by itself. A disk that hangs does not stop their users. */

import { pemText } from '../../base/saved-text.ts';
import { isDiskHung, replaceInBackground } from '../synced-files.ts';
import type { Files } from './files.ts';
import type { Time } from './time.ts';

export interface FileWriter {
  /** Replaces the file as soon as the disk allows. Only the newest content waits for it. */
  write(content: string): void;
  /** Repeats a write that has failed. Resolves when the newest content is stored or has failed. */
  flush(): Promise<void>;
}

/** For a private file whose last change may be lost in a crash. `onFailure` is called once for each outage. */
export function createFileWriter(files: Files, path: string, onFailure: (reason: string) => void): FileWriter {
  let newest = '';
  let isDue = false;
  let isFailing = false;
  let writing: Promise<void> | undefined;

  async function writeNewest(): Promise<void> {
    do {
      isDue = false;
      try {
        await replaceInBackground(files, path, Buffer.from(newest));
        isFailing = false;
      } catch (error) {
        if (!isFailing) onFailure((error as Error).message);
        isFailing = true;
      }
    } while (isDue);
    writing = undefined;
  }

  function flush(): Promise<void> {
    if (isDue || isFailing) writing ??= writeNewest();
    return writing ?? Promise.resolve();
  }

  return {
    write(content) {
      isDue ||= content !== newest;
      newest = content;
      void flush();
    },
    flush,
  };
}

/** Reads the file now. The function returns the last text that could be read, or an empty one, and reads the file again for the next call. */
export function followText(files: Files, path: string): () => string {
  let text = '';
  let reading: Promise<unknown> | undefined;
  try {
    text = pemText(files.readFileSync(path), path);
  } catch {
    // The user of the file reports that it cannot be read.
  }
  return () => {
    reading ??= files.promises
      .readFile(path)
      .then((bytes) => pemText(bytes, path))
      .catch(() => text)
      .then((read) => void ([text, reading] = [read, undefined]));
    return text;
  };
}

const briefMs = 500;

/**
 * For a caller that prefers current files, but can do without. The function resolves after a run of `read` that began after its call, or
 * when a run has taken too long. One run is under way at a time, and none may reject.
 */
export function briefly(time: Time, read: () => Promise<void>): () => Promise<void> {
  let isReading = false;
  let current = Promise.resolve();
  let next: Promise<void> | undefined;

  function run(): Promise<void> {
    next = undefined;
    if (isReading) return current;
    isReading = true;
    current = new Promise((resolve) => {
      const timer = time.setTimeout(resolve, briefMs);
      void read().finally(() => {
        isReading = false;
        time.clear(timer);
        resolve();
      });
    });
    return current;
  }
  return () => (next ??= current.then(run));
}

const lastResults = new WeakMap<Files, Map<string, string>>();

/** For credentials that each new connection reads again. While the disk hangs, the last result of `read` under this key is returned. */
export function readOrRecall(files: Files, key: string, read: () => string): string {
  const results = lastResults.get(files) ?? new Map<string, string>();
  try {
    lastResults.set(files, results.set(key, read()));
  } catch (error) {
    if (!isDiskHung(error) || !results.has(key)) throw error;
  }
  return results.get(key) as string;
}
