/** The programs and commands of `docs/following-events.md` as they are written, with an overwatch of `init`, and the proxy of `docs/remote-api.md`. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { read } from '../house/source.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { consume } from '../support/running-stream.ts';
import { until } from '../support/until.ts';
import { startBrowser, withBrowser } from './browser.ts';
import { overwatchHosts } from './overwatch-hosts.ts';
import { freePort } from './overwatch-process.ts';

/** Another interpreter tests another version of the library. */
const python = process.env.OPENGSLB_PYTHON ?? '/usr/bin/python3';
const lacksLibrary = spawnSync(python, ['-c', 'import websockets']).status !== 0 && "install Debian's package python3-websockets";

const [overwatch, primary, standby, inEurope, inAmerica] = ['127.0.6.53', '127.0.6.1', '127.0.6.2', '127.0.6.3', '127.0.6.4'];
const hosts = await overwatchHosts({ ns1: overwatch });
const { at, on, run } = hosts;
const node = `${overwatch}:${hosts.apiPort}`;
const children: ChildProcess[] = [];
after(async () => {
  for (const child of children) child.kill();
  await hosts.end();
});

function blocksOf(page: string, language: string): readonly string[] {
  const text = read(page).replaceAll('192.0.2.53:8080', node).replaceAll('192.0.2.', '127.0.6.');
  return Array.from(text.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)\\n\`\`\``, 'gms')), ([, block = '']) => block);
}
const blocks = (language: string) => blocksOf('docs/following-events.md', language);
const [createToken, variables, setOverride, clearOverride] = blocks('sh');

await run('ns1', 'init', '--zone', 'example.com', '--address', overwatch, '--server-network', '127.0.6.0/24');
await hosts.start('ns1');
const token = (await run('ns1', ...createToken.split(' ').slice(1))).trim();
on('laptop');
copyFileSync(at('ns1', 'data/credentials/api.crt'), at('laptop', 'api.crt'));
const inLaptop = { cwd: at('laptop'), env: { PATH: process.env.PATH } };
const script = (command: string) => ['-ec', `${variables.replace('=TOKEN', `=${token}`)}\n${command}`];
const type = (command: string) => promisify(execFile)('sh', script(command), inLaptop);

test('both programs print each failover once, also of one region, across restarts, and notice a restore', {
  skip: lacksLibrary || withBrowser.skip,
}, async (t) => {
  const port = await freePort();
  const serve = (address: string) => createServer((_request, response) => response.end()).listen(port, address);
  const sites = [primary, standby, inEurope, inAmerica].map(serve);
  t.after(() => sites.map((site) => site.close()));
  await run(
    'ns1',
    'add',
    `http://www.example.com:${port}/`,
    primary,
    standby,
    '--failover',
    'health_check.interval=1s',
    'health_check.timeout=900ms',
  );
  await until('the primary', async () => (await hosts.ask('ns1', 'www.example.com')) === primary);
  await run('ns1', 'add', `http://shop.example.com:${port}/`, `eu=${inEurope}`, `us=${inAmerica}`, 'routing_algorithm=geolocation');
  await run('ns1', 'geo', 'set', '10.0.0.0/8', 'eu');
  await run('ns1', 'backup', 'early.tar.gz');

  let printed = '';
  function startProgram(): ChildProcess {
    const child = spawn('sh', script(`exec ${python} failovers.py`), { ...inLaptop, stdio: ['ignore', 'pipe', 'ignore'] });
    children.push(child);
    child.stdout.on('data', (text) => (printed += text));
    return child;
  }
  writeFileSync(at('laptop', 'failovers.py'), blocks('python')[0]);
  writeFileSync(at('laptop', 'failovers.html'), blocks('html')[0]);
  const program = startProgram();
  const browser = await startBrowser();
  t.after(() => browser.close());
  // The option stands for the import of the certificate.
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  page.on('dialog', (dialog) => dialog.accept(token));
  await page.goto(pathToFileURL(at('laptop', 'failovers.html')).href);
  const haveCursors = async () => existsSync(at('laptop', 'cursor')) && (await page.evaluate('"cursor" in sessionStorage'));
  await until(haveCursors);

  let expected = '';
  async function bothPrint(...lines: readonly string[]): Promise<void> {
    expected += `${lines.join('\n')}\n`;
    const outputs = async () => [printed, await page.locator('#lines').textContent()];
    await until(expected, async () => (await outputs()).every((text) => text.length >= expected.length), { instead: () => printed });
    assert.deepEqual(await outputs(), [expected, expected]);
  }
  const lines = blocks('text')[0].split('\n');
  await type(setOverride);
  await bothPrint(...lines.slice(0, 2));

  // The Python program is stopped too, so it can get the next lines only from the past.
  await hosts.stop('ns1');
  program.kill();
  await once(program, 'exit');
  await hosts.start('ns1');
  await type(clearOverride);
  startProgram();
  await bothPrint(...lines.slice(2));

  await run('ns1', 'overrides', 'set', 'shop.example.com', inEurope, 'down', '--reason', 'test');
  await bothPrint(
    `override.set ${inEurope}`,
    `shop.example.com: ${inEurope} ${inAmerica} -> ${inAmerica}`,
    `shop.example.com for clients of eu: ${inEurope} -> ${inAmerica}`,
  );

  const tail = on('ns1').start('events', 'tail', '--follow');
  t.after(() => tail.interrupt());
  await until(() => tail.output() !== '');
  await hosts.stop('ns1');
  await run('ns1', 'restore', 'early.tar.gz');
  await hosts.start('ns1');
  await bothPrint('history lost: failovers may be missing');
  const { code, stderr } = await tail.finished;
  assert.match(`${code} ${stderr}`, /^1 .*the cursor is not of the present log of ns1.*restored/s);

  await until(haveCursors);
  sites[0].close().closeAllConnections();
  await bothPrint(lines[1]);
});

test('the stream passes nginx', { skip: missing('nginx') }, async () => {
  const port = await freePort();
  const [map] = /(?<=`)map \$http_upgrade .*?(?=`)/.exec(read('docs/remote-api.md'));
  const server = `server { listen 127.0.0.1:${port};\n${blocksOf('docs/remote-api.md', 'nginx')[0]} }`;
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`).join(' ');
  const settings = `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${folders} ${map} ${server} }`;
  writeFileSync(at('ns1', 'nginx.conf'), settings);
  children.push(spawn('nginx', ['-p', at('ns1'), '-e', 'nginx.log', '-c', 'nginx.conf'], { env: { PATH: pathWithServers } }));
  await until(() => fetch(`http://127.0.0.1:${port}/api/v1/live`).catch(() => false));
  const headers = { authorization: `Bearer ${readFileSync(at('ns1', 'data/credentials/admin.token'), 'utf8').trim()}` };
  const consumer = consume(`ws://127.0.0.1:${port}/api/v1/events/stream?from=-1`, { headers });
  await consumer.opened;
  await consumer.until((frames) => frames.length > 0);
  await consumer.end();
});
