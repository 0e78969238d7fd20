/** What the rolling upgrades share: two overwatches and two agents of an old release, and a resolver that notices every wrong answer. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { app, database, type NodeName, nearest, tokens } from './configurations.ts';
import { answers, configurePeers, failOver } from './operations.ts';
import type { Program } from './programs.ts';
import { noResponse, type Question } from './query.ts';
import { becomes, type Site } from './site.ts';

export const overwatches = ['overwatch-1', 'overwatch-2'] as const;
export const agents = ['agent-1', 'agent-2'] as const;
const usualQuestions: readonly Question[] = [
  { name: app, signed: true },
  { name: database, signed: true },
  { name: nearest, signed: true, from: '127.8.0.1' },
  { name: 'shop.test', type: 'DNSKEY', signed: true },
];
/** More than the time limit of a test file allows. */
const roundsMax = 20_000;

export interface Resolver {
  /** Waits for further answers, which show the effects of a step. */
  assertSameAnswers(): Promise<void>;
  /** Only this overwatch may be silent meanwhile; the resolver then has the answer of the other one. */
  restart(node: NodeName, program: Program, meanwhile?: () => Promise<unknown>): Promise<void>;
  stop(): Promise<void>;
}

/** Afterwards the second server of the database is its primary. */
export async function startPair(site: Site, program: Program, pager?: string): Promise<void> {
  await site.setServer(12, false);
  await configurePeers(site, program, agents, pager);
  await Promise.all(overwatches.map((node) => site.start(program, node)));
  await Promise.all(agents.map((node) => site.start(program, node)));
  await answers(site, overwatches, app, 1, 2, 3, 101, 102);
  await failOver(site, overwatches);
}

/** Takes servers out by an override, a drain and an agent. The answers after that must stay. */
export async function drainAndResolve(site: Site, program: Program): Promise<Resolver> {
  await site.run(program, `overrides set ${app} 127.0.1.2 down --reason broken --context both`);
  await site.run(program, `drain ${app} 127.0.1.3 --reason deployment --context both`);
  await site.run(program, 'drain on --reason maintenance --config agent-2.yaml');
  await answers(site, overwatches, app, 1, 101);
  return startResolver(site, overwatches, usualQuestions);
}

/** Expects of all nodes the signed answers that the first one gives now. */
export async function startResolver(
  site: Pick<Site, 'query' | 'start' | 'stop'>,
  nodes: readonly [NodeName, ...NodeName[]],
  questions: readonly Question[],
): Promise<Resolver> {
  const expected = await Promise.all(questions.map((question) => site.query(nodes[0], question)));
  for (const answer of expected) assert.match(answer, /signed-by/);
  const deviations = new Set<string>();
  const restarting = new Set<NodeName>();
  let isQuerying = true;
  let answered = 0;

  async function keepQuerying(): Promise<void> {
    for (let round = 0; isQuerying && round < roundsMax; round += 1) {
      for (const node of nodes) {
        const wasRestarting = restarting.has(node);
        const found = await Promise.all(questions.map((question) => site.query(node, question)));
        for (const [index, answer] of found.entries()) {
          if (answer === expected[index]) answered += 1;
          else if (answer !== noResponse || !(wasRestarting || restarting.has(node)))
            deviations.add(`${node}, ${questions[index]?.name}: ${answer}, not ${expected[index]}`);
        }
      }
      await pause(50);
    }
  }

  const querying = keepQuerying();
  return {
    async assertSameAnswers() {
      const enough = answered + 80;
      await becomes(async () => answered >= enough || deviations.size > 0, true);
      assert.deepEqual([...deviations], []);
    },
    async restart(node, program, meanwhile) {
      restarting.add(node);
      await site.stop(node);
      await meanwhile?.();
      await site.start(program, node);
      restarting.delete(node);
    },
    stop() {
      isQuerying = false;
      return querying;
    },
  };
}

/** Flags that send a command to one node. */
export const only = (site: Site, node: NodeName): string => `--api ${site.url(node, 'api')} --token ${tokens.admin} --timeout 60s`;

/** The client networks that operators have added. */
export async function networksOn(site: Site, node: NodeName): Promise<readonly string[]> {
  const { mappings } = await site.get<{ mappings: { cidr: string; source: string }[] }>(node, '/geo/mappings');
  return mappings.flatMap(({ cidr, source }) => (source === 'api' ? [cidr] : [])).sort();
}

/** Reads and changes an overwatch, and leaves its answers as they are. */
export async function useCommandLine(site: Site, program: Program, node: NodeName): Promise<void> {
  site.write('note.yaml', 'dns: { zones: [{ name: shop.test, records: [{ name: applied, type: TXT, text: applied }] }] }');
  const lines: readonly (readonly [string, RegExp])[] = [
    // This one reads the peer through the node.
    ['status --all', /app\.shop\.test/],
    [`explain ${database} --at 0s`, /127\.0\.1\.12/],
    ['servers list', /127\.0\.1\.101/],
    ['agents list', /agent-2/],
    ['webhooks list', /pager/],
    ['apply note.yaml --dry-run', /applied/],
    // This server is the standby.
    [`drain ${database} 127.0.1.11 --reason trial --wait`, /safe to stop/],
    [`overrides clear ${database} 127.0.1.11`, /cleared/],
    ['events tail --type override.set --from 1', /broken/],
  ];
  for (const [line, expected] of lines) {
    const output = await site.run(program, `${line} ${only(site, node)}`).catch(async (error) => {
      // A question about the past that gets no response may depend on these events.
      const { stdout: events } = await site.attempt(program, `events tail --from 1 ${only(site, node)}`);
      assert.fail(`${error.message}\n${site.output(node).slice(-4_000)}\n${events.slice(-4_000)}`);
    });
    assert.match(output, expected, line);
  }
}
