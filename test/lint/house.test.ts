/** Applies the house rules to the project, and each rule to an example that violates it, so that the rules themselves are tested. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { z } from 'zod';
import { defineEvent, type EventDefinition } from '../../src/events/define-event.ts';
import { catalogue } from '../../src/events/event.ts';
import { onlyBordersTouchTheMachine } from '../house/borders.ts';
import { catalogueIsSound, definitionsAreListed } from '../house/catalogue.ts';
import {
  bundledRooms,
  decisionsReadNoState,
  importsPointDown,
  noCircles,
  packagesKeepToTheirRooms,
  rooms,
  rulesReadNoStatus,
  rulesReadTraits,
  theJudgeIsIndependent,
} from '../house/imports.ts';
import { modulesKeepNoState } from '../house/module-state.ts';
import { parse, type Rule, type Source, sourcesOfProject } from '../house/parsed-source.ts';
import { printedCommandsAreBuiltFromWords } from '../house/printed-commands.ts';
import { pureFilesArePure } from '../house/purity.ts';
import {
  errorsHaveOneForm,
  exportsHaveNames,
  featuresOnlyConnect,
  filesAreNamedAfterWhatTheyHold,
  filesAreShort,
  filesOpenWithAComment,
  foldersAreSmall,
  functionsAreShort,
  staleExceptions,
} from '../house/shape.ts';
import { filesBelow, read, repository } from '../house/source.ts';
import { lockFileNamesNoRegistry, nothingIsLeftForLater } from '../house/texts.ts';

/** A rule, and small projects that violate it: files by path, and a pattern for the single complaint. */
interface House {
  readonly rule: Rule;
  readonly violations: readonly (readonly [files: Readonly<Record<string, string>>, complaint: RegExp])[];
  /** Valid code that is similar to a violation. */
  readonly valid?: Readonly<Record<string, string>>;
}

const impure = (text: string, complaint: RegExp, path = 'src/projections/a.ts') => [{ [path]: text }, complaint] as const;

/** `#{a}` stands for a value of a template. */
const withTemplates = (...lines: readonly string[]) => ({ 'src/cli/a.ts': lines.join(';\n').replaceAll('#{', '${') });

const emptyFiles = (folder: string, count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${folder}/a${index}.ts`, '']));

const house: Readonly<Record<string, House>> = {
  'imports follow the layers': {
    rule: importsPointDown,
    violations: [
      [{ 'src/events/a.ts': "import { b } from '../projections/b.ts';" }, /a\.ts:1: events may not import projections/],
      [
        { 'src/projections/routing/a.ts': "\nimport type { B } from '../../commands/b.ts';" },
        /a\.ts:2: projections may not import commands/,
      ],
      [{ 'src/commands/a.ts': "export { b } from '../nodes/b.ts';" }, /commands may not import nodes/],
      [{ 'src/nodes/a.ts': "const b = await import('../cli/b.ts');" }, /nodes may not import cli/],
      [{ 'src/native/a.ts': "let b: import('../events/b.ts').B;" }, /native may not import events/],
      [{ 'src/api/a.ts': "import { b } from '../native/b.ts';" }, /api may not import native/],
      [{ 'src/dashboard/a.ts': "import { b } from '../api/http/b.ts';" }, /dashboard may not import api/],
      [{ 'src/cli/a.ts': "import { b } from '../../test/b.ts';" }, /outside src/],
      [{ 'src/demo/a.ts': "import { b } from '../cli/io.ts';" }, /demo may not import cli/],
      [{ 'src/cli/client/a.ts': "import { b } from '../../simulation/b.ts';" }, /cli may not import simulation/],
      [{ 'src/simulation/a.ts': "import { b } from '../cli/program.ts';" }, /simulation may not import cli\/commands/],
      [{ 'src/attic/a.ts': "import { b } from './b.ts';" }, /src\/attic is not listed/],
    ],
    valid: { 'src/nodes/a.ts': "import { b } from '../native/b.ts';\nimport { c } from '../events/c.ts';\nimport { d } from './d.ts';" },
  },
  'the judge shares no rule with the product': {
    rule: theJudgeIsIndependent,
    violations: [impure("import { b } from '../../projections/b.ts';", /the judge may not import/, 'src/simulation/judge/a.ts')],
    valid: { 'src/simulation/judge/a.ts': "import { b } from '../../events/b.ts';" },
  },
  'a decision reads no state': {
    rule: decisionsReadNoState,
    violations: [impure("import type { State } from '../state.ts';", /may not import the state/, 'src/projections/decision/a.ts')],
    valid: { 'src/projections/answers/a.ts': "import type { State } from '../state.ts';" },
  },
  'a rule reads no status': {
    rule: rulesReadNoStatus,
    violations: [
      impure("import { statusOf } from '../servers/status.ts';", /may not read a status/, 'src/projections/answers/a.ts'),
      impure("import { a } from '../../projections/servers/effective-status.ts';", /may not read a status/, 'src/cluster/health/a.ts'),
    ],
    valid: { 'src/projections/explain/a.ts': "import { statusOf } from '../servers/status.ts';" },
  },
  'a rule reads the traits of a server, and not its kind': {
    rule: rulesReadTraits,
    violations: [impure("import { isOfCluster } from '../kubernetes/cluster-names.ts';", /traits\.ts/, 'src/projections/health/a.ts')],
    valid: { 'src/projections/servers/traits.ts': "import { isOfCluster } from '../kubernetes/cluster-names.ts';" },
  },
  'only borders touch the machine': {
    rule: onlyBordersTouchTheMachine,
    violations: [
      impure("\nimport { readFileSync } from 'node:fs';", /a\.ts:2: readFileSync of node:fs reaches the machine/, 'src/nodes/a.ts'),
      impure("import net from 'node:net';", /everything of node:net/, 'src/cluster/a.ts'),
      impure("import { createHash, randomBytes } from 'node:crypto';", /randomBytes of node:crypto/, 'src/api/a.ts'),
      impure("import { machine } from '../platform/host/machine.ts';", /machine reaches/, 'src/engine/a.ts'),
      impure('setTimeout(() => {}, 1);', /setTimeout\(\) reaches/, 'src/dns/a.ts'),
      impure('export const now = new Date();', /Date\(\) reaches/, 'src/cli/a.ts'),
      impure("process.stdout.write('a');", /process\.stdout reaches/, 'src/cli/a.ts'),
    ],
    valid: {
      'src/platform/host/a.ts': "import fs from 'node:fs';",
      'src/history/a-thread.ts': 'export const now = Date.now();',
      'src/nodes/a.ts': "import { constants, type Stats } from 'node:fs';\ntime.setTimeout(() => new Date(0), process.platform.length);",
    },
  },
  'errors have one form': {
    rule: errorsHaveOneForm,
    violations: [
      [{ 'src/log/a.ts': '\nclass A extends Error {}' }, /a\.ts:2: use or extend ProgramError/],
      [{ 'src/log/a.ts': "throw Object.assign(new Error('a'), { remedy });" }, /a\.ts:1: use or extend ProgramError/],
    ],
    valid: {
      'src/base/program-error.ts': 'class ProgramError extends Error {}',
      'src/log/a.ts': "class A extends ProgramError {}\nthrow Object.assign(new Error('like a system error'), { code: 'EIO' });",
    },
  },
  'imports have no cycles': {
    rule: noCircles,
    violations: [
      [
        {
          'src/events/a.ts': "import { b } from './b.ts';",
          'src/events/b.ts': "import type { c } from './deep/c.ts';",
          'src/events/deep/c.ts': "import { a } from '../a.ts';",
        },
        /a\.ts -> src\/events\/b\.ts -> src\/events\/deep\/c\.ts -> src\/events\/a\.ts/,
      ],
    ],
    valid: { 'src/events/a.ts': "import './b.ts';\nimport './c.ts';", 'src/events/b.ts': "import './c.ts';", 'src/events/c.ts': '' },
  },
  'packages are imported only in their folders': {
    rule: packagesKeepToTheirRooms,
    violations: [
      [{ 'src/nodes/a.ts': "import koffi from 'koffi';" }, /a\.ts:1: koffi may be imported only in src\/native\//],
      [{ 'src/engine/log/memory-log.ts': "import { ClassicLevel } from 'classic-level';" }, /only in src\/engine\/log\/level-log\.ts/],
      [{ 'src/nodes/a.ts': "import type { X } from '@fastify/websocket/types';" }, /@fastify\/websocket may be imported only/],
      [{ 'src/nodes/a.ts': "import x from 'left-pad';" }, /left-pad has no room/],
      [{ 'src/api/a.tsx': "import { h } from 'preact';" }, /preact may be imported only in src\/dashboard\//],
      [{ 'src/nodes/a.ts': "import fs from 'fs';" }, /fs has no room/],
      [
        { 'src/platform/a.ts': "import 'pino';", 'src/platform/b.ts': "import 'pino';" },
        /1 file only, not in src\/platform\/a\.ts, src\/platform\/b\.ts/,
      ],
    ],
    valid: { 'src/native/a.ts': "import koffi from 'koffi';\nimport fs from 'node:fs';" },
  },
  'pure files are pure': {
    rule: pureFilesArePure,
    violations: [
      impure("import { readFileSync } from 'node:fs';", /may not import node:fs/),
      impure("import { createHash, randomBytes } from 'node:crypto';", /may not import randomBytes from node:crypto/),
      impure("import crypto2 from 'node:crypto';", /by name/),
      impure("import * as crypto from 'node:crypto';\nexport const id = crypto.randomUUID();", /may not import randomUUID/),
      impure("import * as crypto from 'node:crypto';\nexport const all = { ...crypto };", /by name/),
      impure('\nexport const now = Date.now();', /a\.ts:2: Date has no place/),
      impure('export const date = new Date(0);', /Date has no place/),
      impure('export const now = new Date();', /Date has no place/, 'src/base/format-time.ts'),
      impure('export const now = new Date(Date.now());', /Date has no place/, 'src/base/format-time.ts'),
      impure('export const now = performance.now();', /performance has no place/, 'src/commands/a.ts'),
      impure('export const key = process.env.KEY;', /process has no place/, 'src/events/a.ts'),
      impure('setTimeout(() => {}, 1);', /setTimeout has no place/, 'src/cluster/gossip/swim/swim.ts'),
      impure('const { setInterval: every } = globalThis;', /globalThis has no place/),
      impure('queueMicrotask(() => {});', /queueMicrotask has no place/, 'src/dns/protocol/wire.ts'),
      impure("console.log('x');", /console has no place/),
      impure('export const id = crypto.randomUUID();', /crypto has no place/),
      impure('export const draw = Math.random();', /Math\.random is chance or differs/),
      impure('export const decay = (x: number) => Math.exp(-x);', /Math\.exp is chance or differs/),
      impure('const { log } = Math;', /Math\.\* is chance or differs/),
      impure('export const square = (x: number) => x ** 2;', /\*\* differs between engines/),
      impure('export const order = (a: string, b: string) => a.localeCompare(b);', /localeCompare depends/),
      impure("export const load = () => import('./b.ts');", /imports nothing while it runs/),
      impure('export const here = import.meta.url;', /import\.meta tells/),
      impure('export async function f() {}', /does not wait/),
      impure('export interface A { f(): Promise<void> }', /does not wait/, 'src/engine/log/batch-codec.ts'),
    ],
    valid: {
      'src/engine/log/level-log.ts': 'export const now = Date.now();',
      'src/engine/log/memory-log.ts': 'export async function f(): Promise<void> {}',
      'src/engine/engine.ts': 'export const now = Date.now();',
      'src/projections/a.ts': [
        "import { createHash } from 'node:crypto';",
        "import * as crypto from 'node:crypto';",
        "import assert from 'node:assert/strict';",
        "export const digest = crypto.hash('sha256', '');",
        'export const limit = 2 ** 32;',
        'export const whole = (x: { process: number; Date: number }) => Math.floor(x.process) + x.Date;',
        'export const made = { process: 1, console() {} };',
        '/** Date.now() and Math.random() are only spoken of. */',
        "export const text = 'setTimeout';",
      ].join('\n'),
    },
  },
  'modules keep no state': {
    rule: modulesKeepNoState,
    violations: [
      impure('\nconst known = new WeakMap();', /a\.ts:2: known is module state/),
      impure('export const all = { seen: new WeakSet() };', /all is module state/, 'src/events/a.ts'),
      impure('let count = 0;', /count is module state/, 'src/commands/a.ts'),
      impure('const known = new Map();\nexport const add = (a) => known.set(a, 1);', /known is module state/),
      impure('const known = new Map();\nexport const of = (a) => known.getOrInsertComputed(a, () => []);', /known is module state/),
      impure('const counts = { all: 0 };\nexport const add = () => counts.all++;', /counts is module state/, 'src/api/a.ts'),
      impure('const last = [0];\nexport function note(a) { last[0] = a; }', /last is module state/, 'src/dns/a.ts'),
    ],
    valid: {
      'src/projections/a.ts': [
        'const sizeOf = memoize((list) => list.length);',
        'const names = new Set([1]);',
        'export const has = (a) => names.has(a);',
        'export const add = (names) => names.add(2);',
        'export const create = () => { let count = 0; const sizeOf = new WeakMap(); sizeOf.set(names, count++); };',
      ].join('\n'),
      'src/history/a-thread.ts': 'let count = 0;',
    },
  },
  'file names are specific': {
    rule: filesAreNamedAfterWhatTheyHold,
    violations: [
      [{ 'src/events/index.ts': '' }, /"index" says nothing/],
      [{ 'src/nodes/socket-manager.ts': '' }, /"manager" says nothing/],
      [{ 'src/nodes/utils/text.ts': '' }, /"utils" says nothing/],
      [{ 'src/nodes/dnsTable.ts': '' }, /"dnsTable" is not kebab-case/],
    ],
    valid: { 'src/dns/answer-table.ts': '' },
  },
  'files start with a comment': {
    rule: filesOpenWithAComment,
    violations: [
      [{ 'src/events/a.ts': "import { z } from 'zod';\n/** Late. */" }, /a\.ts:1: opens without a comment/],
      [{ 'src/events/a.ts': '/** */\nexport {};' }, /opens without a comment/],
      [{ 'src/cli/a.ts': '#!/usr/bin/env node\nexport {};' }, /opens without a comment/],
    ],
    valid: {
      'src/events/a.ts': '/** What. */',
      'src/events/b.ts': '/**\n * What.\n */',
      'src/cli/main.ts': '#!/usr/bin/env node\n/** What. */',
    },
  },
  'files are short': {
    rule: filesAreShort,
    violations: [[{ 'src/events/a.ts': `${'\n'.repeat(400)}x` }, /401 lines are more than 400/]],
    valid: { 'src/events/a.ts': `${'\n'.repeat(399)}x\n` },
  },
  'folders are small': {
    rule: foldersAreSmall,
    violations: [[emptyFiles('src/events', 31), /src\/events\/: 31 files are more than 30/]],
    valid: { ...emptyFiles('src/events', 30), ...emptyFiles('src/events/agents', 30) },
  },
  'functions are short': {
    rule: functionsAreShort,
    violations: [
      [{ 'src/events/a.ts': `\nfunction a() {${'\n'.repeat(150)}}` }, /a\.ts:2: 151 lines are more than 150/],
      [{ 'src/dashboard/a.tsx': `const a = () => (<p>${'\n'.repeat(150)}</p>);` }, /151 lines/],
    ],
    valid: { 'src/events/a.ts': `/** A. */\nfunction a() {${'\n'.repeat(149)}}` },
  },
  'features have setup, routes and metrics only': {
    rule: featuresOnlyConnect,
    violations: [[{ 'src/nodes/features/dns/answers.ts': '' }, /move this to the folder of its subject/]],
    valid: { 'src/nodes/features/dns/setup.ts': '', 'src/nodes/features/dns/query-routes.ts': '', 'src/nodes/upgrade.ts': '' },
  },
  'printed commands are built from words': {
    rule: printedCommandsAreBuiltFromWords,
    violations: [
      ...[
        '`opengslb undrain #{a}`',
        '`run "opengslb drain ADDRESS --reason "a b" --service=#{a}" first`',
        "`opengslb domains set '#{a}'`",
        '`opengslb status#{a}`',
        '`opengslb #{a} list`',
        "'opengslb undrain ' + a",
        '`#{shellCommand`opengslb undrain #{a}`} --service #{b}`',
      ].map((text) => [withTemplates(text), /a\.ts:1: a value in a printed command/] as const),
      [withTemplates('shellCommand`opengslb undrain "#{a}"`'), /a value between quotes/],
    ],
    valid: withTemplates(
      '`run "#{shellCommand`opengslb drain #{a} --reason "a b"`}" on #{b}`',
      '`"opengslb status" lists #{a}`',
      '`see opengslb status (at #{a})`',
      '`opengslb #{version}`',
    ),
  },
  'exports are named': {
    rule: exportsHaveNames,
    violations: [
      [{ 'src/events/a.ts': '\nexport default 1;' }, /a\.ts:2: a default export/],
      [{ 'src/events/a.ts': 'export default function a() {}' }, /a default export/],
      [{ 'src/events/a.ts': 'const a = 1;\nexport { a as default };' }, /a default export/],
    ],
    valid: {
      'src/events/a.ts':
        "import koffi from 'koffi';\nexport const a = (b: number) => {\n  switch (b) {\n    default:\n      return koffi;\n  }\n};",
    },
  },
};

const project = (files: Readonly<Record<string, string>>): readonly Source[] =>
  Object.entries(files).map(([path, text]) => parse(path, text));

let sources: readonly Source[] = [];
before(() => {
  sources = sourcesOfProject();
  assert.ok(sources.length > 10, `expected the sources in ${repository}src`);
});

for (const [name, { rule, violations, valid }] of Object.entries(house)) {
  describe(name, () => {
    test('has no violation in this project', () => assert.deepEqual(rule(sources), []));
    test('detects violations', () => {
      for (const [files, complaint] of violations) {
        const complaints = rule(project(files));
        assert.equal(complaints.length, 1, `${JSON.stringify(files)}: ${complaints.join('; ')}`);
        assert.match(complaints[0] ?? '', complaint);
      }
    });
    test('accepts valid code', () => assert.deepEqual(rule(project(valid ?? {})), []));
  });
}

describe('exceptions', () => {
  test('list only files that are long', () => {
    assert.deepEqual(staleExceptions(new Map(sources.map(({ path, text }) => [path, text.trimEnd().split('\n').length]))), []);
    assert.equal(staleExceptions(new Map([['a.ts', 400]]), ['a.ts', 'gone.ts']).length, 2);
  });

  test('list the allowed folders of exactly the dependencies', () => {
    const { dependencies, devDependencies } = JSON.parse(read('package.json')) as Record<string, Record<string, string>>;
    assert.deepEqual(Object.keys(rooms).sort(), Object.keys(dependencies ?? {}).sort());
    assert.deepEqual(
      Object.keys(bundledRooms).filter((name) => devDependencies?.[name] === undefined),
      [],
    );
  });
});

describe('texts', () => {
  test('contain no open tasks', () => {
    const texts = filesBelow('.').filter((path) => /\.(ts|mjs|md|ya?ml)$|^\.ci\/|Dockerfile$/.test(path));
    assert.ok(texts.length > sources.length);
    assert.deepEqual(nothingIsLeftForLater(texts.map((path) => ({ path, text: read(path) }))), []);
    for (const mark of ['TO_DO', 'FIX_ME', 'X_X_X']) {
      assert.equal(
        nothingIsLeftForLater([{ path: 'a.ts', text: `one\n// ${mark.replaceAll('_', '')}: two` }])[0]?.startsWith('a.ts:2: '),
        true,
      );
    }
    assert.deepEqual(nothingIsLeftForLater([{ path: 'run', text: `mktemp -d /tmp/${'X'.repeat(6)}` }]), []);
  });

  test('contain no registry in the lock file', () => {
    assert.deepEqual(lockFileNamesNoRegistry({ path: 'package-lock.json', text: read('package-lock.json') }), []);
    assert.equal(lockFileNamesNoRegistry({ path: 'l', text: '{\n"resolved": "https://packages.example/zod.tgz"' }).length, 1);
  });
});

describe('event catalogue', () => {
  const sound = (): EventDefinition =>
    defineEvent({ type: 'a.done', code: 1, meaning: 'A was done.', data: z.strictObject({}) }) as EventDefinition;

  test('is valid and complete', async () => {
    assert.deepEqual(catalogueIsSound(catalogue), []);
    const modules = filesBelow('src/events')
      .filter((path) => path.endsWith('.ts'))
      .map((path) => import(`../../${path}`) as Promise<object>);
    assert.deepEqual(definitionsAreListed(catalogue, await Promise.all(modules)), []);
  });

  test('detects violations', () => {
    const broken: readonly (readonly [Partial<EventDefinition>, RegExp])[] = [
      [{ type: 'done' }, /written subject\.participle/],
      [{ code: 0 }, /whole number above 0/],
      [{ meaning: 'A was done' }, /full stop/],
      [{ data: z.strictObject({ x: z.string().nullable().optional() }) }, /^a\.done\.x: may be missing and may be null/],
      [{ data: z.strictObject({ x: z.string().optional().nullable() }) }, /^a\.done\.x: /],
      [{ data: z.strictObject({ list: z.array(z.union([z.int(), z.strictObject({ x: z.string().nullish() })])) }) }, /^a\.done\.list\.x: /],
      [{ older: [{ data: z.strictObject({ x: z.string().nullish() }), upcast: () => ({}) }] }, /^a\.done\.x: /],
    ];
    for (const [part, complaint] of broken) {
      const complaints = catalogueIsSound([{ ...sound(), ...part }]);
      assert.equal(complaints.length, 1, complaints.join('; '));
      assert.match(complaints[0] ?? '', complaint);
    }
    assert.deepEqual(catalogueIsSound([sound(), sound()]), [
      'code 1 stands for more than one type',
      'a.done is in the catalogue more than once',
    ]);
    assert.deepEqual(definitionsAreListed([], [{ done: sound(), other: 1 }]), ['a.done is defined but not listed in src/events/event.ts']);
  });
});
