/** What a command has written survives a power loss, and one during the write leaves no part of a file that others read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { useContext } from '../../src/cli/contexts/use-context.ts';
import { withNewFile } from '../../src/cli/terminal/new-file.ts';
import { openIdentity, rotateIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { writeFiles } from '../../src/nodes/install/new-node.ts';
import { startUnit } from '../../src/nodes/install/systemd-unit.ts';
import type { Files } from '../../src/platform/host/files.ts';
import { ioWith, leftByPowerLoss, textIn } from '../support/power-loss.ts';

function modesAndTexts(...paths: readonly string[]) {
  const describe = (files: Files, path: string) => {
    const status = files.statSync(path, { throwIfNoEntry: false });
    return status === undefined ? 'missing' : `${(status.mode & 0o777).toString(8)} ${status.isFile() ? textIn(path)(files) : 'folder'}`;
  };
  return (files: Files) => paths.map((path) => describe(files, path)).join(', ');
}

test('the files of a new node survive, and its configuration is missing or complete and readable for the unit', async () => {
  const [config, secret] = ['/etc/opengslb/config.yaml', '/var/lib/opengslb/credentials/admin.token'];
  const ports = { dns: 53, api: 8080, peer: 8443, gossip: 7946 };
  const node = { name: 'ns1', address: '192.0.2.53', listen: '192.0.2.53', ports, config, dataDir: '/var/lib/opengslb' };
  const run = (files: Files) => writeFiles(files, node, { configuration: 'dns:', secrets: new Map([[secret, 'token']]) });
  const { meanwhile, afterwards } = await leftByPowerLoss({ run, look: modesAndTexts('/etc/opengslb', config, secret) });
  // A part of a configuration would neither start nor let the setup run again.
  assert.deepEqual(
    meanwhile.filter((left) => !left.includes(', missing, ')),
    afterwards,
  );
  assert.deepEqual(afterwards, ['755 folder, 644 dns:, 600 token']);
});

test('a new unit is complete or missing', async () => {
  const folders = { unitFolders: ['/etc'], programFolders: [], hiddenFolders: [] } as const;
  const run = (files: Files) =>
    startUnit(files, 'agent', { ...folders, command: [], packagedUnit: () => '[Unit]', systemctl: async () => undefined });
  assert.deepEqual(await leftByPowerLoss({ run, look: modesAndTexts('/etc/opengslb-agent.service') }), {
    meanwhile: ['644 [Unit]', 'missing'],
    afterwards: ['644 [Unit]'],
  });
});

test('the settings of the command line are the old or the new ones', async () => {
  const [path, old] = ['/root/cli.yaml', 'contexts:\n  one: { endpoints: [http://one] }\n'];
  const changed = `context: one\n${old}`;
  const given = (files: Files) => files.writeFileSync(path, old);
  assert.deepEqual(
    await leftByPowerLoss({ given, run: (files: Files) => useContext(ioWith(files), path, 'one', {}), look: textIn(path) }),
    {
      meanwhile: [changed, old],
      afterwards: [changed],
    },
  );
});

test('the result of a command, such as a backup, survives', async () => {
  const run = (files: Files) => withNewFile(ioWith(files), '/root/backup', (write) => write('all'));
  assert.deepEqual(await leftByPowerLoss({ run, look: textIn('/root/backup') }), { meanwhile: ['all', 'missing'], afterwards: ['all'] });
});

test('a node has its identity or the successor after a power loss during a rotation', async () => {
  const paths = { role: 'agent', id: 'web1', certPath: '/var/lib/a/agent.crt', keyPath: '/var/lib/b/agent.key' } as const;
  const open = (files: Files) => openIdentity(ioWith(files), paths, Date.UTC(2026, 0));
  let first: ReturnType<typeof open>;
  const look = (files: Files) => {
    const { certificate, rotation } = open(files);
    if (certificate.fingerprint === first.certificate.fingerprint) return 'same';
    return Buffer.from(first.certificate.der).equals(rotation?.previousCertificate ?? Buffer.alloc(0)) ? 'successor' : 'stranger';
  };
  const run = (files: Files) => rotateIdentity(ioWith(files), paths, first, Date.UTC(2026, 1));
  assert.deepEqual(await leftByPowerLoss({ given: (files: Files) => (first = open(files)), run, look, seeds: 4 }), {
    meanwhile: ['same', 'successor'],
    afterwards: ['successor'],
  });
});
