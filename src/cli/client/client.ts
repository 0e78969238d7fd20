/**
 * HTTP client for the REST API of one node. Responses are limited in time and size and read by the schema of their operation;
 * every failure is a `NodeError`. The token is sent only to the named node and never follows a redirect.
 */

import assert from 'node:assert/strict';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { z } from 'zod';
import { getVersion, versionHeader } from '../../api/operations/node.ts';
import {
  type AnyRequest,
  filledPath,
  type Operation,
  queryText,
  type RequestArgument,
  type RequestOf,
  type ResponseSchema,
} from '../../api/operations/operation.ts';
import { readPeer } from '../../api/operations/peers/relay.ts';
import { releaseRejection } from '../../base/oldest-release.ts';
import { durationText } from '../../base/values/duration.ts';
import { unknownResultText } from '../../commands/rejection-reasons.ts';
import { printable, printableLines } from '../../inputs/configuration/problem.ts';
import { trustAnchors } from '../../platform/host/trust-anchors.ts';
import { isTimeout, type JsonResponse, openResponse, requestJson } from '../../platform/http-request.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { readLimited } from '../../platform/read-limited.ts';
import { version } from '../../platform/version.ts';
import { hostNamesHeader } from '../../projections/hosts/host-labels.ts';
import type { Io } from '../io.ts';
import { clientLimits } from './limits.ts';
import { type LongWait, waitForWork } from './long-wait.ts';
import { isClosedByNode, NodeError, rejectionText, tlsRequired, unknownResult, unreachable } from './node-error.ts';
import { Mismatch, type Received, readResponse } from './read-response.ts';
import { withReleaseCheck } from './transport/release-check.ts';
import type { ApiRequest, Transport } from './transport/transport.ts';

/** The response to an operation, also from a newer node. */
export type Answer<O extends Operation> = Received<ResponseSchema<O>>;

export interface NodeClient extends Transport {
  call<O extends Operation>(
    operation: O,
    ...request: RequestArgument<RequestOf<O> & Pick<ApiRequest, 'key' | 'timeoutMs' | 'work'>>
  ): Promise<Answer<O>>;
  /** The dry run of a command. */
  preview<O extends Operation & { preview: z.ZodType }>(operation: O, request: RequestOf<O>): Promise<Received<O['preview']>>;
  download<O extends Operation>(operation: O, request: RequestOf<O>): Promise<AsyncIterable<Uint8Array>>;
  /** A client that reads the API of a peer through this node. Its `endpoint` is the name of the peer. */
  through(peer: RelayedPeer): NodeClient;
}

interface RelayedPeer {
  readonly name: string;
  readonly fingerprint: string;
}

export interface ClientOptions {
  readonly endpoint: string;
  readonly token?: string;
  /** Replaces `token` before each request, so that a command can outlast a token. */
  readonly currentToken?: (() => string) | undefined;
  /** The trusted certificates, in PEM. Default: those of the system. */
  readonly ca?: string | undefined;
  readonly timeoutMs: number;
  /** For questions about the past and applied files, while the node answers other requests. Default: `timeoutMs`. */
  readonly pastTimeoutMs?: number | undefined;
  /** Whether responses call the region of a host by the name of that host. */
  readonly usesHostNames?: boolean;
  /** Ends the requests that have no response yet. */
  readonly signal?: AbortSignal;
}

export function createClient(io: Io, settings: ClientOptions): NodeClient {
  const { endpoint, token, currentToken, ca, timeoutMs, pastTimeoutMs = timeoutMs } = settings;
  const anchors = ca ? trustAnchors(ca, io.time.wall()) : {};
  let hasChanged = false;
  const commonHeaders = () => ({
    accept: 'application/json',
    'user-agent': `opengslb/${version}`,
    ...(token !== undefined && { authorization: `Bearer ${currentToken?.() ?? token}` }),
  });

  function noteVersion(headers: IncomingHttpHeaders): void {
    if (releaseRejection(endpoint, headers[versionHeader]?.toString()) === undefined)
      io.invocation.withVersion = new Set(io.invocation.withVersion).add(endpoint);
  }

  const urlOf = ({ path, query = {} }: ApiRequest) => `${endpoint}/api/v1${path}${queryText(query)}`;

  /** `key`: of a command. */
  async function failureOf(error: unknown, withinMs: number, key?: string): Promise<NodeError> {
    if (isClosedByNode(error)) {
      const { expectsTls } = await io.time.waitFor(import('./tls-probe.ts'));
      if (await expectsTls(io, endpoint, timeoutMs)) return tlsRequired(endpoint);
    }
    const failure = unreachable(endpoint, error, durationText(withinMs));
    if (key === undefined || !(isTimeout(error) || isClosedByNode(error))) return failure;
    const cause = isTimeout(error) ? failure.message : `${endpoint} closed the connection without a valid response`;
    return unknownResult(endpoint, cause, key);
  }

  async function* contentOf(response: IncomingMessage, pauseMs: number): AsyncGenerator<Uint8Array> {
    try {
      yield* response;
    } catch (error) {
      throw await failureOf(error, pauseMs);
    }
  }

  /** A rate-limited request was not executed, so it is retried until the timeout. */
  async function exchange(options: ApiRequest, signal = settings.signal, limitMs?: number): Promise<JsonResponse> {
    const { method = 'GET', body, key, timeoutMs: withinMs = timeoutMs } = options;
    const headers = {
      ...commonHeaders(),
      ...(settings.usesHostNames && { [hostNamesHeader]: 'true' }),
      ...(key !== undefined && { 'idempotency-key': key }),
    };
    const request = { method, headers, body, ...anchors, timeoutMs: limitMs ?? withinMs, signal, bytesMax: clientLimits.answerBytesMax };
    const until = io.time.monotonic() + withinMs;
    for (;;) {
      const answer = await requestJson(io, urlOf(options), request).catch(async (error) => {
        throw await failureOf(error, withinMs, key);
      });
      noteVersion(answer.headers);
      if (answer.status !== tooManyRequests || io.time.monotonic() + clientLimits.retryAfterMs > until) return answer;
      await io.time.sleep(clientLimits.retryAfterMs);
    }
  }

  function longExchange(options: ApiRequest, work: LongWait['work']): Promise<JsonResponse> {
    const probe = (signal: AbortSignal) => exchange(requestOf(getVersion), signal);
    // The wait ends the request before its own limit does.
    return waitForWork(io, { work, key: options.key, endpoint, timeoutMs, pastTimeoutMs, probe }, (signal) =>
      exchange(options, signal, 2 * pastTimeoutMs),
    );
  }

  const transport: Transport = {
    endpoint,
    namesVersion: () => io.invocation.withVersion?.has(endpoint) === true,
    async open(options) {
      const timeout = Math.max(timeoutMs, clientLimits.downloadPauseMs);
      const response = await openResponse(io.network, urlOf(options), { headers: commonHeaders(), ...anchors, timeout }).catch(
        async (error) => {
          throw await failureOf(error, timeout);
        },
      );
      noteVersion(response.headers);
      const status = response.statusCode ?? 0;
      if (status === 200) return contentOf(response, timeout);
      throw rejection(endpoint, status, parsedBody(await readLimited(response, clientLimits.answerBytesMax)));
    },
    async send(options) {
      const { status, headers, bytes } = await (options.work ? longExchange(options, options.work) : exchange(options));
      if (bytes === undefined) throw notANode(endpoint, `response larger than ${clientLimits.answerBytesMax / 1024 / 1024} MiB`);
      const isAnswer = (status >= 200 && status < 300) || options.alsoStatuses?.includes(status);
      const body = parsedBody(bytes);
      hasChanged ||= status < 300 && options.key !== undefined && !options.query?.dry_run;
      if (isAnswer) return { status, headers, body };
      const error = rejection(endpoint, status, body);
      if (status === unauthorized && hasChanged && options.key === undefined) throw lostToken(error);
      throw error.message.startsWith(unknownResultText) ? new NodeError('unreachable', endpoint, error.message, error.remedy) : error;
    },
  };
  return clientOf(withReleaseCheck(transport));
}

/** Adds the operations to a transport. */
export function clientOf(transport: Transport): NodeClient {
  const { endpoint, send, open } = transport;

  async function validated(operation: Operation, sent: AnyRequest | undefined, schemas: Operation['responses']): Promise<never> {
    const request = requestOf(operation, sent);
    const alsoStatuses = Object.keys(schemas).map(Number);
    const { status, body } = await send({ ...request, alsoStatuses }).catch(explained);
    try {
      return readResponse((schemas[status] ?? Object.values(schemas)[0]) as z.ZodType, body) as never;
    } catch (error) {
      if (!(error instanceof Mismatch)) throw error;
      throw notANode(endpoint, `invalid response to ${request.path}: ${error.path.join('.') || 'body'}: ${error.message}`);
    }
  }

  /** The node advises to check the path, which no user of a command has typed. */
  async function explained(error: unknown): Promise<never> {
    if (!(error instanceof NodeError) || error.reason !== 'unknown-route') throw error;
    const response = await send(requestOf(getVersion)).catch(() => undefined);
    throw new NodeError(error.kind, error.endpoint, error.message, otherNodeRemedy(error, response?.body), error.reason);
  }

  return {
    ...transport,
    call: (operation, ...[request]) => validated(operation, request as AnyRequest | undefined, operation.responses),
    preview(operation, request) {
      const { query, ...others } = request as AnyRequest;
      return validated(operation, { ...others, query: { ...query, dry_run: true } }, { 200: operation.preview });
    },
    download: (operation, request) => open(requestOf(operation, request as AnyRequest)).catch(explained),
    through: (peer) => clientOf(withReleaseCheck(relayed(transport, peer))),
  };
}

const versionShape = z.object({ version: z.string(), mode: z.string() });

/** `body`: the response to `GET /version`, if there is one. */
function otherNodeRemedy({ endpoint, message }: NodeError, body: unknown): string {
  const node = versionShape.safeParse(body).data;
  if (node === undefined) return 'this command needs another kind of node, or a later version. Select the node with --api, or upgrade it';
  const [own, other] = node.mode === 'monitor' ? ['a monitor node', 'an overwatch'] : ['an overwatch', 'a monitor node'];
  const found = `${endpoint} is ${own} of version ${printable(node.version)}`;
  if (node.mode === 'monitor' && message.includes('/mutes')) return `${found}, which has no mutes. Use "opengslb monitors pause" there`;
  return `${found}. If this command is for ${other}, select one with --api or --context; otherwise upgrade the node`;
}

function requestOf({ method, path, readsPast }: Operation, { params, ...request }: AnyRequest = {}): ApiRequest {
  const isOfPast = readsPast === true || request.query?.at !== undefined;
  return { ...request, method, path: filledPath(path, params), ...(isOfPast && { work: 'past' }) };
}

function relayed(relay: Transport, { name, fingerprint }: RelayedPeer): Transport {
  const endpoint = printable(name);
  return {
    ...relay,
    endpoint,
    async send({ method = 'GET', path, query, ...options }) {
      assert.equal(method, 'GET', 'peers are only read through another node');
      try {
        return await relay.send({
          ...options,
          ...requestOf(readPeer, { params: { peer: fingerprint }, query: { path: `${path}${queryText(query)}` } }),
        });
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        // The relaying node has just listed its peers.
        if (error.kind === 'unreachable') {
          const remedy = 'check that overwatch with "opengslb peers list"';
          throw new NodeError(
            'unreachable',
            endpoint,
            `no response from peer ${endpoint} through ${relay.endpoint}`,
            remedy,
            'peer-unreachable',
          );
        }
        const kind = error.reason === 'peer-unreachable' ? 'unreachable' : error.kind;
        throw new NodeError(kind, endpoint, error.message, error.remedy, error.reason);
      }
    },
  };
}

const unauthorized = 401;
const tooManyRequests = 429;

/** A pipeline must not take the end of its token for the end of its change. */
function lostToken({ kind, endpoint, message, remedy, reason }: NodeError): NodeError {
  return new NodeError(kind, endpoint, `the change goes on, but ${endpoint} no longer accepts the token (${message})`, remedy, reason);
}

function parsedBody(bytes: Buffer | undefined): unknown {
  if (bytes === undefined || bytes.length === 0) return undefined;
  const body = parseJson(bytes.toString());
  return body === undefined ? notJson : body;
}

const notJson = Symbol('not JSON');

/** The error body of the API. `reason` accepts any string, because newer nodes may define more reasons. */
const errorShape = z.object({ error: z.string(), reason: z.string(), remedy: z.string() });

function rejection(endpoint: string, status: number, body: unknown): NodeError {
  const parsed = errorShape.safeParse(body);
  if (!parsed.success && status === 413)
    return new NodeError('not-a-node', endpoint, `a proxy in front of ${endpoint} rejects the size of the request`, 'raise its limit');
  if (!parsed.success) return notANode(endpoint, `status ${status} without an error of this API`);
  const { error, reason, remedy } = parsed.data;
  return new NodeError('rejected', endpoint, printableLines(rejectionText(error)), printable(remedy), reason);
}

function notANode(endpoint: string, what: string): NodeError {
  return new NodeError(
    'not-a-node',
    endpoint,
    `unexpected response from ${endpoint}: ${printable(what)}`,
    'check the URL and the version of the node',
  );
}

/** Options of a command. */
export interface ChangeOptions {
  readonly force?: boolean;
  readonly reason?: string | undefined;
}

export const changeQuery = ({ force, reason }: ChangeOptions) => ({ reason, force: yes(force) });

/** A flag of a query. It is sent only if it is set. */
export const yes = (wanted: boolean | undefined): true | undefined => (wanted ? true : undefined);

type CommandOperation = Operation & { preview: z.ZodType };

/** A command with its request, so that the dry run tries exactly what would be sent. */
export interface NodeCommand<O extends CommandOperation, Result = Answer<O>> {
  /** `key` is the idempotency key. */
  send(client: NodeClient, key: string): Promise<Result>;
  preview(client: NodeClient): Promise<Received<O['preview']>>;
}

export function nodeCommand<O extends CommandOperation>(operation: O, request: RequestOf<O>): NodeCommand<O> {
  return {
    send: (client, key) => client.call<O>(operation, ...([{ ...(request as object), key }] as never)),
    preview: (client) => client.preview(operation, request),
  };
}
