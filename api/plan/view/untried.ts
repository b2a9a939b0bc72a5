import { countOf } from '../../core/text.js';
import type { ViewTable } from '../../core/view/model.js';
import { toTables } from '../../core/view/parts.js';
import type { PreflightReport } from '../schema/preflight.js';

/** Names the actions that a preflight could not check, because a clean result says nothing about them (O4.9). */
export function toUntriedTables(
  preflight: Pick<PreflightReport, 'untried' | 'untriedActions'> | undefined,
): ViewTable[] {
  const { untried = 0, untriedActions = [] } = preflight ?? {};
  const unnamed = untried - untriedActions.length;
  return toTables({
    id: 'untried',
    title: 'Not tried',
    columns: ['Action', 'Position', 'Reason'],
    rows: untriedActions.map(({ action, at, message }) => ({ cells: [action, at, message] })),
    note: unnamed > 0 ? `The status does not name ${countOf(unnamed, 'action')}.` : undefined,
  });
}
