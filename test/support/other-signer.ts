/** The signer of another provider: the tools of ldns with a key-signing and a zone-signing key, or with one key for both. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Signer {
  /** The data of its DNSKEY records, as `dig +short` prints them. */
  readonly keys: readonly string[];
  /** The data of its DS record. */
  readonly ds: string;
  /** Returns the zone with its keys and signatures, one record on each line. */
  sign(records: readonly string[]): readonly string[];
}

export function createSigner(folder: string, zone: string, algorithm: number, keys: 'one key' | 'two keys'): Signer {
  mkdirSync(folder, { recursive: true });
  const run = (program: string, ...words: string[]) => execFileSync(program, words, { cwd: folder, encoding: 'utf8' }).trim();
  const generate = (...flags: string[]) =>
    run('ldns-keygen', '-a', String(algorithm), ...(algorithm === 8 ? ['-b', '2048'] : []), ...flags, zone);
  const names = [generate('-k'), ...(keys === 'two keys' ? [generate()] : [])];
  const dataIn = (record: string) => record.replace(/^.*?\s(?:DNSKEY|DS)\s+|\s*;.*$/gs, '').trim();
  return {
    keys: names.map((name) => dataIn(readFileSync(join(folder, `${name}.key`), 'utf8'))),
    ds: dataIn(run('ldns-key2ds', '-n', '-2', `${names[0]}.key`)),
    sign(records) {
      writeFileSync(join(folder, 'zone'), `$ORIGIN ${zone.replace(/\.?$/, '.')}\n${records.join('\n')}\n`);
      return run('ldns-signzone', '-o', zone, '-f', '-', 'zone', ...names).split('\n');
    },
  };
}
