/**
 * The applications of a simulated cluster: each is a labelled Ingress with its Services and their EndpointSlices. The ingress controller
 * responds by the same objects, at once.
 *
 *     the host of a request       the Service of its path      status
 *     is that of no Ingress       any                          404
 *     is that of an Ingress       has no ready pod             503
 *     is that of an Ingress       has one                      200
 */
import assert from 'node:assert/strict';
import { isIP } from 'node:net';
import { enabledLabel, serviceNameLabel } from '../../../inputs/discovery/kubernetes/objects.ts';
import type { Request } from '../servers.ts';
import type { ApiObject, StoredObjects } from './stored-objects.ts';

export interface Application {
  /** Of the Ingress, and of the Service that has the path `/`. */
  readonly name: string;
  /** A wildcard matches one label. */
  readonly host: string;
  /** Further Services, each with its name as the path. Default: none. */
  readonly minorServices?: readonly string[];
  /** The load balancer status, as addresses or host names. Default: the first load balancer of the cluster. */
  readonly addresses?: readonly string[];
  /** The annotation `opengslb/weight`. Default: none. */
  readonly weight?: number | undefined;
  /** Whether its pods are ready at first. Default: true. */
  readonly isReady?: boolean;
}

export interface Applications {
  /** One that was removed returns as new objects, with other UIDs. */
  add(application: Application): void;
  remove(name: string): void;
  /** Updates the Ingress. */
  change(name: string, change: Pick<Application, 'addresses' | 'weight'>): void;
  /** All pods of a Service: that with the name of its application, or a minor one. */
  setReady(service: string, isReady: boolean): void;
  /** The response of the ingress controller. */
  statusOf(request: Pick<Request, 'host' | 'path'>): number;
}

const namespace = 'apps';

const servicesOf = ({ name, minorServices = [] }: Application): readonly string[] => [name, ...minorServices];

export function createApplications(objects: StoredObjects, balancer: string): Applications {
  const applications = new Map<string, Application>();
  /** Whether the pods of each Service are ready. */
  const readiness = new Map<string, boolean>();

  function applicationOf(name: string): Application {
    const application = applications.get(name);
    assert(application !== undefined, `the cluster has the application ${name}`);
    return application;
  }

  function putIngress(application: Application): void {
    applications.set(application.name, application);
    objects.put('ingresses', ingressOf(application, balancer));
  }

  function putPods(service: string, isReady: boolean): void {
    readiness.set(service, isReady);
    const metadata = { namespace, name: service, labels: { [serviceNameLabel]: service } };
    objects.put('endpointslices', { metadata, endpoints: [{ conditions: { ready: isReady, serving: isReady } }] });
  }

  return {
    add(application) {
      for (const name of servicesOf(application)) {
        assert(!readiness.has(name), `the Service ${name} is new`);
        objects.put('services', { metadata: { namespace, name }, spec: { ports: [{ port: 80 }] } });
        putPods(name, application.isReady ?? true);
      }
      putIngress(application);
    },
    remove(name) {
      objects.remove('ingresses', `${namespace}/${name}`);
      for (const service of servicesOf(applicationOf(name))) {
        for (const resource of ['services', 'endpointslices']) objects.remove(resource, `${namespace}/${service}`);
        readiness.delete(service);
      }
      applications.delete(name);
    },
    change: (name, change) => putIngress({ ...applicationOf(name), ...change }),
    setReady(service, isReady) {
      assert(readiness.has(service), `the cluster has the Service ${service}`);
      if (readiness.get(service) !== isReady) putPods(service, isReady);
    },
    statusOf({ host = '', path = '/' }) {
      const withHost = (wanted: string) => [...applications.values()].find((one) => one.host === wanted);
      const application = withHost(host) ?? withHost(host.replace(/^[^.]+/, '*'));
      if (application === undefined) return 404;
      const service = application.minorServices?.find((name) => name === path.split('/')[1]) ?? application.name;
      return readiness.get(service) ? 200 : 503;
    },
  };
}

function ingressOf(application: Application, balancer: string): ApiObject {
  const { name, host, addresses = [balancer], weight } = application;
  const paths = servicesOf(application).map((service) => ({
    path: service === name ? '/' : `/${service}`,
    pathType: 'Prefix',
    backend: { service: { name: service, port: { number: 80 } } },
  }));
  const annotations = weight === undefined ? {} : { 'opengslb/weight': String(weight) };
  return {
    metadata: { namespace, name, labels: { [enabledLabel]: 'true' }, annotations },
    spec: { rules: [{ host, http: { paths } }] },
    status: { loadBalancer: { ingress: addresses.map((target) => (isIP(target) ? { ip: target } : { hostname: target })) } },
  };
}
