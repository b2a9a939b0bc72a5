import type { ReactNode } from 'react';
import type { ConsoleKind } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { Evacuations } from '../lists/evacuations.js';
import { IncompleteNotice } from '../lists/refusal.js';
import { RowCard } from '../lists/row-card.js';
import { compare, type Row } from '../lists/rows.js';
import { useCombinedRows } from '../lists/use-rows.js';
import { useSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';

const RUN_KINDS = ['DRPlanExecution', 'TerraformRun', 'DRPlacementControl', 'ManagedClusterMigration'];

const isRun = (kind: ConsoleKind): boolean => kind.isTaskFlow || RUN_KINDS.includes(kind.kind);
const isLive = ({ tone, phase }: Row): boolean => tone === 'running' || /^pending$/i.test(phase);
const isScheduledDrill = ({ cells }: Row): boolean =>
  cells['Run-Mode'] === 'Drill' && cells.Next !== undefined;

export function OverviewPage(): ReactNode {
  const t = useText();
  const kinds = useSession().kinds.filter(({ kind, isTaskFlow, isRescue }) =>
    isTaskFlow ? !isRescue : [...RUN_KINDS, 'DRPlan', 'DRTrigger'].includes(kind),
  );
  const { rows, isLoading, refused } = useCombinedRows(kinds);
  /** An empty card claims that there is nothing only if all its lists were read. */
  const ifRead = (text: string, shows: (kind: ConsoleKind) => boolean): string =>
    refused.some(({ kind }) => shows(kind)) ? t.notKnown : text;
  const drills = rows
    .filter(isScheduledDrill)
    .sort((a, b) => compare(a.cells.Next ?? '', b.cells.Next ?? ''));
  return (
    <>
      <PageTitle title={t.overview} />
      <IncompleteNotice refused={refused} />
      <Evacuations kinds={kinds} />
      <div className="columns">
        <RowCard
          title={t.waitingForPeople}
          empty={ifRead(t.nothingWaits, () => true)}
          isLoading={isLoading}
          rows={rows.filter(({ tone }) => tone === 'waiting')}
        />
        <RowCard
          title={t.inProgress}
          empty={ifRead(t.nothingRuns, isRun)}
          isLoading={isLoading}
          rows={rows.filter((row) => isRun(row.kind) && isLive(row))}
        />
        <RowCard
          title={t.notReady}
          empty={ifRead(t.allReady, ({ kind }) => kind === 'DRPlan')}
          isLoading={isLoading}
          rows={rows.filter(({ kind, tone }) => kind.kind === 'DRPlan' && tone === 'failure')}
        />
        <RowCard
          title={t.nextDrills}
          empty={ifRead(t.noDrills, ({ kind }) => kind === 'DRTrigger')}
          isLoading={isLoading}
          rows={drills}
        />
      </div>
    </>
  );
}
