/** The public surface of this build: one line for each thing that a user's program, script or manifest can depend on. */
import { listBuiltNames } from './built-programs.js';
import { listChartValues } from './chart-values.js';
import { listCommandLine } from './command-line.js';
import { listConsoleRoutes } from './console-routes.js';
import { listCrdFields } from './crds.js';
import { listExports } from './exports.js';
import { listHttpRoutes } from './http-routes.js';
import { listMetrics } from './metrics.js';
import { listSettings } from './settings.js';
import { listWorkflowMessages } from './workflow-messages.js';

export async function listPublicSurface(): Promise<string[]> {
  const items = [
    ...listCommandLine(),
    ...listSettings(),
    ...listMetrics(),
    ...listBuiltNames(),
    ...listCrdFields('deploy/crds'),
    ...(await listHttpRoutes()),
    ...listConsoleRoutes(),
    ...listChartValues(),
    ...listWorkflowMessages(),
    ...listExports(),
  ];
  return [...new Set(items)].sort();
}
