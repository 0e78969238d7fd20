/** Reads the configuration of an agent before its unit starts. Its secrets cannot be read yet, so it is not validated. */
import type { Environment } from '../../inputs/configuration/environment.ts';
import { ConfigurationError, type Problem } from '../../inputs/configuration/problem.ts';
import { readSources } from '../../inputs/configuration/read-sources.ts';
import { plainValue, type Tree, treeAt } from '../../inputs/configuration/tree.ts';
import type { AgentFile } from '../../migrations/move-agent-state.ts';
import type { Host } from '../../platform/host/host.ts';

/** Undefined: there is no such file. */
export function readAgentFile(host: Host, path: string, environment: Environment): AgentFile | undefined {
  if (!host.files.existsSync(path)) return undefined;
  const problems: Problem[] = [];
  const { tree, isComplete } = readSources(host, { path, environment, report: (problem) => problems.push(problem), warn: () => {} });
  if (!isComplete) throw new ConfigurationError(problems);
  if (tree === undefined) return undefined;
  return {
    setting(below) {
      const found = treeAt(tree, ['agent', ...below]);
      return found && plainValue(found);
    },
    texts: textsIn(tree),
  };
}

/** The values, and the paths of `${file:PATH}`. */
function textsIn(tree: Tree): readonly string[] {
  if (tree.kind === 'list') return tree.items.flatMap(textsIn);
  if (tree.kind === 'map') return [...tree.entries.values()].flatMap(({ value }) => textsIn(value));
  const references = tree.kind === 'scalar' ? (tree.reference?.match(/(?<=\$\{file:)[^}]+/g) ?? []) : [];
  return [String(tree.value), ...references];
}
