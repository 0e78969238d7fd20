/** docs/configuration.md matches the schema, and its notes refer to existing settings. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { z } from 'zod';
import { laterSettings, notes, ownSettings } from '../../../scripts/configuration-notes.ts';
import { checkSettings, configurationReference, noteKeyOf, settingsOf, sources, target } from '../../../scripts/configuration-reference.ts';
import { schemaComments } from '../../../scripts/schema-comments.ts';
import { configuration } from '../../../src/events/settings/configuration.ts';
import { restartRequired } from '../../../src/inputs/configuration/restart-required.ts';
import { retiredSettings } from '../../../src/migrations/retired-settings.ts';

const comments = schemaComments(sources);
const settings = [...settingsOf(configuration, comments), ...checkSettings(comments)];
const paths = settings.map(({ path }) => path);

describe('docs/configuration.md', () => {
  test('is up to date', () => {
    assert.equal(
      readFileSync(target, 'utf8'),
      configurationReference(),
      'docs/configuration.md is outdated: run node scripts/configuration-reference.ts',
    );
  });

  test('contains every setting of the schema, except the retired ones', () => {
    const text = readFileSync(target, 'utf8');
    // The JSON schema of zod lists the settings independently of our own code.
    const named = namesIn(z.toJSONSchema(configuration, { io: 'input', unrepresentable: 'any' }));
    assert(named.size > 80);
    assert.deepEqual(
      [...named].filter((name) => !new RegExp(`^\\| \`(?:[^\`]*\\.)?${name}\`†? `, 'm').test(text)).sort(),
      retiredSettings
        .map(({ path }) => path.replace(/.*\./, ''))
        .filter((name) => named.has(name))
        .sort(),
    );
  });

  test('states a default once, and names the settings that a section shares with another', () => {
    const lines = configurationReference().split('\n');
    const rowOf = (path: string) => lines.find((line) => line.startsWith(`| \`${path}\``));
    assert.match(rowOf('domains[].ttl') ?? '', /\| integer, 0 to 604800 \| `dns.default_ttl` \| TTL of the answers in seconds\. \|$/);
    assert.match(rowOf('overwatch.validation') ?? '', /\| section \| {2}\| Default health check settings\. \|$/);
    assert.match(rowOf('health_check.trace_url') ?? '', /\| `https:\/\/www\.cloudflare\.com\/cdn-cgi\/trace` \|/);
    assert.match(rowOf('agent.predictive.memory') ?? '', /As in `agent.predictive.cpu`: `leave_threshold`, `bleed_duration`\./);
    assert.equal(rowOf('agent.predictive.memory.bleed_duration'), undefined);
    assert.match(rowOf('agent.predictive.memory.threshold') ?? '', /\| `85` \|/);
  });

  test('describes each section and list', () => {
    assert(settings.length > 100);
    assert.deepEqual(
      settings.filter(({ type, path, sentence }) => sentence === '' && /section/.test(type) && !/\]\./.test(path)).map(({ path }) => path),
      [],
    );
  });

  test('has notes only for existing settings', () => {
    const beginnings = [...ownSettings, ...laterSettings];
    const unknown = beginnings.filter((beginning) => !paths.some((path) => path === beginning || path.startsWith(`${beginning}.`)));
    assert.deepEqual(unknown, []);
    const used = new Set(paths.map(noteKeyOf));
    assert.deepEqual(
      Object.keys(notes).filter((key) => !used.has(key)),
      [],
    );
  });

  test('lists the settings that require a restart', () => {
    const [, overwatch = '', agent = '', monitor = ''] =
      /the\s+reload\s+lists\s+them:\s+on\s+an\s+overwatch\s+(.*?);\s+on\s+an\s+agent\s+(.*?);\s+on\s+a\s+monitor\s+node\s+(.*?)\.\n/s.exec(
        readFileSync(target, 'utf8'),
      ) ?? [];
    const pathsIn = (text: string) => [...text.matchAll(/`([^`]+)`/g)].map(([, path]) => path);
    assert.deepEqual({ overwatch: pathsIn(overwatch), agent: pathsIn(agent), monitor: pathsIn(monitor) }, restartRequired);
  });

  test('contains types, defaults and ranges of the schema', () => {
    const of = (path: string) => settings.find((setting) => setting.path === path);
    const pick = (path: string) => [of(path)?.type, of(path)?.byDefault, of(path)?.range, of(path)?.isNeeded];
    assert.deepEqual(pick('overwatch.validation.check_interval'), ['duration', '30s', 'from 100ms', false]);
    assert.deepEqual(pick('dns.default_ttl'), ['whole number', '60', 'from 0 to 604800', false]);
    assert.deepEqual(pick('dns.query_log.sample'), ['number', '0.01', 'above 0 to 1', false]);
    assert.deepEqual(pick('domains[].regions'), ['list of texts', undefined, '', true]);
    assert.deepEqual(pick('dns.zones[].records[].target'), ['DNS name', undefined, '', true]);
    assert.deepEqual(of('dns.zones[].records[].target')?.kinds, ['CNAME', 'NS', 'MX', 'SRV', 'PTR', 'SVCB', 'HTTPS', 'ALIAS', 'NAPTR']);
    assert.deepEqual(pick('log.max_bytes'), ['bytes', undefined, 'from 64MiB', false]);
  });
});

/** All keys of all objects in a JSON schema. */
function namesIn(schema: unknown, names = new Set<string>()): Set<string> {
  if (typeof schema !== 'object' || schema === null) return names;
  const { properties, default: _, ...rest } = schema as Readonly<Record<string, unknown>>;
  for (const [name, inner] of Object.entries((properties ?? {}) as object)) namesIn(inner, names.add(name));
  for (const inner of Object.values(rest)) namesIn(inner, names);
  return names;
}
