import { join } from 'node:path';
import { packageRoot } from './package-root.js';

/**
 * Where the build leaves the workflow code and where a worker looks for it. An installation that encrypts has its own:
 * how failures are written is part of the bundle. Operators have theirs (`flow`), for each run evaluates all of its bundle.
 */
export const bundlePath = ({
  encrypted,
  of = 'workflow',
}: {
  encrypted: boolean;
  of?: 'workflow' | 'flow';
}): string => join(packageRoot(), 'dist', `${of}-bundle${encrypted ? '.encrypted' : ''}.js`);

/**
 * The bundle that Temporal's SDK starts as its workflow thread.
 *
 * @public called by the bundled SDK (`scripts/bundle/temporal-worker.ts`)
 */
export const workflowThreadPath = (): string => join(packageRoot(), 'dist', 'programs', 'workflow-thread.js');
