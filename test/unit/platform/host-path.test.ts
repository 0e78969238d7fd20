import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostPath, withHostPaths } from '../../../src/platform/host-path.ts';

const windows = [{ ProgramData: 'D:\\Data' }, 'win32'] as const;
const linux = [{}, 'linux'] as const;

test('finds the system folders below ProgramData on Windows, and changes no other path', () => {
  for (const [path, expected] of [
    ['/etc/opengslb/config.yaml', 'D:\\Data\\opengslb\\config.yaml'],
    ['/var/lib/opengslb', 'D:\\Data\\opengslb'],
    ['/run/opengslb/drain', 'D:\\Data\\opengslb\\drain'],
    ['/var/lib/opengslb-monitor', '/var/lib/opengslb-monitor'],
    ['E:/etc/opengslb/x', 'E:/etc/opengslb/x'],
  ] as const) {
    assert.equal(hostPath(path, ...windows), expected);
    assert.equal(hostPath(path, ...linux), path);
  }
});

test('converts the paths in a configuration, and keeps all other values', () => {
  const settings = { agent: { state_dir: '/var/lib/opengslb/agent', ports: [80, '/run/opengslb/drain'], none: null } };
  assert.deepEqual(withHostPaths(settings, ...windows), {
    agent: { state_dir: 'D:\\Data\\opengslb\\agent', ports: [80, 'D:\\Data\\opengslb\\drain'], none: null },
  });
  assert.equal(withHostPaths(settings, ...linux), settings);
});

test("gives the agent's unit its own folder for the data, and no other unit", () => {
  const unit = (folder: string) => [{ STATE_DIRECTORY: folder }, 'linux'] as const;
  const paths = ['/var/lib/opengslb/agent.key', '/var/lib/opengslb-agent/agent', '/etc/opengslb/ca.pem', '/run/opengslb/drain'];
  assert.deepEqual(withHostPaths(paths, ...unit('/var/lib/opengslb-agent')), ['/var/lib/opengslb-agent/agent.key', ...paths.slice(1)]);
  assert.deepEqual(withHostPaths(paths, ...unit('/var/lib/opengslb')), paths);
});
