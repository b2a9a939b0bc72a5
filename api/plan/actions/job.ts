import { z } from 'zod';
import { objectReferenceSchema, PRESERVE, cel } from '../../core/schema.js';
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import type { Policy } from '../policy.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderString, renderValue } from '../template/render.js';
import { error, formatFieldValue, warning, checkExactlyOne } from '../../core/schemas/fields.js';
import { SECRET_NAME } from '../template/secret-names.js';
import { checkName } from '../validate/names.js';
import { isSample, renderSample, collectStrings, tryRenderSample } from '../validate/sample.js';
import { checkStringMaps } from '../validate/string-maps.js';
import type { ActionDescriptor, FieldPolicyResult, WrittenObject } from './descriptor.js';
import { buildScriptTemplate, checkJobScript, jobScriptSchema } from './job-script.js';

const jobActionSchema = z
  .object({
    namespace: z.string().max(253).optional().describe('Namespace of the Job (default "default").'),
    template: z
      .looseObject({})
      .optional()
      .meta(PRESERVE)
      .describe(
        'Job template: metadata and spec of a batch/v1 Job. Any string may contain placeholders. backoffLimit defaults to 0, unless the Job is readOnly or has restartPolicy OnFailure or a podFailurePolicy.',
      ),
    script: jobScriptSchema.optional(),
    readOnly: z
      .boolean()
      .optional()
      .describe(
        'Declares that the Job changes nothing. Otherwise, and without a rollback, a revert lists its work as not undone.',
      ),
    ttlSecondsAfterFinished: z
      .int()
      .min(0)
      .optional()
      .describe('Seconds to keep the finished Job; overrides the template.'),
  })
  .meta(
    cel({
      rule: 'has(self.template) != has(self.script)',
      message: 'set exactly one of template and script',
    }),
  )
  .describe('A Job run to completion.');
/** Job action (bcs-drplan-controller: JobAction). */
export type JobAction = z.infer<typeof jobActionSchema>;

/** Job: runs a Kubernetes Job to completion, in the local cluster or a remote one. */
export const job = {
  field: 'job',
  schema: jobActionSchema,
  title: 'The Job (type Job).',
  preflight: 'writes',
  traits: { lingers: true },
  creates: true,
  targetable: true,
  hasOwnBackoff: true,
  outputs: { jobRef: objectReferenceSchema.optional().describe('The Job that was created.') },
  names: { namespace: 'label' },
  resultVariables: () => ['result', 'resultJson'],
  secretFields: ['script.env'],
  carriesSecret: ({ script }) => Object.keys(script?.env ?? {}).some((name) => SECRET_NAME.test(name)),
  summary: ({ script }) => (script === undefined ? '' : `a script in ${script.image}`),
  check: checkJob,
  refusals: checkJobPolicy,
  objects: listWrittenObjects,
} as const satisfies ActionDescriptor<JobAction>;

/** Reports what would make the API server reject the Job or prevent it from finishing. */
function checkJob(block: JobAction, _: StepFields, path: string): Problem[] {
  const { script } = block;
  const problems = [
    ...checkExactlyOne({ template: block.template, script }, path),
    ...checkName(block.namespace, `${path}.namespace`, 'label'),
  ];
  if (block.template === undefined)
    return script === undefined ? problems : [...problems, ...checkJobScript(script, `${path}.script`)];
  const template = `${path}.template`;
  const sample = tryRenderSample(template, collectStrings(block.template), (scope) =>
    renderValue(block.template, scope),
  );
  if ('problems' in sample) return sample.problems;
  const written = isObject(sample.value) ? sample.value : {};
  return [
    ...problems,
    ...checkTemplate(written, template),
    ...checkStringMaps({ apiVersion: 'batch/v1', kind: 'Job', ...written }, '', template),
  ];
}

function checkTemplate(template: Record<string, unknown>, path: string): Problem[] {
  const { metadata, spec } = template;
  if (!isObject(spec)) {
    return [
      error(`${path}.spec`, 'InvalidJob', `is ${formatFieldValue(spec)}; must be the spec of a batch/v1 Job`),
    ];
  }
  const problems: Problem[] = [];
  if (isObject(metadata) && (metadata.name !== undefined || metadata.generateName !== undefined)) {
    problems.push(
      warning(
        `${path}.metadata`,
        'IgnoredField',
        'the name is ignored: the Job is named after the execution and the action',
      ),
    );
  }
  if (spec.suspend === true) {
    problems.push(
      error(
        `${path}.spec.suspend`,
        'InvalidJob',
        'is true; a suspended Job never finishes, so remove this field',
      ),
    );
  }
  if (spec.managedBy !== undefined && spec.managedBy !== 'kubernetes.io/job-controller') {
    problems.push(
      warning(
        `${path}.spec.managedBy`,
        'SuspectField.managedBy',
        'delegates the Job to another controller, which must report its completion',
      ),
    );
  }
  const pod = isObject(spec.template) ? spec.template.spec : undefined;
  if (!isObject(pod)) {
    problems.push(
      error(
        `${path}.spec.template.spec`,
        'InvalidJob',
        `is ${formatFieldValue(pod)}; must be a pod spec with containers`,
      ),
    );
    return problems;
  }
  return [...problems, ...checkPod(pod, `${path}.spec.template.spec`)];
}

function checkPod(pod: Record<string, unknown>, path: string): Problem[] {
  const problems: Problem[] = [];
  const { restartPolicy, containers } = pod;
  if (restartPolicy !== 'Never' && restartPolicy !== 'OnFailure' && !isSample(restartPolicy)) {
    const message = `is ${formatFieldValue(restartPolicy)}; must be Never or OnFailure for a Job`;
    problems.push(error(`${path}.restartPolicy`, 'InvalidJob', message));
  }
  if (!Array.isArray(containers) || containers.length === 0) {
    problems.push(
      error(
        `${path}.containers`,
        'InvalidJob',
        `is ${formatFieldValue(containers)}; needs at least one container`,
      ),
    );
    return problems;
  }
  for (const [index, container] of (containers as unknown[]).entries()) {
    for (const field of ['name', 'image'] as const) {
      const value = isObject(container) ? container[field] : undefined;
      if (typeof value === 'string' && value !== '') continue;
      problems.push(
        error(
          `${path}.containers[${index}].${field}`,
          'InvalidJob',
          `is ${formatFieldValue(value)}; must be a string`,
        ),
      );
    }
  }
  return problems;
}

/** Checks the Job that the template would create against policy. */
function checkJobPolicy(
  { template: written, script, namespace: own }: JobAction,
  policy: Policy,
): FieldPolicyResult[] {
  const template = renderSample(collectStrings([written, script]), (scope) =>
    script === undefined ? renderValue(written, scope) : buildScriptTemplate(script, scope),
  );
  const namespace = renderSample([own ?? ''], (scope) => renderString(own || 'default', scope));
  const spec = isObject(template) && isObject(template.spec) ? template.spec : template;
  const object = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'of the action', namespace },
    spec,
  };
  return [
    { at: script === undefined ? 'job.template' : 'job.script', why: policy.refuseObject(object, 'Create') },
  ];
}

function listWrittenObjects({ template: written }: JobAction, path: string): WrittenObject[] {
  if (!isObject(written)) return [];
  const rendered = renderSample(collectStrings(written), (scope) => renderValue(written, scope));
  const template = isObject(rendered) ? rendered : {};
  const spec = isObject(template.spec) ? template : { spec: template };
  const object = { apiVersion: 'batch/v1', kind: 'Job', ...spec };
  return [{ path: `${path}.template`, which: '', object, isLenient: false, isStrategic: false }];
}
