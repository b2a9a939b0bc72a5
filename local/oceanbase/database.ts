/**
 * The simulated clusters, without a network or Kubernetes. Every change is in the journal before a client can observe
 * it, so the process can be killed at any point.
 */
import { authenticate } from './access.js';
import type { Credentials } from './access.js';
import type { Session, SimulatorState, World } from './context.js';
import { catchRejection, reject, SqlError } from './errors.js';
import type { Faults } from './faults.js';
import { JobQueue } from './jobs.js';
import { appendToJournal, recoverJournal } from './journal.js';
import { identifyLegacyClusters } from './legacy.js';
import type { ObserverPod, Violation } from './model.js';
import { replayRecord, toLogEntries } from './records.js';
import type { JournalRecord, LogEntry } from './records.js';
import { reportCluster } from './report.js';
import type { ClusterReport } from './report.js';
import { parseStatement } from './sql/parse.js';
import type { ParsedStatement } from './sql/parse.js';
import { isWriteStatement } from './sql/statement.js';
import type { ResultSet, Statement } from './sql/statement.js';

interface DatabaseOptions {
  journal: string;
  /** Finds the live Pod at the address of a Pod or a Service. */
  findPod: World['findPod'];
  now?: () => number;
  /** The database applies `lag`, `stuck`, `storage-down` and `job-stuck`. The server applies the faults on calls. */
  faults?: Faults;
}

export type QueryResult = ResultSet | SqlError;

export interface Connection {
  query(sql: string): QueryResult;
  /** Parses a statement without running it, so that the caller can match faults and delay it. */
  prepare(sql: string): (Pick<Statement, 'label' | 'args'> & { run: () => QueryResult }) | SqlError;
}

const execute = (statement: Statement, world: World, session: Session): QueryResult =>
  catchRejection(() => statement.run(world, session) ?? { columns: [], rows: [] });

export class SimulatedDatabase {
  readonly log: LogEntry[] = [];
  readonly findPod: World['findPod'];
  readonly #options: DatabaseOptions;
  readonly #state: SimulatorState = {
    clusters: new Map(),
    storage: new Map(),
    jobs: new JobQueue(),
    violations: [],
  };

  constructor(options: DatabaseOptions) {
    this.#options = options;
    this.findPod = options.findPod;
    for (const record of recoverJournal<JournalRecord>(options.journal)) {
      replayRecord(this.#state, record);
      this.log.push(...toLogEntries(record));
    }
  }

  logIn({ address, ...credentials }: Credentials & { address: string }): Connection | SqlError {
    identifyLegacyClusters(this.#state, this.findPod);
    return catchRejection(() => {
      const pod = this.findPod(address) ?? reject('CannotConnect', `Can't connect to server on '${address}'`);
      return this.#connect(authenticate(this.advance(), pod, credentials));
    });
  }

  clusters(): ClusterReport[] {
    return [...this.advance().clusters.values()].map(reportCluster);
  }

  violations(): Violation[] {
    return [...this.#state.violations];
  }

  /** Finishes the jobs that are due, and returns the world at the current time. */
  advance(): World {
    const { faults, now: clock = Date.now } = this.#options;
    const now = Math.floor(clock());
    const hasFault: World['hasFault'] = (mode, cluster, name) =>
      faults?.hit([mode], { cluster, name }) !== undefined;
    for (const job of this.#state.jobs.due(now)) {
      if (hasFault('job-stuck', job.cluster, job.tenant)) {
        job.dueAt = now;
        continue;
      }
      const isStorageDown = job.usesStorage === true && hasFault('storage-down', job.cluster, job.tenant);
      const outcome = { now: job.dueAt, isStorageDown };
      this.#state.jobs.finish(job.id, outcome);
      this.#record({ job: job.id, ...outcome });
    }
    return { ...this.#state, now, findPod: this.findPod, hasFault };
  }

  #connect(session: Session): Connection {
    const prepare: Connection['prepare'] = (sql) =>
      catchRejection(() => {
        const statement = parseStatement(sql, session);
        return { label: statement.label, args: statement.args, run: () => this.#run(statement, session) };
      });
    function query(sql: string): QueryResult {
      const prepared = prepare(sql);
      return prepared instanceof SqlError ? prepared : prepared.run();
    }
    return { prepare, query };
  }

  #run(statement: ParsedStatement, session: Session): QueryResult {
    const { label, args, key, text, redacted } = statement;
    const world = this.advance();
    if (label === undefined || !isWriteStatement(label)) return execute(statement, world, session);
    const pods: Record<string, ObserverPod | undefined> = {};
    const findPod: World['findPod'] = (address) => (pods[address] = this.findPod(address));
    const result = execute(statement, { ...world, findPod }, session);
    const entry: LogEntry = {
      at: new Date(world.now).toISOString(),
      cluster: session.pod.cluster,
      tenant: session.tenant,
      user: session.user,
      statement: label,
      args,
      sql: redacted,
      key,
      ...(result instanceof SqlError && { refused: result.code, errno: result.errno }),
    };
    this.#record({ entry, text, session, pods });
    return result;
  }

  #record(record: JournalRecord): void {
    appendToJournal(this.#options.journal, record);
    this.log.push(...toLogEntries(record));
  }
}

/** Restores all clusters from a journal. */
export const openSimulatedDatabase = (options: DatabaseOptions): SimulatedDatabase =>
  new SimulatedDatabase(options);
