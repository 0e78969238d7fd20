/**
 * Additions to the document that keep requests from what cannot answer. `attempts` repeats a request at the next server, until the next
 * document no longer has the one that stopped. `ready_path` exists only in a Traefik that has the document, so an agent can check for it.
 */
import type { TraefikSettings } from '../../../events/settings/traefik.ts';
import type { TraefikDocument } from './document.ts';

/** No DNS name has a colon. */
const retry = 'opengslb:retry';
const ready = 'opengslb:ready';
/** Above the rules of applications, and below the range that Traefik reserves on any platform. */
const readyPriority = 2_000_000_000;

export function withSafeguards(
  document: TraefikDocument,
  { attempts = 1, ready_path: readyPath }: Pick<TraefikSettings, 'attempts' | 'ready_path'>,
): TraefikDocument {
  let { http } = document;
  if (attempts > 1 && http?.routers !== undefined) {
    // Last, so that the other middlewares see each request once.
    const routers = Object.entries(http.routers).map(([name, router]) => [
      name,
      { ...router, middlewares: [...(router.middlewares ?? []), retry] },
    ]);
    http = { ...http, middlewares: { ...http.middlewares, [retry]: { retry: { attempts } } }, routers: Object.fromEntries(routers) };
  }
  if (readyPath !== undefined) {
    const router = { priority: readyPriority, rule: `Path(\`${readyPath}\`)`, service: 'ping@internal' };
    http = { ...http, routers: { ...http?.routers, [ready]: router } };
  }
  return http === undefined ? document : { ...document, http };
}
