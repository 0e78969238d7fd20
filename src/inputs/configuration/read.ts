/**
 * Reads and validates a configuration. Returns it, or throws all problems together. Validation has four stages:
 * readable files, the schema of each value, consistency between values, and files on this host. Each stage also
 * validates what the previous ones found valid, so that independent problems appear in one round. Problems that may
 * be a consequence of earlier ones are omitted.
 */

import { isAbsolute } from 'node:path';
import { valueAt } from '../../base/plain-data.ts';
import { defaultEngineAddress } from '../../base/values/engine-address.ts';
import { configuredChecks } from '../../commands/settings/health-checks.ts';
import { type ConfigurationProblem, error } from '../../commands/settings/problem.ts';
import { configurationProblems, problemsOfValidPart } from '../../commands/settings/validate.ts';
import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import { withFileDefaults } from '../../events/settings/file-defaults.ts';
import { conditionProblems } from '../../platform/compile-condition.ts';
import type { Host } from '../../platform/host/host.ts';
import { isDiskHung } from '../../platform/synced-files.ts';
import type { Environment } from './environment.ts';
import { withServiceNames } from './missing-service.ts';
import { withoutMeaninglessSettings } from './original-settings.ts';
import {
  ConfigurationError,
  formatLocation,
  formatProblem,
  type Problem,
  pathText,
  printable,
  problemList,
  type Report,
} from './problem.ts';
import { readSources } from './read-sources.ts';
import { withImpliedSettings, withoutRetiredSettings } from './replace-retired.ts';
import { parseTree } from './schema-problems.ts';
import { checkPathLocations, secretLocations, urlLocations } from './secrets.ts';
import { folderOf, isPipe } from './source-file.ts';
import { tlsFileProblems } from './tls-file-problems.ts';
import { locationAt, type MapTree } from './tree.ts';
import { type Typing, typedValue } from './typed-values.ts';
import { validPart } from './valid-part.ts';

export interface ReadConfigurationOptions {
  readonly path: string;
  /** Takes precedence over `mode` in the file. */
  readonly mode?: Configuration['mode'];
  /** Variables for `${NAME}`. */
  readonly environment: Environment;
  /** Whether inconsistent values are problems. Default true; a node always starts with true. */
  readonly requireConsistency?: boolean;
  /** Finds problems with what the configuration refers to on this host. Default: with TLS files. */
  readonly hostProblems?: (configuration: Configuration) => readonly ConfigurationProblem[];
}

export interface ReadConfiguration {
  /** Defaults filled in, secrets in plain text: see `redactSecrets`. */
  readonly configuration: Configuration;
  /** All files that were read, the main one first. */
  readonly files: readonly string[];
  /** Names of the environment variables in the files. Their values never change while a node runs. */
  readonly variables: readonly string[];
  /** Values that are valid but probably unintended, one line each, with their location. */
  readonly warnings: readonly string[];
  /** Where relative paths lead, if that is not beside their file; one line each. */
  readonly notes: readonly string[];
}

/**
 * Throws a `ConfigurationError` with all problems. The first pass omits locations, which take most of the time and
 * memory; they are read only if there is a problem.
 */
export function readConfiguration(host: Host, options: ReadConfigurationOptions): ReadConfiguration {
  try {
    return readOnce(host, options, { withLocations: false });
  } catch (error) {
    if (error !== needsLocations) throw error;
  }
  return readOnce(host, options, { withLocations: true });
}

/** The same for a running node, which has read a pipe to its end. */
export function readConfigurationAgain(host: Host, options: ReadConfigurationOptions): ReadConfiguration {
  let explanation = { message: 'is a pipe, which cannot be read again', remedy: 'restart the node; start it with a file to use reloads' };
  try {
    if (!isPipe(host.files, options.path)) return readConfiguration(host, options);
  } catch (error) {
    if (!isDiskHung(error)) throw error;
    explanation = { message: `cannot be read: ${(error as Error).message}`, remedy: 'repair the disk' };
  }
  throw new ConfigurationError([{ file: options.path, line: 1, column: 1, path: '', ...explanation }]);
}

/** `overwatch.data_dir` of a file that may have problems; undefined: it names none. */
export function writtenDataFolder(host: Host, path: string, environment: Environment): string | undefined {
  const ignored = { report: () => {}, warn: () => {} };
  const { tree } = readSources(host, { path, environment, ...ignored, withLocations: false });
  const written = tree && typedValue(host, tree, configurationSchema, { environment, folder: '.', ...ignored });
  const folder: unknown = Object(Object(written).overwatch).data_dir;
  return typeof folder === 'string' ? host.system.resolve(folder) : undefined;
}

const needsLocations = new Error('a problem or warning needs its location');

function endPass(): never {
  throw needsLocations;
}

/** Without locations, the first problem or warning throws `needsLocations`. */
function readOnce(
  host: Host,
  options: ReadConfigurationOptions,
  { withLocations }: { readonly withLocations: boolean },
): ReadConfiguration {
  const {
    path,
    mode,
    environment,
    requireConsistency = true,
    hostProblems = (configuration) => tlsFileProblems(host, configuration),
  } = options;
  const problems = withLocations ? problemList() : { ...problemList(), report: endPass };
  const warnings = new Set<string>();
  const warn: Report = withLocations ? (problem) => warnings.add(formatProblem(problem)) : endPass;
  const sources = readSources(host, { path, environment, report: problems.report, warn, withLocations });
  const { tree: original, isComplete, files, variables } = sources;
  if (original === undefined) return problems.fail();

  const { tree, implying } = withoutRetiredSettings(withoutMeaninglessSettings(original, warn), environment, warn);
  const { onFilePath, notes } = relativePaths(host, warn);
  const written = typedValue(host, tree, configurationSchema, { environment, folder: '.', report: problems.report, warn, onFilePath });
  const withMode = mode === undefined ? written : { ...written, mode };
  const parsed = parseTree(host.env, configurationSchema, tree, withMode);
  if ('problems' in parsed || !isComplete) {
    // Values that could not be expanded or read are already reported, so their schema errors are omitted.
    const reported = problems.locations();
    const schemaProblems = 'problems' in parsed ? parsed.problems : [];
    for (const problem of schemaProblems) if (!reported.has(formatLocation(problem))) problems.report(withServiceNames(problem, withMode));
    for (const problem of problemsOfRest(withMode, tree, problems.paths(), hostProblems)) problems.report(problem);
    return problems.fail();
  }
  rejectDigests(tree, written, problems.report);
  const configuration = withImpliedSettings(withDefaults(parsed.value, written, environment), written, implying, warn);
  const found = [...problemsOf(configuration), ...hostProblems(configuration).map((problem) => withNote(problem, notes))];
  for (const one of found) {
    if (one.severity === 'error' && requireConsistency) problems.report(located(one, tree));
    else warn(located(one, tree));
  }
  problems.failIfAny();
  return { configuration, files, variables: [...variables], warnings: [...warnings], notes: linesOf(notes) };
}

function problemsOf(configuration: Configuration): readonly ConfigurationProblem[] {
  return [...configurationProblems(configuration), ...invalidConditions(configuration)];
}

/** The rules of a configuration are pure, and cannot load the libraries for patterns and JSON paths. */
export function invalidConditions(configuration: Configuration): readonly ConfigurationProblem[] {
  const monitors = (configuration.monitor?.monitors ?? []).map((own, index) => ({ own, path: ['monitor', 'monitors', index] }));
  const invalid = [...configuredChecks(configuration), ...monitors].flatMap(({ own, path }) => [...conditionProblems(own, path)]);
  return invalid.map(({ path, message, remedy }) => error(path, message, remedy));
}

/** `written`: the file without defaults. */
function withDefaults(parsed: Configuration, written: Partial<Configuration>, environment: Environment): Configuration {
  const { mode, agent } = parsed;
  if (mode !== 'agent' || agent?.docker === undefined || written.agent?.docker?.socket !== undefined) return withFileDefaults(parsed);
  return { ...parsed, agent: { ...agent, docker: { ...agent.docker, socket: defaultEngineAddress(environment) } } };
}

function linesOf(notes: ReadonlyMap<string, string>): readonly string[] {
  return Array.from(notes, ([setting, note]) => `${setting}: ${note}`);
}

/** A file that is not found may have been searched in another folder than the user expects. */
function withNote(problem: ConfigurationProblem, notes: ReadonlyMap<string, string>): ConfigurationProblem {
  const [, note] = [...notes].find(([setting]) => setting.startsWith(pathText(problem.path))) ?? [];
  return note === undefined ? problem : { ...problem, message: `${problem.message} (${note})` };
}

export function located({ path, message, remedy, related }: ConfigurationProblem, tree: MapTree): Problem {
  const other = related === undefined ? '' : `; the other is at ${formatLocation(locationAt(tree, related))}`;
  const problem = { ...locationAt(tree, path), path: pathText(path), message: `${message}${other}` };
  return remedy === undefined ? problem : { ...problem, remedy };
}

/**
 * Errors in the valid part of a configuration. Those beside an invalid value are omitted: they may result from the
 * default that took its place.
 */
function problemsOfRest(
  written: object,
  tree: MapTree,
  invalid: readonly string[],
  hostProblems: (configuration: Configuration) => readonly ConfigurationProblem[],
): readonly Problem[] {
  const rest = validPart(configurationSchema, written);
  if (rest === undefined) return [];
  const sections = invalid.map((path) => path.replace(/(?:\.[^.[]+|\[[^[]+\])$/, '')).filter((section) => section !== '');
  const isAffected = (path: string) =>
    sections.some((section) => path === section || (/^[.[]/.test(path.slice(section.length)) && path.startsWith(section)));
  return [...problemsOfValidPart(rest.value), ...hostProblems(rest.value)]
    .filter(({ severity }) => severity === 'error')
    .map(({ related, ...one }) => ({
      ...one,
      path: rest.originalPath(one.path),
      ...(related !== undefined && { related: rest.originalPath(related) }),
    }))
    .map((one) => located(one, tree))
    .filter(({ path }) => !isAffected(path));
}

/** The digest is the whole text, or a part of a URL. */
const digestInText = /(?:^|[/?&=:])hmac-sha256:[0-9a-f]{64}(?:$|[/?&=@])/;

/** Rejects digests that were copied from an export or from the API: they are not the secret and would never match. */
export function rejectDigests(tree: MapTree, plain: object, report: (problem: Problem) => void): void {
  for (const path of [...secretLocations(plain), ...checkPathLocations(plain), ...urlLocations(plain)]) {
    if (!digestInText.test(String(valueAt(plain, path)))) continue;
    const remedy = 'write the secret itself, or use a variable';
    report({
      ...locationAt(tree, path),
      path: pathText(path),
      message: 'is the digest of a secret, not the secret',
      remedy,
    });
  }
}

interface RelativePaths {
  readonly onFilePath: NonNullable<Typing['onFilePath']>;
  /** A sentence for each path, by its first setting. */
  readonly notes: ReadonlyMap<string, string>;
}

/**
 * Relative paths in settings, such as `data_dir`, begin at the working directory, and those of `includes` and `${file:…}` at the folder of
 * the file. Changing that would move the data of existing nodes, so the difference is stated wherever the two folders differ.
 * Warns if a path exists only beside the file.
 */
function relativePaths(host: Host, warn: Report): RelativePaths {
  const notes = new Map<string, string>();
  const seen = new Set<string>();
  const onFilePath: RelativePaths['onFilePath'] = (filePath, location, path) => {
    if (isAbsolute(filePath) || filePath === 'builtin' || filePath.includes('://') || seen.has(filePath)) return;
    seen.add(filePath);
    const [used, beside] = [host.system.resolve(filePath), host.system.resolve(folderOf(host.system, location.file), filePath)];
    if (used === beside) return;
    const message = printable(`${filePath} is ${used}: it is relative to the working directory, not to the configuration file`);
    notes.set(pathText(path), message);
    if (!host.files.existsSync(used) && host.files.existsSync(beside))
      warn({ ...location, path: pathText(path), message, remedy: `write ${beside} if that is meant` });
  };
  return { onFilePath, notes };
}
