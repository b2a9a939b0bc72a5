/** Saves a state that the result of an apply has missed, before its folder is removed (T8.6). */
import { errorMessage } from '../../../api/core/errors.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { FoundState } from '../../../api/terraform/operation/result.js';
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
  const digestBefore = await readTextIfExists(paths.spawning);
  // Without these files, the engine never started, or an earlier removal was interrupted.
  if (digestBefore === undefined || (await readTextIfExists(paths.order)) === undefined) return;
  const order = await readRunnerOrder(paths);
  const { file, erroredFile } = locateStateFiles({ paths, order });
  const reported = lastCompleteState(findReportedState(record) ?? { kind: 'none' });
  const saved = { digests: [digestBefore, reported?.digest], serial: reported?.facts.serial ?? 0 };
  await withServerClient(order, (client) => saveNewerStates(client, [erroredFile, file, paths.state], saved));
}

function findReportedState(record: OperationRecord): FoundState | undefined {
  if (record.state === 'ended') return record.result.state;
  return record.state === 'lost' ? record.found?.state : undefined;
}

/** A file that fails does not hold back the others. */
async function saveNewerStates(
  client: ServerClient,
  newestFirst: string[],
  saved: { digests: (string | undefined)[]; serial: number },
): Promise<void> {
  // The engine's fallback file can be newer than a state with the same serial.
  let minSerial = saved.serial;
  const problems: string[] = [];
  for (const path of newestFirst) {
    try {
      const found = await readStateOnce(path);
      if (found.kind !== 'whole' || found.facts.serial < minSerial) continue;
      if (!saved.digests.includes(found.digest)) await saveState(client, found, path);
      minSerial = found.facts.serial + 1;
    } catch (error) {
      problems.push(`${path} may hold an unsaved state: ${errorMessage(error)}`);
    }
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
}
