import { API_VERSION } from '../../../../api/core/group.js';
import { matchesKindName, type KindName } from '../../../../api/core/kind-descriptor.js';
import type { ViewModel } from '../../../../api/core/view-model.js';
import { DR_KIND_NAMES } from '../../../../api/plan/kind-names.js';
import type { DRTrigger } from '../../../../api/plan/schema/trigger.js';
import { TRIGGER_KIND_NAME } from '../../../../api/plan/triggers/names.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';
import { buildExecutionView, buildPlanView, buildTriggerView } from '../../../../api/plan/view-model.js';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { explainView } from '../render/explain.js';
import { buildNotFoundError, isPlanKind, parsePlanKind } from '../resources.js';

interface ExplainedKind extends KindName {
  buildView(object: unknown): ViewModel;
}

const KINDS: readonly ExplainedKind[] = [
  { ...DR_KIND_NAMES.DRPlanExecution, buildView: (object) => buildExecutionView(object as DRPlanExecution) },
  { ...DR_KIND_NAMES.DRPlan, buildView: (object) => buildPlanView(object as DRPlan) },
  { ...TRIGGER_KIND_NAME, buildView: (object) => buildTriggerView(object as DRTrigger) },
];

/** Explains the objects that match a name. */
export async function runExplainCommand(context: CommandContext, text: string): Promise<number> {
  const { kinds, name } = parseArgument(text);
  const { kube, namespace } = await context.openCluster();
  const { terminal, formatCommand } = context;
  const objects = await Promise.all(
    kinds.map((kind) => findObject(kube, { kind: kind.kind, namespace, name }, kinds.length > 1)),
  );
  const options = { style: terminal.outStyle, width: terminal.width, now: context.now(), formatCommand };
  const explanations = kinds.flatMap((kind, index) =>
    objects[index] === undefined
      ? []
      : explainView({ word: kind.word, name }, kind.buildView(objects[index]), options).join('\n'),
  );
  if (explanations.length === 0) {
    const planKinds = kinds.map(({ kind }) => kind).filter(isPlanKind);
    if (planKinds.length > 0)
      throw await buildNotFoundError(kube, planKinds, { namespace, name, formatCommand });
    throw new CliError(`trigger "${name}" not found in namespace ${namespace}`, {
      hints: [`to list them: ${formatCommand('get triggers')}`],
    });
  }
  terminal.out(explanations.join('\n\n'));
  return EXIT.ok;
}

function parseArgument(text: string): { kinds: readonly ExplainedKind[]; name: string } {
  const slash = text.indexOf('/');
  if (slash === -1) return { kinds: KINDS, name: text };
  const [word, name] = [text.slice(0, slash), text.slice(slash + 1)];
  const kinds = KINDS.filter((kind) => matchesKindName(kind, word) || parsePlanKind(word) === kind.kind);
  if (kinds.length > 0 && name !== '') return { kinds, name };
  throw usageError(
    `"${text}" does not name an execution, a plan or a trigger`,
    'specify a name, or execution/NAME, plan/NAME or trigger/NAME; use -n for the namespace',
  );
}

/** A bare name must also work for a user who may not read triggers, and on a cluster that lacks their CRD. */
async function findObject(
  kube: KubeClient,
  key: { kind: string; namespace: string; name: string },
  isBareName: boolean,
): Promise<unknown> {
  try {
    return await kube.get({ apiVersion: API_VERSION, ...key });
  } catch (error) {
    const isUnavailable =
      error instanceof KubeError && (error.code === 403 || error.reason === 'KindNotFound');
    if (isUnavailable && isBareName && key.kind === TRIGGER_KIND_NAME.kind) return undefined;
    throw error;
  }
}
