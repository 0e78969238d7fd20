/** Whether a node may notify, while it loses its lease or the store fails. */
import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { restoreSession, type Session } from '../../../../src/outputs/notifications/session.ts';

describe('session of a term', () => {
  let token: number | undefined;
  let write: (text: string) => Promise<boolean>;
  let warnings: string[];
  let session: Session;
  beforeEach(async () => {
    token = 7;
    write = async () => true;
    warnings = [];
    const lease = { token: () => token, readNote: async () => undefined, writeNote: (text: string) => write(text) };
    const logger = { warn: (_details: unknown, message?: string) => void warnings.push(String(message)) };
    session = (await restoreSession(lease, 7, logger))!;
  });
  const change = () => session.sent.set(`webhook ${session.sent.size}`, new Map());

  test('ends when another node holds the lease, by the answer of the store alone', async () => {
    assert.deepEqual([await session.save(), session.isValid()], [true, true]);
    write = async () => false;
    change();
    assert.deepEqual([await session.save(), session.isValid()], [false, false]);
    assert.equal(await session.save(), false);
  });

  test('ends with the term, also if the same node has the next one', () => {
    token = undefined;
    assert.equal(session.isValid(), false);
    token = 8;
    assert.equal(session.isValid(), false);
  });

  test('continues while the note cannot be stored, with one warning', async () => {
    write = () => Promise.reject(new Error('request is too large'));
    for (let attempt = 0; attempt < 2; attempt += 1) {
      change();
      assert.deepEqual([await session.save(), session.isValid()], [true, true]);
    }
    assert.deepEqual(warnings, ['notifications cannot be stored, some may be repeated']);
  });
});
