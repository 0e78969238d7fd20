/** Hosts of `init --provider rfc2136` and `join`, each with a site, beside the nameservers of `replicated-zone.ts`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { TestContext } from 'node:test';
import { shell } from '../support/replicated-zone.ts';
import { tsig, zone } from '../support/update-servers.ts';
import { overwatchHosts } from './overwatch-hosts.ts';

export const www = `www.${zone}`;
export const overwatches = ['web1', 'web2'] as const;
export const hostAddressesIn = (network: number) => ({
  web1: `10.${network}.1.10`,
  web2: `10.${network}.2.10`,
  web3: `10.${network}.3.10`,
});

/** `www` fails over from web1 to web2 and then to web3. `nodes`: the hosts that run an overwatch. */
export async function startProviderHosts(context: TestContext, network: number, primary: string, nodes: readonly string[] = overwatches) {
  const addresses = hostAddressesIn(network);
  await shell(
    Object.values(addresses)
      .map((address) => `ip address add ${address}/32 dev lo`)
      .join('\n'),
  );
  const hosts = await overwatchHosts(addresses, { dnsPort: 53 });
  context.after(hosts.end);
  const servers = new Map<string, Server>();
  const stopSite = (address: string) => servers.get(address)?.close().closeAllConnections();
  for (const address of Object.values(addresses)) {
    const server = createServer((_request, response) => response.end());
    servers.set(address, server);
    await once(server.listen(80, address), 'listening');
    context.after(() => stopSite(address));
  }

  for (const [index, host] of nodes.entries()) {
    const command =
      index === 0
        ? `init --zone ${zone} --provider rfc2136 --provider-server ${primary} --provider-key-name ${tsig.name}`
        : `join ${(await hosts.run(overwatches[0], 'invite', 'overwatch')).trim()}`;
    const words = `${command} --name ${host} --address ${addresses[host]} --config node.yaml --data-dir data --no-start`.split(' ');
    const { code, stderr } = await hosts
      .on(host)
      .with({ OPENGSLB_PROVIDER_TOKEN: tsig.secret })
      .run(...words);
    assert.equal(code, 0, stderr);
    await hosts.start(host);
  }
  await hosts.run(
    overwatches[0],
    'add',
    `http://${www}/`,
    ...Object.values(addresses),
    '--failover',
    'health_check.interval=2s',
    'health_check.timeout=2s',
  );
  return { hosts, addresses, stopSite };
}
