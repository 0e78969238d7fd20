/** The parts of a program's interface that are read from its definitions, one promise a line: commands, settings and exports. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from 'commander';
import ts from 'typescript';
import type { z } from 'zod';
import { settingsOf } from '../../scripts/configuration-reference.ts';
import type { Io } from '../../src/cli/io.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { moduleOf, type Program } from './programs.ts';
import type { Interface } from './recorded-releases.ts';

export async function declaredInterface(program: Program): Promise<Interface> {
  const { program: commandTree } = await load<{ program(io: Io): Promise<Command> }>(program, 'cli/program');
  return {
    commands: commandLines(await commandTree(machineIo), 'opengslb'),
    settings: await settingLines(program),
    exports: exportLines(program),
  };
}

const load = <T>(program: Program, name: string): Promise<T> => import(pathToFileURL(moduleOf(program, name)).href);

/** Includes hidden flags and aliases. */
function commandLines(command: Command, path: string): readonly string[] {
  const withChoices = (line: string, choices: readonly string[] = []) => [line, ...choices.map((choice) => `${line} = ${choice}`)];
  const flags = command.options.flatMap(({ long, short, required, optional, argChoices }) => {
    const value = required || optional ? ' VALUE' : '';
    return [long, short].flatMap((flag) => (flag === undefined ? [] : withChoices(`${path} ${flag}${value}`, argChoices)));
  });
  return [
    path,
    ...flags,
    ...command.registeredArguments.flatMap(({ argChoices }, index) => withChoices(`${path} $${index + 1}`, argChoices)),
    ...command.commands.flatMap((inner) => [inner.name(), ...inner.aliases()].flatMap((name) => commandLines(inner, `${path} ${name}`))),
  ];
}

type Schemas = Record<'configuration' | 'healthCheck' | 'backendCheck', z.ZodType>;

async function settingLines(program: Program): Promise<readonly string[]> {
  const { configuration } = await load<Schemas>(program, 'events/settings/configuration');
  const { healthCheck, backendCheck } = await load<Schemas>(program, 'events/settings/health-check');
  const linesOf = (schema: z.ZodType, prefix: string) =>
    settingsOf(schema, new Map()).flatMap(({ path, type }) => {
      const values = [...type.matchAll(/`([^`]+)`/g)].map(([, value]) => `${prefix}${path} = ${value}`);
      return [`${prefix}${path}`, ...values];
    });
  return [
    ...linesOf(configuration, ''),
    ...linesOf(healthCheck, 'health_check.'),
    ...linesOf(backendCheck, 'agent.backends[].health_check.'),
  ];
}

interface Manifest {
  readonly bin: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, string | { readonly default: string }>>;
}

/** Programs and modules of the package, with the exported names of each module and the members of its types. */
function exportLines({ root }: Program): readonly string[] {
  const { bin, exports = {} } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest;
  const modules = Object.entries(exports).flatMap(([name, target]) => {
    if (typeof target === 'string') return [name];
    const source = join(root, target.default.replace(/^\.\/dist\/(.*)\.js$/, 'src/$1.ts'));
    const { statements } = ts.createSourceFile(source, readFileSync(source, 'utf8'), ts.ScriptTarget.Latest, true);
    return [name, ...statements.flatMap(exportedNames).map((exported) => `${name} ${exported}`)];
  });
  return [...Object.keys(bin).map((name) => `bin ${name}`), ...modules];
}

function exportedNames(statement: ts.Statement): readonly string[] {
  const isExported = ts.canHaveModifiers(statement) && ts.getModifiers(statement)?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword);
  if (!isExported && !ts.isExportDeclaration(statement)) return [];
  const names: string[] = [];
  const visit = (node: ts.Node, path: readonly string[]): void => {
    if (ts.isBlock(node) || ts.isParameter(node)) return;
    const name = ts.getNameOfDeclaration(node as ts.Declaration);
    const own = name === undefined || name === node ? path : [...path, name.getText()];
    if (own !== path) names.push(own.join('.'));
    node.forEachChild((child) => visit(child, own));
  };
  visit(statement, []);
  return names;
}
