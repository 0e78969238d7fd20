/** The rows of the table: what happens to a site. A row knows neither a set-up nor a rule of the product. */

export const service = 'www.example.com';
export const otherService = 'old.example.com';
/** With round-robin, the first two serve alike. The third is a new server, which only a deployment uses. */
export const [primary, standby, successor] = ['10.0.1.1', '10.0.2.1', '10.0.3.1'];

/** A set-up has some of these, and can add others. `set-ups.ts` decides. */
export type Need =
  | 'HTTPS'
  | 'IPv6'
  | 'a fallback with addresses'
  | 'an idle standby'
  | 'both addresses in the answer'
  | 'a second name'
  | 'a secret in the check'
  | 'agents'
  | 'servers in a file'
  | 'a second overwatch'
  | 'an overwatch that joins';

/** A step of a scenario, or one of two actions that depend on the set-up. `at`: seconds since the event has begun, by default 0. */
export interface EventStep {
  readonly at?: number;
  /** The host of this server loses power. */
  readonly host_off?: string;
  /** A person drains the host of this server, and switches it off when the command prints "safe to stop". */
  readonly drain_and_stop?: string;
  readonly deploy?: { readonly replace: readonly [string, string]; readonly without?: string };
  readonly [action: string]: unknown;
}

export interface SingleEvent {
  readonly name: string;
  readonly steps: readonly EventStep[];
  /** No server fails while clients should use it, so they must lose nothing. */
  readonly isHarmless?: true;
  readonly needs?: readonly Need[];
  /** These steps have changed the site long before the event. They harm no client, so plain failover is measured without them. */
  readonly earlier?: readonly EventStep[];
  /** In these set-ups, a decision of the owner or of the user causes the loss. They are only compared with plain failover in the same world. */
  readonly decidedIn?: readonly string[];
  readonly cacheSeconds?: number;
  readonly triesSecondAddress?: true;
}

const restarts = [2, 6, 20].flatMap((seconds): SingleEvent[] => [
  { name: `restart-one-${seconds}s`, steps: [{ restart: primary, for: `${seconds}s` }] },
  { name: `restart-all-${seconds}s`, steps: [{ restart: 'all', for: `${seconds}s` }] },
]);

const outages = Object.entries({ 'application-dies': { down: primary }, 'power-loss': { host_off: primary } }).flatMap(
  ([name, step]): SingleEvent[] => [
    { name, steps: [step] },
    { name: `${name}-cache`, steps: [step], cacheSeconds: 60 },
    { name: `${name}-second-address`, steps: [step], triesSecondAddress: true, needs: ['both addresses in the answer'] },
  ],
);

/** The restart of the only nameserver would cost clients something with any product, so a deployment needs a second overwatch. */
const deployments: readonly SingleEvent[] = [
  {
    name: 'deploy-move',
    steps: [{ deploy: { replace: [primary, successor] } }, { at: 90, host_off: primary }],
    isHarmless: true,
    needs: ['servers in a file', 'a second overwatch'],
  },
  {
    name: 'deploy-move-and-retire',
    steps: [{ deploy: { replace: [primary, successor], without: otherService } }, { at: 90, host_off: primary }],
    isHarmless: true,
    needs: ['servers in a file', 'a second overwatch', 'a second name'],
  },
  {
    name: 'secret-of-check',
    steps: [{ new_secret: { name: service, of: 'check' } }],
    isHarmless: true,
    needs: ['servers in a file', 'a second overwatch', 'a secret in the check'],
  },
  {
    name: 'secret-of-agents',
    steps: [{ new_secret: { name: service, of: 'agents' }, for: '30s' }],
    isHarmless: true,
    needs: ['agents', 'a second overwatch'],
  },
];

export const events: readonly SingleEvent[] = [
  ...restarts,
  { name: 'redirect', steps: [{ redirect: 'all' }], isHarmless: true },
  { name: 'login', steps: [{ login: 'all' }], isHarmless: true },
  // The written check fails on all servers, and the default of a file is then SERVFAIL.
  { name: 'bot-protection', steps: [{ bot_protection: 'all' }], isHarmless: true, decidedIn: ['defaults', 'agents'] },
  { name: 'certificate-primary', steps: [{ certificate: { server: primary, expires_in: '0s' } }], needs: ['HTTPS'] },
  {
    name: 'certificate-standby',
    steps: [{ certificate: { server: standby, expires_in: '0s' }, for: '30s' }],
    isHarmless: true,
    needs: ['HTTPS', 'an idle standby'],
  },
  ...deployments,
  { name: 'join-during-outage', steps: [{ down: primary }, { at: 20, joins: 'ow-3' }], needs: ['an overwatch that joins'] },
  { name: 'no-ipv6', steps: [{ no_ipv6: 'ow-1' }], isHarmless: true, needs: ['IPv6', 'a second overwatch'] },
  ...outages,
  {
    name: 'power-loss-behind-bot-protection',
    needs: ['a fallback with addresses'],
    earlier: [{ bot_protection: 'all' }],
    // Only a person gives the role of a manual primary to a standby that fails its check.
    decidedIn: ['manual'],
    steps: [{ host_off: primary }],
  },
  { name: 'drain-and-stop-cache', steps: [{ drain_and_stop: primary }], isHarmless: true, cacheSeconds: 60 },
];
