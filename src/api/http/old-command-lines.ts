/** Rejects a command line that is too old for this node, and gives that of the last release the fields that it requires. */
import { formerCommandLine, formerResponseFields } from '../../base/former-fields.ts';
import { releaseRejection } from '../../base/oldest-release.ts';
import { peerReadHeader } from './authentication.ts';
import { ApiError } from './errors.ts';
import type { Api } from './server.ts';

/** Such a command line would otherwise fail on some response, without naming the remedy. */
export function rejectOldCommandLines(api: Api): void {
  api.addHook('onRequest', async ({ headers, routeOptions }) => {
    // Health checks and heartbeats of nodes have the same user agent, and use the open routes.
    if (routeOptions.config.access === 'open') return;
    const version = /^opengslb\/(\S+)$/.exec(headers['user-agent'] ?? '')?.[1];
    const rejection = version === undefined ? undefined : releaseRejection('this command line', version);
    if (rejection !== undefined) throw new ApiError('request-invalid', rejection.error, rejection.remedy);
  });
}

export function addFormerFields(api: Api): void {
  api.addHook('onSend', async ({ method, headers, routeOptions }, reply, payload) => {
    // A peer does not report for which command line it reads.
    const mayRequire = formerCommandLine.test(headers['user-agent'] ?? '') || headers[peerReadHeader] !== undefined;
    const complete = mayRequire && reply.statusCode === 200 ? formerResponseFields.get(`${method} ${routeOptions.url}`) : undefined;
    return complete === undefined ? payload : JSON.stringify(complete(JSON.parse(String(payload))));
  });
}
