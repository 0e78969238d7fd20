/** A DNS resolver on loopback, over UDP and TCP, for names whose addresses a test changes. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { type Answer, decode, encode, type Packet, streamDecode, streamEncode } from 'dns-packet';

/** The answers for one name. `silent`: no response. `cname`: the addresses are behind a CNAME with a TTL of 1 s. */
export type NameAnswers =
  | 'SERVFAIL'
  | 'REFUSED'
  | 'silent'
  | { readonly A?: readonly string[]; readonly AAAA?: readonly string[]; readonly ttl?: number; readonly cname?: string };

export interface RecursiveResolver {
  /** As in `overwatch.resolvers`. */
  readonly endpoint: string;
  /** Names that are missing do not exist. */
  readonly names: Map<string, NameAnswers>;
  /** Queries so far, as `A name`. */
  readonly queries: string[];
  close(): Promise<void>;
}

const noError = 0x8180;
const truncated = 0x0200;
const responseCodes = { SERVFAIL: 2, NXDOMAIN: 3, REFUSED: 5 };

/** `port`: to open the same resolver again. */
export async function startRecursiveResolver(port = 0, names = new Map<string, NameAnswers>()): Promise<RecursiveResolver> {
  const queries: string[] = [];

  function responseTo({ id = 0, questions = [] }: Packet): Packet | undefined {
    const [{ name, type } = { name: '', type: 'A' }] = questions;
    queries.push(`${type} ${name}`);
    const found = names.get(name.toLowerCase());
    if (found === 'silent') return undefined;
    const codeIfKnown = typeof found === 'string' ? responseCodes[found] : 0;
    const code = found === undefined ? responseCodes.NXDOMAIN : codeIfKnown;
    const { A = [], AAAA = [], ttl = 1, cname } = typeof found === 'object' ? found : {};
    const answers = ({ A, AAAA }[type] ?? []).map((data) => ({ type, name: cname ?? name, ttl, data }) as Answer);
    if (cname !== undefined) answers.unshift({ type: 'CNAME', name, ttl: 1, data: cname });
    return { type: 'response', id, flags: noError | code, questions, answers };
  }

  const sockets: Socket[] = [];
  const tcp = createServer((socket) => {
    sockets.push(socket);
    let received = Buffer.alloc(0);
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk) => {
      received = Buffer.concat([received, chunk]);
      while (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) {
        const response = responseTo(streamDecode(received));
        received = received.subarray(2 + received.readUInt16BE(0));
        if (response !== undefined) socket.write(streamEncode(response));
      }
    });
  });
  tcp.listen(port, '127.0.0.1');
  await once(tcp, 'listening');
  const { port: bound } = tcp.address() as { port: number };
  const udp = createSocket('udp4');
  udp.on('message', (query, { port: from, address }) => {
    const response = responseTo(decode(query));
    if (response === undefined) return;
    const bytes = encode(response);
    const short = { ...response, flags: (response.flags ?? 0) | truncated, answers: [] };
    udp.send(bytes.length <= 512 ? bytes : encode(short), from, address);
  });
  udp.bind(bound, '127.0.0.1');
  await once(udp, 'listening');
  return {
    endpoint: `127.0.0.1:${bound}`,
    names,
    queries,
    async close() {
      udp.close();
      tcp.close();
      for (const socket of sockets) socket.destroy();
      await Promise.all([once(udp, 'close'), once(tcp, 'close')]);
    },
  };
}
