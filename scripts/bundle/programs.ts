/**
 * Puts each program into one file: a program that loads its two thousand modules one by one spends more than half of its
 * start on finding and compiling what it never calls.
 */
import { readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { rolldown, type OutputChunk, type Plugin } from 'rolldown';
import { type InstalledPackage, packageOf, packageOfFile, requireDependencies } from '../layout/packages.js';
import { temporalWorkerPaths, UNUSED_WORKER_MODULES, WORKFLOW_THREAD_ENTRY } from './temporal-worker.js';

/** Programs by the name of their file in `dist/programs/`, and the compiled module that each begins with. */
export const PROGRAMS = {
  'crd-bridge': 'crd-bridge/main.js',
  worker: 'worker/main.js',
  'workflow-thread': WORKFLOW_THREAD_ENTRY,
  runner: 'components/terraform/runner/main.js',
  'drover-server': 'components/terraform/server/main.js',
  'hub-agent': 'components/migration/hub-agent/main.js',
  gateway: 'components/migration/gateway/main.js',
  hubs: 'local/hubs/simulator/main.js',
  drover: 'client/cli/main.js',
  oceanbase: 'components/task-flow/oceanbase/main.js',
  'oceanbase-simulator': 'local/oceanbase/main.js',
  clusternet: 'local/clusternet/main.js',
  placement: 'local/placement/main.js',
  demo: 'demo/main.js',
  'traffic-manager': 'examples/traffic-manager/server.js',
} as const;

/** The package's exports by the name of their file in `dist/lib/`, and the compiled module of each. */
export const LIBRARIES = {
  operator: 'components/task-flow/kit/index.js',
  client: 'client/api/index.js',
} as const;

/**
 * Modules that packages load when they are loaded, that nobody here calls, and that take long: they are empty in a bundle.
 * The cookies of undici look at Node's own `Headers`, and with that alone Node loads an undici of its own.
 */
const NEVER_CALLED = [
  /node_modules[/]undici[/]lib[/]web[/]cookies[/]index\.js$/,
  /node_modules[/]undici[/]lib[/](mock|cache|web[/]websocket|web[/]eventsource)[/]/,
  /node_modules[/]undici[/]lib[/]interceptor[/](cache|dns|deduplicate|decompress)\.js$/,
  UNUSED_WORKER_MODULES,
];

/**
 * What stays in `node_modules`, and so is in `dependencies`. Temporal's SDK loads its native part and the failure converter by
 * path, `source-map` its WebAssembly, and each of the SDK's packages must be loaded only once.
 */
const EXTERNAL = /^(@temporalio\/(?!worker|envconfig)|@grpc\/|protobufjs|nexus-rpc|source-map$)/;
/** It needs a few helpers from its own, older copy of `@temporalio/common`, which are bundled with it. */
const ENVCONFIG = /node_modules[/]@temporalio[/]envconfig[/]/;

/** Reads modules. Stack traces name the lines of our own sources; the maps of dependencies would only take memory. */
const sources: Plugin = {
  name: 'sources',
  // Synchronous, because thousands of concurrent reads exceed a container's limit of open files.
  load(id) {
    if (!id.endsWith('.js') || id.startsWith('\0')) return null;
    if (NEVER_CALLED.some((pattern) => pattern.test(id)))
      return { code: 'module.exports = {};', map: { mappings: '' } };
    const code = readFileSync(id, 'utf8');
    if (id.includes('node_modules')) return { code, map: { mappings: '' } };
    return { code, map: readFileSync(`${id}.map`, 'utf8') };
  },
};

/** Packages of a program. */
export interface ProgramPackages {
  /** Those whose code is in its files. */
  inside: InstalledPackage[];
  /** Names of those that it finds in `node_modules`. */
  outside: string[];
}

/** Where the bundler writes the packages of each program. */
export const PROGRAM_PACKAGES = join('programs', 'packages.json');

/**
 * Bundles all programs and libraries from what the compiler has left in `dist`.
 *
 * @returns the size of the first file of each, in bytes; what it loads on demand stands beside it
 */
export async function bundlePrograms(dist: string): Promise<{ name: string; bytes: number }[]> {
  const targets = [
    ...Object.entries(PROGRAMS).map(([name, entry]) => ({ name, entry, folder: 'programs' as const })),
    ...Object.entries(LIBRARIES).map(([name, entry]) => ({ name, entry, folder: 'lib' as const })),
  ];
  for (const folder of ['programs', 'lib']) await rm(join(dist, folder), { recursive: true, force: true });
  const bundles = await Promise.all(targets.map((target) => bundleOne(dist, target)));
  const packages = Object.fromEntries(bundles.map((bundle) => [bundle.name, bundle.packages]));
  await writeFile(join(dist, PROGRAM_PACKAGES), `${JSON.stringify(packages, null, 2)}\n`);
  return bundles;
}

async function bundleOne(
  dist: string,
  { name, entry, folder }: { name: string; entry: string; folder: 'programs' | 'lib' },
): Promise<{ name: string; bytes: number; packages: ProgramPackages }> {
  const outside = new Set<string>();
  const external = (id: string, importer = ''): boolean => {
    // A library's schemas must be those of the zod whose types its users see.
    const stays = (EXTERNAL.test(id) && !ENVCONFIG.test(importer)) || (folder === 'lib' && id === 'zod');
    if (stays) outside.add(packageOf(id));
    return stays;
  };
  const bundle = await rolldown({
    input: { [name]: join(dist, entry) },
    platform: 'node',
    external,
    resolve: {
      alias: {
        ...Object.fromEntries(
          Object.entries(LIBRARIES).map(([id, file]) => [`drover/${id}`, join(dist, file)]),
        ),
        // The Kafka client's WebAssembly, inlined instead of read by path.
        '@platformatic/wasm-utils$': '@platformatic/wasm-utils/bundled',
      },
    },
    // `paths` in tsconfig.json lead to the sources.
    tsconfig: false,
    treeshake: {
      moduleSideEffects: [
        { test: /@kubernetes[/]client-node|@platformatic[/]kafka[/]dist[/]registries/, sideEffects: false },
      ],
    },
    // All modules are read at once: how long one takes says nothing.
    checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
    plugins: [sources, temporalWorkerPaths(dist)],
  });
  const { output } = await bundle.write({
    dir: join(dist, folder),
    format: 'esm',
    sourcemap: true,
    sourcemapExcludeSources: true,
    comments: { legal: true, annotation: false, jsdoc: false },
    chunkFileNames: `${name}-parts/[name]-[hash].js`,
  });
  await bundle.close();
  requireDependencies(dirname(dist), [...outside], name);
  const chunks = output.filter((part) => part.type === 'chunk');
  const packages = { inside: packagesIn(dirname(dist), chunks), outside: [...outside].sort() };
  return { name, bytes: Buffer.byteLength(output[0].code), packages };
}

function packagesIn(root: string, chunks: readonly OutputChunk[]): InstalledPackage[] {
  const files = chunks.flatMap(({ moduleIds }) => moduleIds).filter((id) => id.includes('node_modules'));
  const inside = new Map(files.map((file) => packageOfFile(root, file)).map((found) => [found.path, found]));
  return [...inside.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}
