/**
 * Types the commands of `docs/getting-started.md` on two hosts that have only its public addresses, and breaks their sites. Caddy serves
 * each site over HTTPS, as a proxy of an application. Each test continues the one before.
 * `test/simulation/two-hosts-messages.test.ts` has the messages of further faults.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { read } from '../house/source.ts';
import { packageFile } from '../support/packages.ts';
import { until } from '../support/until.ts';
import { boot, type Host, succeed } from './debian-host.ts';
import { slackAddress, startInternet } from './internet.ts';

const name = 'www.example.com';
const addresses = { web1: '192.0.2.10', web2: '198.51.100.10' };
const { web1: primary, web2: standby } = addresses;
const failedOver = `${name} now goes to web2.`;
type HostName = keyof typeof addresses;
const hostNames = ['web1', 'web2'] as const;

const [install, commands] = Array.from(read('docs/getting-started.md').matchAll(/^```sh\n(.*?)\n```$/gms), ([, block]) => block);

const request = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90';
const certificate = (file: string, authority: string, names: string) => `
  ${request} -subj /CN=${authority} -keyout ${authority}.key -out ${authority}.crt
  ${request} -subj /CN=${file} -keyout ${file}.key -out ${file}.crt -CA ${authority}.crt -CAkey ${authority}.key \\
    -addext basicConstraints=CA:FALSE -addext subjectAltName=${names}`;

const caddyfile = `{
  admin off
  default_sni ${name}
}
${name} {
  tls site.crt site.key
  reverse_proxy 127.0.0.1:3000
}
intranet.example.com {
  tls intranet.crt intranet.key
  respond "intranet"
}
:443 {
  tls site.crt site.key
  respond "default site"
}
`;

/** `copyDebian`: creates the files of a new host. */
export function gettingStarted(copyDebian: (root: string) => Promise<unknown>): void {
  let folder: string;
  let internet: Awaited<ReturnType<typeof startInternet>>;
  const hosts = {} as Record<HostName, Host>;
  const programs = new Map<string, ChildProcess>();

  function start(host: HostName, program: 'caddy' | 'application'): void {
    const command = {
      caddy: ['env', '-i', '--chdir', folder, `HOME=${join(folder, host, 'var/lib/caddy')}`, 'caddy', 'run'],
      application: [process.execPath, '--eval', `http.createServer((_, response) => response.end('${host}')).listen(3000, '127.0.0.1')`],
    }[program];
    const child = hosts[host].inNetwork(...command);
    child.stderr?.resume();
    programs.set(`${host} ${program}`, child);
  }

  const curl = (words: string) =>
    internet.type(`curl -s --noproxy '*' --max-time 5 --cacert public.crt -w ' %{http_code}' ${words} || true`);
  const pageAt = (address: string) => curl(`--resolve ${name}:443:${address} https://${name}/healthz`);

  async function addHost(host: HostName): Promise<void> {
    const root = join(folder, host);
    await copyDebian(root);
    writeFileSync(join(root, 'etc/hostname'), `${host}\n`);
    appendFileSync(join(root, 'etc/hosts'), `${slackAddress} hooks.slack.com\n`);
    mkdirSync(join(root, 'etc/ssl/certs'), { recursive: true });
    copyFileSync(join(folder, 'public.crt'), join(root, 'etc/public.crt'));
    copyFileSync(join(folder, 'private.crt'), join(root, 'etc/ssl/certs/ca-certificates.crt'));
    copyFileSync(packageFile('.deb'), packageFile('.deb', 'amd64', join(root, 'root')));
    hosts[host] = await boot(root);
    await internet.connect(hosts[host], host, addresses[host]);
    // This authority stands for one that is built into Node, as that of Let's Encrypt is.
    await hosts[host].type(`systemctl set-environment NODE_EXTRA_CA_CERTS=/etc/public.crt; cd /root; ${install}`);
    start(host, 'application');
    start(host, 'caddy');
    await until(`${host} serves the site`, async () => (await pageAt(addresses[host])) === `${host} 200`);
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-guide-'));
    const script =
      certificate('site', 'public', `DNS:${name},DNS:hooks.slack.com`) + certificate('intranet', 'private', 'DNS:intranet.example.com');
    await succeed(spawn('sh', ['-ec', script], { cwd: folder }));
    writeFileSync(join(folder, 'Caddyfile'), caddyfile);
    internet = await startInternet(folder);
    for (const host of hostNames) await addHost(host);
  });

  after(async () => {
    for (const program of programs.values()) program.kill('SIGKILL');
    internet?.stop();
    for (const host of Object.values(hosts)) await host.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  async function clientsReach(host: HostName, nameservers = [primary, standby]): Promise<void> {
    for (const nameserver of nameservers) {
      const isAnswered = async () => (await internet.type(`dig +short @${nameserver} ${name}`)) === addresses[host];
      await until(`${nameserver} answers with ${host}`, isAnswered, { withinMs: 120_000, pause: 500 });
    }
    assert.equal(await pageAt(addresses[host]), `${host} 200`);
  }

  const linesOf = (pattern: RegExp) => internet.messages().join('\n').match(pattern) ?? [];
  /** After its return, an overwatch that could not deliver a message reports that it was cut off. The last test counts these reports. */
  const alerts = () => linesOf(/^[🔵🟡🔴](?!.*overwatch web1 was cut off).*/gmu);
  const waiting = { withinMs: 240_000, pause: 500, instead: () => internet.messages() };

  /** Every alert must be expected, so a duplicate fails in the place of the next one. */
  let seen = 0;
  async function nextAlert(...parts: readonly string[]): Promise<void> {
    const message = await until('a message arrives', () => alerts()[seen], waiting);
    seen += 1;
    for (const part of parts) assert(message.includes(part), `${part} in ${message}`);
  }

  /** A server or a cause that fails again is held for minutes, so the next fault gets a new name and a new webhook. */
  async function startOver(): Promise<void> {
    await hosts.web1.type(`opengslb webhooks remove slack; opengslb remove ${name} --force --reason test`);
    for (const line of commands.match(/^opengslb (?:webhooks )?add .*/gm) ?? []) await hosts.web1.type(line);
    await nextAlert('an operator requested this message');
  }

  test('five commands set up the failover', async () => {
    const lines = commands.split('\n');
    assert.equal(lines.filter((line) => !line.startsWith('#')).length, 5);
    let [host, output] = [hosts.web1, ''];
    for (const line of lines) {
      if (line.startsWith('# on ')) host = hosts[line.slice('# on '.length)];
      else output = await host.type(line.replace('TOKEN', output));
    }
    await clientsReach('web1');
    await nextAlert('an operator requested this message');
    await hosts.web1.type('opengslb status --all');
  });

  test('a lost uplink fails over, with one message', async () => {
    await internet.type('ip link set web1 down');
    await clientsReach('web2', [standby]);
    await nextAlert(name, failedOver);
    await internet.type('ip link set web1 up');
    await clientsReach('web1');
    // A duplicate would have arrived before the end of the alert.
    await until('the alert is resolved', () => linesOf(/web1 works again/g).length > 0, waiting);
    assert.deepEqual(alerts().slice(seen), []);
  });

  test('a site that responds with 502 beside a working default site fails over, with one message', async () => {
    await startOver();
    programs.get('web1 application')?.kill();
    await clientsReach('web2');
    assert.deepEqual([await pageAt(primary), await curl(`--insecure https://${primary}/healthz`)], ['502', 'default site 200']);
    await nextAlert(name, 'status 502', failedOver);
    start('web1', 'application');
    await until(async () => (await pageAt(primary)) === 'web1 200');
  });

  test('a private authority in the trust store of the hosts is trusted', async () => {
    await hosts.web1.type(`opengslb add https://intranet.example.com/ ${primary} ${standby}`);
  });

  test('no further message has arrived', (context) => {
    for (const message of internet.messages()) context.diagnostic(message);
    assert.ok(linesOf(/🟡.*was cut off/gu).length <= 1);
    assert.deepEqual(linesOf(/.*web2 is down.*/g), []);
    assert.deepEqual(alerts().slice(seen), []);
  });
}
