/**
 * The step `leave`. A person gets a token of the role admin, and invites an overwatch with it. At the end of the step, an operator revokes
 * the token or cancels all invitations. The person then keeps trying both, wherever the ledger says that the change must or will arrive.
 * Until then, an overwatch that has accepted the token must keep accepting it, also while the provider of a JWT is unreachable.
 */
import { listApiTokens } from '../../api/operations/api-tokens.ts';
import { ProgramError } from '../../base/program-error.ts';
import { NodeError } from '../../cli/client/node-error.ts';
import type { Io } from '../../cli/io.ts';
import { requestOne } from '../../cli/terminal/node-selection.ts';
import { type JoinToken, parseJoinToken } from '../../cluster/peers/join-protocol.ts';
import { redeemClusterToken } from '../../nodes/install/redeem-token.ts';
import type { IdentityProvider } from '../identity-provider.ts';
import type { Change } from '../judge/ledger.ts';
import type { End } from '../node-process.ts';
import type { Step } from '../scenario.ts';
import type { ScenarioOverwatch } from '../scenario-overwatch.ts';
import type { JudgedStage } from '../stage.ts';
import type { CommandResult } from '../world/machine.ts';
import { commandResult, grantAccess } from './people.ts';

interface Person {
  /** That of a static token, or the subject of a JWT. */
  readonly name: string;
  /** Undefined: the token is static. */
  readonly issuer: IdentityProvider | undefined;
  hasLeft: boolean;
}

/** `unknown`: the overwatch has not judged the token. `without-provider`: it accepts the token, and cannot fetch or store the keys. */
type Result = 'accepted' | 'without-provider' | 'rejected' | 'unknown';

interface Credentials {
  readonly token: string;
  readonly invitation: JoinToken;
}

const attemptEveryMs = 15_000;

const isRejected = (error: unknown): false | Promise<never> => (error instanceof ProgramError ? false : Promise.reject(error));

async function resultOf(io: Io, token: string): Promise<Result> {
  try {
    const { rules = [] } = await requestOne(io, { token }, (client) => client.call(listApiTokens));
    return rules.some((rule) => rule.keys_error !== undefined) ? 'without-provider' : 'accepted';
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    return error instanceof NodeError && error.reason?.startsWith('token-') ? 'rejected' : 'unknown';
  }
}

const isTokenAccepted = async (io: Io, token: string): Promise<boolean> => !['rejected', 'unknown'].includes(await resultOf(io, token));

function endOf({ name, issuer }: Person, { cancel, jwt }: NonNullable<Step['leave']>): readonly string[] {
  if (cancel) return ['invite', 'cancel'];
  return ['tokens', jwt ?? 'revoke', name, ...(issuer !== undefined && jwt === 'block' ? ['--issuer', issuer.url] : [])];
}

/** The request names another role. The inviter says so only for a valid invitation, and admits no node, so the scenario stays as it is. */
const isInvitationValid = (io: Io, invitation: JoinToken): Promise<boolean> =>
  redeemClusterToken(io, invitation, undefined).then(
    () => true,
    (error) => String(error).includes('the token is for an overwatch') || isRejected(error),
  );

/** Returns the function that begins a step. */
export function createLeavers(stage: JudgedStage): (step: NonNullable<Step['leave']>) => End {
  const { world, overwatches, judge, issuer, findings, note, isOver } = stage;
  const { ledger } = judge;
  const overwatchOf = (name: string): ScenarioOverwatch => overwatches.find((overwatch) => overwatch.name === name) as ScenarioOverwatch;
  const run = (on: string, args: readonly string[]): Promise<CommandResult> => commandResult(overwatchOf(on).machine, args);
  let subjects = 0;

  /** Never settles if the overwatch does not run, or its host loses power. */
  function attempt<T>(on: string, work: (io: Io) => Promise<T>): Promise<T> {
    return new Promise((resolve) => {
      const { machine, runningSince } = overwatchOf(on);
      if (runningSince() !== undefined)
        machine.start((io) =>
          work(io)
            .then(resolve)
            .then(() => io.exit()),
        );
    });
  }

  /** The first attempt is at once. */
  function repeat(isDue: () => boolean, attempts: () => void): void {
    if (isOver() || !isDue()) return;
    attempts();
    world.scheduler.schedule(world.now() + attemptEveryMs, () => repeat(isDue, attempts));
  }

  /** `grant`: the change that has created the rule. */
  function watchAccess(person: Person, token: string, grant: Change, { name: on, runningSince }: ScenarioOverwatch): void {
    const results = findings.resultsOf(on, null);
    let accepted: { readonly since: number; readonly start: number | undefined } | undefined;
    async function tryToken(): Promise<void> {
      const since = grant.mustBeOn.get(on);
      // An overwatch that has lost the rule has dropped its keys.
      if (accepted?.since !== since) accepted = undefined;
      const before = accepted;
      const result = await attempt(on, (io) => resultOf(io, token));
      if (person.hasLeft || result === 'unknown' || grant.mustBeOn.get(on) !== since) return;
      if (result === 'accepted') accepted ??= { since: grant.mustBeOn.getOrInsert(on, world.now()), start: runningSince() };
      if (before === undefined) return;
      results.check('access-stays', result === 'rejected' && `it no longer accepts the JWT of ${person.name}`);
      if (result === 'without-provider' && before.start !== runningSince())
        results.reach('a JWT is accepted after a restart without its provider');
    }
    repeat(
      () => !person.hasLeft,
      () => void tryToken(),
    );
  }

  async function arrive(on: string, person: Person): Promise<Credentials | undefined> {
    const { name } = person;
    const grant = ledger.begin(on, []);
    const access = await grantAccess(overwatchOf(on).machine, name, ['--role', 'admin', '--kind', 'human'], person.issuer);
    if ('failure' in access) return void note(`${on}: ${name} gets no token: ${access.failure}`);
    ledger.acknowledge(grant);
    const { token } = access;
    // Two static tokens of one name may replace each other.
    if (person.issuer !== undefined) for (const overwatch of overwatches) watchAccess(person, token, grant, overwatch);
    const invitation = parseJoinToken((await run(on, ['invite', 'overwatch', '--ttl', '7d', '--token', token])).stdout.trim());
    if (invitation === undefined) return void note(`${on}: ${name} gets no invitation`);
    return (await attempt(on, (io) => isInvitationValid(io, invitation))) ? { token, invitation } : undefined;
  }

  function check(change: Change, on: string, breach: string, work: (io: Io) => Promise<boolean>): void {
    const since = change.mustBeOn.get(on);
    if (since === undefined && !change.willBeOn.has(on)) return;
    const results = (since === undefined ? judge.rest.held : findings).resultsOf(on, null);
    void attempt(on, work).then((isAccepted) => {
      // The overwatch may have lost the change during the attempt.
      if (change.mustBeOn.get(on) === since) results.check('revocation-holds', isAccepted && breach);
    });
  }

  async function depart(step: NonNullable<Step['leave']>, person: Person, { token, invitation }: Credentials): Promise<void> {
    const { name, on, ended_on: endedOn = on, cancel } = step;
    const change = ledger.begin(endedOn, []);
    const { code, stdout } = await run(endedOn, endOf(person, step));
    if (!/(?:^| )(?:revoked|cancelled|removed|blocked, .*)$/m.test(stdout))
      return void note(`${endedOn}: the access of ${name} does not end: exit code ${code}`);
    // The command exits with 0 only if all overwatches have confirmed the change.
    ledger.acknowledge(change, code === 0 ? judge.truth.overwatches.filter((name) => judge.truth.areLinked(name, endedOn)) : []);
    if (code === 3 && endedOn !== on) findings.resultsOf(on, null).reach('an overwatch is away while a person leaves');
    const tryAll = (): void => {
      check(change, on, `it accepts the invitation of ${name}`, (io) => isInvitationValid(io, invitation));
      for (const overwatch of cancel ? [] : overwatches)
        check(change, overwatch.name, `it accepts the revoked token of ${name}`, (io) => isTokenAccepted(io, token));
    };
    repeat(() => true, tryAll);
  }

  return (step) => {
    // A provider gives no subject to a second person.
    const own = step.jwt === undefined ? { name: step.name, issuer: undefined } : { name: `${step.name}-${++subjects}`, issuer };
    const person: Person = { ...own, hasLeft: false };
    const arrival = arrive(step.on, person);
    return () => {
      person.hasLeft = true;
      void arrival.then((credentials) => (credentials === undefined || isOver() ? undefined : depart(step, person, credentials)));
    };
  };
}
