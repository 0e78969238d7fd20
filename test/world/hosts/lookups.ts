/** A client that asks each resolver every second, and requests the site at each address of the answers. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { AUTHENTIC_DATA, decode, encode, RECURSION_DESIRED } from 'dns-packet';
import type { Machine } from '../../../src/demo/machines.ts';
import { nowMs } from '../clients.ts';

export interface Question {
  readonly name: string;
  readonly type: 'A' | 'AAAA' | 'MX';
}

export interface Lookup extends Question {
  readonly resolver: string;
  readonly startedMs: number;
  readonly durationMs: number;
  readonly addresses: readonly string[];
  readonly failure: string | undefined;
  /** No site has responded at these addresses of the answer. */
  readonly deadAddresses: readonly string[];
}

/** The resolver of glibc repeats a query after this time, and fails after the second attempt. */
const timeoutMs = 5_000;

async function ask({ address }: Machine, question: Question): Promise<Pick<Lookup, 'addresses' | 'failure'>> {
  const socket = createSocket('udp4');
  socket.send(encode({ type: 'query', id: 1, flags: RECURSION_DESIRED | AUTHENTIC_DATA, questions: [question] }), 53, address);
  const [bytes] = await once(socket, 'message', { signal: AbortSignal.timeout(timeoutMs) }).catch(() => []);
  socket.close();
  if (bytes === undefined) return { addresses: [], failure: 'no response' };
  const { rcode, flag_ad: isValidated, answers = [] } = decode(bytes) as ReturnType<typeof decode> & { readonly rcode: string };
  const addresses = answers.flatMap((record) => (record.type === 'A' || record.type === 'AAAA' ? [record.data] : []));
  if (rcode !== 'NOERROR') return { addresses, failure: rcode };
  if (!answers.some(({ type }) => type === question.type)) return { addresses, failure: 'empty answer' };
  return { addresses, failure: isValidated ? undefined : 'not validated' };
}

async function askTwice(resolver: Machine, question: Question): ReturnType<typeof ask> {
  const first = await ask(resolver, question);
  return first.failure === 'no response' ? ask(resolver, question) : first;
}

async function hasSite(address: string): Promise<boolean> {
  const url = `http://${address.includes(':') ? `[${address}]` : address}/`;
  const page = fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(timeoutMs) }).then((response) => response.text());
  return (await page.catch(() => '')) === 'page';
}

/** Calls `record` with each lookup that has ended. The returned function stops the client, and waits for its last lookups. */
export function startLookups(resolvers: readonly Machine[], questions: readonly Question[], record: (lookup: Lookup) => void) {
  const rounds: Promise<unknown>[] = [];
  const timer = setInterval(() => {
    const startedMs = nowMs();
    const sites = new Map<string, Promise<boolean>>();
    const lookUp = async (resolver: Machine, question: Question) => {
      const { addresses, failure } = await askTwice(resolver, question);
      const durationMs = nowMs() - startedMs;
      for (const address of addresses) if (!sites.has(address)) sites.set(address, hasSite(address));
      const responded = await Promise.all(addresses.map((address) => sites.get(address)));
      const deadAddresses = addresses.filter((_, index) => !responded[index]);
      record({ ...question, resolver: resolver.name, startedMs, durationMs, addresses, failure, deadAddresses });
    };
    rounds.push(Promise.all(resolvers.flatMap((resolver) => questions.map((question) => lookUp(resolver, question)))));
  }, 1_000);
  return async (): Promise<void> => {
    clearInterval(timer);
    await Promise.all(rounds);
  };
}
