/**
 * Converts the body of an HTTP response to UTF-8. Its charset is the first that is declared and known, as in browsers:
 *
 *     declaration        of
 *     byte order mark    any body; also the first characters of XML in UTF-16 (XML 1.0, appendix F)
 *     Content-Type       any body
 *     <meta>             HTML, in the first 1,024 bytes
 *     <?xml encoding?>   any body
 *     <meta>             HTML that is not in UTF-8, in the first 16 KiB
 *     none               UTF-8
 */

import { isAscii } from 'node:buffer';
import { tryOr } from '../../../base/try-or.ts';

const prescanBytes = 1_024;
const lateMetaBytes = 16_384;
const signatures = [
  ['\xef\xbb\xbf', 'utf-8'],
  ['\xff\xfe', 'utf-16le'],
  ['\xfe\xff', 'utf-16be'],
  ['<\0?\0', 'utf-16le'],
  ['\0<\0?', 'utf-16be'],
] as const;

/** Each call takes the next chunk. Until the charset is known, ASCII passes and other bytes are held back. */
export function converterOf(contentType = 'text/html'): (chunk: Buffer, isLast: boolean) => Buffer {
  let head = Buffer.alloc(0);
  let passed = 0;
  let convert: ((chunk: Buffer) => Buffer) | undefined;
  return (chunk, isLast) => {
    if (convert !== undefined) return convert(chunk);
    const start = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    const text = start.toString('latin1', 0, lateMetaBytes);
    const mayBeSigned = !isLast && signatures.some(([bytes]) => bytes.length > text.length && bytes.startsWith(text));
    const charset = mayBeSigned ? undefined : charsetOf(contentType, text, isLast);
    if (charset === undefined) {
      head = Buffer.from(start);
      const ascii = head.subarray(passed, mayBeSigned || !isAscii(head) ? passed : undefined);
      passed += ascii.length;
      return ascii;
    }
    const decoder = charset === 'utf-8' ? undefined : new TextDecoder(charset);
    convert = (bytes) => (decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream: true })));
    return convert(start.subarray(passed));
  };
}

/** Implements the table above. `head`: one character for each byte. Undefined: more of the body is needed. */
function charsetOf(contentType: string, head: string, isWhole: boolean): string | undefined {
  const signed = signatures.find(([bytes]) => head.startsWith(bytes))?.[1];
  const declared = signed ?? knownCharset(/;\s*charset\s*=\s*["']?([^\s;"']+)/i.exec(contentType)?.[1]);
  if (declared !== undefined) return declared;
  const first = head.slice(0, prescanBytes);
  const mayGrow = !isWhole && first.length < prescanBytes;
  const ofXml = declaredInAscii(/^\s*<\?xml\s[^>]*?\bencoding\s*=\s*["']([\w.:-]+)["']/.exec(first)?.[1]);
  if (!/html/i.test(contentType)) return ofXml ?? (mayGrow && mayBecomeXmlDeclaration(first.trimStart()) ? undefined : 'utf-8');
  const ofMeta = charsetOfMeta(first);
  if (ofMeta !== undefined || mayGrow) return ofMeta;
  if (ofXml !== undefined || beginsAsUtf8(head)) return ofXml ?? 'utf-8';
  return isWhole || head.length >= lateMetaBytes ? (charsetOfMeta(head) ?? 'utf-8') : undefined;
}

const mayBecomeXmlDeclaration = (text: string): boolean => '<?xml'.startsWith(text.slice(0, 5)) && !text.includes('>');

/** Whether the first character beyond ASCII has the form of UTF-8. */
const beginsAsUtf8 = (head: string): boolean =>
  /^[^\x80-\xff]*(?:[\xc2-\xdf]|[\xe0-\xef][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})[\x80-\xbf]/.test(head);

function charsetOfMeta(html: string): string | undefined {
  return declaredInAscii(/<meta\s[^<>]*?\bcharset\s*=\s*["']?([\w.:-]+)[\s"';/>]/i.exec(html.replace(/<!--.*?(?:-->|$)/gs, ''))?.[1]);
}

/** A declaration that could be read as ASCII is not in UTF-16. */
const declaredInAscii = (label: string | undefined): string | undefined => knownCharset(label)?.replace(/^utf-16.*/, 'utf-8');

function knownCharset(label: string | undefined): string | undefined {
  return label === undefined ? undefined : tryOr(() => new TextDecoder(label).encoding, undefined);
}
