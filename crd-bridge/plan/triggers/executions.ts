/** Creates and finds a trigger's executions. Their names are deterministic, so no firing can create two. */
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { accountUser } from '../../../api/core/service-account.js';
import { approvalOutcomeOf } from '../../../api/plan/actions/approval-answers.js';
import { labelValue, shortenDnsLabel } from '../../../api/plan/naming.js';
import type { DRTrigger } from '../../../api/plan/schema/trigger.js';
import { buildTriggeredSpec } from '../../../api/plan/triggers/execution-spec.js';
import type { FiringDetails } from '../../../api/plan/triggers/execution-spec.js';
import { TRIGGER_LABEL } from '../../../api/plan/triggers/names.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { writeRequester } from '../../core/admission/requester.js';
import { readLiveExecution } from '../executions.js';
import { addAdmissionStamp } from '../start/admission-stamp.js';
import type { CachedExecution } from '../types.js';
import type { ActiveTrigger } from './activation.js';
import type { TriggerDeps } from './deps.js';

/** A name of this length is also a valid label value. */
const MAX_NAME_LENGTH = 63;

/** The name of the execution for the firing with this key. */
export const triggeredExecutionName = ({ metadata }: DRTrigger, key: string): string =>
  `${shortenDnsLabel(metadata.name, MAX_NAME_LENGTH - key.length - 1)}-${key}`;

/** Reads the execution of a firing from the API server. One that the trigger did not create does not count. */
export async function findTriggeredExecution(
  { kube }: Pick<TriggerDeps, 'kube'>,
  trigger: DRTrigger,
  key: string,
): Promise<CachedExecution | undefined> {
  const { name, namespace = '' } = trigger.metadata;
  const found = await readLiveExecution(kube, namespace, triggeredExecutionName(trigger, key));
  return found?.metadata.labels?.[TRIGGER_LABEL] === labelValue(name) ? found : undefined;
}

/**
 * Creates the execution of a firing for the trigger's editor. An earlier attempt's execution counts as success (O11.3).
 *
 * @returns why it cannot be created, if a retry would not help
 */
export async function createTriggeredExecution(
  deps: TriggerDeps,
  trigger: DRTrigger,
  active: ActiveTrigger,
  firing: FiringDetails & { key: string },
): Promise<Refusal | undefined> {
  const execution = buildExecution(deps, trigger, active, firing);
  const { name } = execution.metadata;
  try {
    deps.caches.executions.learn(
      await deps.kube.create<CachedExecution>(addAdmissionStamp(deps.sealer, execution)),
    );
    return undefined;
  } catch (error) {
    if (isAlreadyExists(error)) {
      if ((await findTriggeredExecution(deps, trigger, firing.key)) !== undefined) return undefined;
      return {
        reason: 'NameTaken',
        message: `execution "${name}" exists and was not created by this trigger`,
      };
    }
    if (!(error instanceof KubeError) || isRetryable(error)) throw error;
    return { reason: 'NotCreated', message: `execution "${name}" could not be created: ${error.message}` };
  }
}

/** It has no owner, because deleting a trigger must neither cancel a run nor remove its record. */
function buildExecution(
  { authority }: TriggerDeps,
  trigger: DRTrigger,
  { editor, account }: ActiveTrigger,
  firing: FiringDetails & { key: string },
): KubeObject {
  const { name, namespace = '' } = trigger.metadata;
  return {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name: triggeredExecutionName(trigger, firing.key),
      namespace,
      labels: { [LABELS.plan]: labelValue(trigger.spec.planRef), [TRIGGER_LABEL]: labelValue(name) },
      annotations: {
        [ANNOTATIONS.requestedBy]: editor.user,
        ...(authority.mode !== 'Off' && {
          [ANNOTATIONS.requester]: writeRequester(editor),
          [ANNOTATIONS.authorizedAs]: accountUser(namespace, account),
        }),
      },
    },
    spec: buildTriggeredSpec(trigger.spec, firing),
  };
}

/** The start of the cooldown. A rejection starts none, because the next alert may report a real outage (O8.3). */
export const findApprovalTime = ({ status: { approval } = {} }: DRPlanExecution): string | undefined =>
  approval !== undefined && approvalOutcomeOf(approval) === 'Approved' ? approval.decisionTime : undefined;
