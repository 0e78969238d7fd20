/**
 * Predicts what Traefik does with a document of its HTTP provider. The rules come from the recorded reactions of a real one, in
 * `test/fixtures/traefik-http-provider.json`:
 *
 *     the document                                            reaction
 *     has an unknown element, or an empty map anywhere        rejected as a whole
 *     has a router without a valid rule or entry point        this router is disabled
 *     has a router whose service or middleware is missing     this router is disabled
 *     has a service without servers                           accepted: status 503
 */
import { z } from 'zod';

const map = <T extends z.ZodType>(element: T) =>
  z.record(z.string(), element).refine((value) => Object.keys(value).length > 0, 'cannot be a standalone element');
const section = <T extends z.ZodRawShape>(elements: T) =>
  z
    .strictObject(elements)
    .partial()
    .refine((value) => Object.keys(value).length > 0, 'cannot be a standalone element');

const names = z.array(z.string().min(1));
/** The only element that may be empty: it enables TLS. */
const tls = z.strictObject({ certResolver: z.string(), passthrough: z.boolean() }).partial();
const router = section({ entryPoints: names, middlewares: names, priority: z.int(), rule: z.string(), service: z.string(), tls });

const url = z.string().regex(/^(?:https?|h2c):\/\/(?:[\d.]+|\[[\da-f:]+\]):\d+$/);
const address = z.string().regex(/^(?:[\d.]+|\[[\da-f:]+\]):\d+$/);
const httpService = section({
  loadBalancer: section({
    servers: z.array(section({ url, weight: z.int().nonnegative() })),
    passHostHeader: z.boolean(),
    serversTransport: z.string(),
    healthCheck: section({ path: z.string(), interval: z.string(), timeout: z.string() }),
  }),
  weighted: section({ services: z.array(section({ name: z.string(), weight: z.int() })) }),
  failover: section({ service: z.string(), fallback: z.string() }),
});
/** Servers of TCP and UDP have no weight. */
const otherService = section({ loadBalancer: section({ servers: z.array(section({ address })) }) });

/** No empty map at any depth, except for `compress`, which has no settings. */
const middleware = z.record(z.string(), z.json()).refine((definition) => {
  const isComplete = (value: unknown): boolean =>
    typeof value !== 'object' ||
    value === null ||
    Array.isArray(value) ||
    (Object.keys(value).length > 0 && Object.values(value).every(isComplete));
  return Object.keys(definition).length === 1 && ('compress' in definition || isComplete(definition));
}, 'cannot be a standalone element');

const documentSchema = z
  .strictObject({
    http: section({ routers: map(router), services: map(httpService), middlewares: map(middleware) }),
    tcp: section({ routers: map(router), services: map(otherService) }),
    udp: section({ routers: map(router), services: map(otherService) }),
  })
  .partial();

export type Reaction = { readonly rejected: string } | { readonly disabled: readonly string[] };

const matcher = /^(?:Host|HostSNI)\(`(?:\*|[a-z0-9_.-]+)`\)$/;
const wildcardMatcher = /^(?:Host|HostSNI)Regexp\(`\^\.\+(?:\\\.[a-z0-9_-]+)+\$`\)$/;

/** `entryPoints`: those of Traefik's static configuration. */
export function traefikReaction(document: unknown, entryPoints: readonly string[]): Reaction {
  const parsed = documentSchema.safeParse(document);
  if (!parsed.success) return { rejected: z.prettifyError(parsed.error) };
  const { http, tcp, udp } = parsed.data;
  const disabled = Object.entries({ http, tcp, udp }).flatMap(([protocol, section]) => {
    const { routers = {}, services = {} } = section ?? {};
    const middlewares = http?.middlewares ?? {};
    const isMissing = (name: string, own: object) => !name.includes('@') && !Object.hasOwn(own, name);
    return Object.entries(routers)
      .filter(([, { rule = '', service = '', entryPoints: used = [], middlewares: applied = [], tls }]) => {
        const isRuleValid = protocol === 'udp' ? rule === '' : matcher.test(rule) || wildcardMatcher.test(rule);
        const needsTls = protocol === 'tcp' && rule !== 'HostSNI(`*`)' && tls === undefined;
        const hasEntryPoint = used.length === 0 || used.some((name) => entryPoints.includes(name));
        const isIncomplete = isMissing(service, services) || applied.some((name) => isMissing(name, middlewares));
        return !isRuleValid || needsTls || !hasEntryPoint || isIncomplete;
      })
      .map(([name]) => name);
  });
  return { disabled };
}
