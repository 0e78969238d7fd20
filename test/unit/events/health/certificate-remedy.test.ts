/** The remedy belongs to the reasons of real errors. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { certificateRemedy } from '../../../../src/events/health/certificate-remedy.ts';
import { reasonOf } from '../../../../src/inputs/health/failure-reasons.ts';

it('names NODE_EXTRA_CA_CERTS for certificates that are not trusted, and for no other error', () => {
  const remedyOf = (code: string) => certificateRemedy(reasonOf(Object.assign(new Error(code), { code })));
  for (const code of ['DEPTH_ZERO_SELF_SIGNED_CERT', 'SELF_SIGNED_CERT_IN_CHAIN', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'])
    assert.match(remedyOf(code) ?? '', /NODE_EXTRA_CA_CERTS/);
  for (const code of ['CERT_HAS_EXPIRED', 'ECONNREFUSED']) assert.equal(remedyOf(code), undefined);
});
