import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { inconsistenciesOf } from '../../../../src/commands/configuration/consistency.ts';
import type { StaticRecord } from '../../../../src/events/settings/zones.ts';
import { activeConfigurationOf, servicesChanged } from '../../../../src/projections/configuration/configuration.ts';
import { noChanges, withRuntimeChanges } from '../../../../src/projections/configuration/runtime-changes.ts';
import { configurationOf } from '../../../support/given.ts';

const configuration = configurationOf({
  dns: {
    zones: [
      {
        name: 'example.com',
        nameservers: [{ name: 'ns.example.com' }],
        records: [
          { name: 'ns', type: 'A', address: '192.0.2.53' },
          { name: 'www', type: 'CNAME', target: 'app.example.com' },
          { name: 'a.text', type: 'TXT', text: 'text' },
          { name: 'cut', type: 'NS', target: 'ns.example.net' },
        ],
      },
    ],
  },
  regions: [{ name: 'eu' }],
  domains: [
    { name: 'first.example.com', regions: ['eu'] },
    { name: 'app.example.com', aliases: ['alias.example.com'], regions: ['eu'] },
    { name: 'a.shop.example.com', aliases: ['a.store.example.com'], regions: ['eu'] },
  ],
});
const file = activeConfigurationOf({ configuration, digest: '', position: 1, at: 0 });
const placed = { position: 2, at: 0 };

describe('change of records', () => {
  it('has the same errors if only the names around it are validated', () => {
    const bodies = [
      { type: 'A', address: '192.0.2.1' },
      { type: 'CNAME', target: 'other.example.net' },
      { type: 'TXT', text: 'text' },
      { type: 'NS', target: 'ns.example.net' },
    ];
    const errors = new Set<string>();
    const labels = ['ns', 'www', 'text', 'a.text', 'cut', 'in.cut', 'app', 'alias', 'new', 'shop', 'store'];
    for (const owner of labels.map((label) => `${label}.example.com`)) {
      for (const body of bodies) {
        for (const settings of [null, { records: [{ ...body, name: `${owner}.` } as StaticRecord] }]) {
          const name = `${owner} ${body.type}`;
          const next = withRuntimeChanges(file, { ...noChanges, records: [{ name, settings, ...placed }] });
          const expected = runSteps(inconsistenciesOf(next));
          assert.deepEqual(runSteps(inconsistenciesOf(next, undefined, [name])), expected, name);
          errors.add(expected[0]?.error ?? 'none');
        }
      }
    }
    assert.ok(errors.has('none') && errors.size > 10, [...errors].join('\n'));
  });

  it('changes no service, unlike a change of a domain beside it', () => {
    const records = [{ name: 'www.example.com CNAME', settings: null, ...placed }];
    const domains = [{ name: 'app.example.com', settings: null, ...placed }];
    const [first, second, third] = [{ records }, { records, domains }, { records }].map((changes) =>
      withRuntimeChanges(file, { ...noChanges, ...changes }),
    );
    assert(first !== undefined && second !== undefined && third !== undefined);
    assert.deepEqual(
      [servicesChanged(file, first), servicesChanged(first, second), servicesChanged(second, third)],
      [[], ['app.example.com'], ['app.example.com']],
    );
  });
});
