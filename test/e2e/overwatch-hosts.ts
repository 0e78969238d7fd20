/** Overwatches of `init` and `join`, with a folder and a loopback address in place of each host, and a process in place of its unit. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decode, encode, type RecordType } from 'dns-packet';
import { read } from '../house/source.ts';
import { until } from '../support/until.ts';
import { operatorAt, type RunningCommand } from './operator.ts';
import { freePort } from './overwatch-process.ts';

interface HostOptions {
  /** Default: a free one. */
  readonly dnsPort?: number;
  /** Further environment variables of the node. */
  readonly variablesOf?: (host: string) => Readonly<Record<string, string>>;
}

/** `addresses`: by the name of the host. */
export async function overwatchHosts(addresses: Record<string, string>, { dnsPort, variablesOf = () => ({}) }: HostOptions = {}) {
  const ports = new Set<number>(dnsPort === undefined ? [] : [dnsPort]);
  while (ports.size < 4) ports.add(await freePort());
  const [dns, api, peer, gossip] = [...ports] as [number, number, number, number];
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-hosts-'));
  const nodes = new Map<string, RunningCommand>();
  const at = (host: string, ...path: readonly string[]) => join(folder, host, ...path);

  function on(host: string) {
    mkdirSync(at(host), { recursive: true });
    return operatorAt(at(host), { OPENGSLB_TIMEOUT: '60s' });
  }

  /** Adds what the defaults are on a real host. */
  function flagsOf(host: string, command: string | undefined): string[] {
    const listeners = `--dns-port ${dns} --api-port ${api} --peer-port ${peer} --gossip-port ${gossip}`;
    if (command === 'init' || command === 'join')
      return `--name ${host} --config node.yaml --data-dir data --no-start ${listeners}`.split(' ');
    return command === 'backup' || command === 'restore' ? ['--config', 'node.yaml'] : [];
  }

  /** Returns the output of `opengslb`, which must succeed. */
  async function run(host: string, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await on(host).run(...args, ...flagsOf(host, args[0]));
    assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  async function start(host: string): Promise<void> {
    const node = on(host).with(variablesOf(host)).start('overwatch', '--config', 'node.yaml');
    nodes.set(host, node);
    const failed = node.finished.then(({ stdout, stderr }) => assert.fail(`${host} ended: ${stdout}${stderr}`));
    await Promise.race([failed, until(host, () => node.output().includes('"serving"'), { pause: 50 })]);
  }

  async function stop(...hosts: readonly string[]): Promise<void> {
    for (const host of hosts) nodes.get(host)?.interrupt();
    await Promise.all(hosts.map((host) => nodes.get(host)?.finished));
  }

  /** The data of the records, or the rcode if there are none. */
  async function ask(host: string, name: string, type: RecordType = 'A'): Promise<string> {
    const socket = createSocket('udp4');
    try {
      socket.send(encode({ type: 'query', id: 7, questions: [{ type, name }] }), dns, addresses[host]);
      const [message] = await once(socket, 'message', { signal: AbortSignal.timeout(10_000) });
      const { answers = [], rcode } = Object(decode(message));
      const texts = answers.map(({ data }) => (type === 'DNSKEY' ? data.key.toString('base64') : String(data)));
      return texts.sort().join(' ') || rcode;
    } finally {
      socket.close();
    }
  }

  return {
    at,
    on,
    run,
    start,
    stop,
    ask,
    apiPort: api,
    async kill(host: string): Promise<void> {
      nodes.get(host)?.interrupt('SIGKILL');
      await nodes.get(host)?.finished;
    },
    /** Runs the command of the manual for a new address, without the restart. */
    async move(host: string, to: string): Promise<void> {
      const [line] = /(?<=^opengslb )config set-address .*/m.exec(read('docs/replace-an-overwatch.md'));
      await run(host, ...line.replace('192.0.2.53', addresses[host]).replace('192.0.2.54', to).split(' '), '--config', 'node.yaml');
      addresses[host] = to;
    },
    output: (host: string) => nodes.get(host)?.output() ?? '',
    /** Runs the `sh` blocks of a text, in which `# on HOST` selects the host, and `TOKEN` is the output of `invite`. */
    async follow(text: string): Promise<void> {
      let [host, token] = ['', ''];
      for (const line of Array.from(text.matchAll(/^```sh\n(.*?)\n```/gms), ([, block = '']) => block.split('\n')).flat()) {
        const [program, ...args] = Array.from(line.matchAll(/"([^"]*)"|\S+/g), ([word, quoted]) => quoted ?? word);
        if (program === '#') host = args[1] as string;
        else if (line === 'systemctl start opengslb-overwatch') await start(host);
        else {
          assert.equal(program, 'opengslb');
          const output = await run(host, ...args.map((word) => (word === 'TOKEN' ? token : word)));
          if (args[0] === 'invite') token = output.trim();
        }
      }
    },
    /** Stops the node, and deletes its data directory except for these entries. */
    async loseData(host: string, ...kept: readonly string[]): Promise<void> {
      await stop(host);
      for (const name of readdirSync(at(host, 'data'))) if (!kept.includes(name)) rmSync(at(host, 'data', name), { recursive: true });
    },
    async end(): Promise<void> {
      await stop(...nodes.keys());
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
