/** Validates the tokens of the API, and warns if other hosts can reach it without them or without TLS. */

import { hostOf } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { isLoopback, isLoopbackNetwork } from './listen-host.ts';
import { type ConfigurationProblem, duplicates, error, warning } from './problem.ts';

export function* apiTokens({ api }: Configuration): Iterable<ConfigurationProblem> {
  const tokens = api.tokens.map(({ token }, index) => ({ key: token, path: ['api', 'tokens', index, 'token'] }));
  yield* duplicates(tokens, () => 'duplicate token', 'use a unique token for each name');
  for (const [index, token] of api.tokens.entries()) {
    const { name, role } = token;
    const limit = (['services', 'actions'] as const).find((setting) => token[setting] !== undefined);
    if (limit === undefined || role === 'operator') continue;
    yield error(
      ['api', 'tokens', index, limit],
      `token ${name} with role ${role} cannot be limited`,
      `set role: operator, or remove ${limit}`,
    );
  }
  if (api.enabled && api.trust_proxy_headers && api.tokens.length === 0) {
    const message = 'trusted proxy headers require API tokens, because clients behind the proxy would be anonymous';
    yield error(['api', 'trust_proxy_headers'], message, 'add api.tokens, or remove trust_proxy_headers');
  }
}

/**
 * Who can use an API that listens beyond loopback:
 *
 *     allowed_networks   tokens   TLS   warning
 *     only loopback      any      any   other clients are rejected
 *     others as well     none     any   they can read everything
 *     others as well     some     no    tokens are sent unencrypted
 *     others as well     some     yes   none
 */
export function* apiReachability({ api }: Configuration): Iterable<ConfigurationProblem> {
  if (!api.enabled || isLoopback(hostOf(api.address))) return;
  const path = ['api', 'address'];
  if (api.allowed_networks.every(isLoopbackNetwork)) {
    const message = `the API listens on ${api.address}, but api.allowed_networks has only loopback addresses: other clients get only /live, /ready and /version`;
    yield warning(path, message, 'add the networks of the clients, or listen on 127.0.0.1');
  } else if (api.tokens.length === 0) {
    const message = `the API listens on ${api.address} without tokens: every client in api.allowed_networks can read everything, and only this host can make changes`;
    yield warning(path, message, 'add api.tokens, or listen on 127.0.0.1');
  } else if (api.tls === undefined) {
    const message = `the API listens on ${api.address} without TLS: tokens are sent unencrypted`;
    yield warning(path, message, 'add api.tls, or listen on 127.0.0.1 behind a TLS proxy');
  }
}
