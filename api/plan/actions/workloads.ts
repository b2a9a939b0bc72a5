import { z } from 'zod';
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import { gitOpsSchema, switchSchema } from '../gitops.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { checkName } from '../validate/names.js';
import { isTemplated } from '../validate/sample.js';
import type { FieldPolicyResult, ActionDescriptor } from './descriptor.js';
import type { Policy } from '../policy.js';
import { SCALABLE_TYPES, SWITCHED_TYPES } from '../workloads.js';

/** `Kind/name` or `namespace/Kind/name`. */
export const OBJECT_ENTRY = /^([a-z0-9][a-z0-9-]*\/)?[A-Z][A-Za-z0-9]*\/[^/\s]+$/;

const OPERATIONS = ['Stop', 'Start', 'ConfirmStopped', 'SuspendGitOps'] as const;

const workloadsActionSchema = z
  .object({
    operation: z
      .enum(OPERATIONS)
      .describe(
        'Stop or Start. ConfirmStopped fails if a Stop would change anything. SuspendGitOps does only what both do first in an Emergency run of an application.',
      ),
    namespaces: z.array(z.string().min(1).max(253)).min(1).max(64).describe('Namespaces of the workloads.'),
    exclude: z
      .array(z.string().min(1).max(512))
      .max(512)
      .optional()
      .describe('Objects to leave alone, with their pods, as Kind/name or namespace/Kind/name.'),
    application: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe(
        "DRApplication whose inventory gives Start its counts (default: an autoscaler's minimum, or 1), and whose data entries account for pods.",
      ),
    gitOps: gitOpsSchema.optional(),
    switch: switchSchema.optional(),
  })
  .describe('Stops or starts all workloads of some namespaces.');
export type WorkloadsAction = z.infer<typeof workloadsActionSchema>;

/** Workloads: stops or starts whatever runs in some namespaces when the action runs. */
export const workloads = {
  field: 'workloads',
  schema: workloadsActionSchema,
  title: 'The workloads (type Workloads).',
  preflight: 'writes',
  operations: OPERATIONS,
  undoesPatch: true,
  targetable: true,
  timeoutMs: 900_000,
  names: { application: 'subdomain' },
  changesNothing: ({ operation }) => operation === 'ConfirmStopped',
  check: checkWorkloads,
  refusals: checkWorkloadsPolicy,
  summary: summarizeWorkloads,
} as const satisfies ActionDescriptor<WorkloadsAction>;

function checkWorkloads(block: WorkloadsAction, _step: StepFields, path: string): Problem[] {
  const { namespaces, exclude = [], application } = block;
  return [
    ...namespaces.flatMap((name, index) => checkName(name, `${path}.namespaces[${index}]`, 'label')),
    ...exclude.flatMap((entry, index) =>
      isTemplated(entry) || OBJECT_ENTRY.test(entry)
        ? []
        : error(
            `${path}.exclude[${index}]`,
            'InvalidField',
            `is ${formatFieldValue(entry)}; must be Kind/name or namespace/Kind/name, such as StatefulSet/db`,
          ),
    ),
    ...checkName(application, `${path}.application`, 'subdomain'),
    ...(block.operation === 'SuspendGitOps' && application === undefined
      ? [
          error(
            `${path}.application`,
            'InvalidField',
            'is missing, and SuspendGitOps needs it; name a DRApplication',
          ),
        ]
      : []),
    ...checkSwitch(block.switch, `${path}.switch`),
  ];
}

export const checkSwitch = (block: WorkloadsAction['switch'], path: string): Problem[] =>
  block !== undefined && block.active === block.standby
    ? [
        error(
          `${path}.standby`,
          'InvalidField',
          'equals active, so a move would change nothing; set another value',
        ),
      ]
    : [];

/** Only a run knows which kinds there are, and checks each object. */
function checkWorkloadsPolicy({ namespaces }: WorkloadsAction, policy: Policy): FieldPolicyResult[] {
  return namespaces.map((namespace, index) => {
    const refusals = [...SCALABLE_TYPES, ...SWITCHED_TYPES].map((type) =>
      policy.refuseObject({ ...type, metadata: { namespace, name: '*' } }, 'Patch'),
    );
    const isOpen = isTemplated(namespace) || refusals.includes(undefined);
    return { at: `workloads.namespaces[${index}]`, why: isOpen ? undefined : refusals[0] };
  });
}

function summarizeWorkloads({ namespaces, exclude = [] }: WorkloadsAction): string {
  const except = exclude.length === 0 ? '' : `, except ${exclude.join(', ')}`;
  return `the workloads in ${namespaces.join(', ')}${except}`;
}
