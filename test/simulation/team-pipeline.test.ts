/** The guide for a team's pipeline, on two overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocksOf, sectionsOf, wordsOf } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const guide = 'docs/team-pipelines.md';
const shared = `
regions: [{ name: eu, weight: 7, servers: [{ service: pay.example.com, address: 10.0.9.1 }] }]
domains: [{ name: pay.example.com, regions: [eu] }]
dns: { zones: [{ name: example.com, records: [{ name: old.shop, type: TXT, text: old }, { name: "@", type: TXT, text: apex }] }] }
`;

test("runs the commands of the guide, which prune only the team's names", async () => {
  const { hosts, init, join, run, write, dig, untilDig } = createOverwatches('10.0.9.1', '10.0.9.2');
  await init('example.com');
  await join('ns2');
  write('ns1', 'shared.yaml', shared);
  await run('ns1', 'apply shared.yaml --wait');
  const commandsOf = (section: string) => blocksOf(sectionsOf(guide, section), 'sh').trim().split('\n');
  const [create = ''] = commandsOf('Create the token');
  const token = (await hosts.ns1.run(wordsOf(create).slice(1))).stdout.trim();
  const asTeam = (line: string) => hosts.ns2.run(wordsOf(line).slice(1), { env: { OPENGSLB_TOKEN: token } });
  const file = blocksOf(sectionsOf(guide, 'Apply the file'), 'yaml');
  write('ns2', 'shop.yaml', file);
  for (const line of commandsOf('Apply the file')) {
    const { code, stderr } = await asTeam(line);
    assert.equal(code, 0, `${line}\n${stderr}`);
  }
  await untilDig('ns1', 'www.shop.example.com', '10.0.9.2');
  const answers = [
    await dig('ns1', 'pay.example.com'),
    await dig('ns1', 'example.com', 'TXT'),
    await dig('ns1', 'old.shop.example.com', 'TXT'),
  ];
  assert.deepEqual(answers, ['10.0.9.1', 'apex', 'NXDOMAIN']);
  assert.match(await run('ns1', 'config export'), /weight: 7/);

  write('ns2', 'shop.yaml', file.replace('www.shop.', 'www.'));
  const { code, stderr } = await asTeam('opengslb apply shop.yaml --force --reason mine');
  assert.equal(code, 1);
  assert.match(
    stderr,
    /shop\.yaml:6\S* name shop\.example\.com, alias www\.example\.com: token shop changes only .*may change www\.example\.com/s,
  );
});
