/** What the actions of a run have produced, for a user who diagnoses one (O10.16). Reports leave all of this out. */
import type { ViewStep } from '../../core/view/model.js';
import { toFacts, toLinks } from '../../core/view/model.js';
import { joinParts } from '../../core/view/parts.js';
import type { ObjectReference } from '../../core/schema.js';
import type { ActionOutputs, DRPlanExecution } from '../types.js';
import { listPlacedActions } from '../undo/placed-actions.js';
import { showValue } from './secret-text.js';

export function withStepResults(steps: readonly ViewStep[], { status }: DRPlanExecution): ViewStep[] {
  const outputs = new Map(
    listPlacedActions(status?.stageStatuses ?? []).map((one) => [one.position, one.status.outputs]),
  );
  return steps.map((step) => {
    const own = outputs.get(step.id);
    return own === undefined ? step : { ...step, ...describeOutputs(own) };
  });
}

const formatReference = ({ kind, namespace, name }: ObjectReference): string =>
  joinParts(' ', kind, joinParts('/', namespace, name));

function describeOutputs(outputs: ActionOutputs): Pick<ViewStep, 'facts' | 'links' | 'listings'> {
  const {
    httpResponse: response,
    exec,
    jobRef,
    resourceRef,
    resourceRefs,
    created,
    approval,
    values,
    tf,
  } = outputs;
  const written = resourceRefs ?? (resourceRef && [resourceRef]) ?? created;
  const lines = Object.entries({ ...tf, ...values }).map(
    ([name, value]) => `${name} = ${showValue(name, value)}`,
  );
  return {
    facts: toFacts({
      'Status code': response?.statusCode.toString(),
      Pod: exec?.pod,
      'Exit code': exec?.exitCode.toString(),
      Job: jobRef && joinParts('/', jobRef.namespace, jobRef.name),
      Objects: written?.map(formatReference).join(', '),
      Answers: approval?.answers.map(({ user, decision }) => `${user}: ${decision}`).join(', '),
      'May still run': outputs.stopUnconfirmed?.join(', '),
    }),
    links: [
      ...toLinks('Nested run', 'DRPlanExecution', outputs.planExecutionRef?.name),
      ...toLinks('Terraform run', 'TerraformRun', outputs.run?.name),
    ],
    listings: toFacts({
      [response?.truncated === true ? 'Start of the response' : 'Response']: response?.body,
      Outputs: lines.join('\n'),
    }),
  };
}
