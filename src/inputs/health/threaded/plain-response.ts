/**
 * Reads the head of an HTTP response that is plainly well-formed (RFC 9112 sections 4 to 6). It judges nothing else: Node's parser decides
 * what an unusual response means, so that both implementations of the check agree.
 */
import { refusesHttp1 } from '../checks/http1-refusal.ts';

export interface PlainHead {
  readonly status: number;
  /** Bytes of head and body together; Infinity if the head does not state it. */
  readonly length: number;
}

const headCharactersMax = 16_384;
const prefix = 'HTTP/1.';
const wellFormed = /^HTTP\/1\.[01] [2-5]\d\d(?: [ -~]*)?\r\n(?:[\w!#$%&'*+.^`|~-]+:[\t -~]*\r\n)*\r\n/;
const framing = /\r\n(?:content-length|transfer-encoding):[^\r]*/gi;

/** `received`: everything so far, as Latin-1. */
export function readPlainHead(received: string, isHeadRequest: boolean): PlainHead | 'incomplete' | 'unusual' {
  const head = wellFormed.exec(received.slice(0, headCharactersMax))?.[0];
  if (head === undefined) {
    const mayComplete = received.length < headCharactersMax && prefix.startsWith(received.slice(0, prefix.length));
    return mayComplete && !/[^\t\n\r -~]|[^\r]\n|\r[^\n]|\n\r\n/.test(received) ? 'incomplete' : 'unusual';
  }
  const status = Number(head.slice(9, 12));
  if (status >= 400 && refusesHttp1(received)) return 'unusual';
  const [field, ...others] = head.match(framing) ?? [];
  const [, bodyBytes, chunked] = /h: (\d{1,15})$|g: (chunked)$/.exec(field ?? '') ?? [];
  if (others.length > 0 || (field !== undefined && bodyBytes === undefined && chunked === undefined)) return 'unusual';
  const hasBody = !isHeadRequest && status !== 204 && status !== 304;
  return { status, length: head.length + (hasBody ? Number(bodyBytes ?? Infinity) : 0) };
}
