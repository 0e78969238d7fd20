/**
 * Requests to a container engine over its Unix socket or TCP, with the API of Docker Engine, which Podman has as well. Paths have no API version, so
 * the engine uses its own. Every answer has a limit in size and time.
 */
import { z } from 'zod';
import { parseEngineAddress } from '../../../base/values/engine-address.ts';
import { linkedAbort } from '../../../platform/deadline-signal.ts';
import type { Host } from '../../../platform/host/host.ts';
import { timeoutError } from '../../../platform/host/time.ts';
import { type HttpRequest, isTimeout, openResponse, requestJson } from '../../../platform/http-request.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { readLimited, readLines } from '../../../platform/read-limited.ts';
import { EngineError, engineConnectionError } from './engine-error.ts';

/** Limits of answers. */
export const engineLimits = {
  /** Hundreds of containers need less than one megabyte. */
  answerBytesMax: 32 * 1_048_576,
  /** Of one line of a stream, such as an event. */
  lineBytesMax: 1_048_576,
  timeoutMs: 10_000,
} as const;

export interface EngineRequest {
  /** Default: GET. */
  readonly method?: 'GET' | 'POST' | 'DELETE';
  /** Such as `/containers/json`. Encode names with `encodeURIComponent`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  /** Sent as JSON. */
  readonly body?: object;
  /** Limit in milliseconds for the complete answer. Default 10000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** All functions reject with an `EngineError`. */
export interface EngineClient {
  /** Path of the socket, or address as in `DOCKER_HOST`. */
  readonly socket: string;
  /** Sends a request and parses its answer. An answer without content is `undefined`: use `z.undefined()`. */
  readonly request: <Schema extends z.ZodType>(request: EngineRequest, schema: Schema) => Promise<z.output<Schema>>;
  /** Sends a request and returns the bytes of its answer. */
  readonly bytes: (request: EngineRequest) => Promise<Buffer>;
  /**
   * Lines of JSON as they arrive, such as events. `timeoutMs` limits only the time until the engine accepts the request, and has no default.
   * Lines that are too long or have another form are skipped: the event of a container has all of its labels. Ends when the engine closes the
   * connection or the signal aborts; `opened` is called when the engine has accepted the request.
   */
  readonly lines: <Schema extends z.ZodType>(
    request: EngineRequest,
    schema: Schema,
    opened?: () => void,
  ) => AsyncGenerator<z.output<Schema>, void>;
}

/** Opens no connection yet: each request has one of its own. */
export function createEngineClient(host: Host, socket: string): EngineClient {
  const invalid = (path: string, reason: string) =>
    new EngineError(
      'engine-answer-invalid',
      `answer of the container engine to ${path} rejected: ${reason}`,
      'use Docker 20.10 or Podman 4, or newer',
    );

  const address = parseEngineAddress(socket);
  const httpRequestOf = ({ method = 'GET', path, query = {}, body, signal }: EngineRequest): readonly [origin: string, HttpRequest] => {
    if ('problem' in address)
      throw new EngineError('engine-address-invalid', `cannot use the address of the container engine: ${address.problem}`, address.remedy);
    const { origin, socketPath } = address;
    const parameters = new URLSearchParams(Object.entries(query).map(([name, value]): [string, string] => [name, String(value)]));
    return [origin, { socketPath, method, path: `${path}?${parameters}`, agent: false, body, signal }];
  };

  /** The error of a failed request. */
  const failure = (error: unknown, path: string) => {
    if (error instanceof EngineError) return error;
    if (isTimeout(error))
      return new EngineError(
        'engine-timeout',
        `container engine did not answer ${path} in time`,
        'check the load and the log of the engine',
      );
    return engineConnectionError(socket, error);
  };

  async function bytes({ timeoutMs = engineLimits.timeoutMs, ...request }: EngineRequest): Promise<Buffer> {
    try {
      const [origin, options] = httpRequestOf(request);
      const answer = await requestJson(host, origin, { ...options, timeoutMs, bytesMax: engineLimits.answerBytesMax });
      if (answer.status >= 400) throw rejection(request.path, answer.status, answer.bytes);
      if (answer.bytes === undefined) throw invalid(request.path, 'it is too large');
      return answer.bytes;
    } catch (error) {
      throw failure(error, request.path);
    }
  }

  return {
    socket,
    bytes,
    async request(request, schema) {
      const parsed = schema.safeParse(parseJson((await bytes(request)).toString()));
      if (!parsed.success) throw invalid(request.path, z.prettifyError(parsed.error));
      return parsed.data;
    },
    async *lines({ timeoutMs, ...request }, schema, opened) {
      const ending = linkedAbort(request.signal);
      const timer = timeoutMs === undefined ? undefined : host.time.setTimeout(() => ending.abort(timeoutError()), timeoutMs);
      try {
        const answer = await openResponse(host.network, ...httpRequestOf({ ...request, signal: ending.signal }));
        const { statusCode: status = 0 } = answer;
        if (status >= 400) throw rejection(request.path, status, await readLimited(answer, engineLimits.lineBytesMax));
        host.time.clear(timer);
        opened?.();
        for await (const line of readLines(answer, engineLimits.lineBytesMax)) {
          if (line === undefined) continue;
          const parsed = schema.safeParse(parseJson(line));
          if (parsed.success) yield parsed.data;
        }
      } catch (error) {
        if (request.signal?.aborted !== true) throw failure(ending.signal.reason ?? error, request.path);
      } finally {
        ending.release();
        host.time.clear(timer);
      }
    },
  };
}

function rejection(path: string, status: number, body: Buffer | undefined): EngineError {
  if (status === 400 && body?.includes('HTTPS server') === true)
    return new EngineError(
      'engine-address-invalid',
      'the container engine requires TLS, which is not supported',
      'use its Unix socket, or a proxy',
    );
  const { data } = z.object({ message: z.string().min(1) }).safeParse(parseJson(body?.toString() ?? ''));
  const reason = data?.message ?? `HTTP status ${status}`;
  return new EngineError('engine-request-rejected', `container engine rejected ${path}: ${reason}`, remedyOf(status), status);
}

function remedyOf(status: number): string {
  if (status === 403) return 'if a proxy protects the socket, allow this request there';
  if (status === 404) return 'check the name; the container or image may have been removed';
  return 'see the log of the engine';
}
