/** Compares Traefik's own Docker provider on one host with agents on two: `support/label-comparison.ts`. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { labelSets } from '../../support/label-sets.ts';
import { traefikMissing } from '../../support/traefik-server.ts';

const alone = ['--map-root-user', '--net'];
const skip = traefikMissing || (spawnSync('unshare', [...alone, 'ip', 'link']).status !== 0 && 'needs ip, and a network namespace');

test('each request has the same outcome as with the Docker provider, or the agent refuses the container with the reason', {
  skip,
}, async () => {
  const program = [
    process.execPath,
    ...process.execArgv.filter((option) => !option.startsWith('--test')),
    'test/support/label-comparison.ts',
  ];
  const { stdout, stderr } = await promisify(execFile)('unshare', [...alone, ...program], { timeout: 110_000, maxBuffer: 2 ** 24 });
  const { outcomes, status, hosts } = JSON.parse(stdout);
  assert.equal(hosts, 2, `${status}\n${stderr.slice(-3_000)}`);
  const statuses = new Set<string>();
  for (const [name, { native, ours }] of Object.entries<{ native: string[]; ours: string[] }>(outcomes)) {
    const refused = labelSets[name]?.refused;
    for (const one of ours) statuses.add(one.slice(0, 3));
    if (refused === undefined) assert.deepEqual(ours, native, name);
    else {
      assert.deepEqual(
        ours.filter((one) => !/^(?:404|503)/.test(one)),
        [],
        name,
      );
      assert.ok(status.replaceAll(/\s+/g, ' ').includes(refused), `${name}: ${status}`);
    }
  }
  // Equal failures would prove nothing.
  for (const [name, expected] of Object.entries({
    paperless: /^200 paperless POST .* admin \{/m,
    'a.pages': /^200 pages GET.*^401 .*^200 pages-admin POST/ms,
    mqtt: /^200 mqtt /m,
    kube: /^200 kube /m,
    redis: /^--- closed/m,
    gitea: /^200 gitea GET gitea.example.com \/ +\{/m,
    mail: /^200 mail PROXY TCP4/m,
    pihole: /^200 pihole a query/m,
  }))
    assert.match(outcomes[name].ours.join('\n'), expected);
  assert.deepEqual([...statuses].sort(), ['---', '200', '301', '302', '307', '401', '403', '404', '413', '500', '503']);
});
