/** What an operator does to the nodes of a simulated installation beside the command line: units, files, logs, the API and `dig`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text as textOf } from 'node:stream/consumers';
import { DNSSEC_OK, decode, encode, type RecordType } from 'dns-packet';
import type { runCommandLine } from '../../src/cli/command-line.ts';
import type { Io } from '../../src/cli/io.ts';
import { createInstallation, type HostName } from './installation.ts';

export const configFile = '/etc/opengslb/config.yaml';
export const dataFolder = '/var/lib/opengslb';

/** The response to a query with the DO bit. Undefined: none arrived within a second. */
export async function exchange({ network, time }: Io, address: string, name: string, type: string): Promise<Buffer | undefined> {
  const socket = network.createSocket({ type: 'udp4' });
  const opt = { type: 'OPT', name: '.', udpPayloadSize: 1_232, flags: DNSSEC_OK };
  socket.send(encode(Object({ type: 'query', id: 7, questions: [{ type, name }], additionals: [opt] })), 53, address);
  const received = await Promise.race([once(socket, 'message'), time.sleep(1_000)]);
  socket.close();
  return received?.[0];
}

export type Operator = ReturnType<typeof createOperator>;

export function createOperator(seed: number, commandLine?: typeof runCommandLine) {
  const installation = createInstallation(seed, 1, commandLine);
  const { hosts, eventually, systemctl, write } = installation;
  const unitOf = (host: HostName) => (host.startsWith('ns') ? 'opengslb-overwatch' : 'opengslb-agent');
  const filesOf = (host: HostName) => hosts[host].disk.files;
  const processOf = (host: HostName) => hosts[host].systemd.processOf(unitOf(host)) ?? assert.fail(`${host} has no node`);

  const packetOf = async (host: HostName, name: string, type: string) =>
    (await hosts.client.call((io) => exchange(io, hosts[host].addresses[0], name, type))) ?? assert.fail(`${host} is silent`);

  /** The data of the records, or the rcode if there are none. */
  async function dig(host: HostName, name: string, type: RecordType = 'A'): Promise<string> {
    const { answers, rcode } = Object(decode(await packetOf(host, name, type)));
    const records = answers.filter((record) => record.type === type);
    const texts = records.map(({ data }) => (type === 'DNSKEY' ? data.key.toString('base64') : String(data)));
    return texts.sort().join(' ') || rcode;
  }

  /** A request from the host itself. The body of the response is parsed if it is JSON. */
  const request = (host: HostName, url: string, method = 'GET', body?: object, token?: string) =>
    hosts[host].call(async ({ network }) => {
      const headers = { ...(body && { 'content-type': 'application/json' }), ...(token && { authorization: `Bearer ${token}` }) };
      const sent = network.request(new URL(url), { method, headers, rejectUnauthorized: false }, () => {});
      const [response] = await once(sent.end(JSON.stringify(body)), 'response');
      const text = await textOf(response);
      return {
        status: response.statusCode,
        body: /^application\/(\w+\+)?json/.test(response.headers['content-type']) ? JSON.parse(text) : text,
      };
    });

  async function stop(...names: readonly HostName[]): Promise<void> {
    for (const host of names) await systemctl(host, `systemctl stop ${unitOf(host)}`);
  }

  return {
    ...installation,
    filesOf,
    processOf,
    packetOf,
    dig,
    request,
    stop,
    start: (host: HostName) => systemctl(host, `systemctl start ${unitOf(host)}`),
    /** Without a drain or a leave, and without a restart by systemd. */
    async kill(host: HostName): Promise<void> {
      processOf(host).kill();
      await stop(host);
      // The others learn of its closed connections.
      await installation.world.pass(100);
    },
    /** For a node whose API has neither TLS nor tokens. */
    api: (host: HostName, path: string, method?: string, body?: object) =>
      request(host, `http://127.0.0.1:8080/api/v1${path}`, method, body),
    /** Of the newest process of the node. */
    output: (host: HostName) => processOf(host).stdout + processOf(host).stderr,
    untilDig: (host: HostName, name: string, expected: string, type?: RecordType) =>
      eventually(async () => assert.equal(await dig(host, name, type), expected, `${name} at ${host}`), 120_000),
    /** Until the output of a command, which may fail, matches or contains this. */
    untilShown: (host: HostName, line: string, expected: RegExp | string) =>
      eventually(async () => {
        const { stdout, stderr } = await installation.attempt(host, line);
        assert(typeof expected === 'string' ? stdout.includes(expected) : expected.test(stdout), `${expected} in ${stdout}${stderr}`);
      }, 120_000),
    problemsOf: async (host: HostName): Promise<string[]> => (await installation.json(host, 'status')).problems.map(({ code }) => code),
    /** Writes the file of the node by hand. */
    configure(host: HostName, text: string): void {
      filesOf(host).mkdirSync('/etc/opengslb', { recursive: true });
      write(host, text.includes('mode: agent') ? '/etc/opengslb/agent.yaml' : configFile, text);
    },
    edit(host: HostName, path: string, from: RegExp | string, to: string): void {
      const before = filesOf(host).readFileSync(path, 'utf8');
      assert.notEqual(before.replace(from, to), before, `${path} has ${from}`);
      write(host, path, before.replace(from, to));
    },
    /** Stops the overwatch, and deletes its data directory except for these entries. */
    async loseData(host: HostName, ...kept: readonly string[]): Promise<void> {
      await stop(host);
      for (const name of filesOf(host).readdirSync(dataFolder))
        if (!kept.includes(name)) filesOf(host).rmSync(`${dataFolder}/${name}`, { recursive: true });
    },
  };
}
