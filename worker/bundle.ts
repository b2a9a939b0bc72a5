/** Prebuilds the workflow bundles, so that a worker starts without webpack. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { bundlePath } from '../runtime/bundle-path.js';
import { FAILURE_CONVERTER_PATH } from '../runtime/encryption/data-converter.js';
import { packageRoot } from '../runtime/package-root.js';

/** Bundles `workflows/` for Temporal's sandbox. The bundle works only with this exact SDK version. */
export async function buildBundle(options: Parameters<typeof bundlePath>[0]): Promise<{ bytes: number }> {
  const target = bundlePath(options);
  const { code } = await bundleWorkflowCode({
    workflowsPath: join(
      packageRoot(),
      'dist',
      'workflows',
      options.of === 'flow' ? 'task-flow/entity.js' : 'index.js',
    ),
    workflowInterceptorModules: ['trace.js', 'local-activities.js'].map((file) =>
      join(packageRoot(), 'dist', 'workflows', 'core', file),
    ),
    ...(options.encrypted && { failureConverterPath: FAILURE_CONVERTER_PATH }),
    // Every workflow evaluates its modules again. Joining them makes that cheaper, and still shares no state between runs.
    webpackConfigHook: (config) => ({
      ...config,
      optimization: { ...config.optimization, concatenateModules: true },
    }),
    // This module has no state, and computes large tables when it loads.
    preloadModules: [join(packageRoot(), 'dist', 'api', 'core', 'sha256.js')],
    // Log errors only. They are also thrown as exceptions.
    logger: new DefaultLogger('ERROR'),
  });
  await mkdir(dirname(target), { recursive: true });
  await writeFile(target, code);
  return { bytes: Buffer.byteLength(code) };
}

/**
 * Reads a bundle and limits the stack traces in its sandbox. The SDK captures a stack trace for every promise, which
 * takes a quarter of a worker's time. If a trace is needed, replay the run's history.
 *
 * @param options.stackFrames maximum number of frames, also for workflow failures and the `__stack_trace` query
 * @returns the original bundle and the one to run
 */
export async function readBundle(options: {
  path: string;
  stackFrames: number;
}): Promise<{ built: string; workflowBundle: { code: string } }> {
  const built = await readFile(options.path, 'utf8');
  // The first line holds the SDK's version. No line is added, so that the source map stays valid. The limit cannot be
  // set later, because the sandbox freezes its globals.
  const code = built.replace('\n', `\nError.stackTraceLimit=${options.stackFrames};`);
  return { built, workflowBundle: { code } };
}
