/** Since when a key change is visible in responses: one row for each row of the table of `served-key-changes.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createServedKeyChanges } from '../../../../../src/dns/dnssec/keys/served-key-changes.ts';

const minute = 60_000;
const startedAt = 100 * minute;
const zone = 'app.example';

describe('servedSince', () => {
  const given = (resumedAt = 0) =>
    createServedKeyChanges(
      () => startedAt,
      () => resumedAt,
    );

  it('returns nothing until a build has started after the change and finished', () => {
    const changes = given();
    changes.changed(zone);
    assert.equal(changes.servedSince(zone, startedAt + 1), undefined);
    changes.buildStarted()(startedAt + 500);
    assert.equal(changes.servedSince(zone, startedAt + 1), startedAt + 500);
  });

  it('ignores a build that was started before the change', () => {
    const changes = given();
    changes.changed(zone);
    const first = changes.buildStarted();
    changes.changed(zone);
    first(startedAt + 500);
    assert.equal(changes.servedSince(zone, startedAt + 400), undefined);
    changes.buildStarted()(startedAt + 900);
    assert.equal(changes.servedSince(zone, startedAt + 400), startedAt + 900);
  });

  it('returns the first build after the change, also after later builds', () => {
    const changes = given();
    changes.changed(zone);
    changes.buildStarted()(startedAt + 500);
    changes.changed('other.example');
    changes.buildStarted()(startedAt + 900);
    assert.equal(changes.servedSince(zone, startedAt + 1), startedAt + 500);
  });

  it('returns the start time for a change shortly before it, because the key may not have been published then', () => {
    assert.equal(given().servedSince(zone, startedAt - 9 * minute), startedAt);
  });

  it('returns the end of a long downtime after the change', () => {
    assert.equal(given(50 * minute).servedSince(zone, minute), 50 * minute);
  });

  it('returns the time of a change that is much older than the start', () => {
    assert.equal(given().servedSince(zone, startedAt - 10 * minute), startedAt - 10 * minute);
  });
});
