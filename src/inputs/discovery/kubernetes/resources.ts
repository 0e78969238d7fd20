/** The resources that the agent lists and watches, and the kinds whose names depend on each. */
import type { ObjectKind } from '../../../events/kubernetes/clusters.ts';
import { enabledLabel, gatewayGroup, serviceNameLabel } from './objects.ts';

export interface Resource {
  readonly path: string;
  /** The server sends only objects that have this label, with any value. */
  readonly label?: string;
  /** Whether a cluster may lack its definition. */
  readonly isOptional?: boolean;
}

export const resourceNames = ['services', 'endpointslices', 'ingresses', 'httproutes', 'gateways', 'listenersets'] as const;
export type ResourceName = (typeof resourceNames)[number];

export const resources: Readonly<Record<ResourceName, Resource>> = {
  services: { path: '/api/v1/services' },
  endpointslices: { path: '/apis/discovery.k8s.io/v1/endpointslices', label: serviceNameLabel },
  ingresses: { path: '/apis/networking.k8s.io/v1/ingresses', label: enabledLabel },
  httproutes: { path: `/apis/${gatewayGroup}/v1/httproutes`, label: enabledLabel, isOptional: true },
  gateways: { path: `/apis/${gatewayGroup}/v1/gateways`, isOptional: true },
  listenersets: { path: `/apis/${gatewayGroup}/v1/listenersets`, isOptional: true },
};

/** No kind depends on ListenerSets, because the role of the agent may not permit listing them. */
export const resourcesOfKind: Readonly<Record<ObjectKind, readonly ResourceName[]>> = {
  Ingress: ['ingresses', 'services', 'endpointslices'],
  HTTPRoute: ['httproutes', 'gateways', 'services', 'endpointslices'],
  Service: ['services', 'endpointslices'],
};
