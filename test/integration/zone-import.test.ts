/**
 * BIND judges the import. It reads a generated zone file, and a second file with the bytes that an overwatch serves after the import and
 * `apply`. Both must give the same records, also if the import gets the zone as a provider exports it, and after `zones export`.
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
import { startNode } from './zone-beside-bind.ts';

const skip = missing('named-compilezone', 'bind9-utils');
const folder = mkdtempSync(join(tmpdir(), 'opengslb-zone-import-'));
after(() => rmSync(folder, { recursive: true }));

function saved(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
}

const output = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: 'utf8', cwd: folder, env: { PATH: pathWithServers }, stdio: 'pipe', maxBuffer: 2 ** 24 });

function compiled(text: string, style: 'full' | 'relative', zone = 'example.com'): string {
  return output('named-compilezone', '-q', '-i', 'none', '-k', 'ignore', '-n', 'ignore', '-s', style, '-o', '-', zone, saved('zone', text));
}

/** Without the records that each server has for itself. Names are equal in any case, and texts are not. */
function recordsByBind(text: string, zone = 'example.com'): readonly string[] {
  const lines = compiled(text, 'full', zone).split('\n');
  const records = lines.filter((line) => line !== '' && !/^example\.\w+\.\s+\d+\s+IN\s+(?:SOA|NS)\s|^ns1\./i.test(line));
  const folded = records.map((line) => line.replace(/"(?:[^"\\]|\\.)*"|\S+\.(?=\s|$)|\s+/g, foldedWord));
  return [...new Set(folded)].sort();
}

const foldedWord = (word: string): string => (word.startsWith('"') ? word : word.toLowerCase().replace(/\s+/, ' '));

function served(text: string): string {
  const imported = convertZone(zoneSourceOf(Buffer.from(text)), { keepDnskey: true });
  assert.deepEqual(
    imported.findings.filter(({ action, isRoutine }) => action === 'left-out' && !isRoutine),
    [],
  );
  const [zone] = readAppliedFile(machine, saved('zone.yaml', appliedText([imported])), {}).file.zones ?? [];
  const records = (zone?.records ?? []).filter(({ type }) => type !== 'DNSKEY');
  const lines = records.map((record) => {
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

interface Row {
  readonly name: string;
  readonly ttl: string;
  readonly type: string;
  readonly data: string;
}

/** The SOA is first. */
function rowsOf(text: string): readonly Row[] {
  const matches = [...compiled(text, 'full').matchAll(/^(\S+)\s+(\d+)\s+IN\s+(\S+)\s+(.*)$/gm)];
  return matches.map(([, name = '', ttl = '', type = '', data = '']) => ({ name, ttl, type, data }));
}

const octalWildcard = (name: string): string => name.replace(/^\*/, '\\052');

function asRoute53(rows: readonly Row[]): string {
  const octal = (written: string, rest: string) => (rest.length === 3 ? `\\${Number(rest).toString(8).padStart(3, '0')}` : written);
  const sets = new Map<string, { Name: string; Type: string; TTL: number; ResourceRecords: { Value: string }[] }>();
  for (const { name, ttl, type, data } of rows) {
    const set = sets.getOrInsertComputed(`${name} ${type}`, () => ({
      Name: octalWildcard(name),
      Type: type,
      TTL: Number(ttl),
      ResourceRecords: [],
    }));
    set.ResourceRecords.push({ Value: data.replace(/\\(\d{3}|.)/g, octal).replace(/(?<=\w)\.$/, '') });
  }
  return JSON.stringify({ ResourceRecordSets: [...sets.values()] }, null, 4);
}

function asCloudflare(rows: readonly Row[]): string {
  const soa = 'example.com\t3600\tIN\tSOA\tada.ns.cloudflare.com dns.cloudflare.com 1 10000 2400 604800 3600';
  const lines = rows.slice(1).map(({ name, ttl, type, data }) => {
    const tags = /^(?:A|AAAA|CNAME)$/.test(type) ? ' ; cf_tags=cf-proxied:false' : '';
    return `${name}\t${ttl === '300' ? 1 : ttl}\tIN\t${type}\t${data}${tags}`;
  });
  return [';; SOA Record', soa, ...lines].join('\n');
}

function asCli53(rows: readonly Row[]): string {
  const soa = '@\t900\tIN\tSOA\tns-1.awsdns-01.org. awsdns-hostmaster.amazon.com. 1 7200 900 1209600 86400';
  const relative = (name: string) => octalWildcard(name).replace(/\.?example\.com\.$/i, '') || '@';
  const lines = rows.slice(1).map(({ name, ttl, type, data }) => [relative(name), ttl, 'IN', type, data].join('\t'));
  return ['$ORIGIN example.com.', soa, ...lines].join('\n');
}

test('reads the same zone in the forms of Route 53, Cloudflare and cli53', { skip }, () => {
  // Cloudflare has no TTL of one second.
  const text = compiled(randomZoneFile(7, 300), 'full').replace(/^(\S+)\s+1(?=\s)/gm, '$1 300');
  const [expected, rows] = [recordsByBind(text), rowsOf(text)];
  for (const write of [asRoute53, asCloudflare, asCli53]) assert.deepEqual(recordsByBind(served(write(rows))), expected, write.name);
});

test('reads a zone that BIND has signed, with NSEC and with NSEC3, as the unsigned one', { skip }, () => {
  const text = randomZoneFile(8, 100);
  output('dnssec-keygen', '-q', '-a', 'ECDSAP256SHA256', '-f', 'KSK', 'example.com');
  for (const denial of [[], ['-3', '-']]) {
    const signed = output('dnssec-signzone', '-q', '-S', '-z', ...denial, '-o', 'example.com', '-f', '-', saved('unsigned', text));
    assert.match(signed, denial.length === 0 ? /\sNSEC\s/ : /\sNSEC3\s/);
    assert.deepEqual(recordsByBind(served(signed)), recordsByBind(text));
  }
});

test('a real overwatch exports the records that it has imported', { skip }, async (context) => {
  const own = await startNode();
  context.after(own.stop);
  const text = randomZoneFile(9, 300).replace(/example\.com/gi, 'example.org');
  // The import contacts no node, and so has no flag --api.
  const result = own.write('imported.yaml', appliedText([convertZone(zoneSourceOf(Buffer.from(text)), {})]));
  const applied = await own.run('apply', result, '--add-zones', '--wait', '--force', '--reason', 'test');
  assert.equal(applied.code, 0, applied.stderr);
  const { stdout } = await own.run('zones', 'export', 'example.org');
  assert.deepEqual(recordsByBind(stdout, 'example.org'), recordsByBind(text, 'example.org'));
});
