import { errorMessage } from '../../../../api/core/errors.js';
import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import { toFacts, type ViewModel } from '../../../../api/core/view/model.js';
import { toPlainTables } from '../../../../api/core/view/parts.js';
import { RAMEN_API } from '../../../../api/placement/names.js';
import { isMetro } from '../../../../api/placement/policy.js';
import type { DRPolicy } from '../../../../api/placement/types.js';
import {
  PLACEMENT_PROGRESS_QUERY,
  type PlacementProgress,
  type PlanView,
} from '../../../../workflows/placement/contract.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { recordedPlanOf } from '../../../../api/placement/recorded-plan.js';
import type { KindDetails } from '../../core/kind-support.js';
import { withoutManagedFields } from '../../core/output.js';
import { age } from '../../core/render/time.js';
import { openClusterTemporal } from '../../core/temporal.js';
import type { LoadedDrpc } from '../control.js';
import { suggestNextSteps } from '../next-steps.js';
import { listSituationFacts } from '../situation.js';

const QUERY_MS = 10_000;

export async function loadPlacementDetails(
  context: CommandContext,
  loaded: LoadedDrpc,
  view: ViewModel,
): Promise<KindDetails> {
  const { control } = loaded;
  const { answers = {}, past = [], plan } = (await findProgress(context, loaded)) ?? {};
  const liveSteps = plan !== undefined && plan.plan === recordedPlanOf(control)?.plan ? plan.steps : [];
  const ago = (time: string | undefined): string => `${age(time, context.now())} ago`;
  return {
    // The object lacks the times of the latest steps (P4.5).
    steps: view.steps.map((step) => {
      const index = liveSteps.findLastIndex((one) => one.step === step.id);
      const [live, next] = [liveSteps[index], liveSteps[index + 1]];
      // A reversal leaves a step without its proof.
      return live ? { ...step, start: live.startedAt, end: live.provenAt ?? next?.startedAt } : step;
    }),
    facts: [
      ...listSituationFacts(control, await hasMetroPolicy(loaded)),
      ...toFacts({
        Policy: `drpolicies.ramendr.openshift.io/${control.spec.drPolicyRef.name ?? ''}`,
        Workflow: parseEpochAnnotation(control.metadata)?.workflowId ?? 'none yet',
      }),
    ],
    tables: [
      ...toPlainTables(
        'Last cluster states',
        ['Cluster', 'Answer', 'Checked', 'State'],
        Object.entries(answers).map(([name, { kind, at, state, message }]) => [
          name,
          kind,
          ago(at),
          state ?? message,
        ]),
      ),
      ...toPlainTables(
        'Ended plans',
        [],
        past.map((one) => [titleOf(one), ago(one.endedAt)]),
      ),
    ],
    next: { commands: [], notes: suggestNextSteps(context, control) },
  };
}

/** The output of `placement describe -o json`. */
export const readPlacementDetails = async (context: CommandContext, loaded: LoadedDrpc): Promise<object> => ({
  object: withoutManagedFields(loaded.control),
  progress: await findProgress(context, loaded),
});

async function findProgress(
  context: CommandContext,
  loaded: LoadedDrpc,
): Promise<PlacementProgress | undefined> {
  const { note } = context.terminal;
  const slow = setTimeout(() => note('waiting for Temporal to return the cluster states'), 2000);
  try {
    return await queryProgress(context, loaded);
  } catch (error) {
    const reasons = [errorMessage(error), ...(error instanceof CliError ? error.hints : [])];
    note(`cannot show the cluster states: ${reasons.join('; ')}`);
    return undefined;
  } finally {
    clearTimeout(slow);
  }
}

async function queryProgress(
  context: CommandContext,
  { hub, control }: LoadedDrpc,
): Promise<PlacementProgress | undefined> {
  const epoch = parseEpochAnnotation(control.metadata);
  if (epoch === undefined) return undefined;
  const temporal = await openClusterTemporal(context, hub, {
    recordedNamespace: undefined,
    whose: `placement "${control.metadata.name}"`,
  });
  const handle = temporal.client.workflow.getHandle(epoch.workflowId);
  try {
    return await temporal.client.withDeadline(Date.now() + QUERY_MS, () =>
      handle.query<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY),
    );
  } finally {
    await temporal.close();
  }
}

/** If the policy cannot be read, the output errs toward warning of data loss. */
async function hasMetroPolicy({ hub, control }: LoadedDrpc): Promise<boolean> {
  const key = { apiVersion: RAMEN_API, kind: 'DRPolicy', name: control.spec.drPolicyRef.name ?? '' };
  const policy = await hub.kube.get<DRPolicy>(key).catch(() => undefined);
  return policy !== undefined && isMetro(policy);
}

function titleOf({ plan, action, sequence, home, target, done }: PlanView): string {
  const what = { test: 'Test', revert: 'End of the test' }[sequence as string] ?? action;
  return `Plan ${plan}: ${what} ${home === target || what !== action ? 'on' : `from ${home} to`} ${target}, ${done ?? 'running'}`;
}
