/** Creates and finds a trigger's executions. Their names are deterministic, so no firing can create two. */
import { groupDeadlineSeconds } from '../../../api/core/start-deadline.js';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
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
import { mapWithLimit } from '../../../runtime/concurrency.js';
import { writeRequester } from '../../core/admission/requester.js';
import { readLiveExecution } from '../executions.js';
import { addAdmissionStamp } from '../start/admission-stamp.js';
import type { CachedExecution } from '../types.js';
import type { ActiveTrigger, AllowedTarget } from './activation.js';
import type { TriggerDeps } from './deps.js';
import { listTargets, type TriggerTarget } from './targets.js';

/** A name of this length is also a valid label value. */
const MAX_NAME_LENGTH = 63;
const CONCURRENT_REQUESTS = 8;

const nameExecution = (prefix: string, key: string): string =>
  `${shortenDnsLabel(prefix, MAX_NAME_LENGTH - key.length - 1)}-${key}`;

/** The name of the execution for the firing with this key. For a site, it is a pattern of all their names. */
export const triggeredExecutionName = ({ metadata, spec }: DRTrigger, key: string): string =>
  spec.applications === undefined ? nameExecution(metadata.name, key) : `*-${key}`;

/** Reads an execution from the API server. One that the trigger did not create does not count. */
async function readExecution(
  { kube }: Pick<TriggerDeps, 'kube'>,
  trigger: DRTrigger,
  { namespace, prefix }: TriggerTarget,
  key: string,
): Promise<CachedExecution | undefined> {
  const found = await readLiveExecution(kube, namespace, nameExecution(prefix, key));
  return found?.metadata.labels?.[TRIGGER_LABEL] === labelValue(trigger.metadata.name) ? found : undefined;
}

/** The executions of a firing. Of a site's, it reads only those that the cache knows of. */
export async function listTriggeredExecutions(
  deps: Pick<TriggerDeps, 'kube' | 'caches'>,
  trigger: DRTrigger,
  key: string,
): Promise<CachedExecution[]> {
  const targets = listTargets(deps, trigger).filter(
    ({ namespace, prefix }) =>
      trigger.spec.applications === undefined ||
      deps.caches.executions.get(namespace, nameExecution(prefix, key)) !== undefined,
  );
  const found = await mapWithLimit(targets, CONCURRENT_REQUESTS, (one) =>
    readExecution(deps, trigger, one, key),
  );
  return found.filter((one) => one !== undefined);
}

export const isOpen = ({ status }: CachedExecution): boolean => !isTerminalExecution(status?.phase);

/**
 * Creates the executions of a firing for the trigger's editor. An earlier attempt's execution counts as success (O11.3).
 *
 * @returns why some cannot be created, if a retry would not help
 */
export async function createTriggeredExecutions(
  deps: TriggerDeps,
  trigger: DRTrigger,
  { editor, targets }: Pick<ActiveTrigger, 'editor' | 'targets'>,
  firing: FiringDetails & { key: string },
): Promise<Refusal[]> {
  const create = async (target: AllowedTarget): Promise<Refusal[]> => {
    const execution = buildExecution(deps, trigger, { editor, target, runs: targets.length }, firing);
    const { name } = execution.metadata;
    try {
      deps.caches.executions.learn(
        await deps.kube.create<CachedExecution>(addAdmissionStamp(deps.sealer, execution)),
      );
      return [];
    } catch (error) {
      if (isAlreadyExists(error)) {
        if ((await readExecution(deps, trigger, target, firing.key)) !== undefined) return [];
        const message = `execution "${name}" exists and was not created by this trigger`;
        return [{ reason: 'NameTaken', message }];
      }
      if (!(error instanceof KubeError) || isRetryable(error)) throw error;
      return [
        { reason: 'NotCreated', message: `execution "${name}" could not be created: ${error.message}` },
      ];
    }
  };
  return (await mapWithLimit(targets, CONCURRENT_REQUESTS, create)).flat();
}

/** It has no owner, because deleting a trigger must neither cancel a run nor remove its record. */
function buildExecution(
  { authority }: TriggerDeps,
  { metadata, spec }: DRTrigger,
  { editor, target, runs }: { editor: ActiveTrigger['editor']; target: AllowedTarget; runs: number },
  firing: FiringDetails & { key: string },
): KubeObject {
  const { namespace, planRef, prefix, account } = target;
  return {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name: nameExecution(prefix, firing.key),
      namespace,
      labels: { [LABELS.plan]: labelValue(planRef), [TRIGGER_LABEL]: labelValue(metadata.name) },
      annotations: {
        [ANNOTATIONS.requestedBy]: editor.user,
        ...(authority.mode !== 'Off' && {
          [ANNOTATIONS.requester]: writeRequester(editor),
          [ANNOTATIONS.authorizedAs]: accountUser(namespace, account),
        }),
      },
    },
    spec: {
      ...buildTriggeredSpec({ ...spec, planRef }, firing),
      startDeadlineSeconds: groupDeadlineSeconds(runs),
    },
  };
}

/** The start of the cooldown. A rejection starts none, because the next alert may report a real outage (O8.3). */
export const findApprovalTime = (executions: readonly DRPlanExecution[]): string | undefined =>
  executions
    .flatMap(({ status: { approval } = {} }) =>
      approval !== undefined && approvalOutcomeOf(approval) === 'Approved'
        ? (approval.decisionTime ?? [])
        : [],
    )
    .sort()[0];
