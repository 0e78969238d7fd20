/** The hosts of `installation.ts` beside the mock of Cloudflare. The hosts ns1 and ns2 serve the site. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { type CloudflareApiOptions, createCloudflareApi } from '../support/cloudflare-api.ts';
import { addresses, type HostName, wordsOf } from './installation.ts';
import { createOperator } from './operator.ts';

const providerAddress = '198.18.0.1';

/** The line that sets ns1 up. */
export const initOf = (zone: string) =>
  `init --zone ${zone} --address ${addresses.ns1} --provider cloudflare --provider-url http://${providerAddress}/client/v4`;

export const changeIn = (output: string) => /change ([0-9a-f]{12})/.exec(output)?.[1];

export function createCloudflareHosts(options: Pick<CloudflareApiOptions, 'zones' | 'tokens'>) {
  const operator = createOperator(1);
  const { world, hosts } = operator;
  const cloudflare = createCloudflareApi({ ...options, now: world.now, nameservers: [] });
  world.addMachine({ name: 'provider', addresses: [providerAddress] }).start(async ({ network }) => {
    const server = createServer(async (request, response) => {
      const body = await text(request).catch(() => undefined);
      if (body !== undefined) await cloudflare.handle(request, body, response);
    });
    network.adopt(server, 'provider').listen({ host: providerAddress, port: 80 });
    await new Promise(() => {});
  });
  for (const address of [addresses.ns1, addresses.ns2]) world.servers.add({ address, port: 80 });

  /** Runs a command that must have this exit code, with this token of the provider. Returns both of its outputs. */
  async function type(host: HostName, line: string, code = 0, token = ''): Promise<string> {
    const result = await hosts[host].run(wordsOf(line), { env: { OPENGSLB_PROVIDER_TOKEN: token } });
    assert.equal(result.code, code, `${line}: ${result.stdout}${result.stderr}`);
    return result.stdout + result.stderr;
  }

  const invite = async () => (await hosts.ns1.run(['invite', 'overwatch'])).stdout.trim();

  return { ...operator, cloudflare, type, invite };
}
