/** Redacts and stores the output of a command or a Job that has failed (S11.15). */
import type { Redactor } from '../../../api/core/redact.js';
import { withoutControls } from '../../../api/core/text.js';
import type { FailureStreams, PodStreams } from '../../../api/plan/actions/failure-streams.js';
import { MAX_STORED_STREAM_BYTES } from '../../../api/plan/actions/failure-streams.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { hideSecretText } from '../../../api/plan/view/secret-text.js';
import type { Attempt } from '../attempt/handler.js';
import { nameStepRecord } from '../objects/step-records.js';
import { redactFailureText } from '../secrets/failure-text.js';

/** An action must end on time, whether or not its output can be stored. */
const STORE_MS = 1000;

/** A control character can split a secret, so the secrets are removed before and after those. */
export function redactStream(tail: string, redact: Redactor): string {
  const text = redactFailureText(hideSecretText(redact(withoutControls(redact(tail)))));
  return Buffer.from(text).subarray(-MAX_STORED_STREAM_BYTES).toString();
}

/** A later failure of the action replaces the record. Never throws. */
export async function storeStreams(
  pods: PodStreams[],
  { task, action, stores, log, redactHidden = String }: Attempt,
): Promise<void> {
  if (stores === undefined) return;
  const { run, at, direction } = task;
  const key = { run, at, name: nameStepRecord('streams', run.uid, `${positionOf(at)}/${direction}`) };
  const clean = pods.map(({ pod, stdout, stderr }) => ({
    pod,
    stdout: redactHidden(stdout),
    stderr: redactHidden(stderr),
  }));
  const value: FailureStreams = { action: action.name, time: new Date().toISOString(), pods: clean };
  const signal = AbortSignal.timeout(STORE_MS);
  try {
    if ((await stores.records.write(key, { value }, signal)) !== undefined) return;
    const found = await stores.records.read(key, signal);
    if (found.kind === 'sealed') await stores.records.write(key, { value, version: found.version }, signal);
  } catch (error) {
    log.warn({ err: error }, 'failed to store the output of a failure');
  }
}
