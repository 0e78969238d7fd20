/** The hosts of an Ingress or a Service, each with the load balancer and the Services behind it. Routes are in `route-attachments.ts`. */
import type { ClusterName } from '../../../../events/kubernetes/clusters.ts';
import { type Ingress, type LabelledService, objectKey } from '../objects.ts';
import type { AddWarning } from '../warning.ts';
import type { ObjectSettings } from './annotations.ts';

/** One host on one load balancer. */
export interface Attachment {
  /** As the object has it. */
  readonly host: string;
  /** Of a route. */
  readonly gateway: string | null;
  /** False: the host cannot be served this way now, and perhaps never was. */
  readonly isAccepted: boolean;
  /** As the status has them. */
  readonly addresses: readonly string[];
  readonly port: number;
  readonly check: ClusterName['check'];
  readonly services: readonly string[];
  readonly lacksGrant: boolean;
}

export const usualPorts = { http: 80, https: 443 } as const;

const direct = { gateway: null, isAccepted: true, lacksGrant: false } as const;

export function ingressAttachments({ rules, tlsHosts, addresses }: Ingress, warn: AddWarning): readonly Attachment[] {
  if (rules.length === 0) warn('NoHost', '', 'The Ingress has no rule with a host', 'Set spec.rules[].host');
  const servicesByHost = new Map<string, readonly string[]>();
  for (const { host, services } of rules) servicesByHost.set(host, servicesByHost.get(host)?.concat(services) ?? services);
  const certified = new Set(tlsHosts);
  return [...servicesByHost].map(([host, services]) => {
    // The wildcard of a certificate matches one label.
    const hasTls = certified.has('*') || certified.has(host) || certified.has(host.replace(/^[^.]+/, '*'));
    return { ...direct, host, addresses, port: hasTls ? 443 : 80, check: hasTls ? 'https' : 'http', services };
  });
}

/** The load balancer of a Service has only the Service's ports, so the usual port of a protocol applies only if it is among them. */
function checkedPort({ tcpPorts }: LabelledService, check: Attachment['check'] = 'tcp'): number | undefined {
  if (check === 'tcp') return tcpPorts[0]?.port;
  const usual = tcpPorts.find(({ port }) => port === usualPorts[check]);
  return (usual ?? tcpPorts.find(({ isHttps }) => isHttps === (check === 'https')) ?? tcpPorts[0])?.port;
}

export function serviceAttachments(service: LabelledService, { values }: ObjectSettings, warn: AddWarning): readonly Attachment[] {
  const { type, tcpPorts, addresses } = service;
  if (type !== 'LoadBalancer') {
    warn('NotLoadBalancer', '', `The Service has the type ${type}`, 'Use the type LoadBalancer, or label its Ingress or HTTPRoute instead');
    return [];
  }
  if (values.hosts === undefined) warn('NoHost', '', 'The Service has no names', 'List them in the annotation opengslb/hosts');
  const port = values.port ?? checkedPort(service, values.check);
  if (port === undefined) {
    const remedy = 'Add a TCP port, or name one of the load balancer in the annotation opengslb/port';
    warn('NoTCPPort', '', 'The Service has no TCP port for the health check', remedy);
  }
  const isHttps = port === 443 || (tcpPorts.find((entry) => entry.port === port) ?? tcpPorts[0])?.isHttps;
  const httpCheck = isHttps ? 'https' : 'http';
  return [...new Set(values.hosts)].map((host) => ({
    ...direct,
    host,
    isAccepted: port !== undefined,
    addresses,
    port: port ?? 80,
    check: values.check ?? (values['health-path'] === undefined ? 'tcp' : httpCheck),
    services: [objectKey(service)],
  }));
}
