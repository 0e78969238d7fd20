/** One YAML file that is being read, and the reports of problems at its nodes. */

import type { Environment } from '../environment.ts';
import { type Explanation, type Location, type Path, pathText, type Report } from '../problem.ts';
import type { ScalarTree } from '../tree.ts';

export interface YamlSource {
  readonly text: string;
  readonly file: string;
  /** Undefined: variables are not expanded. */
  readonly environment: Environment | undefined;
  /** The names of variables in the text are added to it. */
  readonly variables?: Set<string>;
  readonly report: Report;
  /** Reports what is valid, but probably not meant. */
  readonly warn: Report;
  /**
   * Whether to record line and column. Without them the first pass is four times as fast and needs a tenth of the
   * memory. Default true.
   */
  readonly withLocations?: boolean;
}

export interface NodeReporter {
  readonly locate: (node: unknown) => Location;
  /** An empty value at the place of the node. */
  readonly nothing: (node: unknown) => ScalarTree;
  /** Reports a problem, and returns an empty value instead of the node. */
  readonly reject: (node: unknown, path: Path, message: string, remedy: string) => ScalarTree;
  /** Reports the explanation, if there is one. */
  readonly note: (to: Report, node: unknown, path: Path, explanation: Explanation | undefined) => void;
}

export const offsetOf = (node: unknown): number => (node as { range?: readonly number[] | null } | null)?.range?.[0] ?? 0;

export function createNodeReporter(report: Report, locationOf: (offset: number) => Location): NodeReporter {
  const locate = (node: unknown): Location => locationOf(offsetOf(node));
  const nothing = (node: unknown): ScalarTree => ({ kind: 'scalar', location: locate(node), value: null, literal: true });
  return {
    locate,
    nothing,
    reject(node, path, message, remedy) {
      report({ ...locate(node), path: pathText(path), message, remedy });
      return nothing(node);
    },
    note(to, node, path, explanation) {
      if (explanation !== undefined) to({ ...locate(node), path: pathText(path), ...explanation });
    },
  };
}
