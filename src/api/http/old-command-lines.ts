/** Rejects a command line that is too old for this node. It would otherwise fail on some response, without naming the remedy. */
import type { IncomingHttpHeaders } from 'node:http';
import { type ReleaseRejection, releaseRejection } from '../../base/oldest-release.ts';
import { ApiError } from './errors.ts';
import type { Api } from './server.ts';

export function rejectOldCommandLines(api: Api): void {
  api.addHook('onRequest', async ({ headers, routeOptions }) => {
    // Health checks and heartbeats of nodes have the same user agent, and use the open routes.
    if (routeOptions.config.access === 'open') return;
    const rejection = rejectionOf(headers);
    if (rejection !== undefined) throw new ApiError('request-invalid', rejection.error, rejection.remedy);
  });
}

/**
 *     user-agent         other headers                                        client
 *     opengslb/VERSION   any                                                  a command line of that version
 *     none               `opengslb-compatibility`, and it accepts only JSON   a command line that reports no version
 *     otherwise                                                               another program
 */
function rejectionOf({ 'user-agent': agent, 'opengslb-compatibility': mode, accept }: IncomingHttpHeaders): ReleaseRejection | undefined {
  const version = /^opengslb\/(\S+)$/.exec(agent ?? '')?.[1];
  const isCommandLine = version !== undefined || (agent === undefined && mode !== undefined && accept === 'application/json');
  return isCommandLine ? releaseRejection('this command line', version) : undefined;
}
