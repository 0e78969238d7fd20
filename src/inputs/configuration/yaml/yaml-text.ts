/** Writes values as YAML, as people write configuration files: small maps and lists on one line. */
import { Document, isMap, isNode, isScalar, parseDocument, type Scalar, visit } from 'yaml';

const lineCharactersMax = 120;

/** `comments`: by the path of their key, such as `api.tls`; the empty path is the file. */
export function yamlText(value: unknown, comments: Readonly<Record<string, string>> = {}): string {
  const document = new Document(value);
  for (const [path, comment] of Object.entries(comments)) {
    const commented = path === '' ? document : keyAt(document, path);
    if (commented !== undefined) commented.commentBefore = comment.replace(/^/gm, ' ');
  }
  visit(document, {
    Collection(_key, node, path) {
      const hasComments = isMap(node) && node.items.some(({ key }) => isScalar(key) && key.commentBefore);
      if (path.length > 3 && !hasComments && JSON.stringify(node).length < lineCharactersMax) node.flow = true;
    },
  });
  return document.toString({ lineWidth: lineCharactersMax, flowCollectionPadding: true });
}

/** The text with further values, each at its path. Comments stay. */
export function withYamlValues(text: string, values: readonly (readonly [path: readonly string[], value: unknown])[]): string {
  const document = parseDocument(text);
  for (const [path, value] of values) document.setIn(path, value);
  return document.toString({ lineWidth: 0 });
}

/**
 * Replaces one text value, and keeps every other byte of the file. Returns undefined unless the value is written literally at that path.
 * A value at or below an anchor is not replaced either, because its aliases would change with it.
 */
export function withReplacedText(text: string, path: readonly (string | number)[], before: string, after: string): string | undefined {
  const document = parseDocument(text);
  const nodes = path.map((_, index) => document.getIn(path.slice(0, index + 1), true));
  const scalar = nodes.at(-1);
  if (!isScalar(scalar) || scalar.value !== before || !scalar.range || nodes.some((node) => isNode(node) && node.anchor)) return undefined;
  const [start, end] = scalar.range;
  const source = text.slice(start, end);
  if (!source.includes(before)) return undefined;
  // Without quotes, a text that ends with a colon is a key.
  const written = source === before && after.endsWith(':') ? JSON.stringify(after) : after;
  return text.slice(0, start) + source.replace(before, () => written) + text.slice(end);
}

function keyAt(document: Document, path: string): Scalar | undefined {
  const steps = path.split('.');
  const map = document.getIn(steps.slice(0, -1));
  const key = isMap(map) ? map.items.find((pair) => String(pair.key) === steps.at(-1))?.key : undefined;
  return isScalar(key) ? key : undefined;
}
