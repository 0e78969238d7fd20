import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import ipaddr from 'ipaddr.js';
import { cookieBytesMax, createServerCookies, fullCookieBytes } from '../../../../src/dns/protocol/cookies.ts';

const secretA = 'e5e973e5a6b2a43f48e7dc849e37bfcf';
const oldSecret = 'dd3bdf9344b678b185a6f5cb60fca715';
const newSecret = '445536bcd2513298075a5d379663c962';

interface Asked {
  readonly secrets?: string;
  readonly client?: string;
  readonly at: number;
  /** As the query has it. */
  readonly cookie: string;
}

function complete({ secrets = secretA + secretA, client = '198.51.100.100', at, cookie }: Asked) {
  const bytes = new Uint8Array(cookieBytesMax);
  bytes.set(Buffer.from(cookie, 'hex'));
  const address = Uint8Array.from(ipaddr.parse(client).toByteArray());
  const cookies = createServerCookies(new DataView(Uint8Array.from(Buffer.from(secrets, 'hex')).buffer), () => at * 1000);
  const isValid = cookies.complete(new DataView(bytes.buffer), cookie.length / 2, address, 0, address.length);
  return { isValid, cookie: Buffer.from(bytes.subarray(0, fullCookieBytes)).toString('hex') };
}

describe('the examples of RFC 9018', () => {
  const a1 = '2464c4abcf10c957010000005cf79f111f8130c3eee29480';
  const rows: readonly (readonly [what: string, query: Asked, isValid: boolean, response: string])[] = [
    ['A.1: a new server cookie', { at: 1_559_731_985, cookie: '2464c4abcf10c957' }, false, a1],
    ['A.2: renewed after 40 minutes', { at: 1_559_734_385, cookie: a1 }, true, '2464c4abcf10c957010000005cf7a871d4a564a1442aca77'],
    [
      'A.3: another client, too late',
      { at: 1_559_734_700, client: '203.0.113.203', cookie: 'fc93fc62807ddb8601abcdef5cf78f71a314227b6679ebf5' },
      false,
      'fc93fc62807ddb86010000005cf7a9acf73a7810aca2381e',
    ],
    [
      'A.4: IPv6, and a secret that was replaced',
      {
        at: 1_559_741_961,
        client: '2001:db8:220:1:59de:d0f4:8769:82b8',
        secrets: newSecret + oldSecret,
        cookie: '22681ab97d52c298010000005cf7c57926556bd0934c72f8',
      },
      true,
      '22681ab97d52c298010000005cf7c609a6bb79d16625507a',
    ],
  ];
  for (const [what, query, isValid, cookie] of rows) {
    it(what, () => assert.deepEqual(complete(query), { isValid, cookie }));
  }

  it('A.3: reserved bits are hashed as they come', () => {
    const cookie = 'fc93fc62807ddb8601abcdef5cf78f71a314227b6679ebf5';
    assert.deepEqual(complete({ at: 0x5cf78f71, client: '203.0.113.203', cookie }), { isValid: true, cookie });
  });
});

describe('a server cookie', () => {
  const at = 1_559_731_985;
  const { cookie } = complete({ at, cookie: '2464c4abcf10c957' });
  const rows: readonly (readonly [what: string, query: Partial<Asked>, isValid: boolean, isRepeated: boolean])[] = [
    ['is repeated while it is new', { at: at + 1799 }, true, true],
    ['is renewed after half an hour', { at: at + 1800 }, true, false],
    ['is valid for an hour', { at: at + 3600 }, true, false],
    ['is not valid for longer', { at: at + 3601 }, false, false],
    ['is valid up to five minutes before its time', { at: at - 300 }, true, true],
    ['is not valid earlier', { at: at - 301 }, false, false],
    ['is not valid for another address', { client: '198.51.100.101' }, false, false],
    ['is not valid with other secrets', { secrets: newSecret + oldSecret }, false, false],
    ['is not valid with another client cookie', { cookie: cookie.replace('24', '25') }, false, false],
    ['is not valid in another version', { cookie: cookie.replace('c95701', 'c95702') }, false, true],
    ['is not valid in another length', { cookie: `${cookie}00` }, false, true],
  ];
  for (const [what, query, isValid, isSent] of rows) {
    it(what, () => {
      const outcome = complete({ at, cookie, ...query });
      assert.deepEqual([outcome.isValid, outcome.cookie === cookie], [isValid, isSent]);
    });
  }
});
