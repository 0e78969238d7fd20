/**
 * Error responses. Every error has one body, `{error, code, reason, remedy}`: a sentence, the HTTP status, a reason
 * from a closed list for programs, and a remedy. The reason determines the status. Rejected commands, unknown paths,
 * wrong methods, thrown errors and unreadable requests are all converted to this body.
 */

import { STATUS_CODES } from 'node:http';
import type { FastifyError, FastifyReply } from 'fastify';
import { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import { UnconfirmedRequestError } from '../../cluster/leases/value-store.ts';
import type { Rejection } from '../../commands/command.ts';
import { type RejectionReason, rejectionStatuses } from '../../commands/rejection-reasons.ts';
import { LogError } from '../../engine/log/log.ts';
import type { Time } from '../../platform/host/time.ts';
import type { Logger } from '../../platform/logger.ts';
import { diskRemedyOf } from '../../platform/synced-files.ts';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';
import { apiLimits } from './limits.ts';
import { replacementOf } from './replaced-routes.ts';
import type { Api } from './server.ts';

/** Reasons for which the API itself rejects a request, with their HTTP status. */
const apiStatuses = {
  'request-malformed': 400,
  'request-invalid': 400,
  'token-missing': 401,
  'token-unknown': 401,
  'token-rejected': 401,
  'address-not-allowed': 403,
  'host-not-allowed': 403,
  'cross-site': 403,
  'unknown-peer': 404,
  'unknown-node': 404,
  'unknown-entry': 404,
  'peer-unreachable': 502,
  'tokens-needed': 403,
  'unknown-monitor': 404,
  'zone-not-served': 404,
  'unknown-route': 404,
  'method-not-allowed': 405,
  'request-timeout': 408,
  'gossip-key-rejected': 409,
  'history-differs': 409,
  'no-peers': 409,
  'provider-token-rejected': 409,
  'log-dropped': 410,
  'body-too-large': 413,
  'media-type-unsupported': 415,
  'upgrade-required': 426,
  'too-many-requests': 429,
  'headers-too-large': 431,
  'internal-error': 500,
  'not-available': 503,
} as const;

const statuses = { ...apiStatuses, ...rejectionStatuses };
export type ErrorReason = keyof typeof apiStatuses | RejectionReason;
/** The closed list: reasons are added, never renamed. */
export const errorReasons = Object.keys(statuses) as [ErrorReason, ...ErrorReason[]];

export const errorBody = z
  .strictObject({
    error: z.string().describe('Description of the error.'),
    code: z.int().describe('HTTP status code.'),
    reason: z.enum(errorReasons).describe('Error code for programs.'),
    remedy: z.string().describe('How to resolve the error.'),
  })
  .meta({ description: 'The request was rejected or failed.' });
export type ErrorBody = z.output<typeof errorBody>;

/** Thrown when a request is rejected; converted into the error response. */
export class ApiError extends ProgramError {
  readonly body: ErrorBody;
  constructor(reason: ErrorReason, error: string, remedy: string) {
    super(error, remedy);
    this.body = { error, code: statuses[reason], reason, remedy };
  }
}

/** Ends the work for a client that no longer waits for it. */
export function clientDisconnected(): ApiError {
  return new ApiError('request-timeout', 'client disconnected before the response', 'retry');
}

export function rejectionError({ rejected: reason, error, remedy }: Rejection): ApiError {
  return new ApiError(reason, error, remedy);
}

const partNames: Readonly<Record<string, string>> = { params: 'path', querystring: 'query', headers: 'header', body: 'body' };

/** `body.reason: expected ...; query.force: expected ...` */
export function schemaError(part: string, problems: readonly z.core.$ZodIssue[]): ApiError {
  const sentences = problems
    .slice(0, apiLimits.problemsShown)
    .map(({ path, message }) => `${[partNames[part] ?? part, ...path].join('.')}: ${shortened(message)}`);
  const omitted = problems.length - sentences.length;
  if (omitted > 0) sentences.push(`and ${omitted} more`);
  return new ApiError('request-invalid', sentences.join('; '), 'correct the listed fields');
}

/** Client input is repeated in errors, but truncated. */
export function shortened(text: string): string {
  return truncateWithEllipsis(text, apiLimits.echoedCharactersMax);
}

/** The path of a push monitor contains its token, also if it is misspelled or percent-encoded. */
function shownUrl(url: string): string {
  const decoded = url.replace(/%([2-7][0-9a-f])/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  return shortened(/\/push\//i.test(decoded) ? decoded.replace(/(\/push\/).*$/is, '$1***') : url);
}

/** The reason for an unreadable request, from the error of Node's HTTP parser. */
export function connectionError(code: string | undefined): ApiError {
  if (code === 'HPE_HEADER_OVERFLOW') {
    return new ApiError(
      'headers-too-large',
      `request headers exceed ${apiLimits.headBytesMax / 1024} KiB`,
      'send fewer or shorter headers',
    );
  }
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') {
    const seconds = apiLimits.requestMsMax / 1000;
    return new ApiError('request-timeout', `request not received within ${seconds} seconds`, 'send the complete request without a pause');
  }
  return new ApiError('request-malformed', 'not an HTTP/1.1 request', 'send plain HTTP/1.1 to this port');
}

/** A complete HTTP response, for a connection whose request could not be parsed. */
export function rawResponse({ body }: ApiError): string {
  const text = JSON.stringify(body);
  const headers = [
    `HTTP/1.1 ${body.code} ${STATUS_CODES[body.code]}`,
    'content-type: application/json; charset=utf-8',
    `content-length: ${Buffer.byteLength(text)}`,
    'connection: close',
  ];
  return `${headers.join('\r\n')}\r\n\r\n${text}`;
}

/** `logger` receives internal errors. */
export function handleErrors(time: Time, api: Api, logger: Logger): void {
  api.setNotFoundHandler(({ method, url }, reply) => {
    const path = shownUrl(url.replace(/\?.*$/, ''));
    const methods = methodsOf(api, url);
    if (methods.length === 0) {
      throw new ApiError('unknown-route', `there is no route ${path}`, replacementOf(url) ?? 'check the path; routes start with /api/v1');
    }
    void reply.header('allow', methods.join(', '));
    throw new ApiError('method-not-allowed', `${path} does not support ${method}`, `use ${methods.join(' or ')}`);
  });
  api.setErrorHandler(async (error: FastifyError, request, reply) => {
    const answer = errorOf(error, request.routeOptions.bodyLimit);
    // The exchange logs an unreachable peer once, while a dashboard asks for it every few seconds.
    if (answer.body.code >= 500 && answer.body.reason !== 'peer-unreachable')
      logger.error({ err: error, method: request.method, url: shownUrl(request.url) }, 'request failed');
    // Otherwise a client that ignores `retry-after` takes the time of all others.
    if (answer.body.reason === 'too-many-requests') await time.sleep(apiLimits.rejectionDelayMs);
    return sendError(reply, withRules(answer, request.identity?.limits.rules));
  });
}

/** The limits of a provider's token are in rules, which its holder cannot list. */
function withRules(answer: ApiError, rules: Readonly<Record<'applied' | 'others', readonly string[]>> | undefined): ApiError {
  const { reason, error, remedy } = answer.body;
  if (reason !== 'token-limited' || rules === undefined) return answer;
  const others = rules.others.length === 0 ? '' : `; matching but not applied: ${rules.others.join(', ')}`;
  return new ApiError('token-limited', `${error} (applied rules: ${rules.applied.join(', ')}${others})`, remedy);
}

/** Headers that HTTP requires with some errors (RFC 6750 section 3, RFC 6585 section 4). */
const headersOf: Partial<Record<ErrorReason, Readonly<Record<string, string>>>> = {
  'token-missing': { 'www-authenticate': 'Bearer realm="opengslb"' },
  'token-rejected': { 'www-authenticate': 'Bearer realm="opengslb", error="invalid_token"' },
  'token-unknown': { 'www-authenticate': 'Bearer realm="opengslb", error="invalid_token"' },
  'role-insufficient': { 'www-authenticate': 'Bearer realm="opengslb", error="insufficient_scope"' },
  'too-many-requests': { 'retry-after': '1' },
};

export function sendError(reply: FastifyReply, { body }: ApiError): FastifyReply {
  void reply.headers({ ...securityHeaders, ...headersOf[body.reason] });
  return reply.code(body.code).header('content-type', 'application/json; charset=utf-8').serializer(JSON.stringify).send(body);
}

/** Converts errors of fastify into API errors. */
const frameworkErrors: Readonly<Record<string, ConstructorParameters<typeof ApiError>>> = {
  FST_ERR_CTP_INVALID_MEDIA_TYPE: [
    'media-type-unsupported',
    'request body is not application/json',
    'send JSON with the header Content-Type: application/json',
  ],
  FST_ERR_CTP_INVALID_JSON_BODY: ['request-malformed', 'request body is not valid JSON', 'send a JSON object'],
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: [
    'request-malformed',
    'request body does not match Content-Length',
    'correct the header Content-Length',
  ],
  FST_ERR_BAD_URL: ['request-malformed', 'invalid path encoding', 'percent-encode the path as UTF-8'],
  FST_ERR_MAX_PARAM_LENGTH: ['request-invalid', `path segment exceeds ${apiLimits.pathPartCharactersMax} characters`, 'use a shorter name'],
};

/**
 * Converts a thrown error into a response. An unexpected error is an internal error, and its details are not exposed.
 */
export function errorOf(
  error: FastifyError | ApiError | LogError | UnconfirmedRequestError,
  bodyBytesMax: number = apiLimits.bodyBytesMax,
): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof UnconfirmedRequestError) return new ApiError('not-available', error.message, error.remedy);
  if (error.code === 'FST_ERR_CTP_BODY_TOO_LARGE')
    return new ApiError('body-too-large', `request body exceeds ${bodyBytesMax} bytes`, 'send a smaller body');
  if (error instanceof LogError && error.code === 'log-dropped') return new ApiError('log-dropped', error.message, error.remedy);
  if (error instanceof LogError) return new ApiError('log-unavailable', error.message, error.remedy);
  // Programs rely on this reason and status when a key or a secret cannot be stored.
  const remedy = diskRemedyOf(error) ?? (error instanceof ProgramError && error.code === 'secrets-unavailable' ? error.remedy : undefined);
  if (remedy !== undefined) return new ApiError('internal-error', error.message, remedy);
  const known = frameworkErrors[error.code];
  if (known !== undefined) return new ApiError(...known);
  if (error.statusCode !== undefined && error.statusCode >= 400 && error.statusCode < 500) {
    return new ApiError('request-malformed', `malformed request: ${shortened(error.message)}`, 'correct the request');
  }
  return new ApiError('internal-error', 'internal error', 'see the log output of the node, and report the error');
}

/** The methods of the routes that match a path; empty if there is no such path. An empty part of a path names nothing. */
function methodsOf(api: Api, url: string): readonly string[] {
  return api.supportedMethods.toSorted().filter((method) => {
    const params = api.findRoute({ method, url })?.params;
    return params !== undefined && !Object.values(params).includes('');
  });
}

/**
 * Security headers of every response: no framing, no content sniffing, no caching. A page can override them for
 * itself.
 */
export const securityHeaders = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
} as const;
