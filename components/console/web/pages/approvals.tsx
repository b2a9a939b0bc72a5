import type { ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { WhenListed } from '../lists/refusal.js';
import { RowCard } from '../lists/row-card.js';
import type { Row } from '../lists/rows.js';
import { useCombinedRows } from '../lists/use-rows.js';
import { useSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';

/** The column names only the first of several waits. */
const waitsFor =
  (wanted: string) =>
  ({ summary, cells }: Row): boolean =>
    summary?.waits.some(({ kind }) => kind === wanted) ?? cells.Waiting === wanted;

export function ApprovalsPage(): ReactNode {
  const t = useText();
  const kinds = useSession().kinds.filter(
    ({ kind }) => kind === 'DRPlanExecution' || kind === 'TerraformRun',
  );
  const lists = useCombinedRows(kinds);
  const card = (title: string, empty: string, source: string, isWanted: (row: Row) => boolean): ReactNode => {
    const own = kinds.filter(({ kind }) => kind === source);
    return (
      own.length > 0 && (
        <RowCard {...{ title, empty, lists }} kinds={own} rows={lists.rows.filter(isWanted)} />
      )
    );
  };
  return (
    <>
      <PageTitle title={t.approvals} />
      <WhenListed lists={lists}>
        {card(t.proposals, t.noProposals, 'DRPlanExecution', waitsFor('Proposal'))}
        {card(t.approvalActions, t.noApprovalActions, 'DRPlanExecution', waitsFor('Approval'))}
        {card(
          t.terraformPlans,
          t.noTerraformPlans,
          'TerraformRun',
          ({ cells }) => cells.Phase === 'apply_pending',
        )}
      </WhenListed>
    </>
  );
}
