/** Schemas shared by requests and responses, and the roles that routes require. Those of answers are in `history/answer-shapes.ts`. */
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import { serviceName } from '../../base/values/scalars.ts';
import { type Clock, clockOffsetSeconds } from '../../platform/clock.ts';
import { type EffectiveStatus, effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import type { Endpoint } from '../../projections/servers/endpoint.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { ApiError, errorBody } from './errors.ts';

/** One line of text from a user, valid UTF-8 and without terminal control characters. */
export function textLine(charactersMax: number): z.ZodType<string, string> {
  return z
    .string('expected some text')
    .trim()
    .min(1, 'expected some text')
    .max(charactersMax, `expected at most ${charactersMax} characters`)
    .regex(/^[^\p{Cc}\p{Cs}\p{Zl}\p{Zp}]*$/u, 'expected one line of text, without control characters');
}

/** `?name=true`. */
export const flag = z
  .enum(['true', 'false'], 'expected true or false')
  .default('false')
  .transform((text) => text === 'true');

/** Unknown query parameters are rejected: a misspelled `dry_run` must not execute the command. */
export const noQuery = z.strictObject({});

/** `preValidation` of a DELETE route. An ignored body would remove more than the client meant. Routes of 0.1.0 still ignore it. */
export async function rejectBody({ body, routeOptions }: FastifyRequest): Promise<void> {
  if (body === undefined || body === null || JSON.stringify(body) === '{}') return;
  const names = Object.keys((routeOptions.schema?.querystring as z.ZodObject | undefined)?.shape ?? {});
  const remedy = names.length === 0 ? 'send no body' : `send query parameters instead: ${names.join(', ')}`;
  throw new ApiError('request-invalid', 'body: this DELETE request takes none', remedy);
}

/** A deadline, as the system clock will show it when it expires: event timestamps may be ahead of that clock. */
export function formatDeadline(clock: Pick<Clock, 'now' | 'systemNow'>, at: number): string {
  return formatTime(at - clockOffsetSeconds(clock) * 1_000);
}

/** The role that a route requires. */
export const viewerAccess = { access: 'viewer' } as const;
export const operatorAccess = { access: 'operator' } as const;
export const adminAccess = { access: 'admin' } as const;
export const probeAccess = { access: 'probe' } as const;

export const errorResponses = { '4xx': errorBody, '5xx': errorBody };

/** All responses of a route: its own schema, and errors. */
export function responses<S extends z.ZodType>(shape: S) {
  return { 200: shape, ...errorResponses };
}

/** The schema of a route without path parameters or body. `summary`: one line for the OpenAPI document. */
export function routeSchema<Q extends z.ZodType, S extends z.ZodType>(summary: string, querystring: Q, answer: S) {
  return { summary, querystring, response: responses(answer) };
}

/**
 * The statuses of the original, and `unknown` for servers not checked yet. `stale` results from missing agent
 * heartbeats.
 */
const effectiveStatuses = {
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  draining: 'draining',
  stale: 'stale',
  unknown: 'unknown',
} as const satisfies Record<EffectiveStatus['status'], string>;
export const effectiveStatus = z.enum(['healthy', 'unhealthy', 'stale', 'draining', 'unknown']);

export function effectiveStatusText(state: State, server: Server): z.output<typeof effectiveStatus> {
  return effectiveStatuses[effectiveStatusOf(state, server).status];
}

export interface Target {
  readonly address: string;
  /** null: all ports of the address. */
  readonly port: number | null;
}

/** Without brackets, text with more than one colon is an IPv6 address without a port. */
export function parseTarget(text: string): Target | undefined {
  const { host, port = null } = splitHostPort(text);
  const address = canonicalAddress(host);
  if (address === undefined || (text.startsWith('[') && !address.includes(':'))) return undefined;
  if (port !== null && (port < 1 || port > 65_535)) return undefined;
  return { address, port };
}

const target = z.string().transform((text, context): Target => {
  const parsed = parseTarget(text);
  if (parsed !== undefined) return parsed;
  context.issues.push({ code: 'custom', input: text, message: 'expected ADDRESS or ADDRESS:PORT, with an IPv6 address in brackets' });
  return z.NEVER;
});

/** A server of a service, in path syntax. */
export const endpoint = target.transform(({ address, port }, context): Endpoint => {
  if (port !== null) return { address, port };
  context.issues.push({ code: 'custom', input: address, message: 'expected ADDRESS:PORT, with an IPv6 address in brackets' });
  return z.NEVER;
});

/** The path of one override. */
export const overridePath = z.strictObject({ service: serviceName, target });
