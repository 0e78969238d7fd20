/** A simulated UDP socket, with the members of `dgram.Socket` that the program uses. A datagram that cannot pass when it is sent is lost. */
import type { BindOptions, RemoteInfo, SocketType } from 'node:dgram';
import { EventEmitter } from 'node:events';
import type { AddressInfo } from 'node:net';
import { plainAddress } from '../../../platform/listen.ts';
import { heldBy } from '../lifetime.ts';
import { familyName, isAnyAddress, reportedOn, socketError, sourceAddress, translatedSource } from './ports.ts';
import type { ProcessOnNetwork } from './process.ts';
import type { Peer, Receiver } from './station.ts';

type Sent = (error: Error | null) => void;

export class SimulatedDatagramSocket extends EventEmitter {
  readonly #own: ProcessOnNetwork;
  #local: Peer;
  #remote: Peer | undefined;
  #release: (() => void) | undefined;
  #isClosed = false;

  constructor(own: ProcessOnNetwork, type: SocketType) {
    super();
    this.#own = own;
    this.#local = { address: type === 'udp6' ? '::' : '0.0.0.0', port: 0 };
  }

  bind({ address = this.#local.address, port = 0 }: BindOptions, onListening?: () => void): this {
    if (onListening !== undefined) this.once('listening', onListening);
    const error = this.#bind(address, port);
    this.#report(error, 'listening');
    return this;
  }

  #bind(address: string, requestedPort: number): Error | undefined {
    const { station, lifetime } = this.#own;
    if (lifetime.isEnded()) return undefined;
    const port = requestedPort || station.ports.nextFree();
    const free = station.ports.udp.bind(address, port, this.#receive);
    if (typeof free === 'string') return socketError('bind', free, `${address}:${port}`);
    this.#local = { address, port };
    this.#release = heldBy(lifetime, free);
    return undefined;
  }

  #report(error: Error | undefined, event: string): void {
    process.nextTick(() => this.#isClosed || (error === undefined ? this.emit(event) : this.emit('error', error)));
  }

  /** Binds a socket that is not bound yet. Undefined: there is no route. */
  #sourceFor(to: string): string | undefined {
    if (this.#release === undefined) this.#bind(this.#local.address, 0);
    const { address } = this.#local;
    if (address !== '::' && familyName(address) !== familyName(to)) return undefined;
    return isAnyAddress(address) ? sourceAddress(this.#own.station, to) : address;
  }

  connect(port: number, address: string): void {
    const source = this.#sourceFor(plainAddress(address));
    this.#local = { ...this.#local, address: source ?? this.#local.address };
    this.#remote = { address: plainAddress(address), port };
    this.#report(source === undefined ? socketError('connect', 'ENETUNREACH', `${address}:${port}`) : undefined, 'connect');
  }

  send(bytes: Uint8Array, ...rest: [port: number, address: string, onSent?: Sent] | [onSent?: Sent]): void {
    const [port, address, onSent] = typeof rest[0] === 'number' ? rest : [this.#remote?.port, this.#remote?.address, rest[0]];
    const to = { address: plainAddress(address as string), port: port as number };
    const source = this.#sourceFor(to.address);
    if (this.#own.lifetime.isEnded()) return;
    if (source !== undefined) this.#transmit(Buffer.from(bytes), source, to);
    if (onSent !== undefined) process.nextTick(onSent, source === undefined ? socketError('send', 'ENETUNREACH', to.address) : null);
  }

  #transmit(bytes: Buffer, source: string, { address, port }: Peer): void {
    const { station, links, lifetime } = this.#own;
    const from = { station, address: translatedSource(station, source, address), port: this.#local.port };
    const to = links.placeOf(address, station);
    const traffic = to.station?.ports.traffic.get(port) ?? station.ports.traffic.get(from.port);
    if (to.station === undefined || !links.passes(from, to, traffic) || links.drops(from, to, traffic)) return;
    const latencyMs = links.latencyMs(from, to, traffic);
    const receive = to.station.ports.udp.find(address, port);
    if (receive !== undefined) receive(bytes, from, latencyMs);
    // The kernel reports the ICMP error only to a connected socket.
    else if (this.#remote !== undefined && links.passes(to, from, traffic) && !links.drops(to, from, traffic))
      lifetime.after(
        latencyMs + links.latencyMs(to, from, traffic),
        () => this.#isClosed || this.emit('error', socketError('recvmsg', 'ECONNREFUSED')),
      );
  }

  readonly #receive: Receiver = (bytes, from, delayMs) => {
    if (this.#remote !== undefined && (this.#remote.address !== from.address || this.#remote.port !== from.port)) return;
    const address = reportedOn(this.#local.address, from.address);
    const remote: RemoteInfo = { address, family: familyName(address), port: from.port, size: bytes.length };
    this.#own.lifetime.after(delayMs, () => this.#isClosed || this.emit('message', bytes, remote));
  };

  address(): AddressInfo {
    return { ...this.#local, family: familyName(this.#local.address) };
  }

  close(onClosed?: () => void): this {
    if (onClosed !== undefined) this.once('close', onClosed);
    if (!this.#isClosed) this.#release?.();
    this.#isClosed = true;
    process.nextTick(() => this.emit('close'));
    return this;
  }

  setRecvBufferSize(): void {}

  unref(): this {
    return this;
  }
}
