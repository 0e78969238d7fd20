/** How a file looks from outside: its name, its size, the comment that it opens with, what it exports. */
import { basename, dirname } from 'node:path/posix';
import ts from 'typescript';
import { type Complaint, lineOf, type Rule, walk } from './parsed-source.ts';

const mostLines = 400;
const mostFunctionLines = 150;
const mostFiles = 30;

/** Files that may be longer, each with the reason. */
const longFiles: Readonly<Record<string, string>> = {
  'src/events/checkpoint.ts': 'each version extends the one before, and released versions are never edited',
};

/** Names that say nothing about what is inside. */
const emptyWords = /^(managers?|helpers?|utils?|utilities|utility|commons?|misc|index)$/;

export const filesAreNamedAfterWhatTheyHold: Rule = (sources) =>
  sources.flatMap(({ path }) => {
    const parts = path
      .replace(/\.tsx?$/, '')
      .split('/')
      .slice(1);
    const empty = parts.flatMap((part) => part.split('-')).find((word) => emptyWords.test(word));
    const crooked = parts.find((part) => !/^[a-z0-9]+(-[a-z0-9]+)*$/.test(part));
    return [
      ...(empty === undefined ? [] : [`${path}:1: "${empty}" says nothing about what is inside`]),
      ...(crooked === undefined ? [] : [`${path}:1: "${crooked}" is not kebab-case`]),
    ];
  });

export const filesOpenWithAComment: Rule = (sources) =>
  sources
    .filter(({ text }) => !/^(#!.*\n)?(\/\/ |\/\*\*(\n \*)? )[\w`"'(]/.test(text))
    .map(({ path }) => `${path}:1: opens without a comment that says what it is`);

export const filesAreShort: Rule = (sources) =>
  sources.flatMap(({ path, text }) => {
    const lines = text.trimEnd().split('\n').length;
    if (lines <= mostLines || Object.hasOwn(longFiles, path)) return [];
    return [
      `${path}:${mostLines + 1}: ${lines} lines are more than ${mostLines}; split it, or list it in test/house/shape.ts with the reason`,
    ];
  });

export const functionsAreShort: Rule = (sources) =>
  sources.flatMap((source) => {
    const complaints: Complaint[] = [];
    walk(source.tree, (node) => {
      const lines = ts.isFunctionLike(node) ? node.getText(source.tree).split('\n').length : 0;
      if (lines > mostFunctionLines)
        complaints.push(`${source.path}:${lineOf(source, node)}: ${lines} lines are more than ${mostFunctionLines}; split the function`);
    });
    return complaints;
  });

export const foldersAreSmall: Rule = (sources) => {
  const counts = new Map<string, number>();
  for (const { path } of sources) counts.set(dirname(path), (counts.get(dirname(path)) ?? 0) + 1);
  return [...counts]
    .filter(([, count]) => count > mostFiles)
    .map(([folder, count]) => `${folder}/: ${count} files are more than ${mostFiles}; move a subject into a folder of its own`);
};

export const featuresOnlyConnect: Rule = (sources) =>
  sources
    .filter(({ path }) => path.startsWith('src/nodes/features/') && !/[/-](setup|routes|schemas|metrics)\.ts$/.test(path))
    .map(({ path }) => `${path}:1: a feature has setup, routes and metrics only; move this to the folder of its subject`);

function isDefaultExport(node: ts.Node): boolean {
  if (ts.isExportAssignment(node)) return true;
  if (ts.isExportSpecifier(node)) return node.name.text === 'default';
  return ts.canHaveModifiers(node) && (ts.getModifiers(node) ?? []).some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword);
}

export const exportsHaveNames: Rule = (sources) =>
  sources.flatMap((source) => {
    const complaints: Complaint[] = [];
    walk(source.tree, (node) => {
      if (isDefaultExport(node))
        complaints.push(`${source.path}:${lineOf(source, node)}: a default export has no name of its own; export it by name`);
    });
    return complaints;
  });

const errorForm = 'src/base/program-error.ts';

export const errorsHaveOneForm: Rule = (sources) =>
  sources
    .filter(({ path }) => path !== errorForm)
    .flatMap((source) => {
      const complaints: Complaint[] = [];
      walk(source.tree, (node) => {
        const extendsError =
          ts.isHeritageClause(node) && ts.isClassLike(node.parent) && /^extends (Type|Range|Syntax)?Error$/.test(node.getText(source.tree));
        const addsRemedy = ts.isCallExpression(node) && /^Object\.assign\(\s*new Error\(.*\bremedy\b/s.test(node.getText(source.tree));
        if (extendsError || addsRemedy)
          complaints.push(`${source.path}:${lineOf(source, node)}: use or extend ProgramError or CodedError of ${errorForm}`);
      });
      return complaints;
    });

/** A longer file that is listed must still be there and be long, or the list lies. */
export function staleExceptions(
  lengths: ReadonlyMap<string, number>,
  listed: readonly string[] = Object.keys(longFiles),
): readonly Complaint[] {
  return listed
    .filter((path) => (lengths.get(path) ?? 0) <= mostLines)
    .map((path) => `${path}:1: ${basename(path)} is listed as long, and is not`);
}
