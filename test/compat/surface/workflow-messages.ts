import { ENTITY_SIGNALS } from '../../../workflows/core/contract-entity.js';
import { SIGNALS } from '../../../workflows/core/contract.js';
import { HUB_REPORT } from '../../../workflows/migration/contract-events.js';
import { PLACEMENT_PROGRESS_QUERY, PLACEMENT_SIGNALS } from '../../../workflows/placement/contract.js';
import { PLAN_SIGNALS, QUERIES } from '../../../workflows/plan/contract.js';
import { FLOW_SIGNALS, STATE_QUERY } from '../../../workflows/task-flow/contract.js';
import {
  PROGRESS_QUERY,
  QUEUE_QUERY,
  REQUEST_UPDATE,
  TF_SIGNALS,
} from '../../../workflows/terraform/contract.js';
import { readWorkflowBundles } from '../bundles.js';

const DECLARED: Record<string, readonly string[]> = {
  'signal core': [...Object.values(SIGNALS), ...Object.values(ENTITY_SIGNALS)],
  'signal plan': Object.values(PLAN_SIGNALS),
  'query plan': Object.values(QUERIES),
  'signal terraform': Object.values(TF_SIGNALS),
  'query terraform': [PROGRESS_QUERY, QUEUE_QUERY],
  'update terraform': [REQUEST_UPDATE],
  'signal task-flow': Object.values(FLOW_SIGNALS),
  'query task-flow': [STATE_QUERY],
  'signal placement': Object.values(PLACEMENT_SIGNALS),
  'query placement': [PLACEMENT_PROGRESS_QUERY],
  'signal migration': [HUB_REPORT],
};

/** Migration workflows name their queries, and one signal, in place. This is how the bundler writes such a call. */
const INLINE_NAME = /\.define(Signal|Query)\)\('(\w+)'\)/g;

/** The signals, queries and updates of the workflows. */
export function listWorkflowMessages(): string[] {
  const inline = readWorkflowBundles().flatMap(({ code }) => [...code.matchAll(INLINE_NAME)]);
  return [
    ...Object.entries(DECLARED).flatMap(([prefix, names]) => names.map((name) => `${prefix} ${name}`)),
    ...inline.map(([, kind = '', name]) => `${kind.toLowerCase()} migration ${name}`),
  ];
}
