/** Reads a file without includes by the rules of a configuration: a scenario, or the settings of the command line. */
import type { z } from 'zod';
import type { Host } from '../../platform/host/host.ts';
import type { Environment } from './environment.ts';
import { formatLocation, formatProblem, type Problem, type Report } from './problem.ts';
import { parseTree } from './schema-problems.ts';
import { folderOf } from './source-file.ts';
import type { MapTree } from './tree.ts';
import { typedValue } from './typed-values.ts';
import { yamlTree } from './yaml/yaml-tree.ts';

export interface DocumentSource {
  readonly text: string;
  readonly file: string;
  readonly environment: Environment;
  readonly report: Report;
}

export interface ReadDocument<T> {
  /** Its relative paths begin at the folder of the file. */
  readonly value: T;
  readonly tree: MapTree;
  /** Values that are valid but probably unintended, one line each, with their location. */
  readonly warnings: readonly string[];
}

/** Undefined if problems were reported. */
export function readDocument<S extends z.ZodType>(host: Host, schema: S, source: DocumentSource): ReadDocument<z.output<S>> | undefined {
  const warnings = new Set<string>();
  const reported = new Set<string>();
  const warn = (problem: Problem) => warnings.add(formatProblem(problem));
  const report = (problem: Problem) => {
    reported.add(formatLocation(problem));
    source.report(problem);
  };
  const tree = yamlTree(host, { ...source, report, warn });
  if (tree === undefined || reported.size > 0) return undefined;
  const parsed = parseTree(
    host.env,
    schema,
    tree,
    typedValue(host, tree, schema, { ...source, folder: folderOf(host.system, source.file), report, warn }),
  );
  if ('problems' in parsed) parsed.problems.filter((problem) => !reported.has(formatLocation(problem))).forEach(report);
  return 'problems' in parsed || reported.size > 0 ? undefined : { value: parsed.value, tree, warnings: [...warnings] };
}
