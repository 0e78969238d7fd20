/** Exports, bundles and backups may be compressed with gzip. Node and the browser each bring their own decompression. */
import { ProgramError } from '../../base/program-error.ts';

/** Every gzip file begins with these bytes, and no text does. */
export const gzipMark = Uint8Array.of(0x1f, 0x8b);

export const isGzip = (first: Uint8Array): boolean => gzipMark.every((byte, index) => first[index] === byte);

export class DamagedFileError extends ProgramError {
  constructor(name: string, cause: Error) {
    super(`${name} is incomplete or damaged: ${cause.message}`, 'create or download the file again', cause);
  }
}
