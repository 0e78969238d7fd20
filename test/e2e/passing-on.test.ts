/** With `docs/passing-on.md` on the two hosts of the README, the death of the application costs no request. `OPENGSLB_WEB_SERVER=caddy` tries Caddy. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { missing } from '../support/programs.ts';
import { withBrowser } from './browser.ts';
import { whyNoNamespaces } from './network-namespaces.ts';
import { observe } from './passing-hosts.ts';
import type { PassingSeen } from './passing-on-in-namespaces.ts';

const webServer = process.env.OPENGSLB_WEB_SERVER ?? 'nginx';

describe(`the application dies behind ${webServer}`, { skip: whyNoNamespaces() ?? withBrowser.skip ?? missing(webServer) }, () => {
  let seen: PassingSeen;
  before(async () => (seen = await observe('passing-on-in-namespaces.ts', webServer)));

  for (const kind of ['new connections', 'kept HTTP/2', 'a tab'])
    test(`no request fails with ${kind}`, (t) => {
      t.diagnostic(JSON.stringify(seen.responses[kind]));
      assert.deepEqual(Object.keys(seen.responses[kind]), ['200 web1', '200 web2']);
    });

  test('the chat names the host, and states no errors', (t) => {
    const chat = seen.messages.join('\n');
    t.diagnostic(chat);
    assert.match(chat, /web1 is down.*Visitors are served there, and web1 passes its requests on/);
    assert.doesNotMatch(chat, /errors|interruption/);
  });

  test('`uptime` has no incident', () => {
    assert.match(seen.uptime, /www\.example\.com +100(\.0+)? %/);
    assert.doesNotMatch(seen.uptime, /had errors/);
  });

  test('the agent of the standby counts the passed requests as visits, and sees no proxy', () => {
    const [, visits] = /^www\.example\.com +(\d+) +0$/m.exec(seen.standbyAgent) ?? assert.fail(seen.standbyAgent);
    assert(Number(visits) >= 150, seen.standbyAgent);
    assert.doesNotMatch(seen.standbyAgent, /proxy/);
  });

  test('`drain --idle` waits for the kept connection, with an agent that only reads logs', () => {
    assert.match(seen.idle, / 1 open.*\nsafe to stop web1; no open connection/s);
  });
});
