/** Types the five commands of docs/providers.md on two hosts, with a real BIND and with the mock of Cloudflare, and lets the primary fail. */
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { read } from '../house/source.ts';
import { succeed } from '../installation/debian-host.ts';
import { missing } from '../support/programs.ts';
import { addresses, cloudflareAddress, name, startWebHosts, whyNoWebHosts } from './web-hosts.ts';

const [five, [initForBind]] = Array.from(read('docs/providers.md').matchAll(/^```sh\n(.*?)\n```$/gms), ([, block]) => block.split('\n'));
const providers = {
  cloudflare: { address: cloudflareAddress, lines: five, skip: false },
  rfc2136: {
    address: /--provider-server (\S+)/.exec(initForBind)[1],
    // The last two commands must work on either host.
    lines: five.flatMap((line) => ({ init: initForBind, add: ['# on web1', line] })[line.split(' ')[1]] ?? line),
    skip: missing('named', 'bind9'),
  },
};
const providerProgram = [process.execPath, fileURLToPath(new URL('provider-process.ts', import.meta.url))];

describe('the five commands for a zone at its provider', { skip: whyNoWebHosts, concurrency: true }, () => {
  for (const [provider, { address, lines, skip }] of Object.entries(providers)) {
    test(provider, { skip, concurrency: false }, async (context) => {
      const { folder, web1, internet, keepRunning, type, answers, receives } = await startWebHosts({
        after: (end) => context.after(end),
      });
      // The address of BIND is in the network of web1.
      await internet.type(`ip address add ${address}/32 dev lo`);
      const { output } = await keepRunning(internet.inNetwork('env', `TMPDIR=${folder}`, ...providerProgram, provider, address), '}\n');
      const { token, port } = JSON.parse(output);
      const serves = (host: keyof typeof addresses) => answers(`@127.0.0.1 -p ${port}`, addresses[host]);

      await context.test('take the name over for the first host, and reach the chat', async () => {
        await type(lines, `${token}\n`);
        await serves('web1');
        await receives('an operator requested this message');
        await succeed(web1.opengslb('status', '--all'));
      });

      await context.test('write the standby when the first site stops', async () => {
        await succeed(web1.opengslb('names', 'set', name, 'health_check.interval=2s', 'health_check.timeout=2s'));
        web1.site.kill();
        await serves('web2');
      });
    });
  }
});
