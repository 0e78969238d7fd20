/** Requests to a nameserver over TCP, signed with TSIG. Each has a connection of its own. */

import { textOf } from '../../../dns/protocol/names.ts';
import { encodeRequest, parseResponse, type Request, type Response, rcodes } from '../../../dns/update/message.ts';
import { responseVerifier, signRequest, type TsigKey, type Verification } from '../../../dns/update/tsig.ts';
import type { Clock } from '../../../platform/clock.ts';
import { deadlineSignal } from '../../../platform/deadline-signal.ts';
import type { Host } from '../../../platform/host/host.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { DnsUpdateError, invalidResponse } from './dns-update-error.ts';

export interface NameserverOptions {
  readonly address: string;
  readonly port: number;
  readonly key: TsigKey;
  readonly clock: Pick<Clock, 'systemNow'>;
}

export interface RequestOptions {
  readonly timeoutMs: number;
  /** A response of several messages also fails if none arrives for this time. */
  readonly silenceMs?: number;
  readonly signal: AbortSignal;
}

export interface Nameserver {
  /** Address and port. */
  readonly name: string;
  /** Requests since the start. */
  readonly requests: () => number;
  /**
   * Sends a request, and returns the messages of its response until the caller stops. A message without an error is signed, or is covered
   * by the signature of a later one (`isSigned`). Throws a `DnsUpdateError`, also if the response ends early.
   */
  send(request: Omit<Request, 'id'>, options: RequestOptions): AsyncGenerator<SignedResponse, never>;
  /** The same for a response of one message. */
  sendOnce(request: Omit<Request, 'id'>, options: RequestOptions): Promise<Response>;
}

export interface SignedResponse extends Response {
  readonly isSigned: boolean;
  readonly bytes: number;
}

/** Answers to the request. Other codes are errors, which a server may be unable to sign. */
const answerCodes: ReadonlySet<number> = new Set([rcodes.NOERROR, rcodes.NXDOMAIN, rcodes.YXRRSET, rcodes.NXRRSET]);

export function createNameserver(host: Host, { address, port, key, clock }: NameserverOptions): Nameserver {
  const name = endpointText(address, port);
  let requests = 0;
  const nowSeconds = () => Math.floor(clock.systemNow() / 1_000);

  async function* send(
    fields: Omit<Request, 'id'>,
    { timeoutMs, silenceMs, signal }: RequestOptions,
  ): AsyncGenerator<SignedResponse, never> {
    requests += 1;
    const request = { ...fields, id: host.randomness.integer(65_536) };
    const { bytes, mac } = signRequest(encodeRequest(request), key, nowSeconds());
    const verify = responseVerifier(key, mac);
    const deadline = deadlineSignal(host.time, Math.ceil(timeoutMs), signal);
    for await (const message of messagesOverTcp(host, { host: address, port }, bytes, deadline, silenceMs)) {
      if (message instanceof Error) {
        signal.throwIfAborted();
        throw unreachable(name, deadline.aborted ? `no complete response within ${Math.ceil(timeoutMs)} ms` : message.message);
      }
      const response = parseResponse(message);
      if (response === undefined || response.id !== request.id)
        throw invalidResponse(name, 'it is malformed, or belongs to another request');
      const verification = verify(message, response, nowSeconds());
      if (answerCodes.has(response.rcode) || verification.result !== 'invalid') requireAccepted(verification, name, key);
      yield { ...response, isSigned: verification.result === 'signed', bytes: message.length };
    }
    throw unreachable(name, 'connection closed before the end of the response');
  }

  return {
    name,
    requests: () => requests,
    send,
    async sendOnce(request, options) {
      for await (const response of send(request, options)) return response;
      throw new Error('unreachable: send does not return');
    },
  };
}

const unreachable = (server: string, problem: string) =>
  new DnsUpdateError(
    'dns-update-unreachable',
    `no response from nameserver ${server}: ${problem}`,
    'check that it runs, server and port in publishers.dns_update, and that firewalls allow TCP',
  );

function requireAccepted(verification: Verification, server: string, key: TsigKey): void {
  switch (verification.result) {
    case 'signed':
    case 'unsigned':
      return;
    case 'key-rejected':
      throw new DnsUpdateError(
        'dns-update-key-rejected',
        `nameserver ${server} rejected the TSIG key: ${verification.error}`,
        `compare name, algorithm and secret with the key of the nameserver. This host uses ${textOf(key.name)} with the algorithm ${key.algorithm}, from publishers.dns_update.tsig or the flags of init; Knot DNS also needs an acl with this key and action: [transfer, update]`,
      );
    case 'clock-differs': {
      const direction = verification.bySeconds > 0 ? 'ahead' : 'behind';
      throw new DnsUpdateError(
        'dns-update-clock-differs',
        `the clock of nameserver ${server} is ${Math.abs(verification.bySeconds)} s ${direction}`,
        'synchronize the clocks of both hosts; signatures are valid for 300 s',
      );
    }
    case 'invalid':
      throw invalidResponse(server, verification.problem);
  }
}

/** Ends when the server closes the connection. An error of the connection is the last item. */
async function* messagesOverTcp(
  { network, time }: Host,
  server: { readonly host: string; readonly port: number },
  request: Buffer,
  signal: AbortSignal,
  silenceMs: number | undefined,
): AsyncGenerator<Buffer | Error> {
  const socket = await network.dial({ ...server, noDelay: true }, { signal, timeoutMs: silenceMs }).catch((error: Error) => error);
  if (socket instanceof Error) return yield socket;
  const abort = () => void socket.destroy(new Error('aborted'));
  signal.addEventListener('abort', abort, { once: true });
  if (signal.aborted) abort();
  const giveUp = () => void socket.destroy(new Error(`nothing arrived for ${silenceMs} ms`));
  const watchSilence = () => (silenceMs === undefined ? undefined : time.setTimeout(giveUp, silenceMs));
  let silence = watchSilence();
  // Errors also reach the loop; without a listener, one after its end would end the process.
  socket.on('error', () => {});
  const length = Buffer.alloc(2);
  length.writeUInt16BE(request.length);
  socket.write(Buffer.concat([length, request]));
  try {
    let received: Buffer = Buffer.alloc(0);
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      time.clear(silence);
      silence = watchSilence();
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk]);
      while (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) {
        const end = 2 + received.readUInt16BE(0);
        yield received.subarray(2, end);
        received = received.subarray(end);
      }
    }
  } catch (error) {
    yield error as Error;
  } finally {
    time.clear(silence);
    signal.removeEventListener('abort', abort);
    socket.destroy();
  }
}
