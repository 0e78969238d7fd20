import assert from 'node:assert/strict';
import { it } from 'node:test';
import { unreachable } from '../../../../src/cli/client/node-error.ts';

for (const code of ['ERR_TLS_CERT_ALTNAME_INVALID', 'CERT_HAS_EXPIRED'])
  it(`says how to renew the certificate after ${code}`, () => {
    const { remedy } = unreachable('https://192.0.2.54:8080', Object.assign(new Error(), { code }), '1s');
    assert.match(String(remedy), /api\.tls on the node.*"opengslb config certificate"/);
  });
