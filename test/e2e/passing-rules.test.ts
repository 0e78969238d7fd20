/** A real nginx and a real Caddy keep the promises of `docs/passing-on.md`, and an agent understands their logs. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { outcomeOf, parseLine } from '../../src/inputs/access-logs/parse-line.ts';
import { missing } from '../support/programs.ts';
import { whyNoNamespaces } from './network-namespaces.ts';
import { observe } from './passing-hosts.ts';
import type { Exchange } from './passing-rules-in-namespaces.ts';
import { clientAddresses } from './site-hosts.ts';

const [page, order] = ['GET /page', 'POST /order one'];

function understood(line: string): string {
  const request = parseLine(line);
  if (typeof request === 'string') return request;
  const notes = [request.mark === 'received' && ' for the other host', request.isForwarded && ' by a proxy'];
  return `${request.client} ${outcomeOf(request)}${notes.filter(Boolean).join('')}`;
}

for (const webServer of ['nginx', 'caddy'])
  describe(webServer, { skip: whyNoNamespaces() ?? missing(webServer) }, () => {
    let seen: Record<string, Exchange>;
    before(async () => (seen = await observe('passing-rules-in-namespaces.ts', webServer)));
    const outcome = (title: string) => [seen[title].response, ...seen[title].received];
    const logged = (title: string) => seen[title].lines.map((lines) => lines.map(understood));
    const [success, passed, error] = ['success', 'passed', 'error'].map((each) => `${clientAddresses[0]} ${each}`);

    test('passes nothing on while the application works', () => {
      assert.deepEqual(outcome('working'), ['200 web1', [page], []]);
      assert.deepEqual(logged('working'), [[success], []]);
    });

    test('passes a GET and a POST on while the application is dead', () => {
      assert.deepEqual(outcome('dead GET'), ['200 web2', [], [page]]);
      assert.deepEqual(outcome('dead POST'), ['200 web2', [], [order]]);
    });

    test('passes a large or streamed body on whole, or not at all', () => {
      const expected = (request: string) => (webServer === 'nginx' ? ['200 web2', [], [request]] : ['502', [], []]);
      assert.deepEqual(outcome('dead upload'), expected('POST /upload xxxxxxx'));
      assert.deepEqual(outcome('dead stream'), expected(order));
    });

    test('passes a GET on that the application has received', () => {
      assert.deepEqual([seen['crashing GET'].response, seen['hanging GET'].response], ['200 web2', '200 web2']);
    });

    test('runs no POST twice', () => {
      assert.deepEqual(outcome('crashing POST'), ['502', [order], []]);
      assert.deepEqual(outcome('hanging POST'), ['504', [order], []]);
      assert.deepEqual(outcome('dead and crashing POST'), ['502', [], [order]]);
    });

    test('does not pass the health check on', () => {
      assert.deepEqual(outcome('dead check'), ['502', [], []]);
    });

    test('sends no request back', () => {
      assert.match(String(logged('both dead')), new RegExp(`^${error},${error}( for the other host)?$`));
    });

    test('waits two seconds for a host that does not respond', () => {
      for (const { response, ms } of [seen.dark, seen['still dark']]) {
        assert.match(response, /^50[24]$/);
        assert(ms > 1_900 && ms < 4_000, `${ms} ms`);
      }
    });

    test('logs a passed request as such on the first host, and as a visit of its client on the second', () => {
      assert.deepEqual(logged('dead GET'), [[passed], [`${success} for the other host`]]);
    });

    test('lets no client write the mark of a passed request, or another address', () => {
      assert.match(String(logged('forged')), new RegExp(`^${success}( by a proxy)?,$`));
    });
  });
