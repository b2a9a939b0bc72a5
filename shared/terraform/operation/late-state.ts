/** Saves a state that the result of an apply has missed, before its folder is removed (T8.6). */
import { errorMessage } from '../../../api/core/errors.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { FoundState } from '../../../api/terraform/operation/result.js';
import { evaluateApplyRecord } from '../../../api/terraform/operation/verdict.js';
import { saveState } from './deliver.js';
import { folderPaths, listStatePaths, readRunnerOrder, readTextIfExists } from './folder.js';
import { withServerClient } from './server-client.js';
import { lastCompleteState, readStateOnce } from './state-file.js';
import { chooseState, type StateCandidate } from './choose-state.js';

/**
 * Uploads a state that is newer than the one in the apply's record, for example because its file was unreadable.
 *
 * @throws Error if the folder may still hold the only copy of a state
 */
export async function saveLateState(folder: string, record: OperationRecord): Promise<void> {
  if (evaluateApplyRecord(record)?.phase === 'applied') return;
  const paths = folderPaths(folder);
  const digestBefore = await readTextIfExists(paths.spawning);
  // Without these files, the engine never started, or an earlier removal was interrupted.
  if (digestBefore === undefined || (await readTextIfExists(paths.order)) === undefined) return;
  const order = await readRunnerOrder(paths);
  const candidates: StateCandidate[] = [];
  const problems: string[] = [];
  const noteProblem = (path: string) => (error: unknown) => {
    problems.push(`${path} may hold an unsaved state: ${errorMessage(error)}`);
  };
  // A file that cannot be read does not hold back the others.
  for (const { role, path } of listStatePaths({ paths, order }))
    await readStateOnce(path).then((file) => candidates.push({ role, path, file }), noteProblem(path));
  const reported = lastCompleteState(findReportedState(record) ?? { kind: 'none' });
  const chosen = chooseState(reported, candidates);
  if (chosen.kind === 'chosen' && ![digestBefore, reported?.digest].includes(chosen.file.digest))
    await withServerClient(order, (client) => saveState(client, chosen.file, chosen.path)).catch(
      noteProblem(chosen.path),
    );
  if (problems.length > 0) throw new Error(problems.join('; '));
}

function findReportedState(record: OperationRecord): FoundState | undefined {
  if (record.state === 'ended') return record.result.state;
  return record.state === 'lost' ? record.found?.state : undefined;
}
