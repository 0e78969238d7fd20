/** Changed health checks on two overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { dataFolder } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const name = 'app.gslb.test';
const [one, two, three] = ['10.0.9.1', '10.0.9.2', '10.0.9.3'];

describe('a changed health check', () => {
  const { world, dig, attempt, run, write, init, join, start, stop, until } = createOverwatches(one, two, three);
  /** The paths that work, by address. */
  const paths = { [one]: ['/health'], [two]: ['/health'], [three]: ['/health'] };
  let requests = 0;
  for (const address of Object.keys(paths))
    world.servers.setPaths({ address, port: 80 }, (path) => {
      requests += 1;
      return paths[address].includes(path);
    });

  function apply(path) {
    const listed = Object.keys(paths).map((address) => ({ service: name, address, port: 80 }));
    const regions = [{ name: 'eu', health_check: { path, interval: '1s', timeout: '1s', retry_interval: '1s' }, servers: listed }];
    const domains = [{ name, regions: ['eu'], answers: 'all', when_all_unhealthy: 'servfail' }];
    write('ns1', 'names.yaml', JSON.stringify({ regions, domains }));
    return run('ns1', 'apply names.yaml');
  }
  const answers = async () => [await dig('ns1', name), await dig('ns2', name)];
  const untilAnswered = (expected) => until(expected, async () => (await answers()).every((each) => each === expected));
  const problemOn = async (host) => /the new check fails.*/.exec((await attempt(host, 'status')).stdout)?.[0];

  before(async () => {
    await init('gslb.test');
    await join('ns2');
    await apply('/health');
    await untilAnswered(`${one} ${two} ${three}`);
  });

  it('takes out the one server that rightly fails it', async () => {
    for (const address of [one, two]) paths[address].push('/ready');
    await apply('/ready');
    await untilAnswered(`${one} ${two}`);
    assert.equal(await problemOn('ns1'), undefined);
  });

  it('leaves the old check in effect on a peer where it fails, also after a restart, until it is forced', async () => {
    await stop('ns2');
    paths[one].push('/new');
    await apply('/new');
    await until('the proof', async () => (await dig('ns1', name)) === one);
    paths[one].pop();
    await start('ns2');
    await until('the problem', () => problemOn('ns2'));
    await stop('ns1', 'ns2');
    await start('ns2');
    const enough = requests + 2 * 3 * 5;
    await until('five rounds of both checks', () => requests >= enough);
    assert.equal(await dig('ns2', name), `${one} ${two}`);
    assert.match(await problemOn('ns2'), /fails on 3 servers of app\.gslb\.test in eu: status 404/);
    assert.match(await run('ns2', `explain ${name}`), /passing its old check.*status 404/);
    assert.match(await run('ns2', 'changes'), /the old check still counts, because the new check fails/);

    await run('ns2', 'regions set eu health_check.path=/new --force --reason "the check is right"');
    await until('SERVFAIL', async () => (await dig('ns2', name)) === 'SERVFAIL');
    assert.equal(await problemOn('ns2'), undefined);

    await stop('ns2');
    assert.match(await run('ns2', `replay ${dataFolder}`), / 1 outage, .*answers match those recorded/s);
  });
});
