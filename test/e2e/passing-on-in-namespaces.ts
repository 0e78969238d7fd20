/**
 * Runs in its own network (see `network-namespaces.ts`), started by `passing-on.test.ts`. The two hosts of the README follow
 * `docs/passing-on.md`, and the application of the primary dies under three kinds of clients. Prints the observations as one line of JSON.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { until } from '../support/until.ts';
import { startReceiver } from '../support/webhook-receiver.ts';
import { startBrowser } from './browser.ts';
import { createApplication, createCertificate, logName, send, siteName, startWebServer } from './passing-hosts.ts';
import { createLookUp } from './site-clients.ts';
import { buildSiteNetwork, clientAddresses, hosts, ownAddress, startOverwatches, type WebServer } from './site-hosts.ts';

export interface PassingSeen {
  /** For each kind of client, how often it got each response. */
  readonly responses: Readonly<Record<string, Readonly<Record<string, number>>>>;
  readonly messages: readonly string[];
  readonly uptime: string;
  /** The output of `agent status` on the standby. */
  readonly standbyAgent: string;
  readonly idle: string;
}

const [folder = '', webServer] = process.argv.slice(2) as [string, WebServer];
const [primary, standby] = hosts;
await buildSiteNetwork();
const [application, other] = [createApplication(primary), createApplication(standby)];
await Promise.all([application.start(), other.start()]);
const certificate = createCertificate(folder);
await Promise.all(hosts.map((host) => startWebServer(folder, host, webServer)));
const installation = await startOverwatches(folder);
const chat = await startReceiver({ after() {} }, ownAddress);
const settings = ['--failover', 'ttl=5', 'health_check.verify_tls=false'];
await Promise.all([
  installation.run(standby, 'add', `https://${siteName}/healthz`, primary.address, standby.address, ...settings),
  installation.run(standby, 'webhooks', 'add', chat.url, '--template', 'slack'),
]);
await Promise.all(hosts.map((host) => installation.joinAgent(host, [installation.at(host, logName)])));

const lookUp = createLookUp();
const answerOf = async (host: (typeof hosts)[number]) => (await lookUp(host, siteName)).addresses.join();
const untilAnswered = ({ name, address }: typeof primary) =>
  until(`DNS returns ${name}`, async () => (await Promise.all(hosts.map(answerOf))).every((each) => each === address));
await untilAnswered(primary);

// The browser asks the overwatches too. The mount is visible only in this network.
writeFileSync(join(folder, 'resolv.conf'), hosts.map(({ address }) => `nameserver ${address}\n`).join(''));
execFileSync('mount', ['--bind', join(folder, 'resolv.conf'), '/etc/resolv.conf']);
const browser = await startBrowser();
const tab = await browser.newPage({ ignoreHTTPSErrors: true });
await tab.goto(`https://${siteName}/`);
const session = connect(`https://${primary.address}`, { servername: siteName, ca: readFileSync(certificate) });
let visits = 0;

const clients: Readonly<Record<string, () => Promise<string>>> = {
  'new connections': async () =>
    send(folder, await answerOf(standby), 'GET /page', { client: clientAddresses[++visits % clientAddresses.length] }),
  async 'kept HTTP/2'() {
    const stream = session.request({ ':path': '/page', ':authority': siteName });
    const [headers] = await once(stream, 'response');
    return `${headers[':status']} ${await text(stream)}`;
  },
  'a tab': () => tab.evaluate(`fetch('/page').then(async (response) => response.status + ' ' + (await response.text()))`),
};

const responses: Record<string, Record<string, number>> = {};
let areRunning = true;
const running = Object.entries(clients).map(async ([kind, request]) => {
  const counts: Record<string, number> = {};
  responses[kind] = counts;
  for (; areRunning; await setTimeout(100)) {
    const response = await request().catch(String);
    counts[response] = (counts[response] ?? 0) + 1;
  }
});
const untilAllGot = (response: string, times: number) =>
  until(response, () => Object.values(responses).every((counts) => (counts[response] ?? 0) >= times), { instead: () => responses });

const messages = () => chat.received.map(({ body }): string => body.text ?? '');
const untilTold = (pattern: RegExp) => until(String(pattern), () => messages().some((each) => pattern.test(each)), { instead: messages });
const agentStatusOf = async (host: typeof primary) => (await installation.on(host).run('agent', 'status', '--config', 'agent.yaml')).stdout;
const hasCounts = async () => /accepted by 2 of 2.*www\.example\.com/s.test(await agentStatusOf(primary));
await Promise.all([untilAllGot('200 web1', 10), until('the agent counts the requests', hasCounts)]);
application.kill();
await untilAnswered(standby);
await untilTold(/web1/);
await untilAllGot('200 web2', 50);
const standbyAgent = await agentStatusOf(standby);
areRunning = false;
await Promise.all(running);
await browser.close();

const uptime = await installation.run(standby, 'uptime');
const drain = installation.on(standby).start('drain', primary.name, '--reason', 'repair', '--quiet-time', '1s');
await until('the kept connection is counted', () => /TTL has passed/.test(drain.output()) && / 1 open/.test(drain.output()), {
  instead: drain.output,
});
session.destroy();
const idle = (await drain.finished).stdout;
const seen: PassingSeen = { responses, messages: messages(), uptime, standbyAgent, idle };
process.stdout.write(JSON.stringify(seen), () => process.exit(0));
