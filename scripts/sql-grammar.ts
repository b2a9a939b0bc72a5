/** Checks the statements that the OceanBase simulator recorded in DROVER_TEST_SQL_DIR against OceanBase's grammar. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findRejectedStatements } from './sql-grammar/grammar.js';

/** These show that the check can fail, and that the parser reads to the end of its input. */
const WRONG_STATEMENTS = [
  'ALTER SYSTEM SWITCHOVER TO NOWHERE',
  'ALTER SYSTEM BACKUP NOTHING',
  'DROP TENANT a b',
  'SELECT 1; SELECT 2',
];

function readRecordedStatements(folder: string): string[] {
  if (!existsSync(folder)) return [];
  const lines = readdirSync(folder)
    .filter((name) => name.endsWith('.jsonl'))
    // The text after the last line break is empty, or incomplete if a test killed the simulator.
    .flatMap((name) => readFileSync(join(folder, name), 'utf8').split('\n').slice(0, -1));
  return [...new Set(lines)].map((line) => JSON.parse(line) as string);
}

const folder = process.env.DROVER_TEST_SQL_DIR ?? '';
const recorded = readRecordedStatements(folder);
const rejected = await findRejectedStatements(recorded);
const detected = (await findRejectedStatements(WRONG_STATEMENTS)).map(({ sql }) => sql);
const problems = [
  ...rejected.map(({ sql, error }) => `rejected: ${sql}\n  ${error}`),
  ...WRONG_STATEMENTS.filter((sql) => !detected.includes(sql)).map(
    (sql) => `accepted, although it is wrong: ${sql}`,
  ),
];
if (recorded.length === 0)
  problems.push(
    `"${folder}" has no recorded statements: also run a step that starts the simulator, as in "npm run test:full -- task-flow"`,
  );

console.log(
  `OceanBase's grammar accepts ${recorded.length - rejected.length} of ${recorded.length} distinct statements`,
);
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
