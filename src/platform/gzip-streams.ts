/** Streams of gzip. Node runs them in its own threads, so a host without threads collects the input and converts it at once. */
import { Transform } from 'node:stream';
import { createGunzip, createGzip, gunzipSync, gzipSync, type ZlibOptions } from 'node:zlib';
import type { Host } from './host/host.ts';

export function gzipStream(host: Host, options: ZlibOptions = {}): Transform {
  return host.hasThreads ? createGzip(options) : atOnce((bytes) => gzipSync(bytes, options));
}

export function gunzipStream(host: Host, options: ZlibOptions = {}): Transform {
  return host.hasThreads ? createGunzip(options) : atOnce((bytes) => gunzipSync(bytes, options));
}

function atOnce(convert: (bytes: Buffer) => Buffer): Transform {
  const chunks: Buffer[] = [];
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      chunks.push(chunk);
      done();
    },
    flush(done) {
      try {
        this.push(convert(Buffer.concat(chunks)));
      } catch (error) {
        return done(error as Error);
      }
      done();
    },
  });
}
