/** A changed health check reaches real HTTP servers, in its trial and afterwards. The rules are tested in `test/simulation`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { overwatchHosts } from './overwatch-hosts.ts';
import { freePort } from './overwatch-process.ts';

const name = 'app.gslb.test';
const [one, two] = ['127.0.7.1', '127.0.7.2'];
const paths = { [one]: ['/health', '/ready'], [two]: ['/health'] };

test('rejects a path that no server has, and takes out the one server that lacks another', async (context) => {
  const port = await freePort();
  for (const [address, served] of Object.entries(paths)) {
    const server = createServer(({ url }, response) => response.writeHead(served.includes(url) ? 200 : 404).end());
    context.after(() => server.close());
    await once(server.listen(port, address), 'listening');
  }
  const { ask, at, on, run, start, end } = await overwatchHosts({ ns1: '127.0.2.53' });
  context.after(end);
  function apply(path: string) {
    const servers = [one, two].map((address) => ({ service: name, address, port }));
    const regions = [{ name: 'eu', health_check: { path, interval: '1s', timeout: '1s', retry_interval: '1s' }, servers }];
    writeFileSync(at('ns1', 'names.yaml'), JSON.stringify({ regions, domains: [{ name, regions: ['eu'], answers: 'all' }] }));
    return on('ns1').run('apply', 'names.yaml');
  }
  await run('ns1', 'init', '--zone', 'gslb.test', '--address', '127.0.2.53', '--server-network', '127.0.0.0/8');
  await start('ns1');
  await apply('/health');
  await until('passing checks', async () => (await run('ns1', 'explain', name)).match(/active: healthy/g)?.length === 2);

  const { code, stdout, stderr } = await apply('/helth');
  assert.match(`${code} ${stdout}${stderr}`, /^1 .*eu: 0 of 2 servers pass the new check: status 404 for \/helth/s);
  assert.equal(await ask('ns1', name), `${one} ${two}`);
  assert.equal((await apply('/ready')).code, 0);
  await until('one server', async () => (await ask('ns1', name)) === one);
});
