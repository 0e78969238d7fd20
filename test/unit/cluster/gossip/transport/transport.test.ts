import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createReceiveLimiter } from '../../../../../src/cluster/gossip/transport/transport.ts';

const limits = { datagramsPerSecond: 10, invalidPerSecond: 2, invalidSources: 2 };
const limiterFor = (members: readonly string[] = []) => createReceiveLimiter(limits, (address) => members.includes(address));

describe('receive limiter', () => {
  it('accepts up to the limit of datagrams per second from all sources', () => {
    const limiter = limiterFor(['member']);
    for (let index = 0; index < limits.datagramsPerSecond; index += 1) assert.equal(limiter.check('member', 5_000 + index), undefined);
    assert.equal(limiter.check('member', 5_999), 'flood');
    assert.equal(limiter.check('member', 6_000), undefined, 'the limit applies to each second');
  });

  it('drops datagrams of an address that sent invalid ones', () => {
    const limiter = limiterFor();
    for (let index = 0; index < limits.invalidPerSecond; index += 1) {
      assert.equal(limiter.check('unknown', 5_000), undefined);
      limiter.countInvalid('unknown');
    }
    assert.equal(limiter.check('unknown', 5_500), 'garbage');
    assert.equal(limiter.check('other', 5_500), undefined, 'other addresses are not affected');
    assert.equal(limiter.check('unknown', 6_000), undefined, 'only until the next second');
  });

  it('never drops datagrams of a member, because its address can be forged', () => {
    const limiter = limiterFor(['member']);
    for (let index = 0; index < 5; index += 1) {
      assert.equal(limiter.check('member', 5_000), undefined);
      limiter.countInvalid('member');
    }
  });

  it('counts a limited number of addresses separately and all others together', () => {
    const limiter = limiterFor();
    assert.equal(limiter.check('one', 5_000), undefined);
    for (const address of ['one', 'two', 'three', 'four']) limiter.countInvalid(address);
    assert.equal(limiter.check('one', 5_000), undefined, 'its own count is below the limit');
    assert.equal(limiter.check('five', 5_000), 'garbage', 'three and four share one count');
  });
});
