import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { moveAgentState } from '../../../../src/migrations/move-agent-state.ts';
import { readAgentFile } from '../../../../src/nodes/install/read-agent-file.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const skip = process.platform !== 'linux' && 'only Linux has systemd';

/** The folders as systemd leaves them before the first start of the agent's unit. */
function makeHost(context: TestContext, files: readonly string[], agent?: object) {
  const root = mkdtempSync(join(tmpdir(), 'opengslb-move-'));
  context.after(() => rmSync(root, { recursive: true }));
  const at = (path: string) => join(root, 'var/lib', path);
  for (const name of ['opengslb', 'opengslb-agent']) {
    mkdirSync(at(`private/${name}`), { recursive: true });
    symlinkSync(`private/${name}`, at(name));
  }
  for (const file of files) {
    mkdirSync(dirname(at(`opengslb/${file}`)), { recursive: true });
    writeFileSync(at(`opengslb/${file}`), file);
  }
  const config = join(root, 'agent.yaml');
  if (agent !== undefined) writeFileSync(config, JSON.stringify({ agent }), { mode: 0o600 });
  const find = (folder: string, type: string) =>
    execFileSync('find', [at(`${folder}/`), '-type', type, '-printf', '%P\n'], { encoding: 'utf8' })
      .split('\n')
      .filter(Boolean)
      .sort();
  const layout = () => ({ agent: find('opengslb-agent', 'f'), left: find('opengslb', 'f'), links: find('opengslb', 'l') });
  return { at, config, layout, move: () => moveAgentState({ readFile: () => readAgentFile(machine, config, {}), root }) };
}

const own = ['agent.crt', 'agent.key', 'agent.key.earlier', 'agent/pins.json'];
const ownLinks = ['agent', 'agent.crt', 'agent.key', 'agent.key.earlier'];
const key = 'credentials/gossip.key';
const withKey = { gossip: { encryption_key: `\${file:/var/lib/opengslb/${key}}` } };

test('moves the files of an agent once, and leaves links', { skip }, (context) => {
  const host = makeHost(context, [...own, key], withKey);
  mkdirSync(host.at('private/opengslb-agent.new/left-by-a-crash'), { recursive: true });
  assert.equal(host.move().length, 5);
  assert.deepEqual(host.layout(), { agent: [...own, key], left: [], links: [...ownLinks, key] });
  assert.deepEqual(host.move(), []);
  rmSync(host.at('private/opengslb-agent'), { recursive: true });
  mkdirSync(host.at('private/opengslb-agent'));
  assert.deepEqual(host.move(), [], 'an emptied folder gets no links to itself');
});

test('takes nothing from an overwatch, and copies what both need', { skip }, (context) => {
  const ofOverwatch = ['credentials/admin.token', key, 'log/CURRENT', 'secrets/zone.key'];
  const host = makeHost(context, [...own, ...ofOverwatch], withKey);
  assert.match(host.move().at(-1) ?? '', /^copied .*gossip\.key/);
  assert.deepEqual(host.layout(), { agent: [...own, key], left: ofOverwatch, links: ownLinks });
});

test('follows the paths of the configuration, also to the whole folder', { skip }, (context) => {
  const identity = { cert_path: `\${DATA:-/var/lib/opengslb}/tls/web.crt`, key_path: '/etc/web.key' };
  const host = makeHost(context, ['pins.json', 'tls/web.crt', 'secrets/zone.key'], { identity, state_dir: '/var/lib/opengslb' });
  host.move();
  assert.deepEqual(host.layout(), { agent: ['pins.json', 'tls/web.crt'], left: ['secrets/zone.key'], links: ['pins.json', 'tls/web.crt'] });
});

test('moves nothing while the configuration cannot be read, and the defaults if there is none', { skip }, (context) => {
  const host = makeHost(context, own);
  writeFileSync(host.config, 'agent: [', { mode: 0o600 });
  assert.throws(host.move, /agent\.yaml/);
  rmSync(host.config);
  host.move();
  assert.deepEqual(host.layout().agent, own);
});
