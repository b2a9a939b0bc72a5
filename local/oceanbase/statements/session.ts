/** Statements that change only their session. */
import type { Session } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar, Statement } from '../sql/statement.js';
import { parseBoolean } from '../sql/values.js';

const IGNORED_VARIABLES = ['ob_query_timeout', 'ob_trx_timeout', 'autocommit', 'sql_mode'];

const changeSession = (...changes: Partial<Session>[]): Statement => ({
  args: {},
  run: (_, session) => void Object.assign(session, ...changes),
});

function parseUtcOffset(zone: string): number {
  const [, sign, hours, minutes] =
    /^([+-])(\d\d?):([0-5]\d)$/.exec(zone) ??
    reject('UnknownTimeZone', `Unknown or incorrect time zone: '${zone}'`);
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

function readAssignment(sql: SqlReader): Partial<Session> {
  sql.accept('SESSION');
  const name = sql.identifier().toLowerCase();
  sql.expect('=');
  const value = sql.isNext('word') ? sql.identifier() : sql.literal();
  if (name === 'time_zone') return { utcOffsetMinutes: parseUtcOffset(value) };
  if (name === 'recyclebin') return { usesRecycleBin: parseBoolean(value) ?? sql.fail() };
  rejectUnless(IGNORED_VARIABLES.includes(name), 'UnknownVariable', `Unknown system variable '${name}'`);
  return {};
}

export const SESSION_GRAMMAR: Grammar = {
  SET: (sql) => changeSession(...sql.list(() => readAssignment(sql))),
  'SET NAMES UTF8MB4': () => changeSession(),
  'SET ENCRYPTION ON IDENTIFIED BY'(sql) {
    const password = sql.secret();
    sql.expect('ONLY');
    return changeSession({ encryptionPassword: password || undefined });
  },
  'SET DECRYPTION IDENTIFIED BY': (sql) =>
    changeSession({ decryptionPasswords: sql.list(() => sql.secret()) }),
};
