import type { FlowObject } from '../../../api/task-flow/kind.js';
import { defineKindSupport, type Subject } from '../core/kind-support.js';
import { age } from '../core/render/time.js';
import { formatFlowCells, suggestForFlow } from './describe.js';

const toTarget = ({ kind, object }: Subject<FlowObject>): string => `${kind.word}/${object.metadata.name}`;

export const FLOW_SUPPORT = defineKindSupport<FlowObject & { kind: string }>({
  table: {
    header: ['NAME', 'STATUS', 'FLOW', 'TASK', 'AGE'],
    row: (object, { now }) => [
      `${object.kind.toLowerCase()}/${object.metadata.name}`,
      ...formatFlowCells(object),
      age(object.metadata.creationTimestamp, now),
    ],
  },
  loadDetails: async (subject) =>
    (await import('./work/describe.js')).loadFlowDetails(subject, toTarget(subject)),
  suggest: (subject) => suggestForFlow(subject.object.status ?? {}, toTarget(subject)),
  watch: async (subject, flags) => (await import('./work/watch.js')).watchFlow(subject, flags),
});
