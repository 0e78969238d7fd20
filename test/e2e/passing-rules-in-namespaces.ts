/**
 * Runs in its own network (see `network-namespaces.ts`), started by `passing-rules.test.ts`. Two web servers follow `docs/passing-on.md`,
 * and their applications fail in several ways. Prints the observations as one line of JSON.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../support/until.ts';
import { createApplication, createCertificate, logName, send, startWebServer } from './passing-hosts.ts';
import { buildSiteNetwork, hosts, type WebServer } from './site-hosts.ts';

export interface Exchange {
  readonly response: string;
  readonly ms: number;
  /** What the application of each host has received, and the new lines of its access log. */
  readonly received: readonly (readonly string[])[];
  readonly lines: readonly (readonly string[])[];
}

const [folder = '', webServer] = process.argv.slice(2) as [string, WebServer];
const network = await buildSiteNetwork();
const [own, other] = [createApplication(hosts[0]), createApplication(hosts[1])];
await Promise.all([own.start(), other.start()]);
createCertificate(folder);
await Promise.all(hosts.map((host) => startWebServer(folder, host, webServer, '5s')));

const seen: Record<string, Exchange> = {};

/** Each request has a query of its own, by which its lines are found. */
async function note(title: string, line: string, headers: Record<string, string> = {}): Promise<void> {
  const [method, path, body = ''] = line.split(' ');
  const query = `?${title.replace(/\W+/g, '-')}-end`;
  const begun = performance.now();
  const response = await send(folder, hosts[0].address, `${method} ${path}${query} ${body}`, { headers });
  const ms = performance.now() - begun;
  const withQuery = (lines: readonly string[]) => lines.filter((each) => each.includes(query));
  const logged = () => hosts.map(({ name }) => withQuery(readFileSync(join(folder, name, logName), 'utf8').split('\n')));
  await until(`the line of ${title}`, () => logged().every((lines, index) => lines.length > 0 || (index > 0 && response !== '200 web2')));
  const received = [own, other].map((each) => withQuery(each.received).map((request) => request.replace(query, '').slice(0, 20)));
  seen[title] = { response, ms, received, lines: logged() };
}

await note('working', 'GET /page');
await note('forged', 'GET /page', { 'opengslb-passed': 'on', 'x-forwarded-for': '203.0.113.7', 'user-agent': 'x" passed' });
own.behaviour = 'crashing';
await note('crashing GET', 'GET /page');
await note('crashing POST', 'POST /order one');
own.behaviour = 'hanging';
await Promise.all([note('hanging GET', 'GET /page'), note('hanging POST', 'POST /order one')]);
own.kill();
await note('dead GET', 'GET /page');
await note('dead POST', 'POST /order one');
await note('dead upload', `POST /upload ${'x'.repeat(1_000_000)}`);
await note('dead stream', 'POST /order one', { 'transfer-encoding': 'chunked' });
await note('dead check', 'GET /healthz');
other.behaviour = 'crashing';
await note('dead and crashing POST', 'POST /order one');
other.kill();
await note('both dead', 'GET /page');
await network.cut([hosts[0]], [hosts[1]]);
await note('dark', 'GET /page');
await note('still dark', 'GET /page');
process.stdout.write(JSON.stringify(seen), () => process.exit(0));
