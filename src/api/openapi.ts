/** The OpenAPI 3.1 document, generated from the schemas that validate requests and responses. */

import type { RouteOptions } from 'fastify';
import { z } from 'zod';
import { errorBody } from './http/errors.ts';
import type { Api } from './http/server.ts';
import { readOperation } from './operations/operation.ts';
import type { RouteContext } from './route-context.ts';
import { serve } from './serve.ts';

type JsonSchema = z.core.JSONSchema.BaseSchema;

/** As `serve.ts` registers them. */
interface RouteSchemas extends Partial<Readonly<Record<'params' | 'querystring' | 'headers' | 'body', z.ZodType>>> {
  readonly summary?: string;
  readonly response?: Readonly<Record<string, z.ZodType>>;
}

const getOpenapi = readOperation({
  path: '/openapi.json',
  summary: 'Get the OpenAPI document',
  responses: { 200: z.looseObject({ openapi: z.string() }) },
});

/** Must be registered before the other routes, which it collects. */
export function openapiRoutes(api: Api, { version }: RouteContext): void {
  const routes: RouteOptions[] = [];
  api.addHook('onRoute', (route) => void routes.push({ ...route }));
  let document: Record<string, unknown> | undefined;
  serve(api, getOpenapi, () => (document ??= openapiDocument(routes, version)) as { openapi: string });
}

/** HEAD routes are omitted. */
function openapiDocument(routes: readonly RouteOptions[], version: string): Record<string, unknown> {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const route of routes) {
    const [method, path] = [String(route.method), route.url.replace(/:(\w+)/g, '{$1}')];
    if (method !== 'HEAD') (paths[path] ??= {})[method.toLowerCase()] = operationOf(method, path, route);
  }
  return {
    openapi: '3.1.1',
    info: { title: 'opengslb', version, license: { name: 'Apache-2.0', identifier: 'Apache-2.0' } },
    paths,
    components: {
      schemas: { Error: jsonSchemaOf(errorBody, 'output') },
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: 'Token from `api.tokens`.' } },
    },
  };
}

function operationOf(method: string, path: string, { config, schema = {} }: RouteOptions): Record<string, unknown> {
  const access = config?.access ?? 'admin';
  const idOf = (part: string) => `urn:opengslb:${method}:${encodeURI(path)}:${part}`;
  const { summary, params, querystring, headers, body, response = {} } = schema as RouteSchemas;
  return {
    summary,
    ...(access === 'open' ? { security: [] } : { description: `Role: ${access}.`, security: [{ token: [] }, {}], 'x-role': access }),
    parameters: [...parametersIn('path', params), ...parametersIn('query', querystring), ...parametersIn('header', headers)],
    ...(body !== undefined && { requestBody: { required: true, content: json(jsonSchemaOf(body, 'input'), idOf('body')) } }),
    responses: Object.fromEntries(Object.entries(response).map(([status, shape]) => [status.toUpperCase(), answerOf(shape, idOf(status))])),
  };
}

function parametersIn(location: 'path' | 'query' | 'header', shape: z.ZodType | undefined): Record<string, unknown>[] {
  if (shape === undefined) return [];
  const { properties = {}, required = [] } = jsonSchemaOf(shape, 'input');
  return Object.entries(properties).map(([name, property]) => {
    const { description, ...schema } = property as JsonSchema;
    return { name, in: location, required: required.includes(name), ...(description !== undefined && { description }), schema };
  });
}

function answerOf(shape: z.ZodType, id: string): Record<string, unknown> {
  const described = shape.description ?? 'Successful response.';
  if (shape instanceof z.ZodUndefined) return { description: described };
  const schema = shape === (errorBody as z.ZodType) ? { $ref: '#/components/schemas/Error' } : jsonSchemaOf(shape, 'output');
  return { description: described, content: json(schema, id) };
}

/** Without `$id`, a reference to its `$defs` would be resolved from the root of the document. */
function json(schema: object, $id: string): Record<string, unknown> {
  return { 'application/json': { schema: '$defs' in schema ? { $id, ...schema } : schema } };
}

/** Input: as sent, before normalization. Output: as returned. */
function jsonSchemaOf(shape: z.ZodType, io: 'input' | 'output'): JsonSchema {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(shape, { io, unrepresentable: 'any' });
  return schema as JsonSchema;
}
