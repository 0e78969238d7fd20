/** An unused join token, as an overwatch lists it for its peers and for clients. */
import { z } from 'zod';
import { isoTime } from './scalars.ts';

export const invitationFields = {
  role: z.enum(['overwatch', 'agent', 'cluster']),
  created_by: z.string(),
  created_with: z.string().describe('The kind of credential, such as `shared-token`, `file-token` or `local`.'),
  expires_at: isoTime,
  services: z.array(z.string()).optional().describe('Of an agent.'),
  cluster: z.string().optional(),
  replaces: z.string().optional().describe('The overwatch that the join removes.'),
};
