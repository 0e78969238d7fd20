/**
 * Finds the mutants of a source file, and writes all of them into its text. Each is behind a call of `isMutant(id)`, so one bundle serves
 * for all. Types, strings and functions named `assert...` are not mutated: an assertion of correct code never fails.
 */
import ts from 'typescript';

const otherOperators = {
  '<': ['<=', '>='],
  '<=': ['<', '>'],
  '>': ['>=', '<='],
  '>=': ['>', '<'],
  '===': ['!=='],
  '!==': ['==='],
  '==': ['!='],
  '+': ['-'],
  '-': ['+'],
  '*': ['/'],
  '/': ['*'],
  '>>': ['<<'],
  '+=': ['-='],
};
const oppositeMethods = [
  ['min', 'max'],
  ['some', 'every'],
  ['find', 'findLast'],
  ['findIndex', 'findLastIndex'],
];
const removableMethods = ['filter', 'slice', 'sort', 'toSorted'];
const methodsWithPredicate = ['filter', 'find', 'findLast', 'findIndex', 'findLastIndex', 'some', 'every'];

const methodOf = (node) => (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression) ? node.expression.name.text : '');

function isCondition(node) {
  const { parent } = node;
  if (ts.isIfStatement(parent)) return parent.expression === node;
  if (ts.isConditionalExpression(parent)) return parent.condition === node;
  const isResult = ts.isArrowFunction(parent) && parent.body === node && !ts.isBlock(node);
  return isResult && methodsWithPredicate.includes(methodOf(parent.parent));
}

function changesOfBinary({ left, operatorToken, right }) {
  const operator = operatorToken.getText();
  if (['&&', '||', '??'].includes(operator)) return [left.getText(), right.getText()];
  return (otherOperators[operator] ?? []).map((other) => `${left.getText()} ${other} ${right.getText()}`);
}

function changesOfCall(node) {
  const method = methodOf(node);
  if (method === '') return [];
  const receiver = node.expression.expression.getText();
  const parameters = node.arguments.map((each) => each.getText());
  if (removableMethods.includes(method)) return [receiver];
  if (receiver === 'Math' && ['abs', 'round'].includes(method)) return parameters;
  const opposite = oppositeMethods.find((pair) => pair.includes(method))?.find((each) => each !== method);
  return opposite === undefined ? [] : [`${receiver}.${opposite}(${parameters.join(', ')})`];
}

function changesOfExpression(node) {
  if (ts.isBinaryExpression(node)) return changesOfBinary(node);
  if (ts.isCallExpression(node)) return changesOfCall(node);
  if (ts.isPrefixUnaryExpression(node) && '!-'.includes(node.getText()[0])) return [node.operand.getText()];
  if (ts.isNumericLiteral(node)) return [String(Number(node.text) + 1)];
  if (node.kind === ts.SyntaxKind.TrueKeyword) return ['false'];
  return node.kind === ts.SyntaxKind.FalseKeyword ? ['true'] : [];
}

/** Returns the texts that can replace the node. A statement is replaced by an empty one. */
function changesOf(node) {
  if (ts.isExpressionStatement(node)) return [';'];
  // The condition `false` removes an early return.
  return [...(isCondition(node) ? ['true', 'false'] : []), ...changesOfExpression(node)];
}

const isSkipped = (node) => ts.isTypeNode(node) || (ts.isFunctionDeclaration(node) && node.name.text.startsWith('assert'));
const isAssertion = (node) => /^(for \(.*\) )?assert/.test(node.getText()) && ts.isStatement(node);
const inOneLine = (text) => text.replace(/\s+/g, ' ');

function declarationOf(node) {
  const statement = ts.findAncestor(node, ({ parent }) => ts.isSourceFile(parent));
  return (statement.name ?? statement.declarationList?.declarations[0].name)?.getText() ?? 'module';
}

/**
 * Returns the instrumented `text`, and the `mutants` with identifiers from `firstId`. The `key` of a mutant has no line number, so it
 * remains the same when other code moves.
 */
export function instrument(name, source, firstId) {
  const file = ts.createSourceFile(name, source, ts.ScriptTarget.Latest, true);
  const mutants = [];
  const counts = new Map();

  function add(node, change) {
    const key = `${name} ${declarationOf(node)}: ${inOneLine(node.getText())}  ->  ${inOneLine(change)}`;
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    const id = firstId + mutants.length;
    const line = file.getLineAndCharacterOfPosition(node.getStart()).line + 1;
    mutants.push({ id, name, line, key: count === 1 ? key : `${key}  (${count})` });
    return id;
  }

  function textOf(node) {
    if (isSkipped(node) || isAssertion(node)) return node.getText();
    const changes = node === file ? [] : changesOf(node).map((change) => ({ id: add(node, change), change }));
    let text = '';
    let position = node.getStart();
    ts.forEachChild(node, (child) => {
      text += source.slice(position, child.getStart()) + textOf(child);
      position = child.end;
    });
    text += source.slice(position, node.end);
    if (changes.length === 0) return text;
    if (ts.isExpressionStatement(node)) return `{ if (!isMutant(${changes[0].id})) ${text} }`;
    return `(${changes.map(({ id, change }) => `isMutant(${id}) ? (${change}) : `).join('')}(${text}))`;
  }

  return { text: textOf(file), mutants };
}
