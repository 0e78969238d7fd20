/**
 * Requests to etcd through its JSON gateway (version 3.4 or newer). The gateway encodes keys and values in base64, and 64-bit numbers as
 * text. If a member fails, the next one gets the request.
 */
import { Agent } from 'node:https';
import { z } from 'zod';
import { CodedError } from '../../base/program-error.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import { type JsonResponse, requestJson } from '../../platform/http-request.ts';
import { readClientContext, type TlsFilePaths } from '../../platform/tls-files.ts';

/** Programs match on the code. */
export type EtcdErrorCode =
  /** No member answers in time. */
  | 'etcd-unreachable'
  /** User or password are wrong, or the user may not do it. */
  | 'etcd-login-rejected'
  | 'etcd-request-failed';

class EtcdError extends CodedError<EtcdErrorCode> {}

export interface EtcdOptions {
  /** URLs of the members. */
  readonly endpoints: readonly string[];
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  /** For `https://`. The files are read again after a failure, so a renewed certificate needs no restart. */
  readonly tls?: TlsFilePaths;
  /** Limit in milliseconds for the answer of one member. */
  readonly timeoutMs: number;
}

export interface EtcdAnswer<T> {
  readonly body: T;
  /** Time of the member in milliseconds, rounded down to a second; undefined: a proxy removed it. */
  readonly date: number | undefined;
}

/** Sends a request, such as `/v3/kv/txn`, and parses its answer. Rejects with an `EtcdError`. */
export type EtcdRequest = <Schema extends z.ZodType>(path: string, body: object, schema: Schema) => Promise<EtcdAnswer<z.output<Schema>>>;

/** By default, etcd accepts no value above 1.5 MiB. */
const answerBytesMax = 16 * 1_048_576;

/** Unused connections are closed after this time. */
const idleMs = 5_000;

const problem = z.object({ code: z.int(), message: z.string() });

/** Codes of gRPC. */
const [invalidArgument, permissionDenied, failedPrecondition, unavailable, unauthenticated] = [3, 7, 9, 14, 16];
const loginProblem = /auth|user name is empty|permission denied/;
/** Codes of OpenSSL and Node. */
const tlsProblem = /CERT|SSL|TLS|UNABLE_TO_/;

export function createEtcdClient(host: Host, { endpoints, username, password, tls = {}, timeoutMs }: EtcdOptions): EtcdRequest {
  let current = 0;
  let token: string | undefined;
  /** Not the global one, which would lend connections with the client certificate to other requests. */
  let agent: Agent | undefined;

  async function send(endpoint: string, path: string, body: object): Promise<{ response: JsonResponse; content: unknown }> {
    const headers = token === undefined ? {} : { authorization: token };
    const url = new URL(path, endpoint);
    const isSecure = url.protocol === 'https:';
    if (isSecure) agent ??= createAgent(host, tls);
    const request = { method: 'POST', headers, body, agent: isSecure ? agent : undefined };
    const response = await requestJson(host, url, { ...request, timeoutMs, bytesMax: answerBytesMax });
    if (response.status >= 300 && response.status < 400) throw new Error('unexpected redirect');
    const content = response.json();
    if (content === undefined) throw notJson(response);
    return { response, content };
  }

  /** From the member that answered last. */
  async function sendToAny(path: string, body: object) {
    const failures: string[] = [];
    let rejection: EtcdError | undefined;
    // Concurrent requests move `current`, and this one must still try each member.
    const first = current;
    for (const step of endpoints.keys()) {
      const index = (first + step) % endpoints.length;
      const endpoint = endpoints[index]!;
      try {
        const answer = await send(endpoint, path, body);
        const { data } = problem.safeParse(answer.content);
        // It runs without a leader, for example because it is cut off from the others.
        if (data?.code !== unavailable) return { ...answer, problem: data };
        failures.push(`${endpoint}: ${data.message}`);
      } catch (error) {
        agent = undefined;
        const isExplained = error instanceof CodedError;
        if (error instanceof EtcdError) rejection = error;
        failures.push(`${endpoint}: ${(isExplained ? undefined : errorCode(error)) ?? (error as Error).message}`);
      }
      if (current === index) current = (index + 1) % endpoints.length;
    }
    const reasons = failures.join('; ');
    if (rejection !== undefined) throw new EtcdError(rejection.code, `cannot use etcd: ${reasons}`, rejection.remedy);
    const remedy = tlsProblem.test(reasons)
      ? 'check etcd.ca_path, etcd.client_cert_path and etcd.client_key_path, and that the certificate of etcd has the host of the endpoint'
      : 'check that etcd runs, and etcd.endpoints';
    throw new EtcdError('etcd-unreachable', `no answer from etcd: ${reasons}`, remedy);
  }

  async function logIn(): Promise<void> {
    token = undefined;
    const { content, problem } = await sendToAny('/v3/auth/authenticate', { name: username, password });
    // Without authentication, etcd needs no token.
    if (problem?.code === failedPrecondition) return;
    if (problem !== undefined) throw rejected(problem.message);
    token = z.object({ token: z.string() }).parse(content).token;
  }

  return async (path, body, schema) => {
    if (username !== undefined && token === undefined) await logIn();
    let answer = await sendToAny(path, body);
    // Tokens expire, and a restarted member does not know them.
    if (username !== undefined && isLoginProblem(answer.problem)) {
      await logIn();
      answer = await sendToAny(path, body);
    }
    const { response, content, problem } = answer;
    if (problem !== undefined && isLoginProblem(problem)) throw rejected(problem.message);
    const parsed = schema.safeParse(content);
    if (problem !== undefined || !parsed.success) {
      const reason = problem?.message ?? `HTTP status ${response.status} with an unknown answer`;
      throw new EtcdError('etcd-request-failed', `etcd rejected ${path}: ${reason}`, 'use etcd 3.4 or newer, and check its log');
    }
    const date = Date.parse(response.headers.date ?? '');
    return { body: parsed.data, date: Number.isNaN(date) ? undefined : date };
  };
}

/** etcd sends errors of its HTTP server as plain text. */
function notJson({ status, bytes }: JsonResponse): Error {
  if (bytes === undefined) return new Error('the answer is too large');
  if (status === 404) {
    const remedy = 'add "enable-grpc-gateway: true" to the configuration file of etcd, and use version 3.4 or newer';
    return new EtcdError('etcd-request-failed', 'the JSON gateway is disabled (HTTP status 404)', remedy);
  }
  if (status === 400 && bytes.includes('CommonName')) {
    const remedy = 'use a client certificate without a common name, and log in with etcd.username and etcd.password';
    return new EtcdError('etcd-login-rejected', 'the JSON gateway rejects a client certificate with a common name', remedy);
  }
  return new Error('the answer is not JSON');
}

function isLoginProblem(problem: { readonly code: number; readonly message: string } | undefined): boolean {
  if (problem === undefined) return false;
  return (
    [permissionDenied, unauthenticated].includes(problem.code) || (problem.code === invalidArgument && loginProblem.test(problem.message))
  );
}

function rejected(reason: string): EtcdError {
  return new EtcdError(
    'etcd-login-rejected',
    `etcd rejected the login: ${reason}`,
    'check etcd.username and etcd.password, and the role of the user',
  );
}

function createAgent(host: Host, tls: TlsFilePaths): Agent {
  const { secureContext, options } = readClientContext(host, tls, {});
  return new Agent({ keepAlive: true, timeout: idleMs, secureContext, ca: options.ca });
}
