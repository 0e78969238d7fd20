/** Faults that the product once had and whose harm lasts, each as the edit that puts it back. */

export const lastingFaults = {
  'untried-fallback': {
    effect: 'while all checks fail, a mistyped address that has never passed is answered like the servers that were healthy last',
    file: 'projections/decision/ranks.ts',
    right: '|| reports.isUntried ||',
    wrong: '||',
    commit: 'd186b1e99',
  },
  'replaced-primary': {
    effect: 'when a manual primary that has taken over gets a new address, clients return to the former primary and stay there',
    file: 'projections/servers/evolve-replacements.ts',
    right: 'replaceInFailoverState(state, server);',
    wrong: ';',
    commit: 'a9b25e66b',
  },
  'hidden-up-stays-away': {
    effect: 'a shared "up" override does not apply again on an overwatch whose local override has expired',
    file: 'commands/intent/intent-effects.ts',
    right: '!isNew && mayHaveEnded(entry, state)',
    wrong: '!isNew',
    commit: 'f1b4762d3',
  },
  'missed-renewals': {
    effect: 'a peer or agent that has missed two renewals of a certificate is locked out for good',
    file: 'cluster/identity/own-certificate.ts',
    right: '[rotation, ...earlier]',
    wrong: '[rotation]',
    commit: '7acc1da9e',
  },
  'revoked-servers-stay': {
    effect: 'the servers of a revoked agent stay in the answers while their checks pass',
    file: 'commands/agents/agents.ts',
    right: 'reason } }, ...servers.map(withoutAgent)]',
    wrong: 'reason } }]',
    commit: '67cc236e1',
  },
  'forgotten-dispute': {
    effect: 'an overwatch with a bad path that restarts while its peer is briefly away leaves a working manual primary for good',
    file: 'cluster/health/peer-polls.ts',
    right: 'if (!health?.repeated?.ok ||',
    wrong: 'if (true ||',
    commit: '5697bafd9',
  },
  'untold-outage': {
    effect:
      'an overwatch without nameserver_address whose peer and receiver were both away claims that it was cut off, and never reports the outage',
    file: 'nodes/features/notifications/setup.ts',
    right: 'keysOfOwnHost(engine.state, ownAddressesOf(node.host.network,',
    wrong: 'keysOfOwnHost(engine.state, ownAddressesOf({ interfaces: () => ({}) },',
    commit: '1ac3cac3f',
  },
  'dropped-recovery': {
    effect: 'a long chat message leaves out its recoveries, so their alerts never end',
    file: 'outputs/notifications/formats.ts',
    right: '? whole : notices.map(brief)',
    wrong: '? whole : whole',
    commit: '63185ff2b',
  },
  'emergency-page-replaced': {
    effect: 'the writer replaces a record that a person has set at the provider with addresses that all fail',
    file: 'outputs/publishers/records/kept-records.ts',
    right: 'return keys.size === 0 ?',
    wrong: 'return true ?',
    commit: 'f3b3f87d5',
  },
  'endless-rotation': {
    effect: 'the rotation of a zone key never ends while one nameserver of the parent is lame',
    file: 'dns/dnssec/keys/parent-check.ts',
    right: 'names.length === 0 ? skipped.lame[0] : undefined',
    wrong: 'skipped.lame[0]',
    commit: '8f0a24ad1',
  },
};
