import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, tfNameOf } from '../objects.js';
import { hasEnded, phaseOf, planSummaryOf } from '../plan-summary.js';
import { confirmRequest } from '../request.js';

/** Options of `drover tf cancel`, `kill` and `release`. */
export interface StopOptions {
  interrupt?: boolean;
  reason?: string;
  yes?: boolean;
}

/** Ways to stop a run. */
type Verb = 'cancel' | 'kill' | 'release';

const QUESTIONS: Readonly<Record<Verb, (name: string) => string>> = {
  cancel: (name) => `Cancel run ${name}?`,
  kill: (name) => `Kill the engine of run ${name}?`,
  release: (name) => `Say that the engine of run ${name} is dead?`,
};

/** Stops a run. */
export async function stop(
  context: CommandContext,
  verb: Verb,
  text: string,
  options: StopOptions,
): Promise<number> {
  const { name } = tfNameOf(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, say: context.say }, 'TerraformRun', name);
  if (hasEnded(run))
    throw new CliError(`run "${name}" has ended already (${phaseOf(run)}); there is nothing to stop`);
  const argument =
    verb === 'cancel' ? (options.interrupt === true ? 'interrupt' : 'true') : oneLine(options.reason ?? '');
  await confirmRequest(
    context,
    cluster,
    { kind: 'TerraformRun', name, verb, text: argument },
    {
      intent: {
        question: QUESTIONS[verb](name),
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          ['run', `${name}, ${phaseOf(run)}`],
          ['plan', planSummaryOf(run.status) ?? 'none yet'],
          ...(run.status?.host === undefined ? [] : [['host', oneLine(run.status.host)] as const]),
          ...(options.reason === undefined ? [] : [['reason', options.reason] as const]),
        ],
        warnings: warningsOf(verb, run, options),
      },
      yes: options.yes === true,
    },
  );
  context.terminal.note(`next: ${context.say(`tf watch ${name}`)}`);
  return EXIT.ok;
}

function warningsOf(verb: Verb, { metadata, status }: TerraformRun, { interrupt }: StopOptions): string[] {
  const isApplying = status?.stage === 'applying';
  switch (verb) {
    case 'cancel':
      if (!isApplying) return [];
      return interrupt === true
        ? ['the engine ends what it has begun and no more: a part of the plan is carried out']
        : [
            `it is applying, and goes on with that: "tf cancel ${metadata.name} --interrupt" tells its engine to stop`,
          ];
    case 'kill':
      return ['what the engine was doing is lost to us: the run ends apply_unknown and has to be reconciled'];
    case 'release':
      return [
        'if the engine lives after all, two of them may change the same: be sure that its host is gone',
        ...(isApplying ? ['the run ends apply_unknown, and a reconcile run finds out what is there'] : []),
      ];
  }
}
