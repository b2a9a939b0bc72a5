/**
 * Bundles `@temporalio/worker` into the components. As a dependency it would install webpack and swc, which only the
 * build needs. The rest of the SDK stays in `node_modules`.
 */
import { join } from 'node:path';
import type { Plugin } from 'rolldown';

/** The SDK starts this module as a thread, so it is a bundle of its own. Relative to `dist`. */
export const WORKFLOW_THREAD_ENTRY =
  '../node_modules/@temporalio/worker/lib/workflow/workflow-worker-thread.js';

/** The SDK's workflow bundler and its debugger support, which are never called at runtime. */
export const UNUSED_WORKER_MODULES =
  /@temporalio[/]worker[/]lib[/](workflow[/]bundler\.js$|debug-replayer[/])/;

/** Replaces the SDK's lookups of its own files, and fails the build when a new SDK version looks up another one. */
export function temporalWorkerPaths(dist: string): Plugin {
  const paths = JSON.stringify(join(dist, 'runtime', 'bundle-path.js'));
  const replacements: Readonly<Record<string, string>> = {
    './workflow-worker-thread': `require(${paths}).workflowThreadPath()`,
    // The SDK only compares this path with the option `interceptors.workflowModules`.
    './workflow-log-interceptor': "'workflow-log-interceptor'",
  };
  return {
    name: 'temporal-worker-paths',
    transform: {
      filter: { id: /@temporalio[/]worker[/]lib[/]/, code: 'require.resolve(' },
      handler: (code, id) => ({
        code: code.replaceAll(
          /^(?! *\*)(.*)require\.resolve\('([^']+)'\)/gm,
          (_, before: string, file: string) => {
            const replacement = replacements[file];
            if (replacement === undefined)
              throw new Error(`${id} loads ${file} by path, which no bundle provides`);
            return before + replacement;
          },
        ),
        map: { mappings: '' },
      }),
    },
  };
}
