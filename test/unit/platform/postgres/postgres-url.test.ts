/** Connection strings of PostgreSQL, as operators copy them from elsewhere. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { PostgresError } from '../../../../src/platform/postgres/postgres-error.ts';
import { parsePostgresUrl } from '../../../../src/platform/postgres/postgres-url.ts';

const parse = (url: string) => parsePostgresUrl(url, { HOME: '/none' });
const placesOf = (url: string) => parse(url).servers.map(({ host, port }) => `${host} ${port}`);

describe('postgres.url', () => {
  test('has user, password and database, encoded or not', () => {
    const { user, password, dbname } = parse('postgres://a%40b:p@ss:w%2Frd%25#@db.example.com/my%20data?application_name=x').parameters;
    assert.deepEqual([user, password, dbname], ['a@b', 'p@ss:w/rd%#', 'my data']);
    assert.deepEqual(parse('postgresql://').parameters, {});
  });

  test('names one server or several, or the folder of a socket', () => {
    assert.deepEqual(placesOf('postgres://u:p@db.example.com/x'), ['db.example.com 5432']);
    assert.deepEqual(placesOf('postgres://u:p@a:5433,[2001:db8::1]:5434,192.0.2.1/x'), ['a 5433', '2001:db8::1 5434', '192.0.2.1 5432']);
    assert.deepEqual(placesOf('postgres:///x?host=/run/postgresql'), ['/run/postgresql 5432']);
    assert.deepEqual(placesOf('postgres://%2Frun%2Fpostgresql/x'), ['/run/postgresql 5432']);
    assert.deepEqual(placesOf('postgres:///x'), ['/var/run/postgresql 5432', 'localhost 5432']);
  });

  test('keeps the forms of version 0.1.0 that libpq does not have', () => {
    assert.deepEqual(placesOf('postgres:///x?host=a:5433,b'), ['a 5433', 'b 5432']);
    assert.equal(parse('postgres://db/x?options=-c+search_path%3Da').startup.options, '-c search_path=a');
  });

  test('sends the name of the server, unless sslsni is 0 or it is an address', () => {
    const nameOf = (text: string) => (parse(text).servers[0]!.transports[0] || undefined)?.servername;
    assert.deepEqual(['host=db hostaddr=127.0.0.1', 'host=db sslsni=0', 'host=::1'].map(nameOf), ['db', undefined, undefined]);
  });

  test('names the variable whose value is not supported', () => {
    assert.throws(() => parsePostgresUrl('postgres://db/x', { PGSERVICE: 'a' }), /service \(from PGSERVICE\) is not supported/);
    assert.throws(() => parse('sslmode=on'), { remedy: 'remove it, or use disable, allow, prefer, require, verify-ca, verify-full' });
  });

  const invalid: Readonly<Record<string, RegExp>> = {
    'mysql://u:secret@db/x': /unexpected form/,
    'postgres://u:secret%@db/x': /percent sign/,
    'postgres://u:5/secret@db/x': /unexpected form/,
    'host=db password=a secret': /unexpected form/,
    'postgres://u:secret/5@db/x': /unexpected form/,
    'postgres://u:secret@db:port/x': /without the form host:port/,
    'postgres://u:secret@db:70000/x': /without the form host:port/,
    'postgres://u:secret@db/x?sslmode=on': /this value of sslmode is not supported/,
    'postgres://u:secret@db/x?ssl=false': /unknown parameter ssl/,
    'scram_client_key=secret': /scram_client_key is not supported/,
    'password=secret gssencmode=require': /gssencmode is not supported/,
    'password=secret requirepeer=postgres': /requirepeer is not supported/,
    'password=secret tcp_user_timeout=1000': /tcp_user_timeout is not supported/,
    'password=secret hostaddr=127.0.0.1 sslmode=verify-full': /needs host/,
    'postgres://u:secret@db/x?sslmode=verify-ca&sslrootcert=/none': /cannot use \/none: ENOENT/,
  };
  for (const [url, message] of Object.entries(invalid)) {
    test(`rejects ${url} without showing the password`, () => {
      assert.throws(
        () => parse(url),
        (error) => error instanceof PostgresError && message.test(error.message) && !`${error.message} ${error.remedy}`.includes('secret'),
      );
    });
  }
});
