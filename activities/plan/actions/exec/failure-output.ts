/** Quotes and stores the output of a command that has failed (S11.15). That of a success is not published. */
import { formatLastLines } from '../../../../api/core/pod-status.js';
import { LAST_OUTPUT } from '../../../../api/core/quoted-output.js';
import type { Redactor } from '../../../../api/core/redact.js';
import type { PodStreams } from '../../../../api/plan/actions/failure-streams.js';
import { MAX_STORED_PODS } from '../../../../api/plan/actions/failure-streams.js';
import type { CommandStreams } from '../../../../kube/pods/pod-exec.js';
import type { Attempt } from '../../attempt/handler.js';
import { redactStream, storeStreams } from '../../pods/failure-streams.js';
import type { CommandResult, PodOutcome } from './command-result.js';

export const redactStreams = (
  pod: string,
  { stdout, stderr }: CommandStreams,
  redact: Redactor,
): PodStreams => ({
  pod,
  stdout: redactStream(stdout.tail, redact),
  stderr: redactStream(stderr.tail, redact),
});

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
  await storeStreams(pods, attempt);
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
