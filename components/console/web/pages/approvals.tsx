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
  const card = (title: string, column: string, value: string): ReactNode => (
    <RowCard
      title={title}
      empty={t.nothingToApprove}
      isLoading={isLoading}
      rows={rows.filter(({ cells }) => cells[column] === value)}
    />
  );
  return (
    <>
      <PageTitle title={t.approvals} />
      <IncompleteNotice refused={refused} />
      {card(t.proposals, 'Waiting', 'Proposal')}
      {card(t.approvalActions, 'Waiting', 'Approval')}
      {kinds.some(({ kind }) => kind === 'TerraformRun') && card(t.terraformPlans, 'Phase', 'apply_pending')}
    </>
  );
}
