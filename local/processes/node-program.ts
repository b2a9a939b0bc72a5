import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ChildCommand } from '../options.js';

/** The heap size in megabytes: half of the memory limit in the component's manifest (`deploy/programs`, the chart). */
const HEAP_MB = { 'crd-bridge': 256, worker: 512, 'drover-server': 128, console: 256 } as const;

/**
 * Builds the command that starts a Drover component with the same heap limits as in its pod. In a container, Node uses
 * half of the memory limit for the heap. On a machine with a lot of memory, it would use more and collect garbage
 * later, so a local test would not predict the behavior of a pod.
 *
 * @param main the path of the bundle, `dist/programs/<component>.js`
 * @param flags additional Node flags
 */
export const buildNodeCommand = (
  component: keyof typeof HEAP_MB,
  main: string,
  flags: readonly string[] = [],
): ChildCommand & { env: Record<string, string> } => ({
  command: process.execPath,
  args: [
    '--import',
    pathToFileURL(join(dirname(dirname(main)), 'runtime', 'source-maps.js')).href,
    '--max-semi-space-size=8',
    `--max-old-space-size=${HEAP_MB[component]}`,
    ...flags,
    main,
  ],
  // Otherwise glibc gives each of the JavaScript engine's threads its own arena and never releases it.
  env: { MALLOC_ARENA_MAX: '2' },
});
