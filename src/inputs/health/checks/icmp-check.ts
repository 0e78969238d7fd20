/** Checks a host with an ICMP echo request (RFC 792, RFC 4443 section 4). The round-trip time is the phase `firstByte`. */
import { randomBytes } from 'node:crypto';
import { openIcmpSocket, prepareIcmp } from '../../../native/icmp-socket.ts';
import { attempt } from '../attempt.ts';
import type { Check } from '../check.ts';
import { exchangeDatagrams } from '../connection/datagrams.ts';

const echoRequest = { 4: 8, 6: 128 } as const;
const echoReplies: readonly (number | undefined)[] = [0, 129];

/** Type, code, checksum, identifier and sequence number. The kernel sets the checksum and the identifier. */
const headerBytes = 8;
/** As many as of other programs, so that devices on the path treat the request like theirs. */
const dataBytes = 56;

export const checkIcmp: Check = async (target, signal) => {
  await prepareIcmp();
  return attempt(target, signal, (attempt) => {
    const data = randomBytes(dataBytes);
    exchangeDatagrams(attempt, {
      openSocket: openIcmpSocket,
      port: 1,
      request: (family) => Buffer.concat([Buffer.from([echoRequest[family], 0, 0, 0, 0, 0, 0, 1]), data]),
      receive(message) {
        const isReply = echoReplies.includes(message[0]) && message.subarray(headerBytes).equals(data);
        if (isReply) attempt.end(null);
        return isReply;
      },
    });
  });
};
