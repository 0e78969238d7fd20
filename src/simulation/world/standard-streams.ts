/** The standard streams of a simulated process. None of them is a terminal. */
import type { Stats } from 'node:fs';
import { Writable } from 'node:stream';
import type { Files } from '../../platform/host/files.ts';
import type { Lifetime } from './lifetime.ts';

export interface RecordedOutput {
  readonly stream: Writable;
  /** The last megabyte. */
  readonly bytes: () => Buffer;
  readonly onLine: (listener: (line: string) => void) => void;
}

const keptBytes = 1024 * 1024;

/** Text has colours if the simulation itself runs in a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour begins with the escape character.
const colour = /\x1b\[\d+m/g;

export function recordedOutput(lifetime: Lifetime): RecordedOutput {
  const listeners = new Set<(line: string) => void>();
  let chunks: Buffer[] = [];
  let size = 0;
  let unfinishedLine = '';
  const bytes = (): Buffer => Buffer.concat(chunks).subarray(-keptBytes);

  function record(chunk: Buffer): void {
    chunks.push(chunk);
    size += chunk.length;
    if (size > 2 * keptBytes) [chunks, size] = [[bytes()], keptBytes];
    if (listeners.size === 0) return;
    const lines = `${unfinishedLine}${chunk}`.split('\n');
    unfinishedLine = lines.pop() as string;
    for (const line of lines) for (const listener of listeners) listener(line);
  }

  const stream = new Writable({
    decodeStrings: false,
    write(chunk: string | Buffer, _encoding, done) {
      if (!lifetime.isEnded()) record(typeof chunk === 'string' ? Buffer.from(chunk.replace(colour, '')) : Buffer.from(chunk));
      done();
    },
  });
  return { stream, bytes, onLine: (listener) => void listeners.add(listener) };
}

/** The same files, in which descriptor 0 is a pipe with the input. */
export function withStandardInput(files: Files, input: Buffer): Files {
  const pipe = { size: 0, mode: 0o600, isFile: () => false, isDirectory: () => false } as Stats;
  let position = 0;
  function read(buffer: Uint8Array): number {
    const length = input.copy(buffer, 0, position);
    position += length;
    return length;
  }
  const orInput =
    <Argument>(ofInput: (argument: Argument) => unknown, ofFile: (...args: never[]) => unknown) =>
    (file: unknown, ...rest: [Argument]) =>
      file === 0 ? ofInput(rest[0]) : Reflect.apply(ofFile, files, [file, ...rest]);
  return {
    ...files,
    fstatSync: orInput(() => pipe, files.fstatSync),
    readSync: orInput(read, files.readSync),
    readFileSync: orInput((encoding?: BufferEncoding) => (encoding ? input.toString(encoding) : input), files.readFileSync),
  } as Files;
}
