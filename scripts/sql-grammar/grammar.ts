/** OceanBase's own SQL grammar, in MySQL mode. */
import { join } from 'node:path';
import { fetchJavaLibraries, runJavaTool } from '../../local/binaries/java.js';
import { packageRoot } from '../../runtime/package-root.js';

const NAME = 'ob-sql-parser';

/** From version 1.3.0 on, the library's MySQL grammar has no rules for these statements, so 1.2.1 parses them. */
const BACKUP_STATEMENT =
  /^(SET (EN|DE)CRYPTION|ALTER SYSTEM ((ADD|DROP|CANCEL) )?(DELETE )?(BACKUP|RESTORE|(NO)?ARCHIVELOG))\b/;

export interface RejectedStatement {
  sql: string;
  error: string;
}

/** Returns the texts that are not exactly one valid statement. Each call starts a JVM, so pass them all at once. */
export async function findRejectedStatements(statements: readonly string[]): Promise<RejectedStatement[]> {
  return [
    ...(await parseWith(
      'pom.xml',
      statements.filter((sql) => !BACKUP_STATEMENT.test(sql)),
    )),
    ...(await parseWith(
      'backup-pom.xml',
      statements.filter((sql) => BACKUP_STATEMENT.test(sql)),
    )),
  ];
}

async function parseWith(pom: string, statements: readonly string[]): Promise<RejectedStatement[]> {
  const folder = join(packageRoot(), 'scripts', 'sql-grammar');
  const classPath = await fetchJavaLibraries(NAME, join(folder, pom), () => undefined);
  // Statements may contain line breaks.
  const input = statements.map((sql) => `${Buffer.from(sql).toString('base64')}\n`).join('');
  const output = await runJavaTool(NAME, 'java', ['-cp', classPath, join(folder, 'Parse.java')], input);
  const results = output.split('\n');
  return statements
    .map((sql, index) => ({ sql, error: results[index] || 'the parser returned no result' }))
    .filter(({ error }) => error !== 'ok');
}
