/** Quotes and stores the output of a command that has failed (S11.15). That of a success is not published. */
import { formatLastLines } from '../../../../api/core/pod-status.js';
import { LAST_OUTPUT } from '../../../../api/core/quoted-output.js';
import type { Redactor } from '../../../../api/core/redact.js';
import { redactSecretFields, redactUrlPasswords } from '../../../../api/core/redact.js';
import { withoutControls } from '../../../../api/core/text.js';
import type { FailureStreams, PodStreams } from '../../../../api/plan/actions/failure-streams.js';
import { MAX_STORED_PODS, MAX_STORED_STREAM_BYTES } from '../../../../api/plan/actions/failure-streams.js';
import { SECRET_NAME } from '../../../../api/plan/template/secret-names.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import type { CommandOutput, CommandStreams } from '../../../../kube/pods/pod-exec.js';
import type { Attempt } from '../../attempt/handler.js';
import { nameStepRecord } from '../../objects/step-records.js';
import type { CommandResult, PodOutcome } from './command-result.js';

/** An action must end on time, whether or not its output can be stored. */
const STORE_MS = 1000;

export function redactStreams(pod: string, { stdout, stderr }: CommandStreams, redact: Redactor): PodStreams {
  const clean = ({ tail }: CommandOutput): string => {
    const text = redactUrlPasswords(redact(withoutControls(redactSecretFields(redact(tail), SECRET_NAME))));
    return Buffer.from(text).subarray(-MAX_STORED_STREAM_BYTES).toString();
  };
  return { pod, stdout: clean(stdout), stderr: clean(stderr) };
}

/** The first outcome with output is quoted. */
export async function withFailureOutput(
  result: CommandResult,
  outcomes: readonly PodOutcome[],
  attempt: Attempt,
): Promise<CommandResult> {
  const pods = outcomes
    .filter(({ readStreams }) => readStreams !== undefined)
    .slice(0, MAX_STORED_PODS)
    .flatMap(({ readStreams }) => readStreams?.() ?? [])
    .filter(({ stdout, stderr }) => `${stdout}${stderr}`.trim() !== '');
  const [first] = pods;
  if (result.kind === 'succeeded' || first === undefined) return result;
  await storeStreams(pods, attempt).catch((error: unknown) =>
    attempt.log.warn({ err: error }, 'failed to store the output of a command'),
  );
  const quotes = (['stderr', 'stdout'] as const).flatMap((name) => {
    const lines = formatLastLines(first[name]);
    return lines === '' ? [] : `${name} ${JSON.stringify(lines)}`;
  });
  const of = outcomes.length > 1 ? `in ${first.pod}, ` : '';
  return {
    ...result,
    message: `${result.message ?? 'no result'}; ${LAST_OUTPUT}: ${of}${quotes.join(', ')}`,
  };
}

/** A later failure of the action replaces the record. */
async function storeStreams(pods: PodStreams[], { task, action, stores }: Attempt): Promise<void> {
  const { run, at, direction } = task;
  const key = { run, at, name: nameStepRecord('streams', run.uid, `${positionOf(at)}/${direction}`) };
  const value: FailureStreams = { action: action.name, time: new Date().toISOString(), pods };
  const signal = AbortSignal.timeout(STORE_MS);
  if (stores === undefined || (await stores.records.write(key, { value }, signal)) !== undefined) return;
  const found = await stores.records.read(key, signal);
  if (found.kind === 'sealed') await stores.records.write(key, { value, version: found.version }, signal);
}
