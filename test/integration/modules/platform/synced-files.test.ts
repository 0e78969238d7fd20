import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Files } from '../../../../src/platform/host/files.ts';
import { addAllSynced, makeSyncedFolder, replaceInBackground, replaceSynced } from '../../../../src/platform/synced-files.ts';
import { leftByPowerLoss, textIn } from '../../../support/power-loss.ts';

const replacements = {
  replaceSynced: (files: Files) => replaceSynced(files, '/etc/a', 'new', 0o600),
  replaceInBackground: (files: Files) => replaceInBackground(files, '/etc/a', Buffer.from('new')),
  addAllSynced: (files: Files) => addAllSynced(files, '/etc', new Map([['a', 'new']]), 0o600),
};
for (const [name, run] of Object.entries(replacements)) {
  test(`a power loss during ${name} leaves the old or the new content, and a later one the new`, async () => {
    const given = (files: Files) => files.writeFileSync('/etc/a', 'old');
    assert.deepEqual(await leftByPowerLoss({ given, run, look: textIn('/etc/a') }), { meanwhile: ['new', 'old'], afterwards: ['new'] });
  });
}

test('new folders survive a power loss', async () => {
  const look = (files: Files) => String(files.existsSync('/var/lib/a/b'));
  assert.deepEqual((await leftByPowerLoss({ run: (files: Files) => makeSyncedFolder(files, '/var/lib/a/b'), look })).afterwards, ['true']);
});
