/** The workflow bundles of the last build. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { bundlePath } from '../../runtime/bundle-path.js';

export interface WorkflowBundle {
  name: string;
  code: string;
  workflowTypes: string[];
}

export function readWorkflowBundles(): WorkflowBundle[] {
  return (['workflow', 'flow'] as const).map((name) => {
    const code = readFileSync(bundlePath({ encrypted: false, of: name }), 'utf8');
    return { name, code, workflowTypes: listWorkflowTypes(code) };
  });
}

/** Loads the bundle as the worker does, so the result does not depend on where the sources are. */
function listWorkflowTypes(code: string): string[] {
  const globals = { __webpack_module_cache__: {}, AsyncLocalStorage, TextDecoder, TextEncoder, URL };
  const workflows = runInNewContext(`${code}\n__TEMPORAL__.importWorkflows()`, globals) as object;
  return Object.entries(workflows).flatMap(([name, value]) => (typeof value === 'function' ? [name] : []));
}
