/** Problems of an overwatch that shares its host with servers (`health/own-host.ts`). */

import { endpointText } from '../servers/endpoint.ts';
import { type Rule, rebootMs } from './rule.ts';
import { counted, firstThree, thisNode } from './words.ts';

/** A missing permission does not pass by itself, but after a start the peers need a moment to respond. */
const pingGraceMs = 30_000;

export const ownHostRules = {
  'own-host-unreachable': {
    meaning:
      'Behind NAT, this overwatch reaches a server on its own host at neither the public nor the local address, while a peer reaches it',
    severities: ['warning'],
    graceMs: rebootMs,
    remedy: 'Let the server listen on the local address too, or switch on hairpinning (NAT loopback) in the router.',
    runbook: 'runbooks/own-host.md#own-host-unreachable',
    find: ({ unreachedBehindNat = [] }) =>
      unreachedBehindNat.map(({ publicAddress, localAddress, port }) => ({
        subject: `server ${endpointText(publicAddress, port)}`,
        title: 'NAT keeps this overwatch from checking its own host',
        text: `peers reach it, but this overwatch is behind its NAT, and the check fails at ${endpointText(localAddress, port)} too`,
      })),
  },
  'family-unusable': {
    meaning: 'This overwatch cannot use IPv4 or IPv6, and follows the checks of its peers for the servers of that family',
    severities: ['warning'],
    remedy: 'Give this overwatch an address and a route of that family.',
    runbook: 'runbooks/own-host.md#family-unusable',
    find: ({ borrowedFamilies = [], node }) =>
      borrowedFamilies.map(({ family, error }) => ({
        subject: family,
        title: `Overwatch ${node} cannot use ${family}`,
        text: `this overwatch follows the checks of its peers, because its own checks fail with "${error}"`,
      })),
  },
  'ping-unavailable': {
    meaning: 'This overwatch may not ping, and takes the results of its peers instead',
    severities: ['critical'],
    graceMs: pingGraceMs,
    remedy: 'Permit this overwatch to ping.',
    runbook: 'runbooks/own-host.md#ping-unavailable',
    find({ withoutPing, node }) {
      if (!withoutPing || withoutPing.unchecked.length > 0) return [];
      const title = `Overwatch ${node} cannot ping`;
      return [{ subject: thisNode, title, text: `it depends on the results of its peers, because ${withoutPing.error}` }];
    },
  },
  'names-unchecked': {
    meaning: 'This overwatch may not ping, and no peer has results, so it answers with servers that may be dead',
    severities: ['critical'],
    graceMs: pingGraceMs,
    remedy: 'Permit this overwatch to ping.',
    runbook: 'runbooks/own-host.md#names-unchecked',
    find({ withoutPing, node }) {
      if (!withoutPing?.unchecked.length) return [];
      const { error, unchecked } = withoutPing;
      return [
        {
          subject: thisNode,
          title: `Overwatch ${node} cannot ping, so it does not check ${counted(unchecked.length, 'name')}`,
          text: `the servers of ${firstThree(unchecked)} keep their last status, because ${error}`,
          hides: unchecked,
        },
      ];
    },
  },
} satisfies Record<string, Rule>;
