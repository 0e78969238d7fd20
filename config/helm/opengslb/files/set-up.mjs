// Runs before each start of the overwatch. On an empty volume, `opengslb init` or `join` writes its secrets and settings there. The
// configuration file is then those settings with the values of the chart on top, so that an upgrade of the release changes it.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const yaml = createRequire('/opt/opengslb/')('yaml');
const readValues = (file) => JSON.parse(readFileSync(`/etc/opengslb-chart/${file}`, 'utf8'));
const { name, address, zone } = readValues('node.json');
const isIpv6 = address.includes(':');
/** The root of the volume belongs to root. */
const folder = '/var/lib/opengslb/node';
const initialFile = `${folder}/initial.yaml`;

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}

function run(program, words, input) {
  const { status, error } = spawnSync(program, words, { input, stdio: ['pipe', 'inherit', 'inherit'] });
  if (status !== 0) fail(`${program} ${words[0]} failed${error === undefined ? '' : `: ${error.message}`}`);
}

function setUp() {
  const token = process.env.OPENGSLB_JOIN_TOKEN;
  if (!zone && !token) fail('The volume is empty. Set overwatch.zone, overwatch.token, or overwatch.tokenSecret with the key "token".');
  const place = ['--config', initialFile, '--data-dir', `${folder}/data`, '--no-start', '--json'];
  const node = ['--name', name, '--address', address, '--listen', isIpv6 ? '::' : '0.0.0.0', '--dns-port', '5353'];
  run('opengslb', [...(zone ? ['init', '--zone', zone] : ['join', '-']), ...node, ...place], token);
}

const isMap = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

function merged(base, top) {
  if (!isMap(base) || !isMap(top)) return top;
  return { ...base, ...Object.fromEntries(Object.entries(top).map(([key, value]) => [key, merged(base[key], value)])) };
}

mkdirSync(folder, { recursive: true });
// Some storage drivers open all files to the group at each mount, and the overwatch rejects secrets that others can read.
run('chmod', ['--recursive', 'go=', folder]);
if (!existsSync(initialFile)) setUp();
const initial = yaml.parse(readFileSync(initialFile, 'utf8'));
const firstName = initial.overwatch.identity.node_id;
if (firstName !== name) fail(`The volume belongs to the overwatch ${firstName}, not to ${name}. Set overwatch.name to ${firstName}.`);
const ofChart = {
  ...(zone && { dns: { zones: [zone] } }),
  overwatch: {
    ...(initial.overwatch.nameserver_address && { nameserver_address: address }),
    ...(initial.overwatch.gossip && { gossip: { advertise_address: `${isIpv6 ? `[${address}]` : address}:7946` } }),
  },
  metrics: { enabled: true, address: ':9090' },
};
const configuration = merged(merged(initial, ofChart), readValues('settings.json'));
writeFileSync('/etc/opengslb/config.yaml', yaml.stringify(configuration), { mode: 0o600 });
