/** A name as the agent of a cluster reports it. */
import type { ClusterName } from '../../../src/events/kubernetes/clusters.ts';

export function clusterNameOf(name: string, fields: Partial<ClusterName> = {}): ClusterName {
  const object = { kind: 'Ingress', namespace: 'shop', object: 'web', isAssigned: false } as const;
  const balancer = { addresses: ['127.0.1.1'], dnsNames: [], port: 80, check: 'http', healthPath: null } as const;
  return { name, ...object, ...balancer, weight: 100, draining: null, ...fields };
}
