/** Messages of the Linux kernel about TCP connections, for tests of the parser: `struct inet_diag_msg` with `struct tcp_info`. */

export interface MessageFields {
  readonly type?: number;
  readonly flags?: number;
  readonly sequence?: number;
  readonly state?: number;
  /** Attributes before the statistics. */
  readonly before?: readonly Uint8Array[];
  /** Size of the statistics, which older kernels end earlier. */
  readonly infoBytes?: number;
  readonly delivered?: number;
}

export const join = (...parts: readonly Uint8Array[]): DataView => new DataView(Uint8Array.from(Buffer.concat(parts)).buffer);

export function attribute(type: number, value: Uint8Array): Uint8Array {
  const bytes = new Uint8Array((4 + value.length + 3) & ~3);
  new DataView(bytes.buffer).setUint16(0, 4 + value.length, true);
  new DataView(bytes.buffer).setUint16(2, type, true);
  bytes.set(value, 4);
  return bytes;
}

/** A message with any content after its header. */
export function message({ type = 20, flags = 2, sequence = 1 }: MessageFields, content: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(16 + content.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, bytes.length, true);
  view.setUint16(4, type, true);
  view.setUint16(6, flags, true);
  view.setUint32(8, sequence, true);
  bytes.set(content, 16);
  return bytes;
}

/** A connection from 192.0.2.7 to port 443 with a lowest round-trip time of 10 ms, and 3 of 8 segments retransmitted. */
export function connectionMessage(fields: MessageFields = {}): Uint8Array {
  const { state = 1, before = [], infoBytes = 280, delivered = 9 } = fields;
  const head = new Uint8Array(72);
  head.set([2, state]);
  head.set([443 >> 8, 443 & 0xff], 4);
  head.set([192, 0, 2, 7], 24);
  const info = new DataView(new ArrayBuffer(280));
  for (const [at, value] of [
    [100, 3],
    [148, 10_000],
    [156, 8],
    [192, delivered],
  ] as const)
    info.setUint32(at, value, true);
  return message(fields, Buffer.concat([head, ...before, attribute(2, new Uint8Array(info.buffer, 0, infoBytes))]));
}

/** The end of a dump (type 3) or an error (type 2), with a negated error number. */
export function endMessage(type: 2 | 3, code: number): Uint8Array {
  return message({ type }, new Uint8Array(Int32Array.of(code).buffer));
}
