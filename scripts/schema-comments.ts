/**
 * Returns the comments of the schemas of settings and events by path, for the generated references. Parses the source, because comments do
 * not exist at run time.
 */
import { readFileSync } from 'node:fs';
import ts from 'typescript';

export interface SourceField {
  /** The comment above it, on one line. */
  readonly comment: string;
  /** The named schema that the field uses, if any: `duration`, `listenAddress`. */
  readonly shape: string | undefined;
}

/**
 * By path: `domains[].ttl`, `overwatch.agent_tokens.*`. In a union, the first schema with the field is used. The files contain the
 * schema `configuration` and those that it uses, which are found by their names. The data of an event is below its type:
 * `node.started:.version`.
 */
export function schemaComments(files: readonly URL[]): ReadonlyMap<string, SourceField> {
  const trees = files.map((file) => ts.createSourceFile(file.pathname, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true));
  const constants = new Map<string, ts.Expression>();
  for (const statement of trees.flatMap((tree) => tree.statements)) {
    if (!ts.isVariableStatement(statement)) continue;
    for (const { name, initializer } of statement.declarationList.declarations) {
      if (!ts.isIdentifier(name) || initializer === undefined) continue;
      for (const key of [name.text, localNameOf(name)]) constants.set(key, initializer);
    }
  }
  const definitionOf = (name: ts.Identifier) => constants.get(localNameOf(name)) ?? constants.get(name.text);
  const fields = new Map<string, SourceField>();

  function visitObject(object: ts.ObjectLiteralExpression, path: string): void {
    for (const property of object.properties) {
      if (ts.isSpreadAssignment(property) && ts.isIdentifier(property.expression)) visit(definitionOf(property.expression), path);
      const name = property.name && ts.isStringLiteral(property.name) ? property.name.text : property.name?.getText();
      if (name === undefined || !(ts.isPropertyAssignment(property) || ts.isShorthandPropertyAssignment(property))) continue;
      const inner = ts.isPropertyAssignment(property) ? property.initializer : property.name;
      const fieldPath = path === '' ? name : `${path}.${name}`;
      const known = fields.get(fieldPath);
      const comment = commentOf(property);
      if (known === undefined || (known.comment === '' && comment !== '')) fields.set(fieldPath, { comment, shape: shapeOf(inner) });
      visit(inner, fieldPath);
    }
  }

  function visit(expression: ts.Node | undefined, path: string): void {
    if (expression === undefined) return;
    if (ts.isIdentifier(expression)) visit(definitionOf(expression), path);
    else if (ts.isAsExpression(expression) || ts.isSpreadElement(expression)) visit(expression.expression, path);
    else if (ts.isObjectLiteralExpression(expression)) visitObject(expression, path);
    else if (ts.isArrayLiteralExpression(expression)) for (const element of expression.elements) visit(element, path);
    else if (ts.isCallExpression(expression) && ts.isPropertyAccessExpression(expression.expression)) visitCall(expression, path);
  }

  function visitCall(call: ts.CallExpression, path: string): void {
    const { name, expression: before } = call.expression as ts.PropertyAccessExpression;
    const [first, second] = call.arguments;
    if (name.text === 'extend') for (const part of [before, first]) visit(part, path);
    else if (!(ts.isIdentifier(before) && before.text === 'z')) visit(before, path);
    else if (name.text === 'array') visit(first, `${path}[]`);
    else if (name.text === 'record') visit(second, `${path}.*`);
    else if (name.text === 'discriminatedUnion') visit(second, path);
    else visit(first, path);
  }

  visit(constants.get('configuration'), '');
  for (const value of new Set(constants.values())) {
    if (!ts.isCallExpression(value) || value.expression.getText() !== 'defineEvent') continue;
    const properties = (value.arguments[0] as ts.ObjectLiteralExpression).properties.filter(ts.isPropertyAssignment);
    const [type, data] = ['type', 'data'].map((name) => properties.find((each) => each.name.getText() === name)?.initializer);
    visit(data, `${(type as ts.StringLiteral).text}:`);
  }
  return fields;
}

/** Several files may have a constant of the same name. */
const localNameOf = (name: ts.Identifier): string => `${name.getSourceFile().fileName} ${name.text}`;

/** The name at the beginning of a chain such as `duration(100).default('1s')`; undefined where the chain begins with `z`. */
function shapeOf(expression: ts.Node): string | undefined {
  if (ts.isIdentifier(expression)) return expression.text === 'z' ? undefined : expression.text;
  if (ts.isCallExpression(expression) || ts.isPropertyAccessExpression(expression)) {
    // A list has the name of its element schema.
    const array =
      ts.isCallExpression(expression) && /^z\s*\.array$/.test(expression.expression.getText()) ? expression.arguments[0] : undefined;
    return shapeOf(array ?? expression.expression);
  }
  return undefined;
}

function commentOf(node: ts.Node): string {
  const [comment] = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).slice(-1);
  return (ts.getTextOfJSDocComment(comment?.comment) ?? '').replace(/\s+/g, ' ').trim();
}
