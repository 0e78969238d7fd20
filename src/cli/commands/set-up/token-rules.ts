/** `opengslb tokens trust`, `distrust`, `block` and `unblock`: access with the tokens of an identity provider. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { blockSubject, listApiTokens, removeTokenRule, setTokenRule, unblockSubject } from '../../../api/operations/api-tokens.ts';
import { pemText } from '../../../base/saved-text.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { issuerCaLengthMax, ruleRoles, type TokenRule, tokenActions } from '../../../base/values/token-rule.ts';
import { authoritiesIn, certificatesIn, needsNoMarks } from '../../../platform/host/trust-anchors.ts';
import type { Confirmation } from '../../client/changes.ts';
import type { Answer } from '../../client/client.ts';
import { NodeError } from '../../client/node-error.ts';
import type { Io } from '../../io.ts';
import { confirmationRows, requireApplied, requireMember } from '../../terminal/confirmations.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceNames } from '../../terminal/setting-arguments.ts';
import { columns, plain } from '../../terminal/table.ts';
import { leftBehindText, requireCompleteList } from './leaving-text.ts';
import { warnOfOverlaps } from './overlapping-services.ts';

interface TrustFlags extends NodeFlags, Pick<TokenRule, 'issuer' | 'audience' | 'role' | 'kind' | 'services' | 'actions'> {
  readonly claim: TokenRule['claims'];
  readonly keysUrl?: string;
  readonly issuerCa?: string;
}

interface BlockFlags extends NodeFlags {
  readonly issuer?: string;
}

export function tokenRuleCommands(io: Io): readonly Command[] {
  const example = 'opengslb tokens trust sre --issuer https://id.example.com --audience gslb --claim groups=sre --role admin --kind human';
  const trusting = commandWith('trust', 'Accept tokens of an identity provider', example)
    .argument('<name>', 'name of the rule; an existing one is replaced')
    .requiredOption('--issuer <url>', 'issuer, exactly as in the claim iss')
    .requiredOption('--audience <text>', 'required in the claim aud')
    .requiredOption('--claim <name=value>', 'required claim; repeat it to require several', claimFlag)
    .addOption(new Option('--role <role>', 'role').choices(ruleRoles).makeOptionMandatory())
    .addOption(new Option('--kind <kind>', 'precedence of overrides').choices(['human', 'tool']).makeOptionMandatory())
    .option('--services <names...>', 'names that an operator may change (default: all)', serviceNames)
    .addOption(new Option('--actions <actions...>', 'changes that an operator may make (default: all)').choices(tokenActions))
    .option('--keys-url <url>', 'key set of the issuer (default: by discovery)')
    .option('--issuer-ca <file>', 'certificate authorities of the issuer, in PEM');
  const distrusting = commandWith('distrust', 'Remove a rule of "tokens trust"', 'opengslb tokens distrust sre');
  const ofSubject = (name: string, summary: string): Command =>
    commandWith(name, summary, shellCommand`opengslb tokens ${name} ${'kim@example.com#3f2a9c1b7d4e5f60'}`)
      .argument('<subject>', 'name as in "opengslb changes", or with --issuer the claim sub')
      .option('--issuer <url>', 'issuer of the subject');
  return [
    withNodeFlags(trusting).action((name: string, flags: TrustFlags) => trust(io, name, flags)),
    withNodeFlags(distrusting.argument('<name>', 'name of the rule')).action((name: string, flags: NodeFlags) => distrust(io, name, flags)),
    withNodeFlags(ofSubject('block', 'Reject all tokens of a subject')).action((subject: string, flags: BlockFlags) =>
      block(io, subject, flags),
    ),
    withNodeFlags(ofSubject('unblock', 'End the block of a subject')).action((subject: string, flags: BlockFlags) =>
      unblock(io, subject, flags),
    ),
  ];
}

function claimFlag(text: string, earlier: TokenRule['claims'] = []): TokenRule['claims'] {
  const [, name, value] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  if (name === undefined || value === undefined) throw new InvalidArgumentError('expected NAME=VALUE, such as groups=sre');
  return [...earlier, { name, value }];
}

export function readAuthorities(io: Io, path: string): string {
  try {
    const text = pemText(io.files.readFileSync(path), path);
    // A rule stores only plain certificates. Those of other forms are converted if there is room for them.
    const all = authoritiesIn(text)
      .filter(needsNoMarks)
      .map(({ certificate }) => certificate.toString())
      .join('');
    if (all !== '' && all.length <= issuerCaLengthMax) return all;
    const plainOnes = certificatesIn(text).filter((pem) => pem.startsWith('-----BEGIN CERTIFICATE'));
    if (plainOnes.length === 0) throw new Error(all === '' ? 'it contains no certificate' : 'it contains too many certificates');
    return `${plainOnes.join('\n')}\n`;
  } catch (error) {
    throw new CommandFailure(`cannot read ${path}: ${(error as Error).message}`, exitCodes.usage, 'give --issuer-ca a PEM file');
  }
}

/** A list only adds notes, so its failure must not prevent a change that takes access away. */
export function withoutList(error: unknown): undefined {
  if (error instanceof NodeError) return undefined;
  throw error;
}

async function trust(io: Io, name: string, flags: TrustFlags): Promise<void> {
  const { issuer, audience, claim: claims, role, kind, services, actions, keysUrl, issuerCa } = flags;
  const ca = issuerCa === undefined ? undefined : readAuthorities(io, issuerCa);
  const body = { issuer, audience, claims, role, kind, services, actions, keys_url: keysUrl, ca };
  const { listed, change, keys_error } = await requestOne(io, flags, async (client) => ({
    listed: await client.call(listApiTokens).catch(withoutList),
    ...(await client.call(setTokenRule, { params: { name }, body, key: io.randomness.uuid() })),
  }));
  const replaced = listed?.rules.find((rule) => rule.name === name);
  print(io, flags, `rule ${name} ${replaced === undefined ? 'set' : 'replaced'}`, { name, change, keys_error, replaced });
  if (replaced !== undefined && !flags.json)
    io.stdout.write(`until now it was:\n${ruleTables({ tokens: [], rules: [replaced], blocked: [] }).join()}\n`);
  if (keys_error !== undefined) warn(io, `cannot update the keys of the issuer: ${keys_error}`);
  for (const claim of claims.filter(({ value }) => value.includes('*')))
    warn(io, `the * in ${claim.name}=${claim.value} is no wildcard: the claim must have exactly this value`);
  warnOfOverlaps(io, { title: `rule ${name}`, services, actions }, listed);
  if (listed?.tokens.every(({ source }) => source !== 'file'))
    warn(io, 'this overwatch has no api.tokens, so clients can still read without a token');
  // A rule that replaces another one may take access away.
  requireEverywhere(change);
}

async function distrust(io: Io, name: string, flags: NodeFlags): Promise<void> {
  const request = { params: { name }, key: io.randomness.uuid() };
  const { change } = await requestOne(io, flags, (client) => client.call(removeTokenRule, request));
  print(io, flags, `rule ${name} removed`, { name, change });
  requireEverywhere(change);
}

const requestAbout = (io: Io, subject: string, { issuer }: BlockFlags) => ({
  params: { subject },
  query: { issuer },
  key: io.randomness.uuid(),
});

async function block(io: Io, subject: string, flags: BlockFlags): Promise<void> {
  const { name, change, actors, left_behind, unconfirmed } = await requestOne(io, flags, (client) =>
    client.call(blockSubject, requestAbout(io, subject, flags)),
  );
  print(io, flags, `${name} blocked, with all unused invitations`, { name, change, actors, left_behind, unconfirmed });
  if (actors.length === 0) {
    const condition = name === subject ? 'its id is right' : `the claim sub is exactly ${subject}, which is rarely an email address`;
    warn(io, `no change by this subject is recorded, so the block has an effect only if ${condition}`);
  } else if (!flags.json) io.stdout.write(`${leftBehindText(actors.join(' or '), left_behind)}\n`);
  requireEverywhere(change);
  requireCompleteList(unconfirmed);
}

async function unblock(io: Io, subject: string, flags: BlockFlags): Promise<void> {
  const { name, change } = await requestOne(io, flags, (client) => client.call(unblockSubject, requestAbout(io, subject, flags)));
  print(io, flags, `${name} unblocked`, { name, change });
  requireEverywhere(change);
}

type Change = { readonly overwatches: readonly Confirmation[] } | undefined;

function print(io: Io, flags: NodeFlags, line: string, result: { readonly change: Change; readonly [field: string]: unknown }): void {
  if (flags.json) printJson(io, result);
  else io.stdout.write(`${[plain(line), ...confirmationRows(result.change?.overwatches ?? [])].join('\n')}\n`);
}

function requireEverywhere(change: Change): void {
  const overwatches = change?.overwatches ?? [];
  requireMember(overwatches, '');
  const lacking = overwatches.filter(({ status }) => status === 'missing' || status === 'unknown');
  if (lacking.length > 0) {
    const message = plain(`the change has not reached ${lacking.map(({ node }) => node).join(', ')}`);
    throw new CommandFailure(message, exitCodes.unreachable, 'it follows when they are reachable; repeat the command to check');
  }
  requireApplied(overwatches, '');
}

/** The tables that follow the tokens in `tokens list`. */
export function ruleTables({ rules, blocked }: Answer<typeof listApiTokens>): readonly string[] {
  const ruleRows = rules.map(({ name, role, kind, actions = [], services = [], issuer, audience, claims, keys_error = 'ok' }) => {
    const required = claims.map((claim) => `${claim.name}=${claim.value}`).join(', ');
    return [name, role, kind, [...actions, ...services].join(', '), issuer, audience, required, keys_error].map(plain);
  });
  const blockRows = blocked.map(({ name, blocked_by = '' }) => [name, blocked_by].map(plain));
  return [
    ...(rules.length === 0 ? [] : [columns(['rule', 'role', 'kind', 'limits', 'issuer', 'audience', 'claims', 'keys'], ruleRows)]),
    ...(blocked.length === 0 ? [] : [columns(['blocked subject', 'blocked by'], blockRows)]),
  ];
}
