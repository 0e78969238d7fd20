/** The keyword form of a connection string of PostgreSQL, `host=db password='a b'` (manual of libpq, "Connection Strings"). */

const pair = /\s*(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|(?!')((?:\\.|[^\s\\])*))\s*/gsy;

/** The URL with the same meaning, so that there is one form to store, redact and read. Any other text is returned as it is. */
export function keywordsToUrl(text: string): string {
  const pairs = [...text.matchAll(pair)];
  if (text === '' || /\p{Cs}/u.test(text) || pairs.map(([all]) => all).join('') !== text) return text;
  const encode = (value: string) => encodeURIComponent(value.replace(/\\(.)/gs, '$1'));
  return `postgres://?${pairs.map(([, name, quoted, plain = '']) => `${name}=${encode(quoted ?? plain)}`).join('&')}`;
}
