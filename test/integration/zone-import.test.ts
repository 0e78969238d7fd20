/**
 * BIND judges the import. It reads a generated zone file, and a second file with the bytes that an overwatch serves after the import and
 * `apply`. Both must give the same records.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { appliedText } from '../../src/cli/zone-import/applied-text.ts';
import { convertZone } from '../../src/cli/zone-import/convert-zone.ts';
import { zoneSourceOf } from '../../src/cli/zone-import/import-files.ts';
import { textOf, wireNameOf } from '../../src/dns/protocol/names.ts';
import { zoneRecord } from '../../src/dns/zones/zone-records.ts';
import { readAppliedFile } from '../../src/inputs/configuration/read-applied-file.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { randomZoneFile } from '../support/zone-files.ts';

const skip = missing('named-compilezone', 'bind9-utils');
const folder = mkdtempSync(join(tmpdir(), 'opengslb-zone-import-'));
after(() => rmSync(folder, { recursive: true }));

function saved(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
}

function compiled(text: string, style: 'full' | 'relative'): string {
  const args = ['-q', '-i', 'none', '-k', 'ignore', '-n', 'ignore', '-s', style, '-o', '-', 'example.com', saved('zone', text)];
  return execFileSync('named-compilezone', args, { encoding: 'utf8', env: { PATH: pathWithServers } });
}

/** Without those of the apex. Names are equal in any case, and texts are not. */
function recordsByBind(text: string): readonly string[] {
  const lines = compiled(text, 'full').split('\n');
  const records = lines.filter((line) => line !== '' && !/^example\.com\.\s/i.test(line));
  const folded = records.map((line) => line.replace(/"(?:[^"\\]|\\.)*"|\S+\.(?=\s|$)|\s+/g, foldedWord));
  return [...new Set(folded)].sort();
}

const foldedWord = (word: string): string => (word.startsWith('"') ? word : word.toLowerCase().replace(/\s+/, ' '));

function served(text: string): string {
  const imported = convertZone(zoneSourceOf(Buffer.from(text)), {});
  assert.deepEqual(
    imported.findings.filter(({ action, isRoutine }) => action === 'left-out' && !isRoutine),
    [],
  );
  const [zone] = readAppliedFile(machine, saved('zone.yaml', appliedText([imported])), {}).file.zones ?? [];
  const lines = (zone?.records ?? []).map((record) => {
    assert(record.type !== 'ALIAS');
    const encoded = zoneRecord(record, wireNameOf('example.com'), 77);
    assert('rdata' in encoded, JSON.stringify(encoded));
    return `${textOf(encoded.owner)}. ${encoded.ttlSeconds} TYPE${encoded.type} \\# ${encoded.rdata.length} ${encoded.rdata.toString('hex')}`;
  });
  return ['@ 1 SOA a. b. 1 1 1 1 1', '@ 1 NS ns.example.net.', ...lines, ''].join('\n');
}

test('reads generated zone files, and both styles in which BIND writes them, as BIND does', { skip }, () => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const text = randomZoneFile(seed, 200);
    const expected = recordsByBind(text);
    assert(expected.length > 200);
    assert.deepEqual(recordsByBind(served(text)), expected, `seed ${seed}`);
    assert.deepEqual(recordsByBind(served(compiled(text, seed % 2 === 0 ? 'full' : 'relative'))), expected, `seed ${seed}, compiled`);
  }
});
