/** Lists the unused join tokens of all overwatches. Only the inviter knows a token, so each peer is asked. No digest leaves its node. */
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { ProgramError } from '../../base/program-error.ts';
import { invitationFields } from '../../base/values/invitation-fields.ts';
import type { Exchange } from './exchange.ts';
import { type Invitation, type Invitations, makerOfInvitation } from './invitations.ts';
import { type Operation, PeerError, type Peers } from './operation.ts';
import type { PeerView } from './peer-links.ts';

const listed = z.object(invitationFields);
type Listed = z.output<typeof listed>;

export interface InvitationList {
  readonly invitations: (Listed & { readonly node: string })[];
  readonly unlisted: { readonly node: string; readonly reason: string }[];
}

const list: Operation<object, { readonly invitations: readonly Listed[] }> = {
  path: '/v1/invitations',
  request: z.object({}),
  response: z.object({ invitations: z.array(listed) }),
  requestBytesMax: 1024,
  responseBytesMax: 16 * 1024 * 1024,
};

const timeoutMs = 2_000;

function encode(invitation: Invitation): Listed {
  const { role, by, expiresAt, backends, cluster, replaces } = invitation;
  const services = role === 'agent' ? backends.map(({ service }) => service) : undefined;
  return {
    role,
    created_by: by.name,
    created_with: makerOfInvitation(invitation).kind,
    expires_at: formatTime(expiresAt),
    services,
    cluster,
    replaces: replaces?.name,
  };
}

export function serveInvitationList(channel: Peers, invitations: Invitations): void {
  channel.serve(list, () => {
    try {
      return { invitations: invitations.pending().map(encode) };
    } catch (error) {
      throw error instanceof ProgramError ? new PeerError(error.message) : error;
    }
  });
}

async function listOf({ peer, name: node }: PeerView): Promise<InvitationList> {
  try {
    const { invitations } = await peer.request(list, {}, timeoutMs);
    return { invitations: invitations.map((each) => ({ node, ...each })), unlisted: [] };
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    return { invitations: [], unlisted: [{ node, reason: error.message }] };
  }
}

/** `node`: the name of this overwatch, whose tokens come first. */
export async function listAllInvitations(node: string, own: Invitations, exchange: Pick<Exchange, 'views'>): Promise<InvitationList> {
  const ofPeers = await Promise.all(exchange.views().map(listOf));
  return {
    invitations: [...own.pending().map((each) => ({ node, ...encode(each) })), ...ofPeers.flatMap(({ invitations }) => invitations)],
    unlisted: ofPeers.flatMap(({ unlisted }) => unlisted),
  };
}
