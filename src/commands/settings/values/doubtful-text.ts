/**
 * The text of a TXT record is served as it is. This finds what was pasted with it from a zone file, from dig or from a web page, and
 * makes receivers ignore it: an SPF record must begin with `v=spf1` (RFC 7208 section 4.5).
 */

import type { Complaint } from '../../../base/program-error.ts';
import { unescaped } from '../../../base/values/record-text.ts';
import { codePointText } from '../../../base/values/scalars.ts';

/** A longer text would bury its remedy. */
const shownMax = 500;

export const isSpf = (text: string): boolean => /^v=spf1(?: |$)/i.test(text);

/** `strings`: of one record. */
export function doubtfulText(strings: readonly string[]): Complaint | undefined {
  const text = strings.join('');
  const meant = zoneFileText(text);
  if (meant !== undefined) {
    const remedy = meant.length > shownMax ? 'write it as one text without quotes; it is split for you' : `write it as: ${meant}`;
    return { message: 'has the quotes of a zone file, which become a part of the text', remedy };
  }
  if (/^[“”„‘‚]|[“”]$/.test(text)) return { message: 'has typographic quotes, which become a part of the text', remedy: 'remove them' };
  if (/^\s*(?:\(\s*)?\\?"|^'.*'$/s.test(text))
    return { message: 'begins with a quote, which becomes a part of the text', remedy: 'remove the quotes' };
  if (/^\s|[\t\r\n]$/.test(text) || (text.endsWith(' ') && !isMailPolicy(text)))
    return { message: 'begins or ends with white space', remedy: 'remove it; in YAML, begin a block with >- instead of >' };
  return isMailPolicy(text) ? doubtfulPolicy(text, strings) : undefined;
}

const isMailPolicy = (text: string): boolean => /^v=(?:spf1|DKIM1|DMARC1)/i.test(text);

function doubtfulPolicy(text: string, strings: readonly string[]): Complaint | undefined {
  const isOfSpf = /^v=spf1/i.test(text);
  if (/["“”]/.test(text)) return { message: 'has quotes inside', remedy: 'write it as one text without quotes; it is split for you' };
  if (text.includes('\\;')) return { message: 'has \\; as in a zone file', remedy: 'write ; without the backslash' };
  // The tags of DKIM and DMARC may be separated by any white space.
  const [foreign] = (isOfSpf ? /[^ -~]/u : /[^ -~\t\r\n]/u).exec(text) ?? [];
  if (foreign !== undefined) return { message: `contains the character ${codePointText(foreign)}`, remedy: 'type it again in plain ASCII' };
  if (!isOfSpf) return undefined;
  if (/ #|;/.test(text)) return { message: 'has a comment or a semicolon, which makes the SPF record invalid', remedy: 'remove it' };
  const term = /^(?:[+~?-]all$|[+~?-]?(?:include|ip[46]|exists):|redirect=)/i;
  const isGlued = strings.some((each, index) => index > 0 && term.test(each) && /[^ +~?-]$/.test(strings[index - 1] ?? ''));
  if (isGlued || !isSpf(text))
    return { message: 'lacks a space between two terms: the texts of a record are joined without one', remedy: 'write it as one text' };
  return undefined;
}

/** Separators, a comment, or a quoted string. */
const tokens = /[\s()]+|(?<=[\s)]);[^\n]*|"((?:[^"\\]|\\.)*)"/gsy;

/**
 * The text that a zone file means by quoted strings, with parentheses and comments around them, and possibly the start of the line before
 * them (RFC 1035 section 5.1). Undefined: it has another form.
 */
function zoneFileText(text: string): string | undefined {
  const data = text.replace(/^(?:[^\s"]+\s+){0,3}TXT\s+/i, '');
  const strings: string[] = [];
  let length = 0;
  for (const [token, quoted] of data.matchAll(tokens)) {
    length += token.length;
    if (quoted !== undefined) strings.push(quoted);
  }
  return length === data.length && strings.length > 0 ? unescaped(strings.join('')) : undefined;
}
