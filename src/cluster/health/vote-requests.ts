/** The request for the votes of a peer. It names servers and no checks, so it carries no secrets, and a peer checks only what it checks anyway. */
import { z } from 'zod';
import { voteRecorded } from '../../events/health/health.ts';
import type { VotedServer } from '../../projections/health/peer-votes.ts';

export const serversInVoteMax = 500;

const finding = voteRecorded.data.shape.votes.element.omit({ site: true }).strip();

/** The result of a peer's check; null: it has none yet, and wants to be asked again. */
export type Finding = z.output<typeof finding> | null;

/** Resolves with one finding for each server. */
export type Voter = (servers: readonly VotedServer[]) => Promise<Finding[]>;

export const requestVotes = {
  path: '/v1/votes',
  request: z.object({ servers: z.array(voteRecorded.data.omit({ votes: true }).strip()).max(serversInVoteMax) }),
  response: z.object({ findings: z.array(finding.nullable()) }),
  requestBytesMax: 400 * serversInVoteMax,
  responseBytesMax: 1_300 * serversInVoteMax,
};
