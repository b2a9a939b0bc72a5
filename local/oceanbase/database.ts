/** Runs statements, and keeps the journal from which both the log and, after a restart, the state come. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { bootstrap, CLUSTER_STATEMENTS } from './cluster-statements.js';
import { demand, find, Refused } from './model.js';
import type { Call, World } from './model.js';
import { TENANT_STATEMENTS } from './tenant-statements.js';

/** A statement that asked for a change. */
export interface LogEntry extends Call {
  at: string;
  /** Absent: it has taken effect. */
  refused?: string;
}

export type Answer = { rows: unknown } | { error: { code: string; message: string } };

export interface Database {
  run(call: Call): Answer;
  /** With passwords; the server leaves them out. */
  log: readonly LogEntry[];
  violations: readonly { cluster: string; what: string }[];
  clusters: World['clusters'];
}

const STATEMENTS = new Map(Object.entries({ ...CLUSTER_STATEMENTS, ...TENANT_STATEMENTS }));
/** All that the database understands. */
export const STATEMENT_NAMES = ['bootstrap', ...STATEMENTS.keys()];
const OF_ANY_TENANT = ['list users', 'create user', 'set password'];

/** Whether a statement changes nothing. */
export const isRead = (statement: string): boolean => statement.startsWith('list ');

function execute(world: World, call: Call): unknown {
  if (call.statement === 'bootstrap') return bootstrap(world, call);
  const cluster = world.clusters.get(call.cluster);
  demand(cluster !== undefined, 'NotBootstrapped', 'the cluster is not bootstrapped');
  const session = find(cluster.tenants, 'tenant', call.tenant);
  const mayRun =
    session.passwords.get(call.user) === call.password &&
    (call.tenant === 'sys' || OF_ANY_TENANT.includes(call.statement));
  demand(mayRun, 'AccessDenied', `access denied for ${call.user}@${call.tenant}`);
  return find(STATEMENTS, 'statement', call.statement)({ world, cluster, session }, call.args as never);
}

/** Opens all clusters of a journal. */
export function openDatabase(journal: string, outside: Pick<World, 'isAlive' | 'has'>): Database {
  const violations: { cluster: string; what: string }[] = [];
  const world: World = {
    ...outside,
    clusters: new Map(),
    violate: (cluster, what) => violations.push({ cluster, what }),
  };
  const lines = existsSync(journal) ? readFileSync(journal, 'utf8').split('\n').slice(0, -1) : [];
  const log = lines.map((line) => JSON.parse(line) as LogEntry);
  for (const entry of log)
    if (entry.refused === undefined) execute({ ...world, isAlive: () => true, has: () => false }, entry);

  function record(call: Call, refused?: string): void {
    if (isRead(call.statement)) return;
    const entry = { ...call, at: new Date().toISOString(), refused };
    appendFileSync(journal, `${JSON.stringify(entry)}\n`);
    log.push(entry);
  }

  return {
    log,
    violations,
    clusters: world.clusters,
    run(call) {
      try {
        const rows = execute(world, call) ?? [];
        record(call);
        return { rows };
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        record(call, error.code);
        return { error: { code: error.code, message: error.message } };
      }
    },
  };
}
