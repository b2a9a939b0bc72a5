/** Saves a state that the result of an apply has missed, before its folder is removed (T8.6). */
import { errorMessage } from '../../../api/core/errors.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import { evaluateApplyRecord } from '../../../api/terraform/operation/verdict.js';
import { saveState } from './deliver.js';
import { folderPaths, locateStateFiles, readRunnerOrder, readTextIfExists } from './folder.js';
import { withServerClient, type ServerClient } from './server-client.js';
import { lastCompleteState, readStateOnce } from './state-file.js';

/**
 * Uploads a state that is newer than the one in the apply's record, for example because its file was unreadable.
 *
 * @throws Error if the folder may still hold the only copy of a state
 */
export async function saveLateState(folder: string, record: OperationRecord): Promise<void> {
  if (evaluateApplyRecord(record)?.phase === 'applied') return;
  const paths = folderPaths(folder);
  // Without these files, the engine never started, or an earlier removal was interrupted.
  const markers = await Promise.all([paths.spawning, paths.order].map(readTextIfExists));
  if (markers.includes(undefined)) return;
  const order = await readRunnerOrder(paths);
  const { file, erroredFile } = locateStateFiles({ paths, order });
  await withServerClient(order, (client) =>
    saveNewerStates(client, [erroredFile, file, paths.state], findReportedSerial(record) ?? -1),
  );
}

function findReportedSerial(record: OperationRecord): number | undefined {
  if (record.state !== 'ended' && record.state !== 'lost') return undefined;
  const state = (record.state === 'ended' ? record.result : record.found)?.state;
  return state && lastCompleteState(state)?.facts.serial;
}

/** A file that fails does not hold back the others. */
async function saveNewerStates(client: ServerClient, newestFirst: string[], serial: number): Promise<void> {
  let savedSerial = serial;
  const problems: string[] = [];
  for (const path of newestFirst) {
    try {
      const found = await readStateOnce(path);
      if (found.kind !== 'whole' || found.facts.serial <= savedSerial) continue;
      await saveState(client, found, path);
      savedSerial = found.facts.serial;
    } catch (error) {
      problems.push(`${path} may hold an unsaved state: ${errorMessage(error)}`);
    }
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
}
