/** docs/troubleshooting.md contains every error message of the source, and a message for every error code. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import ts from 'typescript';
import { errorSentences } from '../../../scripts/error-sentences.ts';
import { target, troubleshootingReference } from '../../../scripts/troubleshooting-reference.ts';
import { errorReasons } from '../../../src/api/http/errors.ts';
import { rejectionReasons } from '../../../src/commands/rejection-reasons.ts';
import { filesBelow, parse, read } from '../../house/source.ts';

const sentences = errorSentences();
const codes = new Set(sentences.map(({ code }) => code));

/** The members of a union of literals in the source. */
function unionIn(path: string, name: string): string[] {
  const declaration = parse(path, read(path)).tree.statements.find((node) => ts.isTypeAliasDeclaration(node) && node.name.text === name);
  assert(declaration !== undefined && ts.isTypeAliasDeclaration(declaration), `${path} has no type ${name}`);
  return [...declaration.type.getText().matchAll(/'([a-z-]+)'/g)].map(([, word]) => word as string);
}

describe('docs/troubleshooting.md', () => {
  test('is up to date', () => {
    assert.equal(readFileSync(target, 'utf8'), troubleshootingReference(), 'docs/troubleshooting.md is outdated: run npm run documents');
  });

  test('has a message for each error code of the log, secrets, TLS, gossip, databases, publishers and listeners', () => {
    const listening = unionIn('src/platform/listen.ts', 'Cause').flatMap((cause) =>
      ['dns', 'api', 'metrics', 'gossip'].map((what) => `${what}-${cause}`),
    );
    const expected = [
      ...unionIn('src/log/log.ts', 'LogErrorCode'),
      ...unionIn('src/platform/secrets-folder.ts', 'SecretsErrorCode'),
      ...unionIn('src/api/http/server.ts', 'ApiTlsErrorCode'),
      ...unionIn('src/gossip/host/gossip.ts', 'GossipErrorCode'),
      ...unionIn('src/platform/postgres-error.ts', 'PostgresErrorCode'),
      ...unionIn('src/leases/etcd-client.ts', 'EtcdErrorCode'),
      ...unionIn('src/publishers/dns-update/dns-update-error.ts', 'DnsUpdateErrorCode'),
      ...listening,
      'zones-inconsistent',
    ];
    assert(expected.length > 25);
    assert.deepEqual(
      expected.filter((code) => !codes.has(code)),
      [],
    );
  });

  test('has a message for each rejection reason of commands and requests', () => {
    const reasons = [...rejectionReasons, ...errorReasons];
    assert.deepEqual(
      reasons.filter((reason) => !codes.has(reason)),
      [],
    );
  });

  test('covers every error class of the source', () => {
    const known = new Set([
      'LogError',
      'SecretsError',
      'ApiTlsError',
      'ApiError',
      'ListenError',
      'ConfigurationError',
      'ControlSocketError',
      'GossipError',
      'StateFolderError',
      'IdentityError',
      'PostgresError',
      'EtcdError',
      'DnsUpdateError',
    ]);
    // Errors of the command line and the demo are printed to their user. The status contains the latest error of a peer. The problems of
    // the configuration and the check results describe errors of TLS files and of the country database. `opengslb agent status` contains those
    // of the container engine and of Tailscale, `opengslb publishers list` those of Cloudflare.
    const elsewhere = new Set([
      'CodedError',
      'NodeError',
      'SettingsError',
      'SettingError',
      'DemoError',
      'NoSourceError',
      'BadLineError',
      'DamagedFileError',
      'SelectionError',
      'CommandFailure',
      'AgentRequestError',
      'KeySyncError',
      'TlsFileError',
      'CountryDatabaseError',
      'EngineError',
      'TailscaleError',
      'CloudflareError',
      'DeploymentError',
      'BundleError',
      'BackupError',
      // The dashboard repeats errors of the API.
      'RequestError',
    ]);
    const made = filesBelow('src').flatMap((path) =>
      [...read(path).matchAll(/class (\w+) extends (?:Program|Coded)Error\b/g)].map(([, name]) => name as string),
    );
    assert(made.length >= 6);
    assert.deepEqual(
      made.filter((name) => !known.has(name) && !elsewhere.has(name)),
      [],
    );
  });

  test('has a remedy for each message', () => {
    const without = sentences.filter(({ remedy }) => remedy === '').map(({ code, sentence }) => `${code} ${sentence}`);
    assert.deepEqual(without, []);
  });
});
