/**
 * Connection strings and variables have the same outcome as with psql, at real servers. Parameters that the installed psql does not have
 * yet are compared with the stated outcome alone; `OPENGSLB_PSQL` names a newer one.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chownSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres } from '../../src/platform/postgres/postgres.ts';
import { type PostgresServer, postgresMissing, postgresPath, startPostgres } from '../support/postgres-server.ts';
import { missing } from '../support/programs.ts';

const psql = process.env.OPENGSLB_PSQL ?? 'psql';
const session = `select concat_ws(' ', current_user, nullif(current_database(), 'app'),
  case when inet_server_addr() is null then 'socket' when ssl then version else 'plain' end,
  case when pg_is_in_recovery() then 'standby' end, current_setting('test.mark', true),
  nullif(nullif(current_setting('application_name'), 'psql'), 'opengslb')) as outcome from pg_stat_ssl where pid = pg_backend_pid()`;

/** $P: port of the primary, $R: of the replica, $F: folder of the files. `since`: first version of psql with these parameters. */
type Case = readonly [text: string, outcome: string, variables?: Readonly<Record<string, string>>, since?: number];
const at = (login: string, query = '') => `postgres://${login}@127.0.0.1:$P/app?${query}`;
const app = (query = '') => at('app:secret', query);
const named = 'host=db.example hostaddr=127.0.0.1 port=$P user=app password=secret';
const both = (session: string) => `postgres://app:secret@127.0.0.1:$R,127.0.0.1:$P/app?target_session_attrs=${session}`;
const [tls, failed] = ['app TLSv1.3', 'failed'];

const cases: readonly Case[] = [
  // Forms.
  [app(), tls],
  ['postgresql://app:secret@localhost:$P', tls],
  ['postgres://?host=127.0.0.1&port=$P&user=app&password=secret&dbname=postgres', 'app postgres TLSv1.3'],
  ['postgres://x:y@127.0.0.1:1/z?port=$P&user=app&password=secret&dbname=app', tls],
  [at("odd:a%20b'%5C%3A%2F%40?+"), 'odd TLSv1.3'],
  ["host = 127.0.0.1  port=$P user=odd dbname='app' password='a b\\'\\\\:/@?+'", 'odd TLSv1.3'],
  [app('application_name=a+b@c'), `${tls} a+b@c`],
  [app('options=-c%20test.mark%3Dhere'), `${tls} here`],
  ['postgres://app:secret@%2Fnone:$P/app', failed],
  ['host=$F/sockets port=$P user=app password=secret sslmode=require', 'app socket'],
  ["host=127.0.0.1 port=$P user=app password='secret", failed],
  [app('no_such=1'), failed],
  [app('sslmode=on'), failed],
  [app('connect_timeout=soon'), failed],
  [app('connect_timeout=10&keepalives=1&keepalives_idle=30&client_encoding=UTF8&gssencmode=disable&replication=0'), tls],
  // Variables and files.
  ['dbname=app', tls, { PGHOST: '127.0.0.1', PGPORT: '$P', PGUSER: 'app', PGPASSWORD: 'secret' }],
  [app(), 'app plain here job', { PGSSLMODE: 'disable', PGOPTIONS: '-c test.mark=here', PGAPPNAME: 'job', PGPORT: '1' }],
  [app('sslmode=require'), tls, { PGSSLMODE: 'disable' }],
  [at('plain'), failed, { PGREQUIRESSL: '1' }],
  [at('clear:secret'), failed, { PGCHANNELBINDING: 'require' }],
  [at('app'), failed],
  [at('app:wrong'), failed, { PGPASSWORD: 'secret' }],
  [at('odd', 'passfile=$F/passwords'), 'odd TLSv1.3'],
  [at('app'), failed, { PGPASSFILE: '$F/readable' }],
  [app('sslmode=require'), failed, { HOME: '$F/home' }],
  // Several servers.
  ['postgres://app:secret@127.0.0.1:1,127.0.0.1:$P/app', tls],
  ['host=127.0.0.1,127.0.0.1,127.0.0.1 port=$P,$R user=app password=secret', failed],
  [both('any'), `${tls} standby`],
  [both('read-write'), tls],
  [both('primary'), tls],
  [both('read-only'), `${tls} standby`],
  [app('target_session_attrs=standby'), failed],
  [app('target_session_attrs=prefer-standby'), tls],
  ['host=127.0.0.1,127.0.0.1 port=$P,$R user=app password=secret target_session_attrs=prefer-standby', `${tls} standby`],
  ['host=127.0.0.1,127.0.0.1 port=1,$P user=app password=secret load_balance_hosts=random', tls, {}, 16],
  // TLS.
  [app('sslmode=allow'), 'app plain'],
  [at('clear:secret', 'sslmode=allow'), 'clear TLSv1.3'],
  [at('plain'), 'plain plain'],
  [at('plain', 'ssl=true'), failed],
  [at('plain', 'requiressl=1'), failed],
  [app('sslmode=prefer&sslrootcert=$F/other.crt'), 'app plain'],
  [app('sslmode=require&sslrootcert=$F/other.crt'), failed],
  [app('sslmode=verify-ca'), failed],
  [app('sslmode=verify-ca&sslrootcert=$F/ca.crt'), tls],
  [app('sslmode=verify-ca&sslrootcert=$F/ca.crt&sslcrl=$F/revoked.crl'), failed],
  [app('sslmode=verify-ca&sslrootcert=$F/ca.crt&sslcrl=$F/empty.crl'), tls],
  [app('sslmode=verify-full&sslrootcert=$F/ca.crt'), failed],
  [`${named} sslmode=verify-full sslrootcert=$F/ca.crt sslsni=0`, tls],
  [`${named} sslrootcert=system`, failed, {}, 16],
  [`${named} sslrootcert=system`, tls, { SSL_CERT_FILE: '$F/ca.crt' }, 16],
  [app('sslrootcert=system'), failed, { SSL_CERT_FILE: '$F/ca.crt' }, 16],
  [`${named} sslrootcert=system sslmode=require`, failed, { SSL_CERT_FILE: '$F/ca.crt' }, 16],
  [app('ssl_max_protocol_version=TLSv1.2'), 'app TLSv1.2'],
  [app('ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2'), failed],
  [app('sslnegotiation=direct'), failed, {}, 17],
  [at('holder', 'sslcert=$F/holder.crt&sslkey=$F/holder.key'), 'holder TLSv1.3'],
  [at('holder', 'sslcert=$F/holder.crt&sslkey=$F/locked.key&sslpassword=phrase'), 'holder TLSv1.3'],
  [at('holder', 'sslcert=$F/holder.crt&sslkey=$F/holder.key&sslcertmode=disable'), failed, {}, 16],
  // Logins.
  [app('channel_binding=require'), tls],
  [app('channel_binding=require&sslmode=disable'), failed],
  [at('clear:secret', 'channel_binding=require'), failed],
  [at('plain', 'channel_binding=require'), failed],
  [app('require_auth=scram-sha-256'), tls, {}, 16],
  [at('clear:secret', 'require_auth=!password,!md5'), failed, {}, 16],
  [at('plain', 'require_auth=scram-sha-256'), failed, {}, 16],
  [at('plain', 'require_auth=none'), 'plain plain', {}, 16],
  [at('kerberos'), failed],
];

const certificates = `
  key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc'
  for name in ca other; do openssl req -x509 $key -subj /CN=$name -keyout $name.key -out $name.crt; done
  for name in db.example holder; do
    openssl req -x509 $key -subj /CN=$name -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -keyout $name.key -out $name.crt
  done
  openssl pkey -in holder.key -aes256 -passout pass:phrase -out locked.key
  printf '[ca]\\ndefault_ca=a\\n[a]\\ndatabase=index\\ndefault_md=sha256\\ndefault_crl_days=1\\n' > ca.cnf; : > index
  ca='openssl ca -config ca.cnf -cert ca.crt -keyfile ca.key'
  $ca -gencrl -out empty.crl; $ca -revoke db.example.crt; $ca -gencrl -out revoked.crl`;

const rules = `
  host all postgres all trust
  host replication postgres all trust
  hostnossl all plain all trust
  hostssl all clear all password
  hostssl all holder all cert
  host all kerberos all gss
  host all app,odd all scram-sha-256
  local all app scram-sha-256`;

describe('a connection string', { skip: postgresMissing || missing('openssl'), timeout: 120_000 }, () => {
  let [server, replica]: PostgresServer[] = [];
  let folder: string;
  let version: number;
  before(async () => {
    version = Number(/\d+/.exec(execFileSync(psql, ['--version'], { encoding: 'utf8', env: { PATH: postgresPath } })));
    folder = mkdtempSync(join(tmpdir(), 'opengslb-psql-'));
    execFileSync('sh', ['-ec', `${certificates}; mkdir -m 777 sockets; chmod 755 .`], { cwd: folder, stdio: 'pipe' });
    mkdirSync(join(folder, 'home/.postgresql'), { recursive: true });
    copyFileSync(join(folder, 'other.crt'), join(folder, 'home/.postgresql/root.crt'));
    writeFileSync(join(folder, 'passwords'), "# comment\n*:1:*:*:wrong\n127.0.0.1:*:app:odd:a b'\\\\\\:/@?+\n", { mode: 0o600 });
    writeFileSync(join(folder, 'readable'), '*:*:*:*:secret\n');
    execFileSync('chmod', ['644', 'readable', 'ca.crt', 'db.example.crt'], { cwd: folder });
    server = await startPostgres([`unix_socket_directories = '${folder}/sockets'`]);
    const { query } = server.postgres;
    await query(`create role app login password 'secret'; create role clear login password 'secret'; create role plain login;
      create role odd login password 'a b''\\:/@?+'; create role holder login; create role kerberos login`);
    await query('create database app');
    const { uid, gid } = statSync(server.folder);
    chownSync(join(folder, 'db.example.key'), uid, gid);
    const files = { ssl_cert_file: 'db.example.crt', ssl_key_file: 'db.example.key', ssl_ca_file: 'ca.crt' };
    for (const [name, file] of Object.entries(files)) await query(`alter system set ${name} = '${folder}/${file}'`);
    await query('alter system set ssl = on');
    writeFileSync(join(server.folder, 'pg_hba.conf'), rules);
    await server.stop();
    await server.start();
    replica = await server.startReplica();
  });
  after(async () => {
    await replica?.remove();
    await server?.remove();
    rmSync(folder, { recursive: true });
  });

  async function ourOutcome(url: string, environment: NodeJS.ProcessEnv): Promise<string> {
    const postgres = openPostgres(machine.network, { url, timeoutMs: 10_000, connectionsMax: 1, environment });
    const [row] = await postgres.query<{ outcome: string }>(session).finally(postgres.close);
    return row!.outcome;
  }

  for (const [text, expected, variables = {}, since = 0] of cases) {
    test(`${text} ${JSON.stringify(variables)}: ${expected}`, async () => {
      const fill = (part: string) => part.replaceAll('$P', `${server!.port}`).replaceAll('$R', `${replica!.port}`).replaceAll('$F', folder);
      const env = { PATH: postgresPath, HOME: folder, ...JSON.parse(fill(JSON.stringify(variables))) };
      const ours = await ourOutcome(fill(text), env).catch((error) => {
        assert.equal(error.name, 'PostgresError');
        assert.doesNotMatch(`${error.message} ${error.remedy}`, /secret/);
        return expected === failed ? failed : error.message;
      });
      assert.equal(ours, expected);
      if (version < since) return;
      const theirs = await promisify(execFile)(psql, ['-XAtw', '-c', session, '-d', fill(text)], { env }).then(
        ({ stdout }) => stdout.trim(),
        ({ stderr }) => (expected === failed && /^psql: error/m.test(stderr) ? failed : stderr),
      );
      assert.equal(theirs, expected, 'psql');
    });
  }
});
