import type { Session } from '../context.js';
import { ARCHIVE_GRAMMAR } from '../statements/archive.js';
import { BACKUP_GRAMMAR } from '../statements/backup.js';
import { BOOTSTRAP_GRAMMAR } from '../statements/bootstrap.js';
import { PARAMETER_GRAMMAR } from '../statements/parameters.js';
import { POOL_GRAMMAR } from '../statements/pools.js';
import { RESTORE_GRAMMAR } from '../statements/restore.js';
import { RETENTION_GRAMMAR } from '../statements/retention.js';
import { SELECT_GRAMMAR } from '../statements/select.js';
import { SESSION_GRAMMAR } from '../statements/session.js';
import { STANDBY_GRAMMAR } from '../statements/standby.js';
import { TENANT_GRAMMAR } from '../statements/tenants.js';
import { TOPOLOGY_GRAMMAR } from '../statements/topology.js';
import { UNIT_GRAMMAR } from '../statements/units.js';
import { USER_GRAMMAR } from '../statements/users.js';
import { SqlReader } from './reader.js';
import type { Statement } from './statement.js';

/** Longest first, so that `SET ENCRYPTION` takes precedence over `SET`. */
const PARSERS = Object.entries({
  ...ARCHIVE_GRAMMAR,
  ...BACKUP_GRAMMAR,
  ...BOOTSTRAP_GRAMMAR,
  ...PARAMETER_GRAMMAR,
  ...POOL_GRAMMAR,
  ...RESTORE_GRAMMAR,
  ...RETENTION_GRAMMAR,
  ...SELECT_GRAMMAR,
  ...SESSION_GRAMMAR,
  ...STANDBY_GRAMMAR,
  ...TENANT_GRAMMAR,
  ...TOPOLOGY_GRAMMAR,
  ...UNIT_GRAMMAR,
  ...USER_GRAMMAR,
}).toSorted(([a], [b]) => b.length - a.length);

export interface ParsedStatement extends Statement {
  text: string;
  redacted: string;
  key?: string;
}

export function parseStatement(text: string, session: Session): ParsedStatement {
  const sql = new SqlReader(text);
  const [, parse] = PARSERS.find(([keywords]) => sql.accept(keywords)) ?? sql.fail();
  const statement = parse(sql, session);
  sql.expectEnd();
  return { ...statement, text, redacted: sql.redacted(), key: sql.key };
}
