/** Requests and queries for the benchmarks of drains. The drained region has the addresses in 127.1.0.0/16. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { on } from 'node:events';
import { readFileSync } from 'node:fs';
import { decode, encode } from 'dns-packet';
import { ports } from './configurations.ts';

export const apiUrl = `http://127.0.0.1:${ports.api}/api/v1`;
const queriesAtOnce = 100;

export async function request(method: string, path: string, body?: object): Promise<void> {
  // The node may close an idle connection at the moment of the next request.
  const headers = { connection: 'close', ...(body && { 'content-type': 'application/json' }) };
  const content = { headers, ...(body && { body: JSON.stringify(body) }) };
  const response = await fetch(`${apiUrl}${path}`, { method, signal: AbortSignal.timeout(120_000), ...content });
  const text = await response.text();
  assert(response.ok, text);
}

/** Whether the answer of each name lacks the drained region. Rejects unless all have addresses. */
export async function areDrained(names: readonly string[]): Promise<readonly boolean[]> {
  const results: boolean[] = [];
  for (let from = 0; from < names.length; from += queriesAtOnce)
    results.push(...(await queryAtOnce(names.slice(from, from + queriesAtOnce))));
  return results;
}

async function queryAtOnce(batch: readonly string[]): Promise<readonly boolean[]> {
  const socket = createSocket('udp4');
  try {
    const replies = on(socket, 'message', { signal: AbortSignal.timeout(3_000) });
    socket.connect(ports.dns, '127.0.0.1', () => {
      for (const [id, name] of batch.entries()) socket.send(encode({ type: 'query', id, questions: [{ type: 'A', name }] }));
    });
    const results = new Map<number, boolean>();
    for await (const [reply] of replies) {
      const { id = 0, answers = [] } = decode(reply);
      assert(answers.length > 0, `${batch[id]} has no address`);
      results.set(id, !answers.some((record) => record.type === 'A' && record.data.startsWith('127.1.')));
      if (results.size === batch.length) break;
    }
    return batch.map((_, id) => results.get(id) as boolean);
  } finally {
    socket.close();
  }
}

export const mainThreadUs = (pid: number): number => Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1_000;
