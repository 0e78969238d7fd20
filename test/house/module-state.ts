/**
 * A module keeps no state: two nodes of one process would share it, and a replay would depend on what ran before. Caches come from
 * `base/memoize.ts`. The rule sees variables, weak collections, and changes to constants by assignment or by a method of a collection.
 */
import ts from 'typescript';
import { type Complaint, lineOf, type Rule, type Source, walk } from './parsed-source.ts';

/** Programs of their own, and what stands for the process and the machine. The module of a thread is its instance. */
const exempt = /^src\/(cli|dashboard|demo|native|platform)\/|-thread\.ts$|^src\/base\/memoize\.ts$/;

/** Why each of these carries nothing from one node to another. None may be in events, projections or commands. */
const harmless: Readonly<Record<string, string>> = {
  'src/engine/log/blocks/write-block.ts durations': 'a scratch buffer within one synchronous call',
  'src/inputs/configuration/yaml/plain-lists.ts keyPattern': 'its position is set before each use',
  'src/inputs/configuration/source-file.ts piped': 'a pipe belongs to the process, and can be read only once',
  'src/inputs/health/checks/conditions.ts runner': 'an empty context, which is slow to create',
  'src/cluster/peers/peer-identity.ts certificates': 'a socket has one owner, and returns its certificate only once',
};

const changingMethods = /^(set|getOrInsert|getOrInsertComputed|add|delete|clear|push|pop|shift|unshift|splice|sort|reverse|fill)$/;
const changingFunctions = /^(Object\.assign|Reflect\.set)$/;
const steps = [ts.SyntaxKind.PlusPlusToken, ts.SyntaxKind.MinusMinusToken];

/** What this expression changes, if anything. */
function changedBy(node: ts.Node): ts.Expression | undefined {
  if (ts.isDeleteExpression(node)) return node.expression;
  if (ts.isPrefixUnaryExpression(node) || ts.isPostfixUnaryExpression(node))
    return steps.includes(node.operator) ? node.operand : undefined;
  if (ts.isBinaryExpression(node)) {
    const { kind } = node.operatorToken;
    return kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment ? node.left : undefined;
  }
  if (!ts.isCallExpression(node)) return undefined;
  const called = node.expression;
  if (ts.isPropertyAccessExpression(called) && changingMethods.test(called.name.text) && called.expression.getText() !== 'Reflect')
    return called.expression;
  return changingFunctions.test(called.getText()) ? node.arguments[0] : undefined;
}

/** `a` in `a.b[c]`. */
function rootOf(node: ts.Expression): ts.Expression {
  const isPart = ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node);
  const isWrapped = ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isNonNullExpression(node);
  return isPart || isWrapped ? rootOf(node.expression) : node;
}

function binds(name: ts.BindingName, text: string): boolean {
  return ts.isIdentifier(name) ? name.text === text : name.elements.some((each) => ts.isBindingElement(each) && binds(each.name, text));
}

const variablesIn = (statements: readonly ts.Statement[]) =>
  statements.flatMap((each) => (ts.isVariableStatement(each) ? [...each.declarationList.declarations] : []));

function declaredBy(scope: ts.Node): readonly (ts.VariableDeclaration | ts.ParameterDeclaration)[] {
  if (ts.isFunctionLike(scope)) return scope.parameters;
  if (ts.isBlock(scope) || ts.isSourceFile(scope)) return variablesIn(scope.statements);
  const head = ts.isForOfStatement(scope) || ts.isForStatement(scope) ? scope.initializer : undefined;
  return head !== undefined && ts.isVariableDeclarationList(head) ? head.declarations : [];
}

function declarationOf(name: ts.Identifier, scope: ts.Node | undefined = name.parent): ts.Node | undefined {
  const found = declaredBy(scope).find((each) => binds(each.name, name.text));
  return found ?? (scope.parent && declarationOf(name, scope.parent));
}

/** Outside of functions, which make one for each call. */
function makesWeakCollection(node: ts.Node): boolean {
  if (ts.isNewExpression(node) && /^Weak(Map|Set)$/.test(node.expression.getText())) return true;
  return !ts.isFunctionLike(node) && ts.forEachChild(node, makesWeakCollection) === true;
}

function stateIn(source: Source): readonly Complaint[] {
  const changed = new Set<ts.Node | undefined>();
  walk(source.tree, (node) => {
    const target = changedBy(node);
    const root = target && rootOf(target);
    if (root !== undefined && ts.isIdentifier(root)) changed.add(declarationOf(root));
  });
  return variablesIn(source.tree.statements)
    .filter((each) => (each.parent.flags & ts.NodeFlags.Const) === 0 || changed.has(each) || makesWeakCollection(each))
    .filter(({ name }) => !Object.hasOwn(harmless, `${source.path} ${name.getText()}`))
    .map((each) => `${source.path}:${lineOf(source, each)}: ${each.name.getText()} is module state: use a field, an argument or memoize`);
}

export const modulesKeepNoState: Rule = (sources) => sources.filter(({ path }) => !exempt.test(path)).flatMap(stateIn);
