/** Parses the arguments `NAME` and `SETTING=VALUE` of a command. */
import { InvalidArgumentError } from 'commander';
import type { z } from 'zod';
import { serviceName as serviceNameSchema } from '../../base/values/scalars.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { plain } from './table.ts';

/** The values by their settings, in the order of the arguments. A shell does not remove typographic quotes, so that is done here. */
export function settingArguments(texts: readonly string[], example: string): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  for (const text of texts) {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(text)?.map((part) => part.trim()) ?? [];
    if (!name || value === undefined)
      throw new CommandFailure(`${plain(text)} is no setting`, exitCodes.usage, `write SETTING=VALUE, such as ${example}`);
    if (settings.has(name)) throw new CommandFailure(`${plain(name)} is set twice`, exitCodes.usage, 'keep one; write a list with commas');
    settings.set(name, value.replace(/^[“„](.+)[”“]$/s, '$1'));
  }
  return settings;
}

/** An argument parser for commander, which reports an `InvalidArgumentError` as wrong usage. */
export function parsedBy<T>(schema: z.ZodType<T>, expected: string): (text: string) => T {
  return (text) => {
    const { data } = schema.safeParse(text);
    if (data === undefined) throw new InvalidArgumentError(`Expected ${expected}.`);
    return data;
  };
}

export const serviceName = parsedBy(serviceNameSchema, 'a DNS name such as app.example.com or *.example.com');

/** For an option that is repeatable, or has commas. */
export function serviceNames(text: string, before: readonly string[] = []): string[] {
  return [...before, ...text.split(',').map(serviceName)];
}
