/**
 * One change for three overwatches while one is down: the output of the command, the differences between the nodes, and a
 * repetition that makes them agree, with one effect on each.
 */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { threeOverwatches } from './overwatches.ts';

const service = 'app.example.com';
const [a, b] = ['192.0.2.7', '192.0.2.8'];
const set = `overrides set ${service} ${a} down --reason "disk is dying"`;
const names = `
regions: [{ name: eu, servers: [${[a, b].map((address) => `{ service: ${service}, address: ${address}, port: 80 }`)}] }]
domains: [{ name: ${service}, regions: [eu], answers: all }]`;
const { members, opengslb, startAll, start, kill } = threeOverwatches(names);
const urls = members.map(({ url }) => url);
before(startAll);

interface Results {
  readonly key: string;
  readonly results: readonly {
    readonly endpoint: string;
    readonly ok: boolean;
    readonly result?: string;
    readonly error?: { readonly kind: string };
  }[];
}

/** Sends a change and returns the result of each node. */
async function sendChange(args: string) {
  const { code, stdout, stderr } = await opengslb(`${args} --json`);
  const { key, results } = JSON.parse(stdout) as Results;
  assert.deepEqual(
    results.map(({ endpoint }) => endpoint),
    urls,
  );
  return { code, key, stderr, outcomes: results.map(({ result, error }) => result ?? error?.kind) };
}

interface All {
  readonly nodes: readonly { readonly node?: string; readonly unsigned?: string; readonly error?: { readonly kind: string } }[];
  readonly differences: readonly {
    readonly kind: string;
    readonly subject: string;
    readonly versions: readonly { readonly value: string; readonly nodes: readonly string[] }[];
  }[];
}

async function compare() {
  const { code, stdout, stderr } = await opengslb('status --all --json');
  const { nodes, differences } = JSON.parse(stdout) as All;
  return {
    code,
    stderr,
    differences,
    unsigned: nodes.map(({ unsigned }) => unsigned),
    seen: nodes.map(({ node, error }) => node ?? error?.kind),
  };
}

/** The idempotency keys of all overrides that a node recorded. */
async function keysAt(url: string): Promise<readonly string[]> {
  const { stdout } = await opengslb(`events tail --api ${url} --from 1 --type override.set --json`);
  const lines = stdout.split('\n').filter((line) => line !== '');
  return lines.map((line) => (JSON.parse(line) as { request: { key: string } }).request.key);
}

test('repeats a change that failed on one of three nodes, with one effect on each', async () => {
  const [first, , third] = members;
  const agreeing = await compare();
  assert.deepEqual(
    [agreeing.code, agreeing.seen, agreeing.differences],
    [0, ['overwatch-1', 'overwatch-2', 'overwatch-3'], []],
    agreeing.stderr,
  );
  for (const sentence of agreeing.unsigned) assert.match(sentence ?? '', /DNSSEC is disabled/);

  await kill(third.host);
  const { code, key, stderr, outcomes } = await sendChange(set);
  assert.deepEqual([code, outcomes], [1, ['set: down', 'set: down', 'unreachable']]);
  assert.match(key, /^[0-9a-f-]{36}$/);
  assert.match(stderr, /change failed on 1 of 3 nodes/);
  assert.match(stderr, new RegExp(`what to do: start a node.*Then repeat the command with --key ${key}`, 's'));
  const without = await compare();
  assert.deepEqual([without.code, without.seen, without.differences], [3, ['overwatch-1', 'overwatch-2', 'unreachable'], []]);
  assert.match(without.stderr, /1 of 3 nodes are unreachable or not ready/);

  await start(third.host);
  const [one, two, three] = urls;
  const apart = await compare();
  assert.deepEqual([apart.code, apart.seen], [4, ['overwatch-1', 'overwatch-2', 'overwatch-3']]);
  assert.deepEqual(apart.differences, [
    {
      kind: 'answer',
      subject: service,
      versions: [
        { value: '192.0.2.8', nodes: [one, two] },
        { value: '192.0.2.7 192.0.2.8', nodes: [three] },
      ],
    },
    {
      kind: 'override',
      subject: `${service} 192.0.2.7 (human override)`,
      versions: [
        { value: 'down', nodes: [one, two] },
        { value: 'none', nodes: [three] },
      ],
    },
  ]);
  const words = await opengslb('status --all');
  assert.equal(words.code, 4);
  assert.match(words.stderr, /what to do: a node missed a change: run "opengslb sync"/);
  assert.match(words.stdout, new RegExp(`answer ${service} .*192\\.0\\.2\\.8 +${one} ${two}\n +192\\.0\\.2\\.7 192\\.0\\.2\\.8 +${three}`));

  const again = await sendChange(`${set} --key ${key}`);
  assert.deepEqual([again.code, again.outcomes], [0, ['already set: down', 'already set: down', 'set: down']], again.stderr);
  const agreed = await compare();
  assert.deepEqual([agreed.code, agreed.differences], [0, []], agreed.stderr);

  // A node remembers executed commands after a crash, and an idempotency key is valid for one change only.
  await kill(first.host);
  await start(first.host);
  const repeated = await sendChange(`${set} --key ${key}`);
  assert.deepEqual([repeated.code, repeated.outcomes], [0, ['already set: down', 'already set: down', 'already set: down']]);
  const other = await sendChange(`${set.replace(a, b)} --key ${key}`);
  assert.deepEqual([other.code, other.outcomes], [1, ['rejected', 'rejected', 'rejected']]);
  for (const url of urls) assert.deepEqual(await keysAt(url), [key], `${url} recorded it once`);
});

test('sync repeats a change on a node that was down', async () => {
  const [, , third] = members;
  await kill(third.host);
  await sendChange(`overrides clear ${service} 192.0.2.7 --reason "new disk"`);
  await sendChange(`drain ${service} 192.0.2.8 --reason "kernel update"`);
  await start(third.host);
  assert.equal((await compare()).code, 4);

  const preview = await opengslb('sync --dry-run');
  assert.equal(preview.code, 4, preview.stderr);
  assert.match(
    preview.stdout,
    new RegExp(`${third.url}.* override\\.cleared ${service} +missed\n${third.url}.* override\\.set ${service} +missed\n`),
  );
  const synced = await opengslb('sync');
  assert.deepEqual([synced.code, synced.stdout.match(/repeated/g)?.length], [0, 2], synced.stderr);
  const agreed = await compare();
  assert.deepEqual([agreed.code, agreed.differences], [0, []], agreed.stderr);
  assert.match((await opengslb('sync')).stdout, /no change is missing on 3 nodes/);
});
