import type { ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { IncompleteNotice } from '../lists/refusal.js';
import { RowCard } from '../lists/row-card.js';
import { compare, type Row } from '../lists/rows.js';
import { useCombinedRows } from '../lists/use-rows.js';
import { useSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';

const RUN_KINDS = ['DRPlanExecution', 'TerraformRun', 'DRPlacementControl', 'ManagedClusterMigration'];

const isRun = ({ kind }: Row): boolean => kind.isTaskFlow || RUN_KINDS.includes(kind.kind);
const isLive = ({ tone, phase }: Row): boolean => tone === 'running' || /^pending$/i.test(phase);
const isScheduledDrill = ({ cells }: Row): boolean =>
  cells['Run-Mode'] === 'Drill' && cells.Next !== undefined;

export function OverviewPage(): ReactNode {
  const t = useText();
  const kinds = useSession().kinds.filter(({ kind, isTaskFlow, isRescue }) =>
    isTaskFlow ? !isRescue : [...RUN_KINDS, 'DRPlan', 'DRTrigger'].includes(kind),
  );
  const { rows, isLoading, refused } = useCombinedRows(kinds);
  const drills = rows
    .filter(isScheduledDrill)
    .sort((a, b) => compare(a.cells.Next ?? '', b.cells.Next ?? ''));
  return (
    <>
      <PageTitle title={t.overview} />
      <IncompleteNotice refused={refused} />
      <div className="columns">
        <RowCard
          title={t.waitingForPeople}
          empty={t.nothingWaits}
          isLoading={isLoading}
          rows={rows.filter(({ tone }) => tone === 'waiting')}
        />
        <RowCard
          title={t.inProgress}
          empty={t.nothingRuns}
          isLoading={isLoading}
          rows={rows.filter((row) => isRun(row) && isLive(row))}
        />
        <RowCard
          title={t.notReady}
          empty={t.allReady}
          isLoading={isLoading}
          rows={rows.filter(({ kind, tone }) => kind.kind === 'DRPlan' && tone === 'failure')}
        />
        <RowCard title={t.nextDrills} empty={t.noDrills} isLoading={isLoading} rows={drills} />
      </div>
    </>
  );
}
