import type { ObjectMeta } from '../../../api/core/schema.js';
import type { ViewModel } from '../../../api/core/view/model.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { buildExecutionView } from '../../../api/plan/view-model.js';
import { buildRunDetails } from '../../../api/plan/view/run-details.js';
import type { KindDetails } from '../core/kind-support.js';
import { createStyle } from '../core/render/style.js';
import { describeView } from '../inspect/render/describe.js';

/** The output of `drover describe`, without colors. */
export const describeObject = (
  { metadata }: { metadata: ObjectMeta },
  view: ViewModel,
  details: KindDetails,
  now = 0,
): string[] =>
  describeView(
    { word: 'object', metadata, view, details },
    {
      style: createStyle({ color: false, unicode: true }),
      now,
      width: undefined,
      formatCommand: (command) => `drover ${command} -n shop`,
    },
  );

export const describeExecution = (run: DRPlanExecution): string[] =>
  describeObject(run, buildExecutionView(run), buildRunDetails(run));
