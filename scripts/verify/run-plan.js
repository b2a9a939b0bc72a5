import { readResults } from './journal.js';
import { runStep } from './run-step.js';
import { formatStep } from './summary.js';

/**
 * @param {{ plan: import('./steps.js').Plan, minutes: number, journal: string, coverage?: boolean }} run
 * @param {AbortSignal} signal
 * @returns {Promise<string[]>} one line for each step that ended
 */
export async function runPlan({ plan, minutes, journal, coverage }, signal) {
  const deadline = Date.now() + minutes * 60_000;
  const resultsOf = ({ name }) => readResults(journal).filter(({ step }) => step === name);
  let isStopped = false;
  const lines = [];
  async function runSequence(sequence, isAlone) {
    for (const step of sequence) {
      if (isStopped || signal.aborted) return;
      const begun = Date.now();
      console.log(`── ${step.name}`);
      const live = isAlone || step.live === true;
      await runStep(step, { journal, live, signal, coverage, minutesLeft: (deadline - begun) / 60_000 });
      if (signal.aborted) return;
      lines.push(formatStep(step.name, (Date.now() - begun) / 1000, resultsOf(step)));
      console.log(`── ${lines.at(-1)}`);
      if (step.isPrerequisite === true || step.stopsRun === true)
        isStopped ||= resultsOf(step).some(({ passed }) => passed === 0);
    }
  }
  for (const phase of plan)
    await Promise.all(phase.map((sequence) => runSequence(sequence, phase.length === 1)));
  return lines.length < plan.flat(2).length ? [...lines, 'The remaining steps did not run.'] : lines;
}
