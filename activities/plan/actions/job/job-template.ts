import { EXCLUDED_FROM_BACKUP, LABELS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { ScriptUser } from '../../../../api/plan/actions/job-script.js';
import { buildScriptTemplate } from '../../../../api/plan/actions/job-script.js';
import { jobName } from '../../../../api/plan/naming.js';
import { renderString, renderValue } from '../../../../api/plan/template/render.js';
import { listSecretVariables } from '../../../../api/plan/template/secret-uses.js';
import type { JobAction } from '../../../../api/plan/types.js';
import type { KubeMeta, KubeObject } from '../../../../kube/object.js';
import { effectOwnerOf, isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import { hookId } from '../../attempt/clean-up.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { refusesMistakes } from '../../attempt/mistakes.js';
import { withMarks } from '../../objects/marks.js';
import { withDrillMark } from '../objects/drill-objects.js';

/** Namespace for Jobs that do not specify one (S1.15). */
const DEFAULT_JOB_NAMESPACE = 'default';
/**
 * Minimum TTL that a Job is created with. The requested TTL is set only after the result has been read. This also
 * limits how long Jobs of an abandoned run remain.
 */
const TTL_WHILE_RUNNING_SECONDS = 86_400;

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

/** The Job that an action will create. */
export interface JobPlan {
  job: KubeObject & { metadata: KubeMeta & { namespace: string } };
  /** The requested `ttlSecondsAfterFinished`. It is set once the result is known. */
  ttlSeconds: number | undefined;
}

/**
 * Renders an attempt's Job and derives its name from the round's key (S3.25). Accepts a JobTemplateSpec, a whole Job or
 * a bare JobSpec.
 *
 * @throws RenderError for bad placeholders
 */
export function planJob(block: JobAction, attempt: Attempt, user?: ScriptUser): JobPlan | Failed {
  const namespace = renderJobNamespace(block, attempt);
  const name = jobName({
    executionName: effectOwnerOf(attempt.task.run).name,
    actionName: attempt.task.name,
    key: attempt.key,
  });
  const template =
    block.script === undefined
      ? (renderValue(block.template ?? {}, attempt.scope) as Record<string, unknown>)
      : buildScriptTemplate(block.script, attempt.scope, {
          lacksPipefail: isWorkOfEarlierRelease(attempt.task.run),
          secret: { name, keys: listSecretVariables(attempt.action) },
          user,
          needsOwnShell: refusesMistakes(attempt),
        });
  if (template.kind !== undefined && template.kind !== 'Job') {
    return invalid(`job.template is a ${text(template.kind)}; give the metadata and spec of a batch/v1 Job`);
  }
  const spec = isObject(template.spec) ? template.spec : template;
  if (!isObject(spec.template) || !isObject(spec.template.spec)) {
    return invalid(
      'job.template has no pod template; it needs spec.template.spec with containers, as in a batch/v1 Job',
    );
  }
  if (spec.suspend === true) {
    return invalid('job.template has suspend: true; a suspended Job never finishes, so remove it');
  }
  const {
    name: _name,
    generateName: _generateName,
    namespace: own,
    ...metadata
  } = isObject(template.metadata) ? template.metadata : {};
  if (own !== undefined && own !== namespace) {
    return invalid(
      `job.template.metadata.namespace is ${text(own)}, but job.namespace is "${namespace}"; set job.namespace`,
    );
  }
  const requestedTtl = block.ttlSecondsAfterFinished ?? spec.ttlSecondsAfterFinished;
  const ttlSeconds = typeof requestedTtl === 'number' ? requestedTtl : undefined;
  const job = withMarks(
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        ...withOwnLabels(metadata, attempt),
        name,
        namespace,
      },
      spec: {
        ...spec,
        template: withPodMarks(spec.template, attempt),
        ...(ttlSeconds !== undefined && {
          ttlSecondsAfterFinished: Math.max(ttlSeconds, TTL_WHILE_RUNNING_SECONDS),
        }),
      },
    },
    attempt,
  );
  return { job: { ...job, metadata: { ...withDrillMark(job, attempt).metadata, namespace } }, ttlSeconds };
}

/** Marks the pods as well, because they outlive a deleted Job and are then its only trace. */
function withPodMarks(template: Record<string, unknown>, attempt: Attempt): unknown {
  const { metadata } = withMarks(
    {
      metadata: withOwnLabels(
        isObject(template.metadata) ? template.metadata : {},
        attempt,
      ) as unknown as KubeMeta,
    },
    attempt,
  );
  return { ...template, metadata };
}

/** The hook's label lets a later run of the same hook find this run's leftovers. */
const withOwnLabels = (
  metadata: Record<string, unknown>,
  { action, task }: Attempt,
): Record<string, unknown> => ({
  ...metadata,
  labels: {
    ...EXCLUDED_FROM_BACKUP,
    ...(isObject(metadata.labels) ? metadata.labels : {}),
    ...(action.hookCleanup?.beforeCreate === true && { [LABELS.hook]: hookId(task) }),
  },
});

export function renderJobNamespace(block: JobAction, attempt: Pick<Attempt, 'scope'>): string {
  return renderString(block.namespace ?? '', attempt.scope).trim() || DEFAULT_JOB_NAMESPACE;
}

const text = (value: unknown): string => JSON.stringify(value) ?? 'nothing';

const invalid = (message: string): Failed => refuseAction('InvalidJob', message);
