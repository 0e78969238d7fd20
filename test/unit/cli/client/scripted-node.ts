/** Fake nodes for tests without a network. */
import assert from 'node:assert/strict';
import type { z } from 'zod';
import { type ApiRequest, clientOf, type NodeClient } from '../../../../src/cli/client/client.ts';
import { NodeError } from '../../../../src/cli/client/node-error.ts';

/** Required fields that `answer` leaves out get an empty value, so that a test states only those that it is about. */
export function scriptedNode(endpoint: string, answer: (asked: ApiRequest) => unknown): NodeClient & { readonly asked: ApiRequest[] } {
  const asked: ApiRequest[] = [];
  const clientFor = (schema?: z.ZodType) =>
    clientOf({
      endpoint,
      async send(question) {
        asked.push(question);
        return { status: 200, headers: {}, body: completed(schema, answer(question)) };
      },
      open: () => assert.fail('a scripted node has no files'),
    });
  return { ...clientFor(), asked, call: (operation, ...request) => clientFor(operation.responses[200]).call(operation, ...request) };
}

const emptyValues = { string: '', enum: '', number: 0, boolean: false, record: {} };

function completed(schema, value) {
  const { type, shape, element, innerType } = schema?.def ?? {};
  if (value === undefined && type === 'optional') return value;
  if (type === 'optional' || type === 'nullable') return value == null ? null : completed(innerType, value);
  if (type === 'array') return (value ?? []).map((each) => completed(element, each));
  if (type !== 'object') return value ?? emptyValues[type];
  const fields = Object.entries(shape).map(([name, field]) => [name, completed(field, value?.[name])]);
  return { ...value, ...Object.fromEntries(fields.filter(([, field]) => field !== undefined)) };
}

export const unreachableNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('unreachable', endpoint, `${endpoint} is down`, 'start it');
  });

export const rejectingNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('rejected', endpoint, 'there is no name a', 'list them', 'unknown-service');
  });
