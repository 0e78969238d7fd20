/**
 * Converts a configuration of the original OpenGSLB to one for this program. Rules edit the YAML document, so comments and layout stay.
 * Included files are merged into the result, because a server may need the domains of another file. The original takes only
 * lists and tokens from them.
 */

import { Document, isAlias, isMap, isNode, isScalar, isSeq, type Node } from 'yaml';
import { valueAt } from '../../../base/plain-data.ts';
import type { Host } from '../../../platform/host/host.ts';
import { truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import { matchFiles } from '../glob.ts';
import { configurationLimits } from '../limits.ts';
import { ConfigurationError, type Path, pathText, printable, problemList, quoted } from '../problem.ts';
import { mayHoldSecret } from '../secrets.ts';
import { fileIdentity, folderOf, readArgumentFile } from '../source-file.ts';
import { isEmptyDocument, yamlDocument } from '../yaml/yaml-document.ts';
import { yamlTree } from '../yaml/yaml-tree.ts';
import { agentRules } from './agent-rules.ts';
import { anyModeRules } from './any-mode-rules.ts';
import { applyEdits, type Edit, mapAt, type Settings } from './edit.ts';
import { overwatchRules } from './overwatch-rules.ts';

/** A change of one setting. Values of secrets are left out. */
export interface Change {
  readonly path: string;
  readonly action: Edit['action'];
  readonly before?: string;
  readonly after?: string;
  readonly reason: string;
}

export interface Migration {
  /** The new configuration. */
  readonly text: string;
  readonly changes: readonly Change[];
}

/** Throws a `ConfigurationError` if a file cannot be read. The result can still have problems that only the user can solve. */
export function migrateConfiguration(host: Host, file: string): Migration {
  const document = readDocument(host, file);
  const changes: Change[] = [];
  const apply = (rules: readonly ((settings: Settings) => Iterable<Edit>)[]) => {
    for (const rule of rules) {
      const settings = mapAt(document.toJS());
      const edits = [...rule(settings)];
      changes.push(...edits.map((edit) => changeOf(edit, settings)));
      applyEdits(document, edits);
    }
  };
  apply([(settings) => inclusions(host, settings, document, file, new Set([fileIdentity(host.files, file)]))]);
  apply(anyModeRules);
  apply(document.get('mode') === 'agent' ? agentRules : overwatchRules);
  return { text: document.toString({ lineWidth: 0 }), changes };
}

const valueCharactersMax = 40;

function changeOf({ path, action, value, reason, hidesValue }: Edit, settings: Settings): Change {
  const before = valueAt(settings, path);
  const textOf = (one: unknown) => truncateWithEllipsis(printable(JSON.stringify(one)), valueCharactersMax);
  const isShown = (one: unknown) => one !== undefined && hidesValue !== true && !mayHoldSecret(path);
  return {
    path: pathText(path),
    action,
    ...(isShown(before) && { before: textOf(before) }),
    ...(isShown(value) && { after: textOf(value) }),
    reason,
  };
}

/** The original does not expand variables. Warnings follow when the result is validated. */
function readDocument(host: Host, file: string): Document {
  const { report, fail, failIfAny } = problemList();
  const { text } =
    readArgumentFile(host, file, (message, remedy, line = 1) => report({ file, line, column: 1, path: '', message, remedy })) ?? fail();
  yamlTree(host, { text, file, environment: undefined, report, warn: () => {} });
  failIfAny();
  const { document } = yamlDocument(text, file, report) ?? fail();
  if (isEmptyDocument(document)) return new Document({});
  expandAliases(document.contents, new Map());
  return document;
}

/** Replaces aliases and `<<` with copies, because a rule may change a value in only one of its places, or remove the one with the anchor. */
function expandAliases(node: unknown, anchors: Map<string, Node>): unknown {
  if (isAlias(node)) return anchors.get(node.source)?.clone();
  if (isSeq(node)) node.items = node.items.map((item) => expandAliases(item, anchors));
  if (isMap(node)) {
    for (const pair of node.items) pair.value = expandAliases(pair.value, anchors);
    const merges = node.items.filter(({ key }) => isScalar(key) && key.type === 'PLAIN' && key.value === '<<');
    node.items = node.items.filter((pair) => !merges.includes(pair));
    for (const map of merges.flatMap(({ value }) => (isSeq(value) ? value.items : [value])))
      if (isMap(map)) node.items.push(...map.items.filter(({ key }) => !node.has(key)));
  }
  if (isNode(node) && node.anchor !== undefined) {
    anchors.set(node.anchor, node);
    Reflect.deleteProperty(node, 'anchor');
  }
  return node;
}

/** What the original takes from an included file. */
const mergedPaths: readonly Path[] = [
  ['regions'],
  ['domains'],
  ['overwatch', 'agent_tokens'],
  ['overwatch', 'geolocation', 'custom_mappings'],
  ['agent', 'backends'],
];

/** Merges the included files into `document`. `seen`: the files that are merged already; each counts once, as for a node. */
function* inclusions(host: Host, { includes }: Settings, document: Document, file: string, seen: Set<string>): Iterable<Edit> {
  if (includes === undefined) return;
  for (const pattern of [includes ?? []].flat().map(String)) {
    const { files } = matchFiles(host.files, pattern, folderOf(host.system, file));
    if (files.length === 0) yield { path: ['includes'], action: 'check', hidesValue: true, reason: `no file matches ${quoted(pattern)}` };
    for (const included of files) {
      if (seen.has(fileIdentity(host.files, included))) continue;
      if (seen.add(fileIdentity(host.files, included)).size > configurationLimits.filesMax + 1) {
        const message = `exceeds the limit of ${configurationLimits.filesMax} included files`;
        throw new ConfigurationError([{ file: included, line: 1, column: 1, path: '', message, remedy: 'merge files' }]);
      }
      const inner = readDocument(host, included);
      const settings = mapAt(inner.toJS());
      for (const edit of inclusions(host, settings, inner, included, seen)) if (edit.action === 'check') yield edit;
      for (const path of ignoredPaths(settings, []))
        yield { path, action: 'check', hidesValue: true, reason: `the original ignores it in the included file ${printable(included)}` };
      for (const path of mergedPaths) {
        const [from, to] = [inner.getIn(path), document.getIn(path)];
        if (isSeq(from) && isSeq(to)) to.items = to.items.concat(from.items);
        else if (isMap(from) && isMap(to)) to.items = to.items.concat(from.items);
        else if (isSeq(from) || isMap(from)) document.setIn(path, from);
      }
    }
  }
  yield { path: ['includes'], action: 'removed', reason: 'the included files are now part of this one' };
}

function ignoredPaths(settings: Settings, above: Path): readonly Path[] {
  return Object.keys(settings).flatMap((key) => {
    const path = [...above, key];
    const merged = [...mergedPaths, ['includes']].find((each) => path.every((step, index) => each[index] === step));
    if (merged === undefined) return [path];
    return merged.length === path.length ? [] : ignoredPaths(mapAt(settings, key), path);
  });
}
