/** Every valid configuration can be shared with `--redact`: each setting says how, and the manual's examples stay valid. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { z } from 'zod';
import { redaction } from '../../../src/base/values/redaction.ts';
import { codec } from '../../../src/engine/log/batch-codec.ts';
import { createRedactor } from '../../../src/engine/log/redact.ts';
import type { Envelope } from '../../../src/events/event.ts';
import { eventToLine, upcast } from '../../../src/events/ndjson.ts';
import { type Configuration, configuration } from '../../../src/events/settings/configuration.ts';
import { redactSecrets } from '../../../src/inputs/configuration/secrets.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { evolve } from '../../../src/projections/evolve.ts';
import { initialState } from '../../../src/projections/state.ts';
import { read } from '../../house/source.ts';
import { at, configured, events } from '../../support/given.ts';

/** A pseudonym has the form of its original in these formats. */
const knownFormats: readonly unknown[] = ['url', 'ipv4', 'ipv6', 'cidrv4', 'cidrv6'];
const anyText: readonly string[] = ['min_length', 'max_length', 'overwrite'];

/** The paths of text with rules of its own, whose schema does not say how it is redacted. */
function undeclared(schema: z.core.$ZodType, path: string): readonly string[] {
  const rule = redaction.get(schema);
  if (rule !== undefined) return 'like' in rule ? undeclared(rule.like as z.ZodType, path) : [];
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if ('innerType' in def) return undeclared(def.innerType, path);
  if (def.type === 'object') return Object.entries(def.shape).flatMap(([name, inner]) => undeclared(inner, `${path}.${name}`));
  if (def.type === 'array') return undeclared(def.element, `${path}[]`);
  if (def.type === 'tuple') return def.items.flatMap((item) => undeclared(item, `${path}[]`));
  if (def.type === 'record') return [...undeclared(def.keyType, `${path}.KEY`), ...undeclared(def.valueType, `${path}.*`)];
  if (def.type === 'union') return def.options.flatMap((option) => undeclared(option, path));
  if (def.type === 'pipe') {
    if (def.out instanceof z.ZodEnum) return [];
    const isPlain = def.in instanceof z.ZodString && redaction.get(def.in) === undefined;
    return isPlain ? [path] : undeclared(def.in, path);
  }
  if (def.type !== 'string') return ['number', 'boolean', 'enum', 'literal', 'never', 'null'].includes(def.type) ? [] : [path];
  const hasOwnRules = def.checks?.some(({ _zod }) => !anyText.includes(_zod.def.check));
  return hasOwnRules || ('format' in def && !knownFormats.includes(def.format)) ? [path] : [];
}

test('each setting with a pattern or a refinement says how it is redacted', () => {
  assert.deepEqual(undeclared(configuration, ''), [], "add .register(redaction, { as: '...' }): see src/base/values/redaction.ts");
  const added = configuration.extend({ share: z.string().regex(/%$/).optional(), mail: z.array(z.email()) });
  assert.deepEqual(undeclared(added, ''), ['.share', '.mail[]']);
});

const filesIn = (folder: string, ending: string) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((name) => (name.endsWith(ending) ? [`${folder}/${name}`] : []));
const texts = [
  ...filesIn('config', '.yaml')
    .filter((path) => !path.startsWith('config/helm'))
    .map((path) => [path, read(path)] as const),
  ...['README.md', ...filesIn('docs', '.md')].flatMap((path) =>
    Array.from(read(path).matchAll(/^( *)```yaml\n(.*?)^\1```$/gms), ([, , text = ''], index) => [`${path}#${index + 1}`, text] as const),
  ),
];

const variableValue = (variable: string) => (/ADDRESS|BACKEND|HOST\d/.test(variable) ? '192.0.2.1' : 'a'.repeat(32));
const someAgent = { identity: { region: 'eu' }, gossip: { encryption_key: 'key', overwatch_nodes: ['192.0.2.1:7946'] } };

/** Completes a part of a configuration. Undefined: the YAML of another program, or of a scenario. */
function exampleIn(text: string): object | undefined {
  const { includes: _includes, ...sections } = parse(text.replace(/\$\{[^}]+:-([^}]+)\}/g, '$1').replace(/\$\{[^}]+\}/g, variableValue));
  if ('health_check' in sections) return { regions: [{ name: 'eu', ...sections }] };
  if (!Object.keys(sections).every((key) => key in configuration.shape)) return undefined;
  return 'agent' in sections ? { ...sections, agent: { ...someAgent, ...sections.agent } } : sections;
}

/** Throws unless the redacted events can be read and replayed. */
function redacted(original: Configuration): Configuration {
  const redact = createRedactor(machine.randomness);
  const state = initialState();
  for (const event of events(at(0, ...configured(redactSecrets(original, new Uint8Array(32)).configuration)))) {
    const found = codec.readLine(eventToLine(redact(event as Envelope)));
    assert.ok('event' in found, JSON.stringify(found));
    evolve(state, upcast(found.event));
  }
  return state.configuration!.configuration;
}

test('every example of the manual is valid after its redaction, and has none of its names', () => {
  const failures: string[] = [];
  let count = 0;
  for (const [name, text] of texts) {
    try {
      const example = exampleIn(text);
      if (example === undefined) continue;
      count += 1;
      assert.doesNotMatch(JSON.stringify(redacted(configuration.parse(example))), /example|192\.0\.2\.|198\.51\.100\./);
    } catch (error) {
      failures.push(`${name}: ${(error as Error).message.replace(/\s+/g, ' ').slice(0, 300)}`);
    }
  }
  assert.deepEqual(failures, []);
  assert.ok(count >= 57, `${count} examples`);
});

test('redaction keeps what decides answers and schedules, and the form of other values', () => {
  const { regions, domains, monitor, webhooks, tailscale, dns, publishers } = redacted(
    configuration.parse({
      regions: [{ name: 'eu', capacity: '200%', countries: ['DE'], health_check: { conditions: ['$.shop == UP'], proxy: 'none' } }],
      domains: [{ name: '*.shop.test', regions: ['eu'] }],
      monitor: {
        monitors: [
          { id: 'job', url: 'push:', cron: '0 3 * * *', time_zone: 'Europe/Berlin' },
          { id: 'db', url: 'tcp://bücher.test:5432', proxy: 'socks5://shop.test:1080' },
        ],
      },
      webhooks: [{ name: 'mail', url: 'smtp://shop.test', to: ['ops@shop.test'] }],
      tailscale: { tags: ['tag:shop'] },
      dns: { zones: [{ name: 'shop.test', records: [{ type: 'TLSA', usage: 3, selector: 0, matching_type: 0, certificate: 'abcd' }] }] },
      publishers: { traefik: { middlewares: { shop: { chain: { middlewares: ['shop@file'] } } } } },
    }),
  );
  const [job, db] = monitor!.monitors;
  assert.deepEqual(
    [regions[0]?.capacity, regions[0]?.countries, regions[0]?.health_check?.proxy, job?.url, job?.cron, job?.time_zone],
    ['200%', ['DE'], 'none', 'push:', '0 3 * * *', 'Europe/Berlin'],
  );
  assert.match(`${domains[0]?.name} ${db?.url} ${db?.proxy}`, /^\*\.n\d+\.n\d+ tcp:\/\/n\d+\.n\d+:5432 socks5:\/\/n\d+\.n\d+:1080$/);
  assert.match(JSON.stringify(publishers.traefik?.middlewares), /^\{"(n\d+)":\{"chain":\{"middlewares":\["\1@file"\]\}\}\}$/);
  assert.doesNotMatch(JSON.stringify([regions, webhooks, tailscale, dns]), /shop|ops@|"abcd"/);
});
