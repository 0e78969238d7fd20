/** Builders of the objects that the Kubernetes source reads. Each is valid for an API server, which ignores `status` at creation. */
import type { KubernetesObject } from './admin-client.ts';

export interface Meta {
  /** Default: `shop`. */
  readonly namespace?: string;
  /** The value of the label. Default: `true`; null: no label. */
  readonly enabled?: string | null;
  /** Without the prefix. */
  readonly annotations?: Readonly<Record<string, string>>;
}

export type BuiltObject = KubernetesObject & { readonly status?: object };

export const balancer = (...ingress: readonly (string | object)[]): object => ({
  loadBalancer: { ingress: ingress.map((entry) => (typeof entry === 'string' ? { ip: entry } : entry)) },
});

function metadata(name: string, { namespace = 'shop', enabled = 'true', annotations = {} }: Meta) {
  return {
    name,
    namespace,
    labels: enabled === null ? {} : { 'opengslb/enabled': enabled },
    annotations: Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`opengslb/${key}`, value])),
  };
}

export const backend = (name: string): object => ({ service: { name, port: { number: 80 } } });

export function rule(host: string | undefined, ...backends: readonly (string | object)[]): object {
  const paths = backends.map((entry, index) => ({
    path: `/${index}`,
    pathType: 'Prefix',
    backend: typeof entry === 'string' ? backend(entry) : entry,
  }));
  return { host, http: paths.length === 0 ? undefined : { paths } };
}

type Options = Meta & { readonly spec?: object; readonly status?: object };

/** Each host leads to the Service `web`. */
export function ingress(name: string, hosts: readonly string[], options: Options = {}): BuiltObject {
  const { spec, status = balancer('192.0.2.1') } = options;
  const rules = hosts.map((host) => rule(host, 'web'));
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: metadata(name, options), spec: { rules, ...spec }, status };
}

/** Without a label and a selector. */
export function service(name: string, options: Options = {}): BuiltObject {
  const spec = { clusterIP: options.spec === undefined ? 'None' : undefined, ports: [{ port: 80 }], ...options.spec };
  return { apiVersion: 'v1', kind: 'Service', metadata: metadata(name, { enabled: null, ...options }), spec, status: options.status };
}

export function balancedService(name: string, hosts: string, options: Options = {}): BuiltObject {
  const spec = { type: 'LoadBalancer', ...options.spec };
  return service(name, {
    enabled: 'true',
    status: balancer('192.0.2.2'),
    ...options,
    spec,
    annotations: { hosts, ...options.annotations },
  });
}

/** `conditions`: one entry for each endpoint. */
export function slice(name: string, of: string, conditions: readonly object[] | null = [{ ready: true }], namespace = 'shop'): BuiltObject {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace, labels: { 'kubernetes.io/service-name': of } },
    addressType: 'IPv4',
    endpoints: conditions?.map((entry, index) => ({ addresses: [`10.1.0.${index + 1}`], conditions: entry })) ?? null,
  };
}

const apiVersion = 'gateway.networking.k8s.io/v1';

/** Listeners are HTTP on port 80 unless they say otherwise. */
export function gateway(name: string, listeners: readonly object[], addresses = ['192.0.2.3'], namespace = 'shop'): BuiltObject {
  return {
    apiVersion,
    kind: 'Gateway',
    metadata: { name, namespace },
    spec: { gatewayClassName: 'test', listeners: listeners.map((entry) => ({ name: 'http', port: 80, protocol: 'HTTP', ...entry })) },
    status: { addresses: addresses.map((value) => ({ value })) },
  };
}

export const httpsListener = { name: 'https', port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'certificate' }] } };

export const condition = (type: string, status: string, reason = type): object => ({
  type,
  status,
  reason,
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

export const parentStatus = (parentRef: object, ...conditions: readonly object[]): object => ({
  parentRef,
  controllerName: 'example.com/test',
  conditions: conditions.length === 0 ? [condition('Accepted', 'True')] : conditions,
});

/** It leads to the Service `web`, and all parents have accepted it. */
export function route(name: string, hostnames: readonly string[], parentRefs: readonly object[], options: Options = {}): BuiltObject {
  const { spec, status = { parents: parentRefs.map((reference) => parentStatus(reference)) } } = options;
  const rules = [{ backendRefs: [{ name: 'web', port: 80 }] }];
  return { apiVersion, kind: 'HTTPRoute', metadata: metadata(name, options), spec: { hostnames, parentRefs, rules, ...spec }, status };
}
