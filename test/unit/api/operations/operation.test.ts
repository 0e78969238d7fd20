/** Holds the `later` marks of the operations that the command line calls against the recorded releases. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Operation } from '../../../../src/api/operations/operation.ts';
import { filesBelow, read } from '../../../house/source.ts';
import { recordedLines, releases } from '../../../releases/recorded-releases.ts';

/** The first release has other names for their fields. The client names it in its error, and reads none of its dry runs either. */
const firstRelease = '5d6005b';
const unreadableOfFirst = [
  'GET /dnssec/status',
  'GET /overwatch/agents/*',
  'GET /services/*/answers',
  'GET /services/*/servers',
  'PATCH /services/*/servers/*',
  'POST /config/reload',
  'POST /dnssec/abort',
  'POST /dnssec/ds-seen',
  'POST /dnssec/rotate',
  'POST /services/*/servers',
];

const called = new Set<Operation>();
for (const file of ['src/cli', 'src/demo', 'src/simulation'].flatMap(filesBelow).filter((name) => name.endsWith('.ts'))) {
  const imports = read(file).matchAll(/\{([^{}]*)\} (?:from |= await import\()'[./]*(api\/operations\/[^']*)'/g);
  for (const [, names = '', path = ''] of imports) {
    const module = await import(pathToFileURL(join('src', path)).href);
    for (const name of names.match(/\w+/g) ?? []) if (module[name]?.responses !== undefined) called.add(module[name]);
  }
}

interface Field {
  /** As in `routes.txt`. */
  readonly line: string;
  readonly isOptional: boolean;
  readonly isLater: boolean;
}

/** Without those inside a field that the release lacks. */
function fieldsOf(schema, place: string, recorded: ReadonlySet<string>): Field[] {
  const { innerType, element, valueType, options = [], shape = {} } = schema.def;
  const within = (inner, suffix: string) => (inner === undefined ? [] : fieldsOf(inner, `${place}${suffix}`, recorded));
  return [
    ...within(innerType, ''),
    ...within(element, '[]'),
    ...within(valueType, '.*'),
    ...options.flatMap((option) => within(option, '')),
    ...Object.entries(shape).flatMap(([name, field]) => {
      const own = { line: `${place}.${name}`, isOptional: field.safeParse(undefined).success, isLater: field.def.later !== undefined };
      return [own, ...(recorded.has(own.line) ? within(field, `.${name}`) : [])];
    }),
  ];
}

const routeOf = ({ method, path }: Operation) => `${method} ${path.replace(/:\w+/g, '*')}`;

/** The required fields that the release does not send, in the operations that it has. */
function lackedBy(release): readonly (Field & { readonly route: string })[] {
  const recorded = new Set(recordedLines(release, 'routes').map((line) => line.replace(/^\w+ /, '')));
  return [...called].flatMap((operation) => {
    const route = routeOf(operation);
    if (!recorded.has(route)) return [];
    const previews = operation.preview === undefined || release.name === firstRelease ? [] : [['200', operation.preview]];
    const schemas = [...Object.entries(operation.responses), ...previews].filter(([status]) => Number(status) < 300);
    const fields = schemas.flatMap(([status, schema]) => fieldsOf(schema, `${route} ${status}`, recorded));
    return fields.filter(({ line, isOptional }) => !isOptional && !recorded.has(line)).map((field) => ({ ...field, route }));
  });
}

test('finds the operations of the command line', () => {
  assert(called.size > 80, `only ${called.size}`);
});

for (const release of releases) {
  test(`marks each field as later that ${release.name} lacks`, () => {
    const unmarked = lackedBy(release).filter(({ isLater }) => !isLater);
    if (release.name === firstRelease) assert.deepEqual([...new Set(unmarked.map(({ route }) => route))].sort(), unreadableOfFirst);
    else
      assert.deepEqual(
        unmarked.map(({ line }) => line),
        [],
        'wrap their schemas in later()',
      );
  });
}
