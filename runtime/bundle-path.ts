import { join } from 'node:path';
import { packageRoot } from './package-root.js';

/**
 * The path where the build writes a workflow bundle and the worker loads it. Encrypted installations use a separate
 * bundle, because the failure converter is part of it. Operators have their own bundle (`flow`), because every run
 * evaluates its whole bundle.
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
