/** Health checks for other overwatches, of which this node is a vantage point. */

import { z } from 'zod';
import { probe, probeConnection, probeLimits, probeResult } from '../../inputs/health/probe.ts';
import { operation } from './operation.ts';

export const runProbes = operation({
  method: 'POST',
  path: '/probes',
  summary: 'Run health checks for another overwatch',
  access: 'probe',
  body: z.strictObject({ probes: z.array(probe).max(probeLimits.probesMax).describe('Empty: tests the connection and the token.') }),
  bodyBytesMax: probeLimits.bytesMax,
  responses: {
    200: z.strictObject({
      results: z.array(probeResult).describe('In the order of the request.'),
      connections: z.array(probeConnection).describe('Those of the probes, which agents do not count as clients.'),
      types: z.array(z.string()).describe('The types of checks that this node accepts.'),
    }),
  },
});
