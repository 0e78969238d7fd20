/**
 * All commands, and what each must do while releases are mixed. `every-command.test.ts` runs the rows in their order, and
 * `command-table.test.ts` fails if a command has no row. `$NAME` is a variable of `mixed-site.ts`, or the output that a row has saved.
 */
import { version } from '../../src/platform/version.ts';

export interface Row {
  /** Without `--context`, it goes to the upgraded overwatch. */
  readonly line: string;
  /** The variable that receives the output. */
  readonly saves?: string;
  /** The line is a preparation, which the old program runs. */
  readonly isOld?: boolean;
  /** `view` is a line of the old program for the old peer, or `dig NAME TYPE`. Its output begins with `exit CODE`. */
  readonly effect?: { readonly view: string; readonly pattern: RegExp; readonly appears: boolean };
}

const shows = (line: string, view: string, pattern: RegExp): Row => ({ line, effect: { view, pattern, appears: true } });
const hides = (line: string, view: string, pattern: RegExp): Row => ({ line, effect: { view, pattern, appears: false } });
/** The second line reverts the first one. */
const pair = (line: string, reverse: string, view: string, pattern: RegExp) => [shows(line, view, pattern), hides(reverse, view, pattern)];
/** The first line takes the server 127.0.1.HOST out of the answers, and the second one returns it. */
function outAndIn(line: string, reverse: string, name: string, host: number): readonly Row[] {
  const address = new RegExp(`127\\.0\\.1\\.${host}\\b`);
  return [hides(line, `dig ${name} A`, address), shows(reverse, `dig ${name} A`, address)];
}

const [app, db, www, note] = ['app.shop.test', 'db.shop.test', 'www.shop.test', 'note.shop.test'];
const why = '--reason test';
const forced = `--force ${why}`;
const [ofAgent, ofMonitor, ofPeer] = ['--config agent-4.yaml', '--context monitor', '--context overwatch-4'];

/** The new program runs these beside a peer, an agent and a monitor node of the old release. Each must exit with 0. */
export const changes: readonly Row[] = [
  ...outAndIn(`drain 127.0.1.2 ${why} --wait`, 'undrain 127.0.1.2 --wait', app, 2),
  ...outAndIn(`overrides set ${app} 127.0.1.2 down ${why}`, `overrides clear ${app} 127.0.1.2`, app, 2),
  ...outAndIn(`regions drain west --service ${app} ${why}`, `regions undrain west --service ${app}`, app, 2),
  ...outAndIn(`drain on ${why} ${ofAgent}`, `drain off ${ofAgent}`, app, 101),
  ...outAndIn(`agents cordon agent-4 ${why}`, `agents uncordon agent-4 ${why}`, app, 101),
  ...pair(`shift ${app} --to west --percent 10 ${why}`, `shift ${app} --end`, 'shift list', /10 ?%/),
  ...pair(`freeze --service ${app} --for 10m ${why}`, `freeze --service ${app} --end`, 'freeze list', /app\.shop/),
  ...pair(`mute ${app} --for 10m ${why}`, `mute ${app} --end`, 'mute list', /app\.shop/),
  { line: `names set ${db} failback=auto` },
  ...pair(`failover ${db} --to west --for 10m ${why} --wait`, `failover ${db} --to east ${why} --wait`, `dig ${db} A`, /127\.0\.1\.12/),
  { line: `names set ${db} failback=manual` },
  shows(`failover ${db} --to west ${why} --wait`, `dig ${db} A`, /127\.0\.1\.12/),

  ...pair(`add ${app} east=127.0.1.3:$WEB`, `remove ${app} 127.0.1.3`, `dig ${app} A`, /127\.0\.1\.3/),
  shows(`add ${app} spare=127.0.1.3:$WEB`, `dig ${app} A`, /127\.0\.1\.3/),
  shows('hosts set spare --address 127.0.1.4', `dig ${app} A`, /127\.0\.1\.4/),
  hides('hosts replace spare 127.0.1.3', `dig ${app} A`, /127\.0\.1\.4/),
  { line: 'hosts list' },
  { line: 'status-page show' },
  { line: 'status-page off' },
  hides(`remove ${app} spare`, `dig ${app} A`, /127\.0\.1\.3/),
  ...pair('apply more.yaml', `undo ${forced}`, 'dig applied.shop.test TXT', /applied/),
  shows('regions add north countries=NO', 'regions list', /north/),
  shows('geo move SE north', 'regions show north', /SE/),
  hides('regions remove north', 'regions list', /north/),
  ...pair('regions set filed weight=321', 'regions reset filed', 'regions show filed', /321/),
  ...pair('domains set filed.shop.test ttl=321', 'names reset filed.shop.test', 'domains show filed.shop.test', /\b321\b/),
  shows(`names add ${www} regions=east`, 'domains list', /www\.shop/),
  shows(`servers add ${www} 127.0.1.4:$WEB --region east`, `dig ${www} A`, /127\.0\.1\.4/),
  shows(`servers set ${www} 127.0.1.4:$WEB --weight 321`, 'servers list --json', /"weight": ?321/),
  hides(`servers remove ${www} 127.0.1.4:$WEB ${forced}`, 'servers list', /127\.0\.1\.4/),
  hides(`names remove ${www}`, 'domains list', /www\.shop/),
  shows(`records set ${note} TXT one`, `dig ${note} TXT`, /one/),
  ...pair(`records add ${note} TXT two`, `records remove ${note} TXT two`, `dig ${note} TXT`, /one two/),
  shows(`records set front.shop.test ALIAS ${db}`, 'dig front.shop.test A', /127\.0\.1\.12/),
  ...pair(
    'acme add _acme-challenge.shop.test proof',
    'acme remove _acme-challenge.shop.test',
    'dig _acme-challenge.shop.test TXT',
    /proof/,
  ),
  ...pair('geo set 127.20.0.0/16 west', 'geo remove 127.20.0.0/16', 'geo list', /127\.20\./),
  shows('webhooks add $HOOK --name chat', 'notify chat', /^exit 0/),
  { line: 'webhooks set chat --problems' },
  { line: 'webhooks test chat' },
  shows('webhooks remove chat', 'notify chat', /^exit 1/),

  shows('zones add added.test', 'dig added.test DNSKEY', /\S{88}/),
  ...pair('dnssec rotate added.test', `dnssec abort added.test ${why}`, 'dig added.test DNSKEY', /\S{88} \S{88}/),
  shows(`zones remove added.test ${forced}`, 'dig added.test SOA', /REFUSED/),
  hides(`dnssec remove added.test ${why}`, 'dnssec keys', /added\.test/),
  shows('dnssec rotate shop.test', 'dnssec status', /for the new DS/),

  { line: 'tokens create ci --role operator --actions apply', saves: 'TOKEN' },
  shows('tokens revoke ci', 'changes --token $TOKEN', /^exit 1/),
  shows(
    'tokens trust sre --issuer $ISSUER --audience gslb --claim groups=sre --role viewer --kind human',
    'changes --token $JWT',
    /^exit 0/,
  ),
  shows('tokens block tester --issuer $ISSUER', 'changes --token $JWT', /^exit 1/),
  shows('tokens unblock tester --issuer $ISSUER', 'changes --token $JWT', /^exit 0/),
  shows('tokens distrust sre', 'changes --token $JWT', /^exit 1/),

  shows(`invite agent --service ${app}:$WEB --region east`, 'invite list --json', /"agent"/),
  shows('invite cluster --region east --names app.shop.test', 'invite list', /cluster/),
  { line: `invite overwatch ${ofPeer}`, isOld: true },
  hides('invite cancel', 'invite list --json', /"(?:agent|cluster|overwatch)"/),
  { line: 'invite agent', saves: 'INVITATION' },
  { line: 'join $INVITATION $LOG_READER', isOld: true },
  { line: 'invite overwatch', saves: 'INVITATION' },
  { ...shows('join $INVITATION $FIRST_HOST', 'peers list', /overwatch-1/), isOld: true },
  hides('peers remove overwatch-1', 'peers list', /overwatch-1/),
  { line: `invite overwatch ${ofPeer}`, saves: 'INVITATION' },
  shows('join $INVITATION $SECOND_HOST', 'peers list', /overwatch-2/),
  hides('peers remove overwatch-2', 'peers list', /overwatch-2/),

  shows(`agents replace-token ${app} --reason leaked --wait`, 'changes', /leaked/),
  shows('agents rekey --enrolled-before 0s --reason stolen', 'changes', /stolen/),
  // These change only the node that receives them, so they go to the old one.
  { line: 'gossip-key generate', saves: 'KEY' },
  ...pair(`gossip-key install $KEY ${ofPeer}`, `gossip-key remove $KEY ${ofPeer}`, 'gossip-key list --json', /false/),
  ...['', ofPeer, `--agent ${ofAgent}`].map((node) => ({ line: `gossip-key install $KEY ${node}` })),
  ...['', ofPeer, `--agent ${ofAgent}`].map((node) => ({ line: `gossip-key use $KEY ${node}` })),
  ...pair(`monitors pause open --for 10m ${why} ${ofMonitor}`, `monitors resume open ${ofMonitor}`, `monitors list ${ofMonitor}`, /paused/),
  { line: `monitors run open ${ofMonitor}` },
  { line: `monitors notify ${ofMonitor}` },
  { line: 'backup peer.tar.gz --config overwatch-4.yaml' },
  // Overwatches that agree and wait for nothing leave these without an effect.
  ...['sync', 'dnssec sync', 'config reload', 'peers accept-differences', 'peers begin-alone'].flatMap((line) => [
    { line },
    { line: `${line} ${ofPeer}` },
  ]),
  // The running agent enrolls again at once.
  shows('agents forget agent-4 --force --reason retired --wait', 'changes', /retired/),
];

/** A revocation ends the agent, so it follows the first reading. */
export const lastChanges: readonly Row[] = [hides(`agents revoke agent-4 ${forced}`, `dig ${app} A`, /127\.0\.1\.101/)];

const ofCheckout = new RegExp(`\\b${version.replaceAll('.', '\\.')}\\b`);

/** The old program runs these against new nodes. The exit code is 0 unless the row has one. */
export const readings: readonly (readonly [line: string, output: RegExp, exitCode?: number])[] = [
  ['status', /app\.shop/],
  ['status --all', /overwatch-4/],
  [`explain ${app}`, /127\.0\.1\.2/],
  [`explain ${db} --at 0s`, /127\.0\.1\.12/],
  ['state', /app\.shop/],
  ['diff --from 5', /app\.shop/, 4],
  ['changes --limit 200', /note\.shop/],
  ['traffic', /./],
  ['readiness', /app\.shop/, 4],
  ['shift list', /./],
  ['freeze list', /./],
  ['mute list', /./],
  ['uptime', /app\.shop/],
  ['webhooks list', /kept/],
  ['overrides list', /./],
  ['servers list', /127\.0\.1\.12/],
  ['domains list', /app\.shop/],
  [`domains show ${app}`, /east/],
  ['domains decay', /./],
  ['regions list', /west/],
  ['regions show west', /west/],
  ['records list', /note/],
  ['acme list', /./],
  ['config export', /app\.shop/],
  ['zones list', /shop\.test/],
  ['zones export shop.test', /SOA/],
  ['zones compare shop.test --with $PEER_DNS', /./],
  ['zones check shop.test --resolver $PEER_DNS', /ours now/],
  ['geo list', /./],
  ['geo test 127.8.0.1', /127\.8\.0\.1/],
  ['geo latencies', /./],
  ['geo advice', /./],
  ...['ds', 'dnskey', 'keys', 'status'].map((word) => [`dnssec ${word}`, /shop\.test/] as const),
  ['dnssec identity', /[\da-f]{64}/],
  ['gossip-key list', /./],
  ['peers list', /overwatch-4/],
  ['invite list', /./],
  ['tokens list', /ci/],
  ['tokens review ci', /ci/],
  ['agents list', /./],
  ['agents show $AGENT', /agent-/],
  ['agent status --config $AGENT.yaml', /app\.shop/],
  ['publishers list', /./],
  ['publishers diff', /./],
  ['notify', /./],
  ['events tail --from 1', /node\.started/],
  ['events changes', /app\.shop/],
  ['events export', /node\.started/],
  ['bundle --from 1 --output $AGENT.bundle', /./],
  ['backup $AGENT.tar.gz --data-dir overwatch-3', /./],
  ['context share', /context add/],
  ['version --context overwatch-3', ofCheckout],
  ...['list', 'show open', 'uptime', 'incidents open'].map((words) => [`monitors ${words} ${ofMonitor}`, /./] as const),
];

/** The commands that have no row, by the reason. */
export const notRun: Readonly<Record<string, readonly string[]>> = {
  'starts a node, as the rolling upgrades do': ['overwatch', 'agent', 'monitor'],
  'needs Kubernetes, Docker, PostgreSQL or Windows': [
    'agent kubernetes',
    'deploy',
    'monitor migrate',
    'service install',
    'service remove',
    'service run',
  ],
  'starts its own nodes': ['demo', 'demo sites', 'demo agents', 'demo latency', 'demo constellation', 'simulate'],
  'uses only the settings of its host': ['init', 'config validate', 'config migrate', 'config set-address', 'config certificate'],
  'uses only files': ['restore', 'replay', 'log verify', 'log export', 'log import', 'log repair', 'agent move-state', 'zones import'],
  'concerns only the client': ['context list', 'context show', 'context add', 'context use', 'completion', 'manual'],
  'needs a later clock, so it has a test of its own': ['dnssec ds-seen'],
  'needs a zone at its provider': ['publishers set-token'],
  'needs a listener in the configuration file': ['status-page on'],
};
