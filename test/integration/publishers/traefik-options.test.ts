/** Compares the table of labels with the options in the executable of the Traefik that the Compose files run. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { carriedOptions, classifyLabel, laterMinor } from '../../../src/inputs/labels/label-table.ts';
import { type OptionKind, traefikOptions } from '../../support/traefik-options.ts';
import { traefikMissing, traefikProgram } from '../../support/traefik-server.ts';

const samples = ['true', 'false', '1', '200', '10s', '/a', 'a', 'a@file', 'v3', 'http', 'http://a', 'wrr', 'minimal'];
const typesOf: Readonly<Record<OptionKind, string>> = {
  flag: 'boolean',
  number: 'number',
  duration: 'string',
  text: 'string',
  list: 'array',
  section: 'object',
  any: 'none',
};
const labelOf = (option: string) => `traefik.${option.replaceAll('*', 'a').replaceAll('#', '[0]')}`;

describe('the table of labels', { skip: traefikMissing || (process.platform !== 'linux' && 'needs Linux') }, () => {
  const read = () => traefikOptions(traefikProgram().path);

  it('is for the Traefik of the Compose file, which is the one here', () => {
    const version = /image: traefik:v(\S+)/.exec(readFileSync('docker-compose.containers.yml', 'utf8'))?.[1];
    const here = traefikProgram().version.replace(/\.\d+$/, '');
    assert.deepEqual([version, here], Array(2).fill(`3.${laterMinor}`));
  });

  it('carries each of its options with a value of its type, or refuses it with a reason', () => {
    const faults = [...read()].flatMap(([option, kind]) => {
      const results = samples.map((text) => classifyLabel(labelOf(option), text)!);
      const values = results.flatMap((result) => ('value' in result ? [result.value] : []));
      if (values.length === 0) return /is unknown|is invalid/.test(JSON.stringify(results)) ? [`${option} is not classified`] : [];
      const isOfType = values.every((value) => (Array.isArray(value) ? 'array' : typeof value) === typesOf[kind]);
      // The port becomes a part of an address.
      return isOfType || option.endsWith('.server.port') ? [] : [`${option} is no ${kind}`];
    });
    assert.deepEqual(faults, []);
  });

  it('carries no other option, and spells each as the document does', () => {
    const options = read();
    const others = carriedOptions.filter(({ kind, option }) => !options.has(`${kind}.*.${option}`));
    assert.deepEqual(
      others.map(({ option, type }) => `${option}=${type.expected}`),
      ['inFlightReq.sourceCriterion.ipStrategy=false', 'rateLimit.sourceCriterion.ipStrategy=false'],
    );
  });
});
