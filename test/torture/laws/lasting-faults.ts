/** Faults that the product once had and whose harm lasts, each as the edit that puts it back. */

export const lastingFaults = {
  'server-of-deleted-region': {
    effect: 'an overwatch suspends a server that arrives after its region was deleted, and differs from its peers until a person acts',
    file: 'commands/intent/intent-servers.ts',
    right: 'return list !== undefined && [before,',
    wrong: 'return list !== undefined && configuration.regions.has(region) && [before,',
    commit: '87a3b14c5',
  },
  'concurrent-part-lost': {
    effect: 'of two acknowledged concurrent changes of different parts of one value, such as a record set, the later takes back the other',
    file: 'commands/intent/join-parts.ts',
    right: '.filter(({ parts }) => parts !== undefined)',
    wrong: ".filter(({ parts, section, setting }) => parts !== undefined && section === 'domain' && (setting ?? 'regions') === 'regions')",
    commit: '4d06ef9be',
  },
  'ipv6-ejected-in-vain': {
    effect: 'a host with real errors loses its IPv6 address while its IPv4 address stays, so clients without IPv4 lose the name',
    file: 'projections/decision/verdicts.ts',
    right: 'if (leavesOnlyIpv4 &&',
    wrong: 'if (false &&',
    commit: '8b4df1aa6',
  },
  'unusable-wildcard': {
    effect: 'clients with allowed_regions get the SERVFAIL of a wildcard, although a load balancer of the name passes in their region',
    file: 'projections/answers/answers.ts',
    right: '!yieldsFor(candidatesWithin(state, service, allowed), clients[0])',
    wrong: 'false',
    commit: '6e8322f3d',
  },
  'ipv4-spare-withheld': {
    effect: 'with ipv4_first, a healthy IPv4 spare is not answered while IPv6 fails in its region',
    file: 'projections/answers/candidate-tiers.ts',
    right: " && !(needsIpv4 && rule === 'weightless');",
    wrong: ';',
    commit: '8088eee4e',
  },
  'endless-recovery': {
    effect: 'an overwatch that has lost data does not end its recovery while the log of its peer is not writable',
    file: 'cluster/peers/comparisons.ts',
    right: 'if (error instanceof UnwritableError) onSynced(peer, data);',
    wrong: '',
    commit: '94e25dbd0',
  },
  'host-silent-too-early': {
    effect: 'an overwatch answers only its own broken site if the checks of the other host began to fail long before its peer fell silent',
    file: 'cluster/health/host-reports.ts',
    right: 'export function createHostReports({ engine, clock, exchange, results, ownAddresses }: HostReportParts): HostReports {',
    // The local function hides the imported one, and passes on only the hosts that fell silent together with their overwatch.
    wrong: `import { checkIntervalMsOf } from '../../projections/health/check-settings.ts';
      import { healthOf } from '../../projections/health/health.ts';
      import { cutOffReportsOf as reportsOfSilent } from '../../projections/health/host-reports.ts';
      import { serversOf } from '../../projections/servers/registry.ts';
      export function createHostReports({ engine, clock, exchange, results, ownAddresses }: HostReportParts): HostReports {
        function cutOffReportsOf(state, service, silent, own) {
          const together = [...silent].filter(([address, name]) => {
            const view = exchange.views().find((each) => each.name === name);
            const server = [...serversOf(state.registry, service)].find((each) => each.address === address);
            const health = server && healthOf(state.health, service, address, server.port);
            if (!health?.lastOkAt || view.syncedAt === null || hostReportOf(health)?.kind === 'cut-off') return true;
            const heardAt = clock.now() - view.peer.contact().silentMs;
            return Math.abs(health.lastOkAt - heardAt) <= 30_000 + checkIntervalMsOf(state, server);
          });
          return reportsOfSilent(state, service, new Map(together), own);
        }`,
    commit: 'ff2289a91',
  },
  'drained-host-cut-off': {
    effect: 'with when_all_unhealthy: all, a drained host that was switched off counts as cut off, and is answered beside a broken one',
    file: 'projections/health/host-reports.ts',
    right: ' || servers.some(({ server, condition }) => isSafeToStop(state, server, condition));',
    wrong: ';',
    commit: 'c580f5e1b',
  },
  'blind-overflow-ends': {
    effect: 'an overwatch that reaches no server ends the overflow, and returns all clients to a weakened region',
    file: 'projections/answers/family-groups.ts',
    right: 'withLastCapacity(domain, first.concat(second))',
    wrong: 'first.concat(second)',
    commit: '9f2be5ba0',
  },
  'new-port-ends-drain': {
    effect: 'a server that a person has taken out of DNS returns to the answers when its port changes',
    file: 'projections/overrides/overrides.ts',
    right: 'server.registeredAt > since',
    wrong: 'false',
    commit: '822e571cf',
  },
};
