/** The two stages that Drover cannot derive. A person confirms each until a recipe replaces it. */
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { ProposalSpec } from '../../../../api/plan/schema/proposal.js';
import { MAX_NAMED, type Application } from './application.js';
import { COMMENT } from './commented-yaml.js';
import type { GeneratedAction } from './workflows.js';

export type Approvers = ProposalSpec['approvers'];

const CAUTION = 'In an Emergency run, {{ .params.from }} may still be running and take writes.';

const describeRecipes = (recipes: readonly string[]): string[] =>
  recipes.length === 0 ? [] : [`To automate this: drover init --recipe ${recipes.join(' or ')}`];

const buildApproval = (
  name: string,
  comment: string,
  lines: string[],
  approvers: Approvers,
): GeneratedAction => ({
  [COMMENT]: `${comment} Replace this Approval with your own actions.`,
  name,
  type: 'Approval',
  approval: { message: lines.join('\n'), approvers, excludeRequester: false, readOnly: false },
});

export function buildDataActions({ data }: Application, approvers: Approvers): GeneratedAction[] {
  if (data.names.length === 0) return [];
  const request = `Move the data from {{ .params.from }} to {{ .params.to }}, and then approve: ${formatTruncatedList(data.names, MAX_NAMED)}.`;
  return [
    buildApproval(
      'data-is-moved',
      'Drover copies no data.',
      [request, CAUTION, ...describeRecipes(data.recipes)],
      approvers,
    ),
  ];
}

export function buildTrafficActions({ entryPoints }: Application, approvers: Approvers): GeneratedAction[] {
  if (entryPoints.length === 0) return [];
  const request = `Switch the traffic from {{ .params.from }} to {{ .params.to }}, and then approve: ${formatTruncatedList(entryPoints, MAX_NAMED)}.`;
  const lines = [request, CAUTION, ...describeRecipes(['route53', 'cloudflare'])];
  return [
    buildApproval(
      'traffic-is-switched',
      'Drover does not guess how your traffic is routed.',
      lines,
      approvers,
    ),
  ];
}
