/**
 * Reads one file that a user wrote, as UTF-8 or UTF-16, and its permissions. Reports files that are not regular, too large, in another
 * encoding or world-writable. A file that the command line names may also be a pipe, or `-` for standard input.
 */

import { constants } from 'node:fs';
import { dirname } from 'node:path';
import { NotTextError, pemText, savedText } from '../../base/saved-text.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { tryOr } from '../../base/try-or.ts';
import { checkedMode, modeRemedy } from '../../platform/file-modes.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { FileContent, System } from '../../platform/host/system.ts';
import { isDiskHung } from '../../platform/synced-files.ts';
import { configurationLimits } from './limits.ts';

export interface SourceFile {
  readonly text: string;
  readonly bytes: number;
  /** Whether all users of the machine can read it. */
  readonly worldReadable: boolean;
}

/** Reports a problem with the file or with one of its lines. */
export type ReportFile = (message: string, remedy: string, line?: number, kind?: 'missing' | 'too-large') => void;

type FileProblem = Readonly<Parameters<ReportFile>>;

const reasons: Readonly<Record<string, FileProblem>> = {
  ENOENT: ['file not found', 'check the path', undefined, 'missing'],
  ENOTDIR: ['file not found', 'check the path: a part of it is not a folder', undefined, 'missing'],
  EACCES: ['is not readable by this user', 'grant this user read permission'],
  EPERM: ['is not readable by this user', 'grant this user read permission'],
  ELOOP: ['is a symbolic link to itself', 'correct the link'],
};

/**
 * Returns the text, or undefined if the file cannot be read. A world-writable file is reported, and still read.
 * `expected`: what the path should lead to, for messages.
 */
export function readSourceFile(host: Host, file: string, reportFile: ReportFile, expected = 'YAML file'): SourceFile | undefined {
  return sourceOf(file, contentOf(host, file, false, expected), reportFile);
}

/** The same for PEM, whose comments may have any encoding. */
export function readPemFile(host: Host, file: string, reportFile: ReportFile): string | undefined {
  return sourceOf(file, contentOf(host, file, false, 'PEM file'), reportFile, pemText)?.text;
}

/** The same for a file that the command line names. */
export function readArgumentFile(host: Host, file: string, reportFile: ReportFile): SourceFile | undefined {
  return sourceOf(file, argumentFileContent(host, file, 'YAML file'), reportFile);
}

/** The bytes of a file that the command line names, in whatever encoding. */
export function argumentFileContent(host: Host, file: string, expected: string): FileContent {
  // A configuration with problems is read twice.
  const { pipes } = host.system;
  if (!pipes.has(file) && !isPipe(host.files, file)) return contentOf(host, file, false, expected);
  return pipes.getOrInsertComputed(file, () => contentOf(host, file, true, expected));
}

const isStandardInput = (file: string) => file === '-' || file === '/dev/stdin';

/** Whether it is standard input or another pipe, such as that of `<(command)`. */
export function isPipe(files: Files, file: string): boolean {
  return tryOr(() => isStandardInput(file) || files.statSync(file).isFIFO(), false);
}

/** Where the paths of other files begin that this file names. A pipe has no folder of its own. */
export function folderOf(system: System, file: string): string {
  return system.pipes.has(file) ? '.' : dirname(file);
}

function contentOf(host: Host, file: string, mayBePipe: boolean, expected: string): FileContent {
  let descriptor = 0;
  try {
    // Without O_NONBLOCK, opening a named pipe would block until it has a writer.
    if (!(mayBePipe && isStandardInput(file))) descriptor = host.files.openSync(file, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0));
    const status = host.files.fstatSync(descriptor);
    if (status.isDirectory()) return { problem: ['is a folder', `use a ${expected}`] };
    if (!status.isFile() && !mayBePipe) return { problem: ['is not a regular file', `use a ${expected}`] };
    if (host.system.isTerminal(descriptor)) return { problem: ['is a terminal', `pipe a ${expected} into the command, or name one`] };
    const limit = configurationLimits.fileBytesMax;
    const bytes = status.size > limit ? undefined : readToEnd(host.files, descriptor, limit);
    if (bytes === undefined)
      return { problem: [`is larger than ${limit / 1024 / 1024} MiB`, 'split it with includes:', undefined, 'too-large'] };
    if (mayBePipe && bytes.length === 0) return { problem: ['the pipe is empty', 'check the command that writes to it'] };
    return { bytes, mode: status.isFile() ? checkedMode(host.env, status.mode) : 0 };
  } catch (error) {
    if (isDiskHung(error)) throw error;
    const code = String((error as NodeJS.ErrnoException | undefined)?.code ?? error);
    return { problem: reasons[code] ?? [`cannot be read (${code})`, 'check the path'] };
  } finally {
    if (descriptor !== 0) host.files.closeSync(descriptor);
  }
}

const pipePollMs = 5;

/** Undefined if there are more than `bytesMax`. */
function readToEnd(files: Files, descriptor: number, bytesMax: number): Buffer | undefined {
  const buffer = Buffer.allocUnsafe(65_536);
  const chunks: Buffer[] = [];
  for (let total = 0; total <= bytesMax;) {
    try {
      const length = files.readSync(descriptor, buffer);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(buffer.subarray(0, length)));
      total += length;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // Windows reports the end of a pipe as an error.
      if (code === 'EOF') return Buffer.concat(chunks);
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pipePollMs);
    }
  }
  return undefined;
}

function sourceOf(file: string, content: FileContent, reportFile: ReportFile, decode = savedText): SourceFile | undefined {
  if ('problem' in content) return void reportFile(...content.problem);
  const { bytes, mode } = content;
  if ((mode & 0o002) !== 0) reportFile('is world-writable', modeRemedy(shellCommand`chmod o-w ${file}`));
  try {
    return { text: decode(bytes, file), bytes: bytes.length, worldReadable: (mode & 0o004) !== 0 };
  } catch (error) {
    if (!(error instanceof NotTextError)) throw error;
    return void reportFile(error.problem, error.remedy, error.line);
  }
}

/** Returns an identity that is equal for all paths to the same file. */
export function fileIdentity(files: Files, file: string): string {
  return tryOr(() => files.realpathSync(file), file);
}
