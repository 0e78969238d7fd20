/** A simulated stream socket, with the members of `net.Socket` and `tls.TLSSocket` that Node's HTTP and the program use. */
import type { X509Certificate } from 'node:crypto';
import { Duplex } from 'node:stream';
import type { Time, Timer } from '../../../platform/host/time.ts';
import { familyName, socketError } from './ports.ts';
import type { Connection, Segment } from './station.ts';
import { type Chain, legacyCertificate } from './tls.ts';

type Done = (error?: Error | null) => void;

/** What a server without TLS reads when a client begins a handshake. */
const clientHello = Buffer.from('16030100c8010000c40303', 'hex');

export class SimulatedSocket extends Duplex {
  connection: Connection | undefined;
  /** Receives the segments instead of the reader while the socket connects or shakes hands. Writes wait until `proceed`. */
  opening: ((segment: Segment) => void) | undefined;
  connecting = false;
  encrypted: true | undefined;
  authorized: boolean | undefined;
  authorizationError: string | undefined;
  peerChain: Chain = [];
  localAddress: string | undefined;
  localPort: number | undefined;
  remoteAddress: string | undefined;
  remotePort: number | undefined;
  bytesRead = 0;
  bytesWritten = 0;
  timeout: number | undefined;
  /** Node's HTTP adds it, and sets it to null at an upgrade. */
  parser?: { close(): void } | null;
  readonly #time: Time;
  #heldWrite: (() => void) | undefined;
  #idleTimer: Timer | undefined;
  #activeAt = 0;

  constructor({ time, sockets }: { readonly time: Time; readonly sockets: Set<SimulatedSocket> }, allowHalfOpen: boolean) {
    super({ allowHalfOpen });
    this.#time = time;
    sockets.add(this);
    this.once('close', () => sockets.delete(this));
  }

  get remoteFamily(): string | undefined {
    return this.remoteAddress && familyName(this.remoteAddress);
  }

  readonly receive = (segment: Segment): void => {
    this.#activeAt = this.#time.monotonic();
    if (this.opening !== undefined) this.opening(segment);
    else if (segment.type === 'data' || segment.type === 'hello') this.#read('bytes' in segment ? segment.bytes : clientHello);
    else if (segment.type === 'end') this.#read(null);
    // The reader first gets the data that arrived before.
    else if (segment.type === 'failure') this.#time.setTimeout(() => this.destroy(socketError('read', segment.code)), 1);
  };

  #read(bytes: Buffer | null): void {
    this.bytesRead += bytes?.length ?? 0;
    this.push(bytes);
    // As in Node, a socket that is not read still notices its end.
    if (bytes === null) this.read(0);
  }

  proceed(): void {
    const write = this.#heldWrite;
    this.opening = undefined;
    this.#heldWrite = undefined;
    write?.();
  }

  #send(segment: Segment, done: Done): void {
    if (this.opening !== undefined) {
      this.#heldWrite = () => this.#send(segment, done);
      return;
    }
    this.#activeAt = this.#time.monotonic();
    this.connection?.send(segment);
    done();
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.bytesWritten += bytes.length;
    if (bytes.length === 0) done();
    else this.#send({ type: 'data', bytes }, done);
  }

  override _final(done: Done): void {
    this.#send({ type: 'end' }, done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.connecting = false;
    this.#time.clear(this.#idleTimer);
    this.connection?.close();
    done(error);
  }

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }

  resetAndDestroy(): this {
    this.connection?.send({ type: 'failure', code: 'ECONNRESET' });
    return this.destroy();
  }

  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    if (this.destroyed) return this;
    this.timeout = timeoutMs;
    this.#activeAt = this.#time.monotonic();
    this.#time.clear(this.#idleTimer);
    if (timeoutMs > 0) this.#watchIdleTime(timeoutMs);
    if (onTimeout !== undefined) this[timeoutMs > 0 ? 'once' : 'off']('timeout', onTimeout);
    return this;
  }

  #watchIdleTime(timeoutMs: number): void {
    const leftMs = this.#activeAt + timeoutMs - this.#time.monotonic();
    if (leftMs <= 0) this.emit('timeout');
    else this.#idleTimer = this.#time.setTimeout(() => this.#watchIdleTime(timeoutMs), leftMs);
  }

  getPeerX509Certificate(): X509Certificate | undefined {
    return this.peerChain[0];
  }

  getPeerCertificate(): object {
    return legacyCertificate(this.peerChain);
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}
