/**
 * Every command in the documents for operators works as written: on a simulated machine in a folder, with real overwatches.
 * `sudo` is omitted, and the effects of systemd are simulated with real processes.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, chmod, cp, mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { parse, stringify } from 'yaml';
import { until } from '../support/until.ts';
import { saying, startMonitorProcess } from './monitor-process.ts';
import {
  freePort,
  program,
  type RunningOverwatch,
  resolve,
  startOverwatchProcess,
  startWebServer,
  type WebServer,
} from './overwatch-process.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const unit = 'opengslb-overwatch';

async function blocksOf(document: string, language: string): Promise<string[]> {
  const text = await readFile(join(root, document), 'utf8');
  return [...text.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms'))].map(([, block]) => block as string);
}

/** A folder in place of a machine: its /etc and /var/lib, `opengslb` in the path, and at most one overwatch. */
interface Machine {
  readonly folder: string;
  at(path: string): string;
  /** Runs a line as written in a document, and returns its output. */
  type(line: string): Promise<string>;
  start(): Promise<RunningOverwatch>;
  stop(): Promise<void>;
  running(): RunningOverwatch;
  remove(): Promise<void>;
}

async function makeMachine(env: Readonly<Record<string, string>> = {}): Promise<Machine> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-machine-'));
  const at = (path: string) => join(folder, path);
  for (const path of ['bin', 'etc/systemd/system', 'var/lib']) await mkdir(at(path), { recursive: true });
  for (const name of ['config', 'replay-fixtures']) await cp(join(root, name), at(name), { recursive: true });
  await writeFile(at('bin/opengslb'), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
  await chmod(at('bin/opengslb'), 0o755);
  let overwatch: RunningOverwatch | undefined;
  const running = () => {
    assert(overwatch !== undefined, 'the overwatch is not started');
    return overwatch;
  };
  return {
    folder,
    at,
    running,
    async type(line) {
      const here = line
        .replaceAll('sudo ', '')
        .replaceAll('/usr/lib/opengslb/', root)
        .replace(/(?<=[ "])\/(etc|var\/lib)\//g, `${folder}/$1/`);
      const api = overwatch === undefined ? {} : { OPENGSLB_API: overwatch.apiUrl.replace('/api/v1', '') };
      const { stdout } = await promisify(execFile)('sh', ['-ec', here], {
        cwd: folder,
        env: { ...process.env, PATH: `${at('bin')}:${process.env.PATH}`, ...env, ...(await environmentFile(at)), ...api },
        timeout: 30_000,
      });
      return stdout;
    },
    async start() {
      overwatch = await startOverwatchProcess(at('etc/opengslb/config.yaml'), {
        cwd: folder,
        env: { ...env, ...(await environmentFile(at)) },
      });
      return overwatch;
    },
    async stop() {
      assert.equal((await running().end('SIGTERM')).code, 0);
      overwatch = undefined;
    },
    async remove() {
      await overwatch?.end('SIGKILL');
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** The `EnvironmentFile=` of the unit, and the token for requests. */
async function environmentFile(at: (path: string) => string): Promise<Record<string, string>> {
  const text = await readFile(at('etc/opengslb/environment'), 'utf8').catch(() => '');
  const values = Object.fromEntries(text.split('\n').flatMap((line) => (line === '' ? [] : [line.split(/=(.*)/, 2) as [string, string]])));
  return { ...values, ...(values.OPENGSLB_ADMIN_TOKEN !== undefined && { OPENGSLB_TOKEN: values.OPENGSLB_ADMIN_TOKEN }) };
}

/** The checks of all commands of a document, in order; a command without a check fails. */
async function prove(document: string, proofs: Readonly<Record<string, (line: string) => Promise<unknown>>>): Promise<void> {
  const lines = (await blocksOf(document, 'sh')).flatMap((block) => block.split('\n')).filter((line) => line !== '');
  for (const line of lines) {
    assert(line in proofs, `${document} contains \`${line}\`, which no test runs`);
    await proofs[line]?.(line);
  }
  assert.deepEqual(
    Object.keys(proofs).filter((line) => !lines.includes(line)),
    [],
    'commands that the document no longer contains',
  );
}

const provedIn = (file: string) => async () => assert(existsSync(join(root, 'test/e2e', file)), file);

/** Adds the settings of the page to a running overwatch, and takes them away again. */
async function proveRemoteApi(machine: Machine): Promise<void> {
  const file = machine.at('etc/opengslb/config.yaml');
  const before = await readFile(file, 'utf8');
  const [block = ''] = await blocksOf('docs/remote-api.md', 'yaml');
  const { api } = parse(block.replaceAll('/var/lib/', machine.at('var/lib/')));
  const [settings, port] = [parse(before), await freePort()];
  await writeFile(file, stringify({ ...settings, api: { ...settings.api, ...api, address: `127.0.0.1:${port}` } }));
  const issue = (line: string) => machine.type(`${line} --config /etc/opengslb/config.yaml`);
  const reach = (name: string) =>
    machine.type(`curl -fsS --noproxy '*' --cacert ${api.tls.cert_path} --connect-to ::127.0.0.1: https://${name}:${port}/api/v1/live`);
  const restart = () => machine.stop().then(machine.start);
  await prove('docs/remote-api.md', {
    'sudo opengslb config certificate ow1.example.com 192.0.2.53': issue,
    [`sudo systemctl restart ${unit}`]: () => restart().then(() => reach('ow1.example.com')),
    'sudo opengslb config certificate ns1.gslb.example.com': async (line) => {
      await assert.rejects(reach('ns1.gslb.example.com'));
      await issue(line);
      for (const name of ['ns1.gslb.example.com', 'ow1.example.com']) await reach(name);
    },
  });
  await writeFile(file, before);
  await restart();
}

describe('the pages about the installation', () => {
  const machines: Machine[] = [];
  let agent: ChildProcess | undefined;
  let webServer: WebServer | undefined;
  after(async () => {
    agent?.kill('SIGKILL');
    await webServer?.close();
    for (const machine of machines) await machine.remove();
  });

  const install = async (line: string) => {
    const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string };
    assert(line.includes(version), 'the document has the current version of the package');
  };
  /** The monitor node of /etc/opengslb/monitor.yaml, which checks only this machine. Returns the address of its API. */
  async function startMonitor(context: TestContext, machine: Machine): Promise<string> {
    const file = machine.at('etc/opengslb/monitor.yaml');
    const address = `127.0.0.1:${await freePort()}`;
    const text = (await readFile(file, 'utf8'))
      .replace(':-/var/lib/opengslb', `:-${machine.at('var/lib/opengslb-monitor')}`)
      .replaceAll(/shop\.example\.com|mail\.example\.com|192\.0\.2\.7/g, '127.0.0.1')
      .replace('127.0.0.1:8080', address)
      .replace('127.0.0.1:9090', `127.0.0.1:${await freePort()}`);
    await writeFile(file, text);
    await saying(startMonitorProcess(context, ['--config', file]), 'serving');
    return `http://${address}`;
  }

  test('docs/deployment.md leads to two overwatches with one key, an agent that both accept, and a reload in a bundle', async () => {
    machines.push(await makeMachine(), await makeMachine(), await makeMachine());
    const [first, second, web] = machines as [Machine, Machine, Machine];
    const [configuration = '', peers = '', ofAgent = ''] = await blocksOf('docs/deployment.md', 'yaml');
    const hosts = new Map([
      [first, '127.0.2.53'],
      [second, '127.0.100.53'],
      [web, '127.0.2.10'],
    ]);
    const [httpPort, gossipPort, syncPort] = [await freePort(), await freePort(), await freePort()];
    webServer = await startWebServer('127.0.2.10', httpPort);
    /** A block of the page with loopback addresses and free ports. */
    const local = (text: string, machine: Machine) =>
      text
        .replaceAll('192.0.2.', '127.0.2.')
        .replaceAll('198.51.100.', '127.0.100.')
        .replaceAll('203.0.113.', '127.0.113.')
        .replace(/0\.0\.0\.0(?=:7946)|(?<=")(?=:8443)/g, hosts.get(machine) ?? '')
        .replaceAll('port: 80', `port: ${httpPort}`)
        .replaceAll(':7946', `:${gossipPort}`)
        .replaceAll(':8443', `:${syncPort}`);
    const onBoth = async (line: string) => [await first.type(line), await second.type(line)];
    const answers = (machine: Machine) => () =>
      until('DNS answers with the server that runs', async () => {
        return (await resolve(machine.running().dnsPort, 'app.gslb.example.com')) === '127.0.2.10' || undefined;
      });

    await prove('docs/deployment.md', {
      'sudo apt install ./opengslb_0.9.0_amd64.deb': install, // itself tested in test/installation
      'sudo install -d /etc/opengslb': (line) => Promise.all(machines.map((machine) => machine.type(line))),
      'for name in ADMIN APP; do echo "OPENGSLB_${name}_TOKEN=$(openssl rand -hex 24)"; done | sudo install -m 0600 /dev/stdin /etc/opengslb/environment':
        first.type,
      'echo "OPENGSLB_GOSSIP_KEY=$(opengslb gossip-key generate)" | sudo tee -a /etc/opengslb/environment > /dev/null': async (line) => {
        await first.type(line);
        const file = 'etc/opengslb/environment';
        assert.equal((await stat(first.at(file))).mode & 0o777, 0o600);
        for (const other of [second, web]) await cp(first.at(file), other.at(file));
      },
      "sudo sh -c 'set -a; . /etc/opengslb/environment; opengslb dnssec identity --config /etc/opengslb/config.yaml'": async (line) => {
        for (const machine of [first, second]) {
          const text = local(configuration, machine)
            .replace('dns:\n', `$&  listen_address: 127.0.0.1:${await freePort()}\n`)
            .replace('api:\n', `$&  address: 127.0.0.1:${await freePort()}\n`)
            .replace('metrics:\n', `$&  address: 127.0.0.1:${await freePort()}\n`)
            .replace(
              'overwatch:\n',
              `$&  data_dir: ${machine.at('var/lib/opengslb')}\n  identity: { node_id: ow-${machines.indexOf(machine)} }\n`,
            );
          await writeFile(machine.at('etc/opengslb/config.yaml'), text);
        }
        const fingerprints = await onBoth(line);
        const list = peers.replace(/FINGERPRINT_(\d)/g, (_, number: string) => fingerprints[Number(number) - 1]?.trim() ?? '');
        await appendFile(first.at('etc/opengslb/config.yaml'), local(list, first));
        await appendFile(second.at('etc/opengslb/config.yaml'), local(list, second).replace(/^ +bootstrap: .*\n/m, ''));
      },
      [`sudo systemctl enable --now ${unit}`]: async () => {
        for (const machine of [first, second]) await machine.start();
      },
      "export OPENGSLB_TOKEN=$(sudo sh -c '. /etc/opengslb/environment; echo $OPENGSLB_ADMIN_TOKEN')": (line) =>
        first.type(`unset OPENGSLB_TOKEN OPENGSLB_ADMIN_TOKEN; ${line}; opengslb overrides list`),
      'opengslb status': (line) => until('the status is good', () => onBoth(line).catch(() => undefined)),
      'sudo systemctl enable --now opengslb-agent': async () => {
        const file = web.at('etc/opengslb/agent.yaml');
        const data = web.at('var/lib/opengslb');
        const text = local(ofAgent, web).replace(
          '  identity:\n',
          `  state_dir: ${data}/agent\n$&    cert_path: ${data}/agent.crt\n    key_path: ${data}/agent.key\n`,
        );
        await writeFile(file, text);
        const env = { ...process.env, ...(await environmentFile(web.at)) };
        agent = spawn(process.execPath, [program, 'agent', '--config', file], { env, stdio: ['ignore', 'ignore', 'inherit'] });
      },
      'sudo opengslb agent status --config /etc/opengslb/agent.yaml': async (line) => {
        await until('an overwatch accepts the agent', () => web.type(line).catch(() => undefined));
        const isListed = (list: string) => list.includes(hostname());
        await until('both list it', async () => (await onBoth('opengslb agents list')).every(isListed) || undefined);
      },
      'dig @192.0.2.53 app.gslb.example.com +short': answers(first),
      'dig @198.51.100.53 app.gslb.example.com +short': answers(second),
      'opengslb dnssec ds --zone gslb.example.com': async (line) => {
        const [ofFirst = '', ofSecond] = await onBoth(line);
        assert.match(ofFirst, /^gslb\.example\.com\. \d+ IN DS /);
        assert.equal(ofSecond, ofFirst);
      },
      'sudo opengslb backup node.tar.gz': (line) => onBoth(`${line} --data-dir /var/lib/opengslb`),
      'opengslb config validate --no-host config.yaml': async (line) => {
        for (const machine of [first, second]) await machine.type('sed -i "s/ttl: 30/ttl: 40/" "/etc/opengslb/config.yaml"');
        await cp(first.at('etc/opengslb/config.yaml'), first.at('config.yaml'));
        await first.type(`unset OPENGSLB_ADMIN_TOKEN OPENGSLB_APP_TOKEN OPENGSLB_GOSSIP_KEY; ${line}`);
      },
      'opengslb config reload --dry-run': async (line) => assert.match(await first.type(line), /ttl: 30 -> 40/),
      'opengslb config reload --reason "commit 3f2a9c1"': onBoth,
      'opengslb bundle --since -2h --output incident.bundle': async (line) => {
        await first.type(line);
        await cp(first.at('incident.bundle'), web.at('incident.bundle'));
      },
      'opengslb changes --log incident.bundle': async (line) =>
        assert.match(await web.type(line), /reload by admin on ow-0: commit 3f2a9c1\n.*\n.*ttl: 30 -> 40/),
      'opengslb uptime --log incident.bundle': async (line) => assert.match(await web.type(line), /^app\.gslb\.example\.com +\S/m),
    });
  });

  test('the pages that continue the installation contain only working commands', async (context) => {
    const [machine] = machines as [Machine];
    const withoutGroup = (line: string) => machine.type(line.replace('-g opengslb-secrets ', ''));
    let monitorApi = '';
    await prove('docs/running-nodes.md', {
      [`sudo systemctl reload ${unit}`]: async () => {
        process.kill(machine.running().pid, 'SIGHUP');
        await until('the reload is logged', () => (machine.running().output().includes('configuration reloaded') ? true : undefined));
      },
      "sudo sh -c 'set -a; . /etc/opengslb/environment; opengslb config validate /etc/opengslb/config.yaml'": machine.type,
      [`sudo cp -r /usr/lib/opengslb/config/systemd/${unit}.service.d /etc/systemd/system/`]: async (line) => {
        await machine.type(line);
        assert(existsSync(machine.at(`etc/systemd/system/${unit}.service.d/notify-reload.conf`)));
      },
      [`sudo install -D -m 0644 -t /etc/systemd/system/${unit}.service.d /usr/lib/opengslb/config/systemd/10-share-host.conf`]:
        machine.type,
      'sudo systemctl daemon-reload': async () => {}, // that systemd accepts the unit is tested in supervised.test.ts
      'sudo groupadd --system opengslb-secrets': async () => {},
      'sudo install -d -m 0750 -g opengslb-secrets /etc/opengslb/secrets': withoutGroup,
      'openssl rand -hex 24 | sudo install -m 0640 -g opengslb-secrets /dev/stdin /etc/opengslb/secrets/admin-token': async (line) => {
        await withoutGroup(line);
        const file = machine.at('etc/opengslb/config.yaml');
        const text = await readFile(file, 'utf8');
        // As the document describes it.
        await writeFile(file, text.replace('$' + '{OPENGSLB_ADMIN_TOKEN}', '$' + '{file:secrets/admin-token}'));
        await machine.type('opengslb config validate /etc/opengslb/config.yaml');
        await writeFile(file, text);
      },
    });
    await proveRemoteApi(machine);
    await prove('docs/monitors.md', {
      'opengslb monitor --config config/monitor.yaml': async () => {}, // this file starts the node below
      'opengslb monitors show shop --since 1h': provedIn('monitor.test.ts'),
      'opengslb monitors run shop': provedIn('monitor.test.ts'),
      'opengslb monitors pause shop --for 10m --reason deployment': provedIn('monitor.test.ts'),
      'opengslb monitors resume shop': provedIn('monitor.test.ts'),
      'sudo install -D -m 0644 /usr/lib/opengslb/config/monitor.yaml /etc/opengslb/monitor.yaml': machine.type,
      'sudo systemctl enable --now opengslb-monitor': async () => {
        monitorApi = await startMonitor(context, machine);
      },
      'opengslb monitors list': provedIn('monitor.test.ts'),
    });
    assert.match(await machine.type(`opengslb monitors list --api ${monitorApi}`), /mail-certificate/);
    await prove('docs/packages.md', {
      'sudo apt install buildah debian-archive-keyring libcap2-bin mmdebstrap': async () => {}, // .ci/run runs this and the next
      'sudo npm run package': async () => {},
      'sudo apt install ./opengslb_0.9.0_amd64.deb': install,
      'sudo chown -R "$(id -u)" release': provedIn('../installation/packages.test.ts'),
      'gpg --local-user packages@example.com --armor --detach-sign release/SHA256SUMS': provedIn('../installation/packages.test.ts'),
      'gpg --export packages@example.com > builder.gpg': provedIn('../installation/packages.test.ts'),
      'gpgv --keyring ./builder.gpg SHA256SUMS.asc SHA256SUMS && grep -F opengslb_0.9.0_amd64.deb SHA256SUMS | sha256sum --check':
        provedIn('../installation/packages.test.ts'),
      'sudo rm -rf /usr/local/lib/opengslb': provedIn('../installation/packages.test.ts'),
      "sudo sh -c 'umask 022; tar --directory /usr/local --extract --file opengslb_0.9.0_amd64.tar.gz'": install,
      'npm pack': provedIn('../installation/npm-package.test.ts'),
      'sudo npm install --global --ignore-scripts ./opengslb-0.9.0.tgz': install,
    });
    await prove('docs/docker.md', {
      'docker load --input opengslb_0.9.0_amd64.image.tar.gz': install,
      'docker run --detach --name overwatch --network host --volume "$PWD/config.yaml:/etc/opengslb/config.yaml:ro" --volume overwatch:/var/lib/opengslb opengslb':
        provedIn('image.test.ts'),
      'test -e .env || (umask 077; for name in ADMIN_TOKEN APP_TOKEN GOSSIP_KEY; do echo "OPENGSLB_$name=$(openssl rand -base64 32)"; done > .env)':
        provedIn('image.test.ts'),
      'docker compose up --detach': provedIn('image.test.ts'),
      'dig @127.0.0.1 -p 5353 app.demo.local': provedIn('image.test.ts'),
      'docker compose logs --follow client': provedIn('image.test.ts'),
      'docker compose kill web1': provedIn('image.test.ts'),
      'docker compose exec agent3 opengslb drain on --reason "kernel update"': provedIn('image.test.ts'),
      'docker compose kill web3': provedIn('image.test.ts'),
      'docker compose exec agent2 touch /tmp/drain': provedIn('image.test.ts'),
      'docker compose exec agent2 rm /tmp/drain': provedIn('image.test.ts'),
      'docker compose --file docker-compose.monitors.yml up --detach': provedIn('monitor.test.ts'),
      'docker compose --file docker-compose.monitors.yml exec postgres psql --username inframirror --command "SELECT * FROM api_heartbeats ORDER BY executed_at DESC LIMIT 10"':
        provedIn('monitor.test.ts'),
    });
    await prove('docs/upgrading.md', {
      'sudo apt install ./opengslb_0.9.0_amd64.deb': install,
      'sudo npm uninstall --global opengslb': async () => {},
      'sudo rm /etc/systemd/system/opengslb-agent.service': provedIn('../installation/systemd.test.ts'),
      'sudo systemctl reenable opengslb-agent': provedIn('../installation/systemd.test.ts'),
      'sudo systemctl restart opengslb-agent': provedIn('../installation/systemd.test.ts'),
      'opengslb config validate /etc/opengslb/config.yaml': machine.type,
      'sudo opengslb backup before-upgrade.tar.gz': (line) => machine.type(`${line} --config /etc/opengslb/config.yaml`),
      [`sudo systemctl restart ${unit}`]: async () => {
        await machine.stop();
        await machine.start();
      },
      // Its servers were not checked yet: exit code 3.
      'opengslb status --all': async (line) => assert.match(await machine.type(`${line} || test $? = 3`), /ow-0/),
    });
  });

  test('docs/deployment.md gives the parent the nameservers of the zone', async () => {
    const [shown] = await blocksOf('docs/deployment.md', 'yaml');
    interface Zones {
      readonly dns: {
        readonly zones: readonly { readonly name: string; readonly nameservers: readonly { name: string; address: string }[] }[];
      };
    }
    const zone = (parse(shown ?? '') as Zones).dns.zones[0];
    assert.equal(zone?.nameservers.length, 2);
    const [records = ''] = await blocksOf('docs/deployment.md', 'zone');
    for (const { name, address } of zone?.nameservers ?? []) {
      assert.match(records, new RegExp(`^${zone?.name}\\. +\\d+ IN NS +${name}\\.$`, 'm'));
      assert.match(records, new RegExp(`^${name}\\. +\\d+ IN A +${address}$`, 'm'));
    }
  });
});

/** A machine whose overwatch uses config/minimal.yaml, with its own ports. */
async function machineWithMinimal(): Promise<Machine> {
  const machine = await makeMachine();
  await mkdir(machine.at('etc/opengslb'));
  const text = (await readFile(join(root, 'config/minimal.yaml'), 'utf8'))
    .replace('127.0.0.1:5353', '127.0.0.1:0')
    .replace('data_dir: opengslb-data', `data_dir: ${machine.at('var/lib/opengslb')}`)
    .replace(/^ {2}enabled: true$/m, '$&\n  address: 127.0.0.1:0');
  await writeFile(machine.at('etc/opengslb/config.yaml'), text);
  await machine.start();
  return machine;
}

test('docs/backup-and-restore.md contains only working commands, which restore the state', async () => {
  const machine = await machineWithMinimal();
  const overrides = async () => [...(await machine.type('opengslb overrides list --json')).matchAll(/to be found again/g)].length;
  try {
    await machine.type('opengslb overrides set app.example.com 127.0.0.1 drain --reason "to be found again"');
    let starts = 0;
    await prove('docs/backup-and-restore.md', {
      'sudo opengslb backup node.tar.gz': (line) => machine.type(`${line} --data-dir /var/lib/opengslb`),
      'sudo tar --list --file node.tar.gz': async (line) => assert.match(await machine.type(line), /^secrets\/redaction\.key$/m),
      'sudo opengslb restore node.tar.gz --dry-run': async (line) => assert.match(await machine.type(line), /^valid/),
      'sudo opengslb restore node.tar.gz': async (line) => {
        await machine.stop();
        await rm(machine.at('var/lib/opengslb'), { recursive: true });
        await machine.type(`${line} --data-dir /var/lib/opengslb`);
        await machine.start();
      },
      'opengslb events export > node.ndjson': machine.type,
      'opengslb replay node.ndjson': async (line) => assert.match(await machine.type(line), /app\.example\.com/),
      [`sudo systemctl stop ${unit}`]: () => machine.stop(),
      'sudo opengslb log export /var/lib/opengslb --output log.ndjson': machine.type,
      [`sudo systemctl start ${unit}`]: async () => {
        starts += 1;
        await machine.start();
        assert.equal(await overrides(), 1, `after start ${starts}`);
      },
      'sudo opengslb log verify log.ndjson': machine.type,
      'sudo opengslb log import log.ndjson copy/log': machine.type,
      'sudo opengslb log repair /var/lib/opengslb --dry-run': async (line) => assert.match(await machine.type(line), /nothing to repair/),
    });
    assert.equal(starts, 2);
    // The document lists what is lost without secrets/; with them nothing is lost: no configuration was applied again.
    await machine.stop();
    const applied = (await machine.type('opengslb log export /var/lib/opengslb --type configuration.applied'))
      .split('\n')
      .filter((line) => line !== '');
    assert.equal(applied.length, 1);
  } finally {
    await machine.remove();
  }
});

test('docs/configuration.md and docs/troubleshooting.md contain only working commands', async () => {
  const machine = await machineWithMinimal();
  try {
    await prove('docs/configuration.md', { 'opengslb config validate config/minimal.yaml': machine.type });
    await prove('docs/troubleshooting.md', {
      // No server of the example runs, which is a critical problem.
      'opengslb status': async (line) =>
        assert.match(await machine.type(`${line} || case $? in 1 | 3) ;; *) false ;; esac`), /app\.example\.com/),
      'opengslb explain app.example.com': async (line) => assert.match(await machine.type(line), /127\.0\.0\.2/),
      'opengslb events tail --from -20': async (line) => assert.notEqual(await machine.type(line), ''),
    });
  } finally {
    await machine.remove();
  }
});
