import { findRamenCondition, primaryClusterOf } from '../../../../api/placement/control.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { listAll } from '../../core/list-all.js';
import type { OutputFormat } from '../../core/output-format.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { rethrowMissingDrpcCrd, formatDrpcPhase } from '../control.js';

export interface PlacementListOptions {
  allNamespaces?: boolean;
  output?: OutputFormat;
}

const HEADER = [
  'NAMESPACE',
  'NAME',
  'CLUSTER',
  'STATE',
  'AVAILABLE',
  'PEER READY',
  'PROTECTED',
  'LAST SYNC',
  'STUCK',
];

export async function listPlacements(
  context: CommandContext,
  { allNamespaces = false, output }: PlacementListOptions,
): Promise<number> {
  const { terminal } = context;
  const { kube, namespace } = await context.openCluster();
  const controls = await listAll<DRPlacementControl>(kube, DRPC, allNamespaces ? undefined : namespace).catch(
    rethrowMissingDrpcCrd,
  );
  const visibleCells = (cells: string[]): string[] => cells.slice(allNamespaces ? 0 : 1).map(oneLine);
  if (output !== undefined) await printValue(terminal, asList(controls.map(withoutManagedFields)), output);
  else if (controls.length === 0)
    terminal.note(
      `no DRPlacementControls in ${allNamespaces ? 'any namespace' : `namespace ${namespace}; -A lists all`}`,
    );
  else
    for (const line of renderTextTable(
      visibleCells(HEADER),
      controls.map((control) => visibleCells(rowOf(control, context.now()))),
    ))
      terminal.out(line);
  return EXIT.ok;
}

function rowOf(control: DRPlacementControl, now: number): string[] {
  const stuck = findRamenCondition(control, 'Stuck');
  return [
    control.metadata.namespace ?? '',
    control.metadata.name,
    primaryClusterOf(control) ?? '',
    formatDrpcPhase(control),
    ...['Available', 'PeerReady', 'Protected'].map((type) => findRamenCondition(control, type)?.status ?? ''),
    age(control.status?.lastGroupSyncTime, now),
    stuck?.status === 'True' ? stuck.reason : '',
  ];
}
