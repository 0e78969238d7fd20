/**
 * The URLs that jobs call. The token of the monitor stands in for an API token. A monitor may have networks of its own, because those
 * of `api.allowed_networks` can also read the API.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { allowList, clientAddress } from '../../../api/http/allowed-networks.ts';
import { ApiError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import { createRateLimiter } from '../../../api/http/rate-limit.ts';
import type { Api } from '../../../api/http/server.ts';
import { responses } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import type { MonitorSettings } from '../../../events/settings/monitor.ts';
import type { PushMonitors } from '../../../inputs/monitors/push-monitors.ts';

export interface PushAccess {
  readonly takeCall: PushMonitors['take'];
  /** The plaintext of a digest. */
  readonly secretOf: (digest: string) => string | undefined;
}

const path = z.strictObject({ id: z.string(), token: z.string().describe('`token` of the monitor.') });
/** A slash at the end is rejected: it is what `$URL/$code` gives if the variable is not set. */
const signalPath = path.extend({
  signal: z.string().regex(/^(?:start|fail|1?\d?\d|2[0-4]\d|25[0-5])$/, 'expected start, fail, or an exit code from 0 to 255'),
});
/** `?status=down`, as other products take it, must not count as a success. */
const querystring = z.strictObject({}, 'expected none: end the path with /start, /fail or an exit code');
const response = responses(z.strictObject({ stored: z.literal(true) }));

const digestOf = (text: string) => createHash('sha256').update(text).digest();

export function pushRoutes(api: Api, { engine, access, clock }: RouteContext, { takeCall, secretOf }: PushAccess): void {
  const rates = createRateLimiter(clock);

  /** The response does not show whether the id or the token is wrong. Only rejected calls have a rate limit: jobs share addresses. */
  function authorize({ socket, headers }: IncomingMessage, { id, token }: z.output<typeof path>): MonitorSettings {
    const settings = engine.state.monitors.get(id)?.settings;
    const { allowed_networks: networks, trust_proxy_headers: trustsProxy } = access();
    const client = clientAddress(socket.remoteAddress ?? '', headers['x-forwarded-for']?.toString(), trustsProxy, allowList(networks));
    const isAllowed = client !== undefined && allowList(settings?.allowed_networks ?? networks)(client);
    const expected = settings?.token && secretOf(settings.token);
    const isEqual = timingSafeEqual(digestOf(token), digestOf(expected ?? ''));
    if (isAllowed && isEqual && settings !== undefined && expected !== undefined) return settings;
    const address = client ?? socket.remoteAddress ?? '';
    rates.admit(address);
    rates.charge(address, apiLimits.unknownTokenCost);
    if (isAllowed) throw new ApiError('unknown-monitor', 'there is no push monitor with this id and token', 'call /api/v1/push/ID/TOKEN');
    const error = `client address ${client ?? 'in X-Forwarded-For'} is not allowed`;
    throw new ApiError('address-not-allowed', error, 'add its network to allowed_networks of the monitor');
  }

  void api.register(async (scope) => {
    // Jobs send their output, which is not stored, and must not fail the call.
    scope.addHook('onRequest', async ({ headers }) => void delete headers['content-type']);
    scope.addContentTypeParser('*', (_request, body, done) => {
      body.resume();
      done(null);
    });
    const routes = [
      ['/push/:id/:token', path, 'Report the success of a job'],
      ['/push/:id/:token/:signal', signalPath, 'Report the start, failure or exit code of a job'],
    ] as const;
    for (const [url, params, summary] of routes) {
      scope.route({
        method: ['GET', 'HEAD', 'POST'],
        url,
        config: { access: 'open' },
        schema: { summary, params, querystring, response },
        async handler(request) {
          const { signal = '0', ...names } = request.params as z.output<typeof path> & { readonly signal?: string };
          await takeCall(authorize(request.raw, names), signal === 'start' || signal === 'fail' ? signal : Number(signal));
          return { stored: true };
        },
      });
    }
  });
}
