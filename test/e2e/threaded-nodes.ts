/** Real nodes with all their long-lived threads, each in a temporary folder. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../support/until.ts';
import { collectOutput, freePort, program } from './overwatch-process.ts';

export type Mode = 'overwatch' | 'monitor' | 'agent';

/** So many servers are checked in a thread. */
const servers = 100;
const startedLines = { overwatch: '"serving"', monitor: '"serving"', agent: '"agent started"' };

export async function prepareNode(mode: Mode, { dnsWorkers = 1 } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-threads-'));
  const ports = {
    dns: await freePort(),
    api: await freePort(),
    metrics: await freePort(),
    gossip: await freePort(),
    web: await freePort(),
  };
  const at = (port: number) => `127.0.0.1:${port}`;
  const data = join(folder, 'data');
  const gossip = { bind_address: at(ports.gossip), encryption_key: randomBytes(32).toString('base64') };
  const token = randomBytes(24).toString('hex');
  const service = 'app.demo.local';
  const api = { enabled: true, address: at(ports.api) };
  const settings = {
    overwatch: {
      overwatch: { identity: { node_id: 'ns1' }, data_dir: data, agent_tokens: { [service]: token }, gossip },
      dns: {
        listen_address: at(ports.dns),
        workers: dnsWorkers,
        zones: [{ name: 'demo.local', nameservers: [{ name: 'ns1.demo.local', address: '127.0.0.1' }] }],
      },
      regions: [
        {
          name: 'demo',
          health_check: { type: 'tcp', interval: '2s', timeout: '1s', failure_threshold: 1, success_threshold: 1 },
          servers: Array.from({ length: servers }, (_, index) => ({ service, address: `127.0.8.${index + 1}`, port: ports.web })),
        },
      ],
      domains: [{ name: service, regions: ['demo'], ttl: 1 }],
      api,
    },
    monitor: { monitor: { data_dir: data, monitors: [{ id: 'web', url: `tcp://${at(ports.web)}` }] }, api },
    agent: {
      agent: {
        identity: { service_token: token, region: 'demo', cert_path: join(data, 'agent.crt'), key_path: join(data, 'agent.key') },
        state_dir: data,
        drain_timeout: '1s',
        gossip: { ...gossip, overwatch_nodes: [at(ports.web)] },
        backends: [{ service, address: '127.0.0.1', port: ports.web, health_check: { type: 'tcp' } }],
      },
    },
  };
  const configFile = join(folder, 'config.yaml');
  const metrics = { enabled: true, address: at(ports.metrics) };
  writeFileSync(configFile, JSON.stringify({ mode, ...settings[mode], metrics }), { mode: 0o600 });

  function start(env: Readonly<Record<string, string>> = {}) {
    const child = spawn(process.execPath, [program, mode, '--config', configFile], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    const ended = collectOutput(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: string) => (output += text));
    function logs(text: string): Promise<unknown> {
      const hasLogged = () => {
        if (output.includes(text)) return true;
        if (child.stdout.closed && child.stderr.closed) throw new Error(`the node ended without ${text}: ${output}`);
        return false;
      };
      return until(`the node logs ${text}`, hasLogged, { withinMs: 120_000 });
    }
    return { child, ended, logs, output: () => output, started: () => logs(startedLines[mode]) };
  }
  return { folder, configFile, ports, start, remove: () => rmSync(folder, { recursive: true, force: true }) };
}
