/** A DNS server for tests, over UDP and TCP, with a table of records and an optional delay. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { TestContext } from 'node:test';
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode, TRUNCATED_RESPONSE } from 'dns-packet';
import { freePort } from '../../src/demo/ports.ts';

export interface NameServerOptions {
  readonly records: readonly Answer[];
  readonly delayMs?: number;
  /** Whether responses over UDP are empty and marked as truncated. */
  readonly isTruncated?: boolean;
  /** Queries for names below this one get no answer over UDP. */
  readonly silentBelow?: string;
  /** Default: any free port. */
  readonly port?: number;
}

/** A timer alone is up to a millisecond early or late, which is half of what a comparison of durations tolerates. */
export function afterExactly(ms: number, act: () => void): void {
  const due = performance.now() + ms;
  const finish = () => {
    while (performance.now() < due);
    act();
  };
  setTimeout(finish, Math.max(0, ms - 2));
}

/** Resolves with the port. Names without records do not exist. */
export async function startNameServer(context: Pick<TestContext, 'after'>, options: NameServerOptions): Promise<number> {
  const { records, delayMs = 0, isTruncated = false, silentBelow } = options;
  const respond = (query: Buffer, overUdp: boolean): Buffer => {
    const { id = 0, questions = [] } = decode(query);
    const [question] = questions;
    const named = records.filter(({ name }) => name === question?.name.toLowerCase());
    const isEmpty = overUdp && isTruncated;
    const rcode = named.length === 0 ? 3 : 0;
    const flags = AUTHORITATIVE_ANSWER | (isEmpty ? TRUNCATED_RESPONSE : 0) | rcode;
    const answers = isEmpty ? [] : named.filter(({ type }) => type === question?.type || type === 'CNAME');
    return encode({ type: 'response', id, flags, questions, answers });
  };

  const udp = createSocket('udp4');
  udp.on('message', (query, { port, address }) => {
    if (silentBelow !== undefined && decode(query).questions?.[0]?.name.endsWith(`.${silentBelow}`)) return;
    const response = respond(query, true);
    afterExactly(delayMs, () => udp.send(response, port, address, () => {}));
  });
  const tcp = createServer((socket) =>
    socket
      .on('error', () => {})
      .once('data', (bytes) => {
        const response = respond(bytes.subarray(2), false);
        const length = Buffer.alloc(2);
        length.writeUInt16BE(response.length);
        // In parts, as a network may deliver it.
        socket.write(length.subarray(0, 1));
        setTimeout(() => socket.end(Buffer.concat([length.subarray(1), response])), delayMs);
      }),
  );
  const port = options.port ?? (await freePort(['127.0.0.1']));
  tcp.listen(port, '127.0.0.1');
  await once(tcp, 'listening');
  udp.bind(port, '127.0.0.1');
  await once(udp, 'listening');
  context.after(() => {
    udp.close();
    tcp.close();
  });
  return port;
}
