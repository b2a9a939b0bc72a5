/** Counts a plan's changes and keeps the rows that matter most to a reviewer (T6.1, T30.4). */
import { MAX_RESOURCE_ROWS } from '../bounds.js';
import {
  MAX_STATE_CHANGES,
  STATE_CHANGE_ACTIONS,
  type PlanFacts,
  type PlannedResource,
  type ResourceAction,
  type StateChange,
} from './facts.js';

/** An entry of a plan's `resource_changes`. */
export interface ResourceChange {
  address?: string;
  previousAddress?: string;
  module?: string;
  mode?: string;
  type?: string;
  resourceName?: string;
  isImported?: boolean;
  actions: string[];
}

type ResourceFacts = Pick<
  PlanFacts,
  | 'add'
  | 'change'
  | 'destroy'
  | 'resources'
  | 'resourceCount'
  | 'imports'
  | 'moves'
  | 'forgets'
  | 'stateChanges'
>;

export function createChangeCollector(): { add(change: ResourceChange): void; finish(): ResourceFacts } {
  const resources = createGroups<PlannedResource>(
    ['delete', 'replace', 'update', 'create'],
    MAX_RESOURCE_ROWS,
  );
  const stateChanges = createGroups<StateChange>(STATE_CHANGE_ACTIONS, MAX_STATE_CHANGES);
  return {
    add({
      address = '',
      previousAddress: from,
      module,
      mode,
      type = '',
      resourceName = '',
      isImported,
      actions,
    }) {
      if (mode === 'data') return;
      const action = actionOf(actions);
      if (action !== undefined)
        resources.add({ address, type, name: resourceName, ...(module !== undefined && { module }), action });
      if (actions.includes('forget')) stateChanges.add({ address, action: 'forget' });
      if (isImported === true) stateChanges.add({ address, action: 'import' });
      if (from !== undefined) stateChanges.add({ address, action: 'move', from });
    },
    finish: () => ({
      add: resources.count('create', 'replace'),
      change: resources.count('update'),
      destroy: resources.count('delete', 'replace'),
      resources: resources.rows(),
      resourceCount: resources.count('create', 'update', 'delete', 'replace'),
      ...(stateChanges.count(...STATE_CHANGE_ACTIONS) > 0 && {
        imports: stateChanges.count('import'),
        moves: stateChanges.count('move'),
        forgets: stateChanges.count('forget'),
        stateChanges: stateChanges.rows(),
      }),
    }),
  };
}

/** Counts all rows, and lists the first `maxRows` in the order of their actions. */
function createGroups<Row extends { action: string }>(order: readonly Row['action'][], maxRows: number) {
  const groups = new Map(order.map((action) => [action, { count: 0, rows: [] as Row[] }]));
  return {
    add(row: Row): void {
      const group = groups.get(row.action)!;
      group.count += 1;
      if (group.rows.length < maxRows) group.rows.push(row);
    },
    count: (...actions: Row['action'][]): number =>
      actions.reduce((sum, action) => sum + groups.get(action)!.count, 0),
    rows: (): Row[] => [...groups.values()].flatMap(({ rows }) => rows).slice(0, maxRows),
  };
}

/** Returns undefined for actions that change no real infrastructure: no-op, read and forget. */
export function actionOf(actions: readonly string[]): ResourceAction | undefined {
  const isCreated = actions.includes('create');
  const isDeleted = actions.includes('delete');
  if (isCreated && isDeleted) return 'replace';
  if (isCreated) return 'create';
  if (isDeleted) return 'delete';
  return actions.includes('update') ? 'update' : undefined;
}
