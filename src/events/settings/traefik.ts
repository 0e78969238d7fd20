/** Settings of the publisher for Traefik. */
import { z } from 'zod';
import { network } from '../../base/values/addresses.ts';
import { redaction } from '../../base/values/redaction.ts';
import { serviceName } from '../../base/values/scalars.ts';
import { messageFor } from '../../base/values/schema-message.ts';
import { httpUrl } from './fields.ts';

const entryPoints = z.array(z.string().min(1).max(100)).min(1);
/** Names of other providers contain it: `auth@file`. */
const middlewareName = z
  .string()
  .regex(/^[^@\s]{1,100}(?:@[a-z]{1,50})?$/, 'expected a name such as auth, or auth@file')
  .register(redaction, { as: 'qualified' });

const traefikService = z.strictObject({
  /** Protocol of its routers. */
  protocol: z.enum(['http', 'tcp', 'udp']).default('http'),
  /** Protocol between Traefik and the servers. For `http` only. */
  scheme: z.enum(['http', 'https', 'h2c']).default('http'),
  /** Servers transport of another provider, such as `internal@file`. With `https` it has the name or the authority of the certificates. */
  servers_transport: z
    .string()
    .regex(/^[^@\s]{1,100}@[a-z]{1,50}$/, 'expected a name with its provider, such as internal@file')
    .register(redaction, { as: 'qualified' })
    .optional(),
  /** Entry points, if they are not those of `publishers.traefik`. Required for `udp`, and for `tcp` without `tls_passthrough`. */
  entry_points: entryPoints.optional(),
  /** For `tcp`: whether the TLS server name selects the route and its servers decrypt. Default: it gets all connections of its entry points. */
  tls_passthrough: z.boolean().default(false),
  /** Names of middlewares, in their order. Those of other providers contain it: `auth@file`. For `http` only. */
  middlewares: z.array(middlewareName).max(50).default([]),
});
export type TraefikService = z.output<typeof traefikService>;

const text = z.string().min(1).max(10_000);
const goDuration = z
  .string()
  .regex(/^\d{1,9}(?:ms|s|m|h)$/, 'expected a duration such as 500ms, 30s or 5m')
  .register(redaction, { as: 'kept' });
const count = z.int().min(1);
const texts = z.array(text).min(1);
const headerValues = z
  .record(
    z
      .string()
      .regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/, 'expected a header name')
      .register(redaction, { as: 'pseudonym' }),
    z.string().max(10_000),
  )
  .refine((headers) => Object.keys(headers).length > 0, 'expected at least one header');

/** One unknown or empty element makes Traefik reject the whole document, so the schema has each of them. */
const kinds = {
  addPrefix: z.strictObject({ prefix: text }),
  chain: z.strictObject({ middlewares: z.array(middlewareName).min(1) }),
  compress: z.strictObject({}),
  forwardAuth: z.strictObject({
    address: z.url({ protocol: /^https?$/ }),
    trustForwardHeader: z.boolean().optional(),
    authResponseHeaders: texts.optional(),
    authRequestHeaders: texts.optional(),
  }),
  headers: z
    .strictObject({
      customRequestHeaders: headerValues.optional(),
      customResponseHeaders: headerValues.optional(),
      accessControlAllowOriginList: texts.optional(),
      accessControlAllowMethods: texts.optional(),
      accessControlAllowHeaders: texts.optional(),
      accessControlAllowCredentials: z.boolean().optional(),
      accessControlMaxAge: count.optional(),
      addVaryHeader: z.boolean().optional(),
      stsSeconds: count.optional(),
      stsIncludeSubdomains: z.boolean().optional(),
      stsPreload: z.boolean().optional(),
      frameDeny: z.boolean().optional(),
      contentTypeNosniff: z.boolean().optional(),
      contentSecurityPolicy: text.optional(),
      permissionsPolicy: text.optional(),
      referrerPolicy: text.optional(),
    })
    .refine((headers) => Object.keys(headers).length > 0, 'expected at least one setting'),
  inFlightReq: z.strictObject({ amount: count }),
  ipAllowList: z.strictObject({ sourceRange: z.array(z.union([z.cidrv4(), z.cidrv6()], 'expected a network such as 10.0.0.0/8')).min(1) }),
  rateLimit: z.strictObject({ average: count, burst: count.optional(), period: goDuration.optional() }),
  redirectScheme: z.strictObject({
    scheme: z.enum(['http', 'https']),
    permanent: z.boolean().optional(),
    port: z
      .string()
      .regex(/^\d{1,5}$/, 'expected a port in quotes, such as "8443"')
      .register(redaction, { as: 'kept' })
      .optional(),
  }),
  retry: z.strictObject({ attempts: count, initialInterval: goDuration.optional() }),
  stripPrefix: z.strictObject({ prefixes: texts }),
} as const;

const middlewareSchema = z
  .strictObject(kinds)
  .partial()
  .refine((definition) => Object.keys(definition).length === 1, 'expected exactly one kind of middleware, such as compress: {}');

/** Validated as a whole: Traefik's documentation describes the elements. */
const middleware = z
  .record(z.string(), z.json())
  .superRefine((definition, context) => {
    const { error } = middlewareSchema.safeParse(definition, { error: messageFor });
    for (const { message, path } of error?.issues ?? []) context.addIssue({ code: 'custom', message, path: [...path] });
  })
  .register(redaction, { like: middlewareSchema });

export const traefik = z.strictObject({
  /** TCP listen address for Traefik's HTTP provider. */
  address: z.string().default('127.0.0.1:8081'),
  /** Networks that may read the document. Default: loopback. */
  allowed_networks: z.array(network).default(['127.0.0.0/8', '::1/128']),
  /**
   * Oldest Traefik that reads the document. From `"3.7"` on, labels may have [later options](reference/containers.md#options-after-traefik-30).
   * Default `"3.0"`.
   */
  version: z
    .string()
    .regex(/^3\.\d{1,2}$/, 'expected a version of Traefik 3 without its last number, such as "3.7"')
    .register(redaction, { as: 'kept' })
    .optional(),
  /**
   * API of the Traefik of this host, such as `http://127.0.0.1:7948`. A name that it does not route, or serves with its default certificate,
   * is then a critical problem. Default: it is not asked.
   */
  api_url: httpUrl.optional(),
  /** Entry points of the routers. Default: Traefik's default entry points. */
  entry_points: entryPoints.optional(),
  /**
   * Entry points that the labels of one service may take as a whole, with UDP routers or TCP routers for any server name: `{ ssh: git.example.com }`.
   * Default: none.
   */
  reserved_entry_points: z.record(z.string().min(1).max(100), serviceName).optional(),
  /** Certificate resolver of the HTTP routers, which enables TLS. Default: the TLS settings of the entry point. */
  cert_resolver: z.string().min(1).max(100).optional(),
  /**
   * Whether each name also has a variant for each host: `app.HOST.example.com` for `app.example.com`. DNS answers it with the
   * proxy of that host. With `cert_resolver`, each of them gets a certificate.
   */
  host_names: z.boolean().default(false),
  /** How many servers Traefik tries for an HTTP request that it could not send, such as after a refused connection. Default: one. */
  attempts: z.int().min(1).max(100).optional(),
  /** Path at which Traefik returns 200 for every name once it has the document. Traefik needs `--ping.manualRouting=true`. Default: none. */
  ready_path: z
    .string()
    .regex(/^\/[\w./-]{1,200}$/, 'expected a path such as /.well-known/opengslb/ready')
    .register(redaction, { as: 'pseudonym' })
    .optional(),
  /** HTTP middlewares by name, as in Traefik's documentation. Other kinds can be defined in its file provider. */
  middlewares: z
    .record(
      z
        .string()
        .regex(/^[^@\s]{1,100}$/, 'expected a name without @')
        .register(redaction, { as: 'qualified' }),
      middleware,
    )
    .default({}),
  /** Settings of single names. Those that are not behind a wildcard are published only if they are here. */
  services: z.record(serviceName, traefikService).default({}),
});
export type TraefikSettings = z.output<typeof traefik>;

/** The settings of a service that has none. */
export const defaultTraefikService: TraefikService = traefikService.parse({});
