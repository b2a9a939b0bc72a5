import type { ActionInput } from '../snapshot/run.js';

/**
 * Within a workflow, an undo reads the newest outputs of the other actions, and so would lose those that it needs. A
 * secret output is a credential, of which the newest is the right one.
 */
export const undoNeedsOutputsOf = ({ undoReads }: ActionInput, source: string): boolean =>
  Object.entries(undoReads?.outputs ?? {}).some(
    ([name, paths]) => name === source && paths.some((path) => !path.startsWith('secrets.')),
  );
