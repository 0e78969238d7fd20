/** Requests of tests to a real API server, with all rights. It shares no code with the agent's client, which it is used to test. */
import { Agent, request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';

export interface ObjectName {
  readonly apiVersion: string;
  readonly kind: string;
  /** Objects of namespaces are in `default` unless they name another. */
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly [field: string]: unknown };
}

export interface KubernetesObject extends ObjectName {
  readonly [field: string]: unknown;
}

/** All functions throw at a status of 300 or more, with the server's message. */
export interface AdminClient {
  /** `PATCH` sends a JSON merge patch. */
  request<T = KubernetesObject>(method: string, path: string, body?: unknown): Promise<T>;
  /** Creates or updates each object by server-side apply. A field that an earlier `apply` set and this one lacks is removed. */
  apply(...objects: readonly KubernetesObject[]): Promise<void>;
  get<T = KubernetesObject>(object: ObjectName): Promise<T>;
  patch(object: ObjectName, patch: object): Promise<void>;
  /** Merges into the status, as a controller does. `null` removes a field. */
  patchStatus(object: ObjectName, status: object): Promise<void>;
  remove(object: ObjectName): Promise<void>;
}

const clusterScoped = /^(Namespace|Node|PersistentVolume|CustomResourceDefinition|Cluster\w+|\w+Class)$/;

function pathOf({ apiVersion, kind, metadata }: ObjectName): string {
  const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`;
  const scope = clusterScoped.test(kind) ? '' : `/namespaces/${metadata.namespace ?? 'default'}`;
  return `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}${scope}/${plural}/${metadata.name}`;
}

export function createAdminClient(origin: string, ca: string, token: string): AdminClient & { close(): void } {
  const agent = new Agent({ ca, keepAlive: true, maxSockets: 32 });

  function send<T>(method: string, path: string, body: unknown, type: string): Promise<T> {
    return new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': type };
      const sent = httpsRequest(`${origin}${path}`, { method, agent, headers, signal: AbortSignal.timeout(90_000) }, (response) => {
        const parse = (content: string) => {
          if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${content}`);
          return response.headers['content-type']?.startsWith('application/json') ? JSON.parse(content) : content;
        };
        text(response).then(parse).then(resolve, reject);
      });
      sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  const request = <T>(method: string, path: string, body?: unknown) =>
    send<T>(method, path, body, method === 'PATCH' ? 'application/merge-patch+json' : 'application/json');

  return {
    request,
    async apply(...objects) {
      for (const object of objects) {
        await send('PATCH', `${pathOf(object)}?fieldManager=test&force=true`, object, 'application/apply-patch+yaml');
      }
    },
    get: (object) => request('GET', pathOf(object)),
    patch: (object, patch) => request('PATCH', pathOf(object), patch),
    patchStatus: (object, status) => request('PATCH', `${pathOf(object)}/status`, { status }),
    remove: (object) => request('DELETE', pathOf(object)),
    close: () => agent.destroy(),
  };
}
