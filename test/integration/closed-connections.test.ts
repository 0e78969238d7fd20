/** With the lines of `docs/getting-started.md`, a real nginx and a real Caddy end the connection of a client that keeps receiving errors. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:http2';
import { Agent, get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { freePort } from '../e2e/overwatch-process.ts';
import { read } from '../house/source.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';

const linesFor = (language: string) => new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(read('docs/getting-started.md'))[1];
const folder = mkdtempSync(join(tmpdir(), 'opengslb-closed-'));
/** The path is the status of the response. For 502 the application hangs up, so the web server creates that response. */
const application = createServer(({ url, socket }, response) =>
  url === '/502' ? socket.destroy() : response.writeHead(Number(url.slice(1))).end('page'),
);

before(async () => {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -keyout site.key -out site.crt';
  execFileSync('openssl', [...request.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], { cwd: folder, stdio: 'ignore' });
  await once(application.listen(0, '127.0.0.1'), 'listening');
});

after(() => {
  application.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

const servers = {
  nginx: {
    command: `nginx -p ${folder} -e stderr -c nginx.conf`,
    file: (port: number, upstream: string) => `daemon off; master_process off; pid nginx.pid; events {}
      http {
        access_log off;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`).join(' ')}
        server {
          listen 127.0.0.1:${port} ssl http2; ssl_certificate site.crt; ssl_certificate_key site.key;
          ${linesFor('nginx').replace('30s', '500ms')}
          keepalive_requests 1000000;
          location / { proxy_pass http://${upstream}; }
        }
      }`,
  },
  caddy: {
    command: 'caddy run --adapter caddyfile --config caddy.conf',
    file: (port: number, upstream: string) => `{\nadmin off\nauto_https off\n}
      https://:${port} {\nbind 127.0.0.1\ntls site.crt site.key\n${linesFor('caddyfile').replace('127.0.0.1:3000', upstream)}}`,
  },
};

/** Each client keeps one connection. `request` returns the status, and `isEnded` tells whether the server has ended that connection. */
const clients = {
  'HTTP/1.1'(port: number) {
    const agent = new Agent({ keepAlive: true, maxSockets: 1, rejectUnauthorized: false });
    const sockets = new Set();
    async function request(path: string): Promise<number> {
      const [response] = await once(get({ host: '127.0.0.1', port, path, agent }), 'response');
      sockets.add(response.socket);
      await once(response.resume(), 'end');
      return response.statusCode;
    }
    return { request, isEnded: () => sockets.size > 1, close: () => agent.destroy() };
  },
  'HTTP/2'(port: number) {
    const session = connect(`https://127.0.0.1:${port}`, { rejectUnauthorized: false });
    async function request(path: string): Promise<number> {
      const stream = session.request({ ':path': path });
      const [[headers]] = await Promise.all([once(stream, 'response'), once(stream.resume(), 'close')]);
      return headers[':status'];
    }
    return { request, isEnded: () => session.closed, close: () => session.destroy() };
  },
};

async function start(t: TestContext, program: keyof typeof servers): Promise<number> {
  const { command, file } = servers[program];
  const port = await freePort();
  writeFileSync(join(folder, `${program}.conf`), file(port, `127.0.0.1:${application.address().port}`));
  const env = { PATH: pathWithServers, HOME: folder };
  const child = spawn(program, command.split(' ').slice(1), { cwd: folder, env, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  t.after(() => child.kill('SIGKILL') && closed);
  let log = '';
  child.stderr.on('data', (text) => (log += text));
  const probe = clients['HTTP/1.1'](port);
  await until(`${program} responds`, () => probe.request('/200').then(Boolean, () => false), { instead: () => log, pause: 50 });
  probe.close();
  return port;
}

for (const program of ['nginx', 'caddy'] as const)
  test(`${program} ends a kept connection whose requests fail`, { skip: missing(program) }, async (t) => {
    const port = await start(t, program);
    for (const [protocol, open] of Object.entries(clients))
      for (const status of [502, 500])
        await t.test(`${protocol}, status ${status}`, async (t) => {
          const client = open(port);
          t.after(client.close);
          assert.deepEqual([await client.request('/200'), await client.request('/200')], [200, 200]);
          // On a slow machine, the shortened time of nginx may have passed already.
          if (program === 'caddy') assert(!client.isEnded(), 'a connection without errors is kept');
          async function isEnded(): Promise<boolean> {
            if (!client.isEnded()) assert.equal(await client.request(`/${status}`), status);
            return client.isEnded();
          }
          await until('the connection ends', isEnded, { pause: 50, withinMs: 5_000 });
        });
  });
