/** Fake nodes for tests without a network. */
import assert from 'node:assert/strict';
import { type ApiRequest, clientOf, type NodeClient } from '../../../../src/cli/client/client.ts';
import { NodeError } from '../../../../src/cli/client/node-error.ts';

export function scriptedNode(endpoint: string, answer: (asked: ApiRequest) => unknown): NodeClient & { readonly asked: ApiRequest[] } {
  const asked: ApiRequest[] = [];
  const client = clientOf({
    endpoint,
    async send(question) {
      asked.push(question);
      return { status: 200, headers: {}, body: await answer(question) };
    },
    open: () => assert.fail('a scripted node has no files'),
  });
  return { ...client, asked };
}

export const unreachableNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('unreachable', endpoint, `${endpoint} is down`, 'start it');
  });

export const rejectingNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('rejected', endpoint, 'there is no service a', 'list them', 'unknown-service');
  });
