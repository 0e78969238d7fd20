/**
 * Overwatches ask real primaries and their secondaries: one that follows, one that has stopped, and one behind a firewall.
 * `test/simulation/served-nameservers.test.ts` has the timers and the messages.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { missing } from '../support/programs.ts';
import { primaryPrograms, shell, startReplicatedZone } from '../support/replicated-zone.ts';
import { until } from '../support/until.ts';
import { startProviderHosts, www } from './provider-hosts.ts';

/** Drops the requests to port 53 that match. */
function block(table: string, match: string): Promise<unknown> {
  const chain = `chain input { type filter hook input priority 0; ${match} meta l4proto { tcp, udp } th dport 53 drop; }`;
  return shell(`nft 'table ip ${table} { ${chain}; }'`);
}

describe('only the secondary that misses a failover, and the one that cannot be asked, are named', { concurrency: true }, () => {
  for (const [network, [program, skip]] of primaryPrograms.entries())
    test(program, { skip: skip || missing('nft', 'nftables') }, async (context) => {
      const { primary, secondaries, serves, ask } = await startReplicatedZone(context, program, { network, secondaryCount: 3 });
      const [stopping, following, guarded] = secondaries;
      await block(`guarded${network}`, `ip daddr ${guarded} ip saddr != ${primary}`);
      const { hosts, addresses } = await startProviderHosts(context, network, primary, ['web1']);
      await serves(stopping, www, 'A', addresses.web1);

      await block(`stopping${network}`, `ip daddr ${stopping} ip saddr ${primary}`);
      await hosts.run('web1', 'failover', www, '--to', addresses.web2, '--for', '1h');
      await serves(following, www, 'A', addresses.web2);
      let shown = '';
      const isNamed = async () => {
        shown = await hosts.run('web1', 'explain', www);
        return /ns2\.example\.com has web1/.test(shown) && /ns4\.example\.com/.test(shown) && !/ns[13]\.example\.com/.test(shown);
      };
      await until('only these two secondaries are named', isNamed, { withinMs: 120_000, pause: 2_000, instead: () => shown });
      assert.equal(await ask(stopping, www), addresses.web1);
    });
});
