/** The address of the container engine, from `agent.docker.socket` or the variables of Docker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEngineAddress } from '../../../../src/base/values/engine-address.ts';
import { complaints, readText } from './folder.ts';

const agentWith = (docker: string) => `
mode: agent
agent:
  identity: { service_token: "a token of the right length" }
  host: { private_address: 192.0.2.1 }
  docker: { ${docker} }
  gossip: { encryption_key: "${Buffer.alloc(32, 7).toString('base64')}", overwatch_nodes: ["192.0.2.9:7946"] }
`;

test('parses sockets and TCP addresses', () => {
  const origin = 'http://localhost';
  for (const [text, expected] of [
    ['/run/a.sock', { origin, socketPath: '/run/a.sock' }],
    ['unix:///run/a.sock', { origin, socketPath: '/run/a.sock' }],
    ['npipe:////./pipe/docker_engine', { origin, socketPath: '//./pipe/docker_engine' }],
    ['tcp://socket_proxy', { origin: 'http://socket_proxy:2375' }],
    ['tcp://[::1]:80/', { origin: 'http://[::1]:80' }],
    ['http://proxy:2375', { origin: 'http://proxy:2375' }],
  ] as const)
    assert.deepEqual(parseEngineAddress(text), expected);
});

test('uses the setting, else DOCKER_HOST, else the usual socket', (context) => {
  for (const [docker, environment, expected] of [
    ['', {}, '/var/run/docker.sock'],
    ['', { DOCKER_HOST: '', DOCKER_TLS_VERIFY: '1' }, '/var/run/docker.sock'],
    ['', { DOCKER_HOST: 'tcp://proxy:2375', DOCKER_TLS_VERIFY: '' }, 'tcp://proxy:2375'],
    ['', { DOCKER_HOST: 'proxy:2375' }, 'tcp://proxy:2375'],
    ['socket: /var/run/docker.sock', { DOCKER_HOST: 'ssh://host' }, '/var/run/docker.sock'],
    ['socket: "tcp://proxy:2375"', {}, 'tcp://proxy:2375'],
  ] as const) {
    const { configuration, warnings, notes } = readText(context, agentWith(docker), { environment });
    assert.deepEqual([configuration.agent?.docker?.socket, warnings, notes], [expected, [], []]);
  }
});

test('rejects an address that is not supported', (context) => {
  for (const [docker, environment, expected] of [
    ['', { DOCKER_HOST: 'ssh://user@host' }, /agent\.docker\.socket: .*DOCKER_HOST.*ssh:\/\/ is not supported.*ssh -L/],
    ['', { DOCKER_HOST: 'tcp://host:2376', DOCKER_TLS_VERIFY: '1' }, /TLS .* is not supported/],
    ['socket: "fd://"', {}, /fd:\/\/ is not supported/],
    ['socket: "tcp://host:99999"', {}, /expected tcp:\/\/HOST:PORT/],
    ['socket: "tcp://user:secret@host/path"', {}, /expected tcp:\/\/HOST:PORT/],
  ] as const)
    assert.match(complaints(() => readText(context, agentWith(docker), { environment })).join(), expected);
});
