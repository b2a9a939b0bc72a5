import { z } from 'zod';
import { buildCrd } from '../../../../api/core/schemas/crd.js';
import type { KindDescriptor, PrinterColumn } from '../../../../api/core/kind-descriptor.js';
import { cel } from '../../../../api/core/schema.js';
import type { Kind } from '../../../../api/task-flow/kind.js';
import { KIT_LABEL } from '../../../../api/task-flow/annotations.js';
import type { Operator } from '../../../../api/task-flow/operator.js';
import { flowStatusSchema } from '../../../../api/task-flow/status.js';
import type { TypedObject } from '../../../../kube/object.js';

const IMMUTABLE = cel({
  rule: 'self == oldSelf',
  message: 'the spec cannot be changed; create another object',
});
const STATUS: PrinterColumn = {
  name: 'Status',
  type: 'string',
  jsonPath: '.status.status',
  description: "The object's current activity or state.",
};
const AGE: PrinterColumn = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'Time since creation.',
};
const FLOW: PrinterColumn[] = [
  {
    name: 'Flow',
    type: 'string',
    jsonPath: '.status.operationContext.name',
    description: 'The flow in progress.',
  },
  {
    name: 'Task',
    type: 'string',
    jsonPath: '.status.operationContext.task',
    description: 'The current task.',
  },
  {
    name: 'Retries',
    type: 'integer',
    jsonPath: '.status.operationContext.failureRule.retryCount',
    description: 'Number of retries of the flow.',
    priority: 1,
  },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.conditions[?(@.type=="Progressing")].reason',
    description: 'Why a flow is, or is not, in progress.',
    priority: 1,
  },
];

/** Describes an operator's kinds in the form from which CRDs and the reference are generated. */
export function operatorKindDescriptors({ name, definitions, rescue }: Operator): KindDescriptor[] {
  return [...definitions.map(({ kind }) => kind), rescue].map((kind: Kind) => ({
    ...kind,
    word: kind.kind,
    words: kind.plural,
    scope: 'Namespaced',
    foreign: { system: name },
    spec: kind.spec.meta({
      description: 'The desired state.',
      ...((kind === rescue || definitions.some((one) => one.kind === kind && one.run !== undefined)) &&
        IMMUTABLE),
    }),
    status: z
      .object({ ...(kind !== rescue && flowStatusSchema.shape), ...kind.status?.shape })
      .describe('The observed state.'),
    columns: [STATUS, ...(kind.columns ?? []), ...(kind === rescue ? [] : FLOW), AGE],
    reviewed: true,
    access: [],
    selectable: [],
  }));
}

/** Builds the CustomResourceDefinitions of an operator. */
export const buildOperatorCrds = (operator: Operator): TypedObject[] =>
  operatorKindDescriptors(operator).map((descriptor) => {
    const base = buildCrd(descriptor) as TypedObject;
    return {
      ...base,
      metadata: {
        ...base.metadata,
        labels: { [KIT_LABEL]: descriptor.kind === operator.rescue.kind ? 'rescue' : 'flows' },
      },
    };
  });
