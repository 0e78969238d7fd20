/** Validates the format of a bearer token: characters allowed in an HTTP header, without whitespace from copying. */
import { clientLimits } from './limits.ts';

export const tokenExpected = 'expected a token on one line, without spaces';

export function isToken(text: string): boolean {
  return text.length <= clientLimits.tokenCharactersMax && /^[\x21-\x7e]+$/.test(text);
}
