/** Fake nodes for tests without a network. */
import assert from 'node:assert/strict';
import { type ApiRequest, callBy, type NodeClient } from '../../../../src/cli/client/client.ts';
import { NodeError } from '../../../../src/cli/client/node-error.ts';

export type Asked = Pick<ApiRequest<never>, 'method' | 'path' | 'query' | 'body' | 'key'>;

export function scriptedNode(endpoint: string, answer: (asked: Asked) => unknown): NodeClient & { readonly asked: Asked[] } {
  const asked: Asked[] = [];
  const node: NodeClient & { readonly asked: Asked[] } = {
    endpoint,
    asked,
    call: callBy((options) => node.request(options)),
    async request({ shape, alsoStatus: _, ...question }) {
      asked.push(question);
      return shape.parse(answer(question));
    },
    through: () => assert.fail('a scripted node has no peers'),
    download: () => assert.fail('a scripted node has no files'),
  };
  return node;
}

export const unreachableNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('unreachable', endpoint, `${endpoint} is down`, 'start it');
  });

export const rejectingNode = (endpoint: string) =>
  scriptedNode(endpoint, () => {
    throw new NodeError('rejected', endpoint, 'there is no service a', 'list them', 'unknown-service');
  });
