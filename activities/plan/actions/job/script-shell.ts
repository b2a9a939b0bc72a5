/** Reports that `sh` has run a script in place of the shell that its `#!` line names (S11.7). */
import { findOptionalShell, SHELL_MISSING_NOTICE } from '../../../../api/plan/actions/script-interpreter.js';
import { createPodReader, describeFailedRead, readLogStart } from '../../../core/pod-diagnosis.js';
import type { Attempt } from '../../attempt/handler.js';
import { refusesMistakes } from '../../attempt/mistakes.js';
import { listJobPods } from './job-state.js';
import type { Job } from './job-state.js';

/** `note` continues the action's message. It is empty if there is nothing to report. Never throws. */
export async function checkScriptShell(
  job: Job,
  attempt: Attempt,
): Promise<{ note: string; reason?: 'ShellMissing' }> {
  const { action, kube, simulatesPods } = attempt;
  const shell = action.job?.script && findOptionalShell(action.job.script);
  if (shell === undefined || simulatesPods === true || refusesMistakes(attempt)) return { note: '' };
  const reader = createPodReader(kube, job.metadata.namespace);
  const notChecked = (why: string) => ({ note: `; it is not checked that the image has ${shell}: ${why}` });
  let what: 'pods' | 'log' = 'pods';
  try {
    const [pod] = await listJobPods(kube, job, { signal: reader.signal, limit: 1 });
    if (pod === undefined) return notChecked('its pod is gone');
    what = 'log';
    return (await readLogStart(reader, pod, 'script')).includes(SHELL_MISSING_NOTICE)
      ? {
          reason: 'ShellMissing',
          note: `; the image lacks ${shell}, so sh ran the script and may have misread it`,
        }
      : { note: '' };
  } catch (error) {
    return notChecked(describeFailedRead(reader, what, error));
  }
}
