/** Writes values as YAML, as people write configuration files: small maps and lists on one line. */
import { Document, isMap, isScalar, parseDocument, type Scalar, visit } from 'yaml';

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

function keyAt(document: Document, path: string): Scalar | undefined {
  const steps = path.split('.');
  const map = document.getIn(steps.slice(0, -1));
  const key = isMap(map) ? map.items.find((pair) => String(pair.key) === steps.at(-1))?.key : undefined;
  return isScalar(key) ? key : undefined;
}
