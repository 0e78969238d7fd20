/** A DNS query over UDP, with its answer as one line that can be compared and recorded. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type Answer, DNSSEC_OK, decode, encode, type OptAnswer, type RecordType } from 'dns-packet';

export interface Question {
  readonly name: string;
  /** Default: A. */
  readonly type?: RecordType;
  /** Whether the answer includes the keys of its signatures. */
  readonly signed?: boolean;
  /** Address of the client. */
  readonly from?: string;
}

export const noResponse = 'no response';

/** The sorted records, or the response code if there are none. */
export async function query(port: number, { name, type = 'A', signed = false, from = '127.0.0.1' }: Question): Promise<string> {
  const socket = createSocket('udp4');
  const options = { type: 'OPT', name: '.', udpPayloadSize: 1_232, flags: signed ? DNSSEC_OK : 0 } as OptAnswer;
  try {
    // A connected socket learns at once that the port is closed.
    await once(socket.bind(0, from), 'listening');
    await new Promise<void>((connected) => socket.connect(port, '127.0.0.1', connected));
    socket.send(encode({ type: 'query', id: 1, questions: [{ name, type }], additionals: [options] }));
    const [message] = await once(socket, 'message', { signal: AbortSignal.timeout(5_000) }).catch(() => []);
    if (message === undefined) return noResponse;
    const { answers = [], rcode } = decode(message) as ReturnType<typeof decode> & { rcode: string };
    return answers.map(textOf).sort().join(' ') || rcode;
  } finally {
    socket.close();
  }
}

function textOf(record: Answer): string {
  if (record.type === 'RRSIG') return `signed-by-${record.data.keyTag}`;
  if (record.type === 'DNSKEY') return record.data.key.toString('base64');
  return 'data' in record ? String(record.data) : record.type;
}
