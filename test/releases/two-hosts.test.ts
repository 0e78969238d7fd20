/** Two hosts that the newest release has set up with `init`, `join` and `add` are upgraded one at a time while a resolver queries both. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { app, database, siteNumbers } from './configurations.ts';
import { setupFlags, start } from './fleet-data.ts';
import { peer, run, upgraded } from './mixed-site.ts';
import { answers } from './operations.ts';
import { buildCommit, checkout, newestRelease } from './programs.ts';
import { becomes, openSite } from './site.ts';
import { startResolver } from './upgraded-site.ts';

const nodes = [upgraded, peer] as const;
const shop = 'www.shop.test';

test('no name changes its answer, also if its primary redirects it, and both upgraded hosts still fail over', async (context) => {
  const [old, site] = [await buildCommit(newestRelease), await openSite(siteNumbers.twoHosts)];
  context.after(() => site.close());
  process.chdir(site.folder);
  let requests = 0;
  const redirecting = createServer(({ headers: { host }, url }, response) => {
    requests += 1;
    response.writeHead(host?.startsWith(shop) ? 301 : 200, { location: `https://${shop}${url}` }).end();
  });
  context.after(() => redirecting.close());
  await once(redirecting.listen(site.webPort, '127.0.1.5'), 'listening');

  await run(old, `init --zone shop.test ${setupFlags(site, upgraded)}`);
  await start(site, old, upgraded);
  await run(old, `join ${await run(old, 'invite overwatch')} ${setupFlags(site, peer)}`);
  await start(site, old, peer);
  const add = (name: string, words: string, type = 'http') => run(old, `add ${type}://${name}:${site.webPort}/ ${words} --wait`);
  await add(app, '127.0.1.1 127.0.1.2');
  // An HTTP URL would give the check a `host`, and the newest release fails such a check for a redirect.
  await add(shop, '127.0.1.5 127.0.1.4 --failover health_check.type=http', 'tcp');
  await add(database, '127.0.1.11 127.0.1.12 --failover failback=manual');
  // A node that forgot this primary would return to the first server.
  await run(old, `failover ${database} --to 127.0.1.12 --reason maintenance --wait`);
  await answers(site, nodes, app, 1, 2);
  await answers(site, nodes, shop, 5);
  await answers(site, nodes, database, 12);

  const questions = [app, shop, database].map((name) => ({ name, signed: true }));
  const resolver = await startResolver({ ...site, start: (program, node) => start(site, program, node) }, nodes, questions);
  context.after(() => resolver.stop());
  for (const node of nodes) {
    await resolver.restart(node, checkout);
    // This many checks of both hosts are enough to remove a server.
    const enough = requests + 12;
    await becomes(async () => requests >= enough, true);
    await resolver.assertSameAnswers();
  }

  await resolver.stop();
  redirecting.close().closeAllConnections();
  await answers(site, nodes, shop, 4);
});
