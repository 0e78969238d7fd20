/** Edits of single settings in the YAML file of an installed node. No other character changes, except that UTF-16 becomes UTF-8. */
import { ProgramError } from '../../base/program-error.ts';
import { savedText } from '../../base/saved-text.ts';
import { pathText } from '../../inputs/configuration/problem.ts';
import { withCopiedItem, withoutEntry, withReplacedText } from '../../inputs/configuration/yaml/yaml-text.ts';
import type { Files } from '../../platform/host/files.ts';
import type { FileChange } from './file-changes.ts';
import type { WrittenSetting } from './written-settings.ts';

export interface Edit {
  readonly setting: WrittenSetting;
  /** What the edit has done, and how the user can do the same by hand. */
  readonly change: string;
  readonly byHand: string;
  /** Undefined: the text does not allow the edit. */
  apply(content: string): string | undefined;
}

export const replacing = (setting: WrittenSetting, value: string): Edit => ({
  setting,
  change: `${pathText(setting.path)}: ${setting.text} -> ${value}`,
  byHand: `change the setting to ${value}`,
  apply: (content) => withReplacedText(content, setting.path, setting.text, value),
});

/** With included files, the same position in this file may have another item. */
const isOtherItem = (content: string, { path, text }: WrittenSetting): boolean =>
  path.some((step) => typeof step === 'number') && withReplacedText(content, path, text, text) === undefined;

/** Adds a copy of the list item that has the setting. */
export const copying = (setting: WrittenSetting, value: string): Edit => ({
  setting,
  change: `${setting.name}: added ${value}`,
  byHand: `add ${value}`,
  apply: (content) => (isOtherItem(content, setting) ? undefined : withCopiedItem(content, setting.path, value)),
});

/** Removes the list item that has the setting, or else the setting. */
export function removing(setting: WrittenSetting): Edit {
  const { path, name, text } = setting;
  const removed = path.slice(0, path.findLastIndex((step) => typeof step === 'number') + 1 || undefined);
  return {
    setting,
    change: `${name}: removed ${text}`,
    byHand: `remove ${text}`,
    apply: (content) => (isOtherItem(content, setting) ? undefined : withoutEntry(content, removed)),
  };
}

/** Applies the edits in their order. Those that add or remove items must go from the end of a list to its start. */
export function editedFile(files: Files, file: string, edits: readonly Edit[]): FileChange[] {
  if (edits.length === 0) return [];
  let content = savedText(files.readFileSync(file), file, { keepsMark: true });
  for (const { setting, byHand, apply } of edits) {
    const edited = apply(content);
    if (edited === undefined) {
      const message = `${setting.place} is not a plain value: it may come from a variable or a YAML anchor that other settings use too`;
      throw new ProgramError(message, `${byHand} yourself, and repeat the command`);
    }
    content = edited;
  }
  return [{ file, content, changes: edits.map(({ change }) => change) }];
}
