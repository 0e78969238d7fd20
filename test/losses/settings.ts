/** The events with which each overwatch of an incident begins. They come from the real `init`, `add` and `join`. */
import assert from 'node:assert/strict';
import { parseNameUrl } from '../../src/api/operations/configuration/names.ts';
import { type Command, isRejection } from '../../src/commands/command.ts';
import { decide } from '../../src/commands/decide.ts';
import type { NewEvent } from '../../src/events/event.ts';
import { withFileDefaults } from '../../src/events/settings/file-defaults.ts';
import { firstOverwatch } from '../../src/nodes/install/overwatch-files.ts';
import { readerEntry } from '../../src/projections/agents/log-readers.ts';
import { readerTokenName } from '../../src/projections/agents/reader-tokens.ts';
import { seededRandomness } from '../../src/simulation/world/seeded-randomness.ts';
import { app, applied, at, configurationOf, order, pinned, stateOf } from '../support/given.ts';

/** `plain` is failover after three failed checks and nothing else: it detects no outliers, and reads no logs. */
export type Arm = 'product' | 'plain';

export interface Name {
  readonly hosts: number;
  /** Whether `add` gets `--failover`. Otherwise the answer has all healthy servers. */
  readonly isFailover: boolean;
}

export const beginning = Date.UTC(2027, 0, 4);
export const checkedPath = '/healthz';
/** As `add` sets it. */
export const ttlSeconds = 30;

export const addressOf = (host: number): string => `192.0.2.${host + 1}`;
export const hostOf = (address: string): number => Number(address.split('.')[3]) - 1;
export const hostName = (host: number): string => `web${host + 1}`;

const known = new Map<string, readonly NewEvent[]>();

export function firstEvents(arm: Arm, { hosts, isFailover }: Name): readonly NewEvent[] {
  return known.getOrInsertComputed(`${arm} ${hosts} ${isFailover}`, () => {
    const facts = [applied(configurationOfInit(arm))];
    function execute(command: Command): void {
      const origin = { node: hostName(0), id: '0123456789ab' };
      const decision = decide({ ...order(command), origin }, stateOf(at(beginning, ...facts)));
      assert(!isRejection(decision), JSON.stringify(decision));
      facts.push(...decision.facts);
    }
    const all = Array.from({ length: hosts }, (_, host) => host);
    const { port, check } = parseNameUrl(`http://${app}${checkedPath}`);
    const servers = all.map((host) => ({ region: hostName(host), addresses: [{ address: addressOf(host), port: null }] }));
    const settings = { health_check: check, ...(isFailover && { routing_algorithm: 'failover' }) };
    execute({ kind: 'addName', service: app, port, servers, settings, force: false });
    for (const host of all) {
      const [agent, token] = [hostName(host), readerTokenName(hostName(host))];
      execute({ kind: 'setEntries', entries: [readerEntry(agent, { token, addresses: [addressOf(host)] })], force: true });
      facts.push(pinned(agent, { services: [token], address: `${addressOf(host)}:7946` }));
    }
    assert.equal(stateOf(at(beginning, ...facts)).configuration?.domains.get(app)?.ttl, ttlSeconds);
    return facts;
  });
}

/** A setting that `init` gains applies here without a change. */
function configurationOfInit(arm: Arm) {
  const { dns, overwatch } = firstOverwatch(seededRandomness(1, 'init'), 'example.com', undefined).settings;
  const validation = { ...overwatch.validation, ...(arm === 'plain' && { outlier_detection: false }) };
  return withFileDefaults(configurationOf({ dns, overwatch: { validation, public_servers: overwatch.public_servers } }));
}
