/** The validator of documents predicts the recorded reactions of a real Traefik. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { traefikReaction } from '../../../../support/traefik-validator.ts';

interface Recorded {
  readonly name: string;
  /** Another response than a document: a status, or text that is not JSON. */
  readonly document: object | number | string;
  readonly routers?: Readonly<Record<string, { readonly status: 'enabled' | 'disabled' }>>;
  readonly errors: readonly string[];
}

const { cases } = JSON.parse(readFileSync('test/fixtures/traefik-http-provider.json', 'utf8')) as { cases: readonly Recorded[] };
const documents = cases.filter(({ document }) => typeof document === 'object');

test('the record has documents of each kind', () => assert.equal(documents.length, 17));

for (const { name, document, routers = {}, errors } of documents) {
  const isRejected = errors.some((error) => error.includes('cannot decode configuration data'));
  const disabled = Object.keys(routers).filter((router) => routers[router]?.status === 'disabled');
  test(`${name}: ${isRejected ? 'rejected' : `disables ${disabled.join(', ') || 'no router'}`}`, () => {
    const reaction = traefikReaction(document, ['web', 'tcp', 'udp']);
    if (isRejected) assert('rejected' in reaction);
    else assert.deepEqual(reaction, { disabled: disabled.map((router) => router.replace(/@http$/, '')) });
  });
}
