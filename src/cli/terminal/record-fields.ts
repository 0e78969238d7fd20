/** Reads the data of a static record, written as in a zone file, into the fields of the configuration. */
import { characterStrings } from '../../base/values/record-data.ts';
import { type Fields, parseRecordValue, recordForm } from '../../base/values/record-text.ts';
import { CommandFailure, exitCodes } from './failure.ts';

export function recordFields(type: string, text: string): Fields {
  const record = type === 'TXT' ? { text: characterStrings(text) } : parseRecordValue(type, text);
  if (record !== undefined) return record;
  throw new CommandFailure(`invalid ${type} record: ${text}`, exitCodes.usage, `write "${recordForm(type)}"`);
}
