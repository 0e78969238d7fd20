/** The identity provider of a scenario. It publishes one key by OpenID Connect Discovery, and signs a token for each person and team. */
import { createPublicKey, sign } from 'node:crypto';
import { createServer } from 'node:https';
import { makeAuthority } from '../cluster/identity/certificate.ts';
import { keyPem, pemOf } from '../cluster/identity/own-certificate.ts';
import { issuerParty, type Parties } from './parties.ts';
import type { Machine } from './world/machine.ts';
import { seededRandomness } from './world/seeded-randomness.ts';
import type { World } from './world/world.ts';

export interface IdentityProvider {
  readonly url: string;
  /** It outlasts each step of a clock. Its bytes differ from run to run, and no node records them. */
  tokenOf(subject: string): string;
  /** The command that trusts the tokens of one subject by a rule of that name, without the role. The machine gets the certificate authority. */
  trustOn(machine: Machine, subject: string): readonly string[];
}

const audience = 'gslb';
const expirySeconds = Date.UTC(9_000) / 1_000;
/** In memory, so that a full disk does not keep a person from trying. */
const authorityPath = '/run/issuer.crt';

const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

export function startIdentityProvider(world: World, parties: Parties): IdentityProvider {
  const host = parties.addressOf(issuerParty);
  const url = `https://${host}`;
  const randomness = seededRandomness(world.seed, issuerParty);
  const authority = makeAuthority(randomness, issuerParty, [host]);
  const key = randomness.privateKey('P-256');
  const documents: Readonly<Record<string, object>> = {
    '/.well-known/openid-configuration': { issuer: url, jwks_uri: `${url}/keys` },
    '/keys': { keys: [createPublicKey(key).export({ format: 'jwk' })] },
  };
  world.addMachine({ name: issuerParty, addresses: [host] }).start(({ network }) => {
    const credentials = { cert: pemOf(authority), key: keyPem(authority.privateKey) };
    const server = createServer(credentials, (request, response) => response.end(JSON.stringify(documents[request.url ?? ''])));
    return new Promise((_, reject) => network.adopt(server, 'webhook').on('error', reject).listen({ host, port: 443 }));
  });
  return {
    url,
    tokenOf(subject) {
      const content = `${encoded({ alg: 'ES256' })}.${encoded({ iss: url, aud: audience, sub: subject, exp: expirySeconds })}`;
      return `${content}.${sign('sha256', Buffer.from(content), { key, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
    },
    trustOn({ disk }, subject) {
      disk.files.writeFileSync(authorityPath, pemOf(authority));
      return [
        'tokens',
        'trust',
        subject,
        '--issuer',
        url,
        '--issuer-ca',
        authorityPath,
        '--audience',
        audience,
        '--claim',
        `sub=${subject}`,
      ];
    },
  };
}
