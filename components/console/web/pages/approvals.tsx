import type { ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { IncompleteNotice } from '../lists/refusal.js';
import { RowCard } from '../lists/row-card.js';
import { useCombinedRows } from '../lists/use-rows.js';
import { useSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';

export function ApprovalsPage(): ReactNode {
  const t = useText();
  const kinds = useSession().kinds.filter(
    ({ kind }) => kind === 'DRPlanExecution' || kind === 'TerraformRun',
  );
  const { rows, isLoading, refused } = useCombinedRows(kinds);
  const card = (title: string, source: string, column: string, value: string): ReactNode => (
    <RowCard
      title={title}
      empty={refused.some(({ kind }) => kind.kind === source) ? t.notKnown : t.nothingToApprove}
      isLoading={isLoading}
      rows={rows.filter(({ cells }) => cells[column] === value)}
    />
  );
  return (
    <>
      <PageTitle title={t.approvals} />
      <IncompleteNotice refused={refused} />
      {card(t.proposals, 'DRPlanExecution', 'Waiting', 'Proposal')}
      {card(t.approvalActions, 'DRPlanExecution', 'Waiting', 'Approval')}
      {kinds.some(({ kind }) => kind === 'TerraformRun') &&
        card(t.terraformPlans, 'TerraformRun', 'Phase', 'apply_pending')}
    </>
  );
}
