/** Middlewares that labels define. Other containers may use them, so their labels travel with the backends of a container even if it does not. */
import { classifyLabel, type LabelProblem, type Options } from './label-table.ts';

const middlewaresMax = 32;

export const local = (reference: string): string => reference.replace(/@docker$/, '');

/** Such as `traefik.http.middlewares.auth`; undefined: the label defines no middleware. */
export function middlewareOf(label: string): string | undefined {
  const [, kind, name] = /^(traefik\.\w+\.middlewares\.)([^.=]+)/i.exec(label) ?? [];
  return kind && `${kind.toLowerCase()}${name}`;
}

/** Whether the labels say nothing about requests for their own backend. */
export const onlyDefine = (labels: readonly string[]): boolean => labels.every(middlewareOf);

/** The labels of the middlewares that have no label with a fault: a part of a middleware could let more pass than the whole. */
export function definitionsWithout(labels: readonly string[], isFaulty: (label: string) => boolean): readonly string[] {
  const faulty = new Set(labels.filter(isFaulty).map(middlewareOf));
  return labels.filter((label) => middlewareOf(label) === undefined || !faulty.has(middlewareOf(label)));
}

export const isRefused = (label: string): boolean =>
  'reason' in (classifyLabel(label.split('=', 1)[0] as string, label.slice(label.indexOf('=') + 1)) ?? {});

/** The container that an address of `forwardauth` names, and the rest; undefined: it has a DNS name. */
export function containerIn(
  address: string,
): { readonly scheme: string; readonly name: string; readonly port: number; readonly path: string } | undefined {
  const [, scheme = '', name, port, path = ''] = /^(https?):\/\/([\w-]+)(?::(\d+))?(\/.*)?$/.exec(address) ?? [];
  return name === undefined ? undefined : { scheme, name, port: Number(port ?? (scheme === 'http' ? 80 : 443)), path };
}

/**
 * Replaces names by definitions, and chains by their members. Those of operators (`@file`, `@http`) stay names, as do those that
 * `definitionOf` does not know. The reason of a problem continues a sentence about the label with the references.
 */
export function expandMiddlewares(
  references: readonly string[],
  definitionOf: (name: string) => Options | undefined,
): readonly (string | Options)[] | LabelProblem {
  const found: (string | Options)[] = [];
  const open = references.map(local);
  for (let steps = 0; open.length > 0; steps += 1) {
    if (steps === middlewaresMax)
      return { reason: `has over ${middlewaresMax} middlewares, or a chain that contains itself`, remedy: 'use fewer' };
    const name = open.shift() as string;
    if (/@(?!(?:file|http)$)/.test(name))
      return { reason: `names ${name}, of another provider`, remedy: "define it in labels, or in Traefik's file provider (NAME@file)" };
    const definition = name.includes('@') ? undefined : definitionOf(name);
    if (definition === undefined) found.push(name);
    else if (Object.keys(definition).length !== 1)
      return { reason: `names ${name}, which must define exactly one kind of middleware`, remedy: 'give each kind its own name' };
    else if ('chain' in definition)
      open.unshift(...(definition.chain as { readonly middlewares: readonly string[] }).middlewares.map(local));
    else found.push(definition);
  }
  return found;
}
