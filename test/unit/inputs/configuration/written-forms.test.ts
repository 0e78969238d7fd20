/** Files as people save them: ordinary forms give the result of clean ones, and nothing that was typed is misread without a word. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { formatProblem } from '../../../../src/inputs/configuration/problem.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { openSecretsFolder } from '../../../../src/platform/secrets-folder.ts';
import { complaintsOf, folderWith, problemsOf, readIn, readText, valid } from './folder.ts';

const environment = { HOME: '/home/ada', lower: 'x', EMPTY: '', PADDED: '"a token in its quotes"' };
const withServer = (more: string) => valid.replace('192.0.2.1', `192.0.2.1, ${more}`);
const withDomain = (more: string) => valid.replace('regions: [eu]', `regions: [eu], ${more}`);
const withRegion = (more: string) => valid.replace('    servers:', `    ${more}\n    servers:`);
const withCheck = (line: string) => withRegion(`health_check:\n      ${line}`);
const withRecord = (fields: string) => `${valid}dns: { zones: [{ name: example.com, records: [{ ${fields} }] }] }\n`;
const withToken = (token: string) => `${valid}overwatch:\n  agent_tokens:\n    app.example.com: ${token}\n`;
const withData = (folder: string) => `${valid}overwatch:\n  data_dir: ${folder}\n`;
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

const equal: readonly (readonly [what: string, written: string | Buffer, clean: string])[] = [
  ['UTF-16LE with a byte order mark', utf16(`\ufeff${withCheck('expected_body: größe')}`), withCheck('expected_body: größe')],
  ['UTF-16BE with a byte order mark', utf16(`\ufeff${valid}`).swap16(), valid],
  ['CR as line end', `# a comment${valid}`.replaceAll('\n', '\r'), valid],
  ['empty documents', `---\n# nothing\n---${valid}---\n...\n`, valid],
  ['anchors under x- keys', `x-check: &check { path: /up }${withRegion('health_check: *check')}`, withCheck('path: /up')],
  ['yes', `${valid}api: { enabled: Yes }`, `${valid}api: { enabled: true }`],
  ['off', withCheck('verify_tls: off'), withCheck('verify_tls: false')],
  [
    'JSON values as text',
    withCheck('expected_json: { a: true, b: 1.0, c: ON }'),
    withCheck('expected_json: { a: "true", b: "1.0", c: "ON" }'),
  ],
  ['no as text', withCheck('expected_body: NO'), withCheck('expected_body: "NO"')],
  ['a number in quotes', withServer('port: "8081"'), withServer('port: 8081')],
  ['a number with a leading zero', withServer('port: 0080'), withServer('port: 80')],
  ['a number with underscores', withDomain('ttl: 3_600'), withDomain('ttl: 3600')],
  ...['010', '1e3', '0x10', '1.10', '12345678901234567890'].map(
    (text) => [`${text} as text`, withCheck(`expected_body: ${text}`), withCheck(`expected_body: "${text}"`)] as const,
  ),
  ['a word in another case', withCheck('type: HTTPS'), withCheck('type: https')],
  ['a duration with spaces', withCheck('interval: 1m 30s'), withCheck('interval: 1m30s')],
  ['a duration in words', `${valid}log: { retention: 2 weeks 1 Hour }`, `${valid}log: { retention: 14d1h }`],
  ['a duration of ISO 8601', withCheck('interval: PT1M30S'), withCheck('interval: 1m30s')],
  ['decimal bytes', `${valid}log: { max_bytes: 512MB }`, `${valid}log: { max_bytes: 512000000B }`],
  ['binary bytes', `${valid}log: { max_bytes: 1.5 Gi }`, `${valid}log: { max_bytes: 1.5GiB }`],
  ['statuses', withCheck('expected_status: ["204", 3xx, 400 - 404]'), withCheck('expected_status: [204, 300-399, 400-404]')],
  ['an international domain', valid.replaceAll('app', 'Bücher'), valid.replaceAll('app', 'xn--bcher-kva')],
  ['an international record', withRecord('name: _a.bücher, type: TXT, text: a'), withRecord('name: _a.xn--bcher-kva, type: TXT, text: a')],
  ['an international host', withServer('host: bücher.example'), withServer('host: xn--bcher-kva.example')],
  ['an international path', withCheck('path: /größe'), withCheck('path: /gr%C3%B6%C3%9Fe')],
  ['the home folder', withData('~/data'), withData('/home/ada/data')],
  ['a socket as URL', `${valid}dns: { dnstap: { socket: "unix:///run/a" } }`, `${valid}dns: { dnstap: { socket: /run/a } }`],
  ['a comment after a text', withCheck('expected_body: ok # why'), withCheck('expected_body: ok')],
  [
    'these forms in compact JSON',
    JSON.stringify({
      'x-note': 1,
      regions: [{ name: 'eu', health_check: { host: 'ü.example' }, servers: [{ service: 'app.example.com', address: '192.0.2.1' }] }],
      domains: [{ name: 'app.example.com', regions: ['eu'] }],
    }),
    withCheck('host: xn--tda.example'),
  ],
];

for (const [what, written, clean] of equal) {
  test(`reads ${what}`, (t) => {
    const { configuration, warnings } = readIn(folderWith(t, { 'main.yaml': written }), { environment });
    assert.deepEqual(configuration, readText(t, clean).configuration);
    assert.deepEqual(warnings, []);
  });
}

const rejected: readonly (readonly [what: string, text: string, cause: RegExp])[] = [
  ['a colon without a space', withServer('port:8081'), /servers\[0\]\.port: has no space after its colon; write port: 8081/],
  ['an equals sign', withServer('port=8081'), /has no colon; write port: 8081/],
  ['a comma in a number', withDomain('ttl: 3,600'), /a key without a value.*write numbers without commas/],
  ['a comma in a text', withRecord('type: TXT, text: rua=mailto:a@example.com,mailto:b@example.com'), /put text in quotes/],
  ['a separator of thousands', `${valid}dns:\n  default_ttl: 3,600`, /without separators of thousands/],
  ['a comma in a status', withCheck('expected_status: ["200, 204"]'), /write each element by itself/],
  ['a variable without braces as a secret', withToken('$TOKEN_OF_THE_SERVICE'), /not expanded; write \$\{NAME\}/],
  ['a variable without braces in a path', withData('$HOME/data'), /\$HOME is not expanded/],
  ['a variable without braces in an include', `${valid}includes: [$HOME/*.yaml]`, /\$HOME is not expanded/],
  ['the home folder of another user', withData('~bob/data'), /~bob is not expanded/],
  ['backslashes between double quotes', withData('"C:\\new"'), /single quotes/],
  ['typographic quotes', withCheck('expected_body: “ok”'), /typographic quotes/],
  ['a no-break space after a colon', withCheck('path:\u00a0/up'), /no-break space \(U\+00A0\)/],
  ['a no-break space as indentation', `${valid}dns:\n\u00a0\u00a0workers: 1`, /no-break space/],
  ['an invisible character at the end', withCheck('expected_body: ok\u200b'), /invisible character \(U\+200B\)/],
  ['a Cyrillic letter in a Latin name', valid.replace('name: app', 'name: \u0430pp'), /U\+0430/],
  ['a tag of a type that no setting has', withCheck('expected_body: !!binary b2s='), /unknown tag/],
  ['a block of Markdown', `\`\`\`yaml${valid}\`\`\``, /belongs to Markdown/],
  ['an IPv6 address without quotes', `${valid}dns:\n  listen_address: [::1]:53`, /put the address in quotes/],
  ['a second document', `${valid}---\n---\ndns: {}`, /more than one YAML document/],
  ['a domain twice', `${withToken('a'.repeat(16))}    App.Example.com.: ${'b'.repeat(16)}`, /is the same name as "app.example.com"/],
  ['an invalid pattern', withCheck('conditions: ["body matches (?=a)"]'), /health_check\.conditions\[0\]: invalid pattern/],
  ['an invalid path in a part', withCheck('all: [{ expected_json: { $..: x } }]'), /all\[0\]\.expected_json.*invalid JSON path/],
  ['an invalid pattern in a path', withCheck(`conditions: ["$[?match(@, '(')] exists"]`), /conditions\[0\]: invalid JSON path/],
  [
    'an invalid path of a monitor',
    'mode: monitor\nmonitor: { monitors: [{ id: a, url: "http://127.0.0.1/", conditions: ["$.a. exists"] }] }',
    /monitors\[0\]\.conditions\[0\]: invalid JSON path/,
  ],
  ['a header twice', withCheck('headers: { Accept: a, accept: b }'), /is the same name as "Accept"/],
  ['bytes that may be decimal or binary', `${valid}log: { max_bytes: 512M }`, /powers of 1024.*powers of 1000/],
  ['minutes or months', `${valid}log: { retention: 3M }`, /m for minutes, or d for days/],
  ['a duration without a unit', withCheck('interval: 30'), /write 30s if seconds are meant/],
  ['a schedule without quotes', 'monitor:\n  cron: */5 * * * *\n', /begins with \*.*quotes/],
  ['a file of a monitor node without its mode', 'monitor: { datacenter: va }', /write mode: monitor/],
  ...['[', '{"a":', '- ', '? '].map(
    (level) => [`${level} a million times`, level.repeat(1_000_000), /nests deeper than 64 levels/] as const,
  ),
];

for (const [what, text, cause] of rejected) {
  test(`rejects ${what}`, (t) => assert.match(complaintsOf(t, text, { environment }).join('\n'), cause));
}

const doubtful: readonly (readonly [what: string, text: string, cause: RegExp])[] = [
  ['a path of Windows between double quotes', withCheck('expected_body: "C:\\tools\\run.exe"'), /escape sequences.*single quotes/],
  ['a text that # cuts', withCheck('expected_body: order #5'), /ends before #/],
  ['a text that begins with #', withCheck('expected_body: #ok'), /ends before #/],
  ['a text that begins with &', withCheck('expected_body: &copy; 2026'), /name of an anchor/],
  ['a line that continues a text', withCheck('expected_body: ok\n        timeout:1s'), /next line is read as a part/],
  ['a variable without braces', withCheck('headers: { Authorization: Bearer $TOKEN }'), /not expanded/],
  ['a variable in lower case that is set', withCheck('expected_body: a$lower'), /not expanded/],
  ['a template', withCheck('expected_body: "{{ body }}"'), /not expanded/],
  ['quotes in a variable', withToken(`$\{PADDED}`), /has quotes, spaces or further lines/],
  ['an invisible character inside a text', withCheck('expected_body: 10\u00a0€'), /no-break space/],
  ['a dot for thousands', withDomain('ttl: 1.000'), /is read as 1;/],
  ['a list in one element', withRecord('type: HTTPS, params: { alpn: ["h2,h3"] }'), /is one element/],
  ['an unknown key without a value', `${valid}dsn:\n`, /unknown key; it has no value/],
  ['a setting without a value', withServer('port: '), /port: has no value/],
  ['an empty variable', withData(`$\{EMPTY}`), /data_dir: is ignored, because \$\{EMPTY\} is empty/],
  ['a JSON value that is missing', withCheck('expected_json: { error: null }'), /error: has no value/],
  ['conditions of a TCP check', withCheck('{ type: tcp, conditions: [status == 200] }'), /conditions: has no effect/],
  ['a header without a value', withCheck('headers: { Accept: }'), /Accept: has no value/],
  ['~ as a folder', withData('~'), /write ~\/ for the home folder/],
];

for (const [what, text, cause] of doubtful) {
  test(`warns about ${what}`, (t) => assert.match(readText(t, text, { environment }).warnings.join('\n'), cause));
}

test('does not show the part of a secret after its comma', (t) => {
  const problems = problemsOf(() => readText(t, `${valid}etcd: { endpoints: ["http://127.0.0.1"], password: left,right:half }`));
  assert.doesNotMatch(problems.map(formatProblem).join(), /right|half/);
});

test('rejects a secret of digits in a world-readable file', (t) => {
  const folder = folderWith(t, { 'main.yaml': withToken('1234567890123456') });
  chmodSync(join(folder, 'main.yaml'), 0o644);
  assert.throws(() => readIn(folder), /is a secret in a world-readable file/);
});

function inWorkingDirectory(t: TestContext, files: Readonly<Record<string, string>>): string {
  const before = process.cwd();
  t.after(() => process.chdir(before));
  process.chdir(folderWith(t, files));
  return process.cwd();
}

for (const folder of ['~/data', '$HOME/data']) {
  test(`keeps the data folder ${folder} of a node that has created it`, (t) => {
    inWorkingDirectory(t, { [`${folder}/log/CURRENT`]: '' });
    const { configuration, warnings } = readText(t, withData(folder), { environment });
    assert.equal(configuration.overwatch.data_dir, folder);
    assert.match(warnings.join(), /is not expanded, because .* exists/);
  });
}

test('states where a relative path leads, and warns if it exists only beside the file', (t) => {
  const here = inWorkingDirectory(t, { 'main.yaml': withData('data'), 'etc/main.yaml': withData('data') });
  assert.deepEqual(readIn(here).notes, []);
  const { configuration, notes, warnings } = readIn('etc');
  assert.deepEqual([configuration.overwatch.data_dir, warnings], ['data', []]);
  assert.match(notes.join(), new RegExp(`^overwatch.data_dir: data is ${here}/data: it is relative to the working directory`));
  mkdirSync('etc/data');
  assert.match(readIn('etc').warnings.join(), new RegExp(`write ${here}/etc/data if that is meant`));
  assert.throws(() => readText(t, withCheck('ca_path: ca.pem\n      type: https')), /cannot read.*relative to the working directory/);
});

test('accepts files and secrets on a mount without modes only on request', (t) => {
  const folder = folderWith(t, { 'main.yaml': withToken('a'.repeat(16)), 'secrets/redaction.key': 'k'.repeat(32) });
  for (const name of ['main.yaml', 'secrets', 'secrets/redaction.key']) chmodSync(join(folder, name), 0o777);
  assert.throws(() => readIn(folder), /world-writable.*--ignore-file-modes or OPENGSLB_IGNORE_FILE_MODES=true/);
  process.env.OPENGSLB_IGNORE_FILE_MODES = 'true';
  t.after(() => delete process.env.OPENGSLB_IGNORE_FILE_MODES);
  assert.equal(readIn(folder).configuration.domains.length, 1);
  assert.equal(openSecretsFolder(machine, join(folder, 'secrets')).redactionKey.length, 32);
});
