/** Small files that a running node writes and reads by itself. No caller waits for the disk, so one that hangs delays nothing else. */
import type { Files } from './host/files.ts';
import { replaceInBackground } from './synced-files.ts';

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
    text = files.readFileSync(path, 'utf8');
  } catch {
    // The user of the file reports that it cannot be read.
  }
  return () => {
    reading ??= files.promises
      .readFile(path, 'utf8')
      .catch(() => text)
      .then((read) => void ([text, reading] = [read, undefined]));
    return text;
  };
}
