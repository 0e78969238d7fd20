/** The pages about containers have valid configurations, and their labelled container becomes the backend that they describe. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/settings/validate.ts';
import { routesOf } from '../../../src/inputs/discovery/docker/container-routes.ts';
import type { AgentSettings } from '../../../src/nodes/agent/agent-settings.ts';
import { discoverBackends } from '../../../src/nodes/agent/backends/discovered-backends.ts';
import { read } from '../../house/source.ts';
import { configurationOf } from '../../support/given.ts';

const text = read('docs/containers.md') + read('docs/reference/containers.md');
const [agent, compose, routed, shared, restarts, reserved, ...others] = [...text.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, yaml = '']) =>
  parse(yaml.replaceAll(/\$\{\w+_KEY\}/g, Buffer.alloc(32, 1).toString('base64')).replaceAll(/\$\{\w+\}/g, 'a token of enough length')),
);

test('has valid configurations', () => {
  assert.equal(others.length, 0);
  const docker = { ...agent.agent.docker, ...restarts.agent.docker };
  for (const example of [agent, { ...agent, agent: { ...agent.agent, docker } }])
    assert.deepEqual(configurationProblems(configurationOf(example)), []);
});

test('its labelled container is a backend', () => {
  const { labels, ports } = compose.services.shop;
  const [published, port] = ports[0].split(':').slice(1).map(Number);
  const container = {
    id: 'shop',
    name: 'shop',
    labels,
    state: 'running',
    health: null,
    lastCheck: null,
    isOnHostNetwork: false,
    networks: {},
    ports: [{ port, published: [{ address: ports[0].split(':')[0], port: published }] }],
  };
  const [found] = discoverBackends([container], configurationOf(agent).agent as AgentSettings);
  const [backend] = found?.backends ?? [];
  assert.deepEqual([backend?.service, backend?.address, backend?.port], ['shop.example.com', '100.64.0.1', published]);
});

test('its middleware for other containers and its reserved entry points are valid', () => {
  const { services } = shared;
  for (const one of [services.authelia, services.wiki]) assert.deepEqual(routesOf(one, { name: 'wiki.example.com' }).problems, []);
  assert.equal(configurationOf(reserved).publishers.traefik?.reserved_entry_points?.ssh, 'git.example.com');
});

test('its labels for Traefik are carried', () => {
  const { routes, problems } = routesOf(routed.services.api, undefined);
  assert.deepEqual([routes.map(({ service, labels }) => [service, labels.length]), problems], [[['shop.example.com', 4]], []]);
});
