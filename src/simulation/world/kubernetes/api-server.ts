/**
 * As much of the API of Kubernetes as the agent of a cluster requests ("API concepts" in its manual). It checks neither tokens nor rights,
 * and has no Gateway API. Lists and watches cover all namespaces, and a label selector is the key of one label.
 *
 *     request     result                                     fails
 *     get         the object                                 404: it does not exist
 *     create      201                                        409: it exists
 *     update      the object with its next version           404; 409: it has another version than the request
 *     list        pages of the version of the first one      410: that version has expired
 *     watch       changes, and a bookmark at its timeout     an ERROR event with 410: the version has expired
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Time } from '../../../platform/host/time.ts';
import { type ApiObject, type ObjectChange, type StoredObjects, storedKey } from './stored-objects.ts';

interface Target {
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
}

type Reply = readonly [status: number, body: object];

const groups = ['api/v1', 'apis/coordination.k8s.io/v1', 'apis/discovery.k8s.io/v1', 'apis/networking.k8s.io/v1'];

const failure = (code: number, message: string): Reply => [code, { kind: 'Status', status: 'Failure', code, message }];
const expired = failure(410, 'too old resource version');

/** `time`: of the process that serves. */
export function apiServerListener(objects: StoredObjects, time: Time): RequestListener {
  return async (request, response) => {
    const target = targetOf(request.url ?? '');
    if (target?.query.has('watch')) return watch(objects, target, response, time);
    const [status, body] = target === undefined ? failure(404, 'no such resource') : await replyTo(objects, target, request);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  };
}

function targetOf(url: string): Target | undefined {
  const [path = '', query] = url.split('?');
  const [, group = '', namespace, resource = '', name] =
    /^\/(api\/v1|apis\/[^/]+\/[^/]+)(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?$/.exec(path) ?? [];
  return groups.includes(group) ? { resource, namespace, name, query: new URLSearchParams(query) } : undefined;
}

async function replyTo(objects: StoredObjects, target: Target, request: IncomingMessage): Promise<Reply> {
  const { resource, namespace = '', name } = target;
  // A client may end before its body is complete.
  const body = request.method === 'GET' ? null : ((await json(request).catch(() => undefined)) as ApiObject | undefined);
  if (body === undefined) return failure(400, 'the body is no JSON');
  if (name === undefined) return body === null ? list(objects, target) : create(objects, resource, namespace, body);
  const stored = objects.get(resource, `${namespace}/${name}`);
  if (stored === undefined) return failure(404, `${resource} "${name}" not found`);
  if (body === null) return [200, stored];
  const { resourceVersion = stored.metadata.resourceVersion } = body.metadata;
  if (resourceVersion !== stored.metadata.resourceVersion) return failure(409, `${resource} "${name}" has been modified`);
  return [200, objects.put(resource, { ...body, metadata: { ...body.metadata, namespace, name } })];
}

function create(objects: StoredObjects, resource: string, namespace: string, body: ApiObject): Reply {
  const { generateName, name = `${generateName}${objects.version()}` } = body.metadata as { generateName?: string; name?: string };
  const object = { ...body, metadata: { ...body.metadata, namespace, name } };
  if (objects.get(resource, storedKey(object)) !== undefined) return failure(409, `${resource} "${name}" already exists`);
  return [201, objects.put(resource, object)];
}

function isSelected(object: ApiObject | undefined, query: URLSearchParams): object is ApiObject {
  const label = query.get('labelSelector');
  return object !== undefined && (label === null || object.metadata.labels?.[label] !== undefined);
}

/** A continue token has the version of the list, and the number of objects in its earlier pages. */
function list(objects: StoredObjects, { resource, query }: Target): Reply {
  const [version = objects.version(), from = 0] = query.get('continue')?.split('-').map(Number) ?? [];
  const all = objects.listAt(resource, version)?.filter((object) => isSelected(object, query));
  if (all === undefined) return expired;
  const to = from + Number(query.get('limit') ?? Infinity);
  const metadata = { resourceVersion: String(version), ...(to < all.length && { continue: `${version}-${to}` }) };
  return [200, { metadata, items: all.slice(from, to) }];
}

/** An object that gains or loses the label is added or deleted, as far as the watch can tell. */
function watchEventOf({ version, before, after }: ObjectChange, query: URLSearchParams): object | undefined {
  if (isSelected(after, query)) return { type: isSelected(before, query) ? 'MODIFIED' : 'ADDED', object: after };
  if (!isSelected(before, query)) return undefined;
  return { type: 'DELETED', object: { ...before, metadata: { ...before.metadata, resourceVersion: String(version) } } };
}

function watch(objects: StoredObjects, { resource, query }: Target, response: ServerResponse, time: Time): void {
  const lineOf = (event: object) => `${JSON.stringify(event)}\n`;
  const missed = objects.changesAfter(Number(query.get('resourceVersion')));
  if (missed === undefined) return void response.end(lineOf({ type: 'ERROR', object: expired[1] }));
  // Each line is an event of the process, so one that is paused or has ended sends nothing.
  function send(change: ObjectChange): void {
    const event = change.resource === resource ? watchEventOf(change, query) : undefined;
    if (event !== undefined) time.setTimeout(() => response.write(lineOf(event)), 1);
  }
  function end(): void {
    stopListening();
    const bookmark = { type: 'BOOKMARK', object: { metadata: { resourceVersion: String(objects.version()) } } };
    time.setTimeout(() => response.end(lineOf(bookmark)), 1);
  }
  response.flushHeaders();
  for (const change of missed) send(change);
  const stopListening = objects.onChange(send);
  const timer = time.setTimeout(end, 1_000 * Number(query.get('timeoutSeconds') ?? 1_800));
  response.once('close', () => {
    stopListening();
    time.clear(timer);
  });
}
