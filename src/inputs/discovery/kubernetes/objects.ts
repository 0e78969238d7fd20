/**
 * Reduces Kubernetes objects to the few fields that decide names, and applies the defaults of their APIs. A change of any other field
 * leaves the result equal, and so causes no work.
 */
import { z } from 'zod';
import type { ObjectKind } from '../../../events/kubernetes/clusters.ts';

export const enabledLabel = 'opengslb/enabled';
export const serviceNameLabel = 'kubernetes.io/service-name';
export const gatewayGroup = 'gateway.networking.k8s.io';

export interface ObjectReference {
  readonly kind: ObjectKind;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** An object with the label, whatever its value. */
interface Labelled extends ObjectReference {
  /** Milliseconds since 1970; the API has whole seconds. */
  readonly createdAt: number;
  readonly enabled: string;
  /** Only ours. */
  readonly annotations: Readonly<Record<string, string>>;
  /** Keys of other labels with our prefix. */
  readonly otherLabels: readonly string[];
}

export interface Ingress extends Labelled {
  readonly kind: 'Ingress';
  /** The rules that have a host. Services are `namespace/name`, as all keys are. */
  readonly rules: readonly { readonly host: string; readonly services: readonly string[] }[];
  /** `*`: a certificate for all hosts. */
  readonly tlsHosts: readonly string[];
  /** Of ingress-nginx: it only diverts requests from another Ingress, and none while it has no endpoints. */
  readonly isCanary: boolean;
  /** Addresses and host names of the load balancer, as the status has them. */
  readonly addresses: readonly string[];
}

export interface RouteParent {
  /** The `parentKey` of a Gateway or a ListenerSet. */
  readonly gateway: string;
  readonly sectionName: string | undefined;
  readonly port: number | undefined;
  /** Why the Gateway has not accepted the route; null: it has. */
  readonly rejection: string | null;
  /** Whether a reference that receives requests certainly lacks its ReferenceGrant. */
  readonly lacksGrant: boolean;
}

export interface Route extends Labelled {
  readonly kind: 'HTTPRoute';
  readonly hostnames: readonly string[];
  /** The Gateways and ListenerSets of the spec. */
  readonly parents: readonly RouteParent[];
  readonly services: readonly string[];
}

export interface LabelledService extends Labelled {
  readonly kind: 'Service';
  readonly type: string;
  readonly tcpPorts: readonly { readonly port: number; readonly isHttps: boolean }[];
  readonly addresses: readonly string[];
}

export type LabelledObject = Ingress | Route | LabelledService;

export const isCanary = (object: LabelledObject): boolean => object.kind === 'Ingress' && object.isCanary;

export interface Service {
  readonly isExternalName: boolean;
  readonly labelled: LabelledService | null;
  /** Null: it has another type than LoadBalancer. */
  readonly balancer: ServiceBalancer | null;
}

interface ServiceBalancer {
  /** All IP addresses that lead to its pods. */
  readonly addresses: readonly string[];
  /** The outer ones that kube-proxy forwards by itself, so that connections from inside never reach the load balancer. */
  readonly bypassed: readonly string[];
}

export interface EndpointSlice {
  readonly service: string;
  readonly isServing: boolean;
}

export interface Listener {
  readonly name: string;
  readonly hostname: string | undefined;
  readonly port: number;
  readonly isHttps: boolean;
  /** The only namespace whose routes may attach; undefined: the status of a route decides. */
  readonly namespace: string | undefined;
}

export interface Gateway {
  /** Those that take an HTTPRoute. */
  readonly listeners: readonly Listener[];
  readonly addresses: readonly string[];
}

/** Further listeners at the addresses of a Gateway (GEP-1713). */
export interface ListenerSet {
  readonly listeners: readonly Listener[];
  /** A `parentKey`. */
  readonly gateway: string;
}

const parentKinds = ['Gateway', 'ListenerSet'];

/** Such as `Gateway infra/edge`, so that messages can show it. */
export const parentKey = (kind: string, key: string): string => `${kind} ${key}`;

export const objectKey = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string => `${namespace}/${name}`;

/** The API writes an empty list as null, or omits it. */
const list = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);
const text = z.string().optional();
const texts = z.record(z.string(), z.string()).nullish();
const portNumber = z.int().min(1).max(65_535);
const unique = (values: readonly string[]) => [...new Set(values)];

const identity = z.object({ namespace: z.string().regex(/^[a-z0-9.-]{1,63}$/), name: z.string().regex(/^[a-z0-9.-]{1,253}$/) });
const metadata = identity.extend({
  uid: z.string(),
  creationTimestamp: z.iso.datetime({ offset: true }),
  deletionTimestamp: z.string().nullish(),
  labels: texts,
  annotations: texts,
});

/** Also a mistaken prefix, such as `opengslb.io/`. */
const isOurs = (key: string) => /^opengslb[./]/.test(key);

/** Null without the label, and from the request to delete the object: finalizers then remove its load balancer. */
function labelled<K extends ObjectKind>(kind: K, meta: z.output<typeof metadata>): (Labelled & { readonly kind: K }) | null {
  const enabled = meta.labels?.[enabledLabel];
  if (enabled === undefined || meta.deletionTimestamp) return null;
  return {
    kind,
    namespace: meta.namespace,
    name: meta.name,
    uid: meta.uid,
    createdAt: Date.parse(meta.creationTimestamp),
    enabled,
    annotations: Object.fromEntries(Object.entries(meta.annotations ?? {}).filter(([key]) => isOurs(key))),
    otherLabels: Object.keys(meta.labels ?? {}).filter((key) => isOurs(key) && key !== enabledLabel),
  };
}

const balancerEntries = z
  .object({ loadBalancer: z.object({ ingress: list(z.object({ ip: text, hostname: text, ipMode: text })) }).optional() })
  .optional()
  .transform((status) => status?.loadBalancer?.ingress ?? []);
type BalancerEntries = z.output<typeof balancerEntries>;

const statusAddresses = (entries: BalancerEntries): readonly string[] => entries.flatMap(({ ip, hostname }) => ip || hostname || []);
const balancerStatus = balancerEntries.transform(statusAddresses);

const ingressBackend = z.object({ service: z.object({ name: z.string(), port: z.object({ name: text }).optional() }).optional() });
const ingressRule = z.object({ host: text, http: z.object({ paths: list(z.object({ backend: ingressBackend })) }).optional() });

export const ingressSchema: z.ZodType<Ingress | null> = z
  .object({
    metadata,
    spec: z.object({
      defaultBackend: ingressBackend.optional(),
      rules: list(ingressRule),
      tls: list(z.object({ hosts: list(z.string()) })),
    }),
    status: balancerStatus,
  })
  .transform(({ metadata: meta, spec, status }) => {
    const object = labelled('Ingress', meta);
    const rules = spec.rules.flatMap(({ host, http }) => {
      const backends = http?.paths.map(({ backend }) => backend) ?? [spec.defaultBackend ?? {}];
      // With this port, the AWS Load Balancer Controller takes the name for that of an action.
      const names = backends.flatMap(({ service }) => (service && service.port?.name !== 'use-annotation' ? service.name : []));
      return host ? { host, services: unique(names).map((name) => objectKey({ namespace: meta.namespace, name })) } : [];
    });
    const tlsHosts = spec.tls.flatMap(({ hosts }) => (hosts.length === 0 ? '*' : hosts));
    // The spellings that ingress-nginx takes for true.
    const canary = /^(1|t|T|true|True|TRUE)$/.test(meta.annotations?.['nginx.ingress.kubernetes.io/canary'] ?? '');
    return object && { ...object, rules, tlsHosts, isCanary: canary, addresses: status };
  });

const parentReference = z.object({
  group: z.string().default(gatewayGroup),
  kind: z.string().default('Gateway'),
  namespace: text,
  name: z.string(),
  sectionName: text,
  port: portNumber.optional(),
});
type ParentReference = z.output<typeof parentReference>;

const parentStatus = z.object({
  parentRef: parentReference,
  conditions: list(z.object({ type: z.string(), status: z.string(), reason: text })),
});

const filters = list(z.object({ requestMirror: z.object({ backendRef: z.object({ namespace: text }) }).optional() }));
const backendReference = z.object({
  group: z.string().default(''),
  kind: z.string().default('Service'),
  namespace: text,
  name: z.string(),
  weight: z.number().default(1),
  filters,
});
const routeRule = z.object({ backendRefs: list(backendReference), filters });

/** The status does not name the reference that lacks its grant, and a mirror or a backend of weight 0 fails no request. */
function mayLackUnusedGrant(rules: readonly z.output<typeof routeRule>[], own: string): boolean {
  const backends = rules.flatMap(({ backendRefs }) => backendRefs);
  const mirrors = [...rules, ...backends].flatMap((each) => each.filters.flatMap(({ requestMirror }) => requestMirror?.backendRef ?? []));
  return [...mirrors, ...backends.filter(({ weight }) => weight === 0)].some(({ namespace = own }) => namespace !== own);
}

/** A status entry counts only for the same reference: those of earlier parents linger. */
function routeParent(reference: ParentReference, statuses: readonly z.output<typeof parentStatus>[], own: string): RouteParent {
  const idOf = ({ group, kind, namespace = own, name, sectionName }: ParentReference) => [group, kind, namespace, name, sectionName].join();
  const { kind, namespace = own, name, sectionName, port } = reference;
  const conditions = statuses
    .filter(({ parentRef }) => idOf(parentRef) === idOf(reference) && (parentRef.port === undefined || parentRef.port === port))
    .flatMap((status) => status.conditions);
  const acceptances = conditions.filter(({ type }) => type === 'Accepted');
  const isAccepted = acceptances.some(({ status }) => status === 'True');
  return {
    gateway: parentKey(kind, objectKey({ namespace, name })),
    sectionName,
    port,
    rejection: isAccepted ? null : (acceptances[0]?.reason ?? 'no status yet'),
    lacksGrant: conditions.some(
      ({ type, status, reason }) => type === 'ResolvedRefs' && status === 'False' && reason === 'RefNotPermitted',
    ),
  };
}

export const routeSchema: z.ZodType<Route | null> = z
  .object({
    metadata,
    spec: z.object({
      hostnames: list(z.string()),
      parentRefs: list(parentReference),
      rules: list(routeRule),
    }),
    status: z.object({ parents: list(parentStatus) }).optional(),
  })
  .transform(({ metadata: meta, spec, status }) => {
    const object = labelled('HTTPRoute', meta);
    const parents = spec.parentRefs
      .filter(({ group, kind }) => group === gatewayGroup && parentKinds.includes(kind))
      .map((reference) => routeParent(reference, status?.parents ?? [], meta.namespace))
      .map((parent) => (mayLackUnusedGrant(spec.rules, meta.namespace) ? { ...parent, lacksGrant: false } : parent));
    const services = spec.rules
      .flatMap(({ backendRefs }) => backendRefs)
      .filter(({ group, kind, weight }) => group === '' && kind === 'Service' && weight > 0)
      .map(({ namespace = meta.namespace, name }) => objectKey({ namespace, name }));
    return object && { ...object, hostnames: spec.hostnames, parents, services: unique(services) };
  });

const listener = z.object({
  name: z.string(),
  hostname: text,
  port: portNumber,
  protocol: z.string(),
  allowedRoutes: z.object({ namespaces: z.object({ from: text }).optional(), kinds: list(z.object({ kind: z.string() })) }).optional(),
});

function takesRoutes({ protocol, allowedRoutes }: z.output<typeof listener>): boolean {
  const kinds = allowedRoutes?.kinds ?? [];
  return (protocol === 'HTTP' || protocol === 'HTTPS') && (kinds.length === 0 || kinds.some(({ kind }) => kind === 'HTTPRoute'));
}

function routeListeners(listeners: readonly z.output<typeof listener>[], own: string): readonly Listener[] {
  return listeners.filter(takesRoutes).map(({ name, hostname, port, protocol, allowedRoutes }) => ({
    name,
    hostname,
    port,
    isHttps: protocol === 'HTTPS',
    namespace: (allowedRoutes?.namespaces?.from ?? 'Same') === 'Same' ? own : undefined,
  }));
}

export const listenerSetSchema: z.ZodType<ListenerSet> = z
  .object({ metadata: identity, spec: z.object({ parentRef: parentReference, listeners: list(listener) }) })
  .transform(({ metadata: meta, spec: { parentRef, listeners } }) => ({
    listeners: routeListeners(listeners, meta.namespace),
    gateway: parentKey('Gateway', objectKey({ namespace: parentRef.namespace ?? meta.namespace, name: parentRef.name })),
  }));

export const gatewaySchema: z.ZodType<Gateway> = z
  .object({
    metadata: identity,
    spec: z.object({ listeners: list(listener) }),
    status: z.object({ addresses: list(z.object({ type: z.string().default('IPAddress'), value: z.string() })) }).optional(),
  })
  .transform(({ metadata: meta, spec, status }) => ({
    listeners: routeListeners(spec.listeners, meta.namespace),
    addresses: status?.addresses.flatMap(({ type, value }) => (type === 'IPAddress' || type === 'Hostname' ? value : [])) ?? [],
  }));

const servicePort = z.object({ name: text, port: portNumber, protocol: z.string().default('TCP'), appProtocol: text });

const serviceSpec = z.object({
  type: z.string().default('ClusterIP'),
  ports: list(servicePort),
  clusterIPs: list(z.string()),
  externalIPs: list(z.string()),
});

/** A missing `ipMode` means `VIP` (KEP-1860). */
function serviceBalancerOf({ clusterIPs, externalIPs }: z.output<typeof serviceSpec>, status: BalancerEntries): ServiceBalancer {
  const outer = (entries: BalancerEntries) => [...externalIPs, ...entries.flatMap(({ ip }) => ip || [])];
  return { addresses: [...clusterIPs, ...outer(status)], bypassed: outer(status.filter(({ ipMode }) => ipMode !== 'Proxy')) };
}

export const serviceSchema: z.ZodType<Service> = z
  .object({ metadata, spec: serviceSpec, status: balancerEntries })
  .transform(({ metadata: meta, spec, status }) => {
    const { type, ports } = spec;
    const object = labelled('Service', meta);
    const tcpPorts = ports
      .filter(({ protocol }) => protocol === 'TCP')
      .map(({ name = '', port, appProtocol }) => ({ port, isHttps: port === 443 || /^https(-|$)/i.test(appProtocol ?? name) }));
    return {
      isExternalName: type === 'ExternalName',
      labelled: object && { ...object, type, tcpPorts, addresses: statusAddresses(status) },
      balancer: type === 'LoadBalancer' ? serviceBalancerOf(spec, status) : null,
    };
  });

const condition = z.boolean().nullish();
const endpoint = z.object({ conditions: z.object({ ready: condition, serving: condition, terminating: condition }).nullish() });

/** Not `ready` alone: `publishNotReadyAddresses` forces it. A missing condition is true, except for `terminating`. */
function isServing({ conditions }: z.output<typeof endpoint>): boolean {
  return (conditions?.serving ?? conditions?.ready ?? true) && conditions?.terminating !== true;
}

export const endpointSliceSchema: z.ZodType<EndpointSlice | null> = z
  .object({ metadata: z.object({ namespace: z.string(), labels: texts }), endpoints: list(endpoint) })
  .transform(({ metadata: { namespace, labels }, endpoints }) => {
    const name = labels?.[serviceNameLabel];
    return name === undefined ? null : { service: objectKey({ namespace, name }), isServing: endpoints.some(isServing) };
  });
