/** Changes of the membership: join tokens, and the removal of a peer. */
import { z } from 'zod';
import { changeFields, commandEnvelope, executeChange, reasonText } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, noQuery, rejectBody, responses, routeSchema } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { ProgramError } from '../../../base/program-error.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { duration, isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { formatJoinToken } from '../../../cluster/peers/join-protocol.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { inviterUrl, regionsFor } from '../../../commands/intent/join-rules.ts';
import { removalEntries } from '../../../commands/intent/member-entries.ts';
import { backendCheck } from '../../../events/settings/health-check.ts';
import { type Member, membersOf } from '../../../projections/intent/peers.ts';
import { isSigned } from '../../../projections/keys/key-rotation.ts';
import type { AdmissionParts } from './admission.ts';
import { findPeer, peerPath } from './routes.ts';

const pendingMax = 1_000;

const terms = {
  count: z.int().min(1).max(100).default(1).describe('Number of tokens. Each admits one node.'),
  ttl: duration(1_000)
    .refine((text) => durationMs(text) <= 7 * 86_400_000, 'expected at most 7d')
    .default('1h'),
};
const invitationBody = z.discriminatedUnion('role', [
  z.strictObject({ role: z.literal('overwatch'), ...terms }),
  z.strictObject({
    role: z.literal('agent'),
    ...terms,
    backends: z
      .array(z.strictObject({ service: serviceName, port: port.default(80) }))
      .min(1)
      .max(50),
    region: z.string().min(1).max(100).optional().describe('Omitted: `join` selects it.'),
    health_path: backendCheck.shape.path,
  }),
]);

export type MembershipParts = Pick<AdmissionParts, 'invitations' | 'self'> & { readonly exchange: Exchange };

export function membershipRoutes(api: Api, context: RouteContext, { invitations, self, exchange }: MembershipParts): void {
  const { clock, logger } = context;
  const state = context.engine.state as Configured;

  const issued = z.strictObject({ tokens: z.array(z.string()).describe('For `opengslb join`; shown only once.'), expires_at: isoTime });
  const inviteSchema = { summary: 'Create join tokens', querystring: noQuery, body: invitationBody, response: responses(issued) };
  api.post('/invitations', { config: adminAccess, schema: inviteSchema }, (request) =>
    orRejected(() => {
      const { role, count, ttl } = request.body;
      const {
        backends = [],
        region,
        health_path: healthPath,
      }: Partial<Extract<typeof request.body, { role: 'agent' }>> = role === 'agent' ? request.body : {};
      const own = self();
      const inviter = { role, url: inviterUrl(state, own), fingerprint: own.fingerprints[0] as string };
      if (role === 'agent') {
        if (state.configuration.configuration.overwatch.gossip === undefined)
          throw new ProgramError('this overwatch accepts no agents', 'add overwatch.gossip to its configuration, and restart it');
        regionsFor(
          state,
          backends.map(({ service }) => service),
          region,
        );
      }
      if (invitations.pending() + count > pendingMax)
        throw new ProgramError(`at most ${pendingMax} tokens can be unused`, 'cancel them with "opengslb invite cancel"');
      const { actor: by } = identityOf(request);
      const expiresAt = clock.systemNow() + durationMs(ttl);
      const secrets = invitations.issue({ role, expiresAt, by, backends, region, healthPath }, count);
      logger.info({ role, count, ttl, actor: by.name }, 'join tokens created');
      return { tokens: secrets.map((secret) => formatJoinToken({ ...inviter, secret })), expires_at: formatTime(expiresAt) };
    }),
  );

  const cancelSchema = routeSchema('Cancel the unused join tokens of this overwatch', noQuery, z.strictObject({ cancelled: z.int() }));
  api.delete('/invitations', { config: adminAccess, schema: cancelSchema, preValidation: rejectBody }, () =>
    orRejected(() => ({ cancelled: invitations.cancelAll() })),
  );

  const removed = z.strictObject({
    name: z.string(),
    fingerprint: z.string(),
    next_steps: z.array(z.string()).describe('The delegation to change, and the keys that the peer still has.'),
    ...changeFields,
  });
  const querystring = z.strictObject({ reason: reasonText.optional() });
  const removeSchema = { summary: 'Remove a peer for good', params: peerPath, querystring, response: responses(removed) };
  api.delete('/peers/:peer', { config: adminAccess, schema: removeSchema, preValidation: rejectBody }, async (request) => {
    const { name: ownName, fingerprints } = self();
    const wanted = request.params.peer;
    if (wanted === ownName || fingerprints.includes(wanted))
      throw new ApiError('unknown-peer', `${ownName} cannot remove itself`, 'send the request to an overwatch that stays');
    const { peer, name } = findPeer(exchange, wanted);
    const member = membersOf(state).find(({ fingerprint }) => fingerprint === peer.fingerprint);
    const fingerprint = peer.currentFingerprint();
    const command = { kind: 'setEntries', entries: removalEntries(state, peer.fingerprint, fingerprint), force: true } as const;
    const { change } = await executeChange(context, request, commandEnvelope(identityOf(request), undefined, command));
    return { name, fingerprint, next_steps: stepsAfterRemoval(state, name, member), change };
  });
}

function orRejected<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof ProgramError ? new ApiError('cannot-invite', error.message, String(error.remedy)) : error;
  }
}

function stepsAfterRemoval(state: Configured, name: string, member: Member | undefined): string[] {
  const { zones, configuration } = state.configuration;
  const { gossip, dnssec } = configuration.overwatch;
  const signed = [...zones].filter((zone) => isSigned(state, zone));
  const rotations = signed.length > 5 ? ['ZONE, for each zone'] : signed;
  return [
    `remove ${member?.nameserver ?? name} from the delegation in the parent zone, and stop ${name} after the TTL of those records`,
    ...(signed.length === 0 || dnssec.bootstrap ? [] : [`if ${name} had overwatch.dnssec.bootstrap, set it on one other overwatch`]),
    ...rotations.map((zone) => `rotate the zone key: opengslb dnssec rotate ${zone}`),
    ...(gossip === undefined
      ? []
      : [
          'rotate the gossip key: opengslb gossip-key generate, install, use, remove',
          'replace the token of each service with agents: opengslb agents replace-token SERVICE, or overwatch.agent_tokens',
        ]),
    'replace other secrets of its configuration that nodes share, such as those of health checks',
  ];
}
