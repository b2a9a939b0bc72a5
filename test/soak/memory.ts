/** Reads the memory usage and memory limits of the bridge and worker. */
import { readFile } from 'node:fs/promises';
import { parseAllDocuments } from 'yaml';
import { canMeasureUsage, resetPeak, readProcessUsage } from '../../bench/lib/processes.js';
import type { Endpoints } from '../../local/endpoints.js';

export type MeasuredComponent = 'bridge' | 'worker';

const COMPONENTS: readonly MeasuredComponent[] = ['bridge', 'worker'];
const MIB: Record<string, number> = { Ki: 1 / 1024, Mi: 1, Gi: 1024 };

/**
 * Reads the memory limit, in MiB, that the manifests set for a component.
 *
 * @throws Error if they do not set exactly one
 */
export async function readMemoryLimit(component: MeasuredComponent): Promise<number> {
  const path = `deploy/programs/${component}.yaml`;
  const limits = parseAllDocuments(await readFile(path, 'utf8'))
    .map((document) => document.toJS() as Manifest | null)
    .filter((object) => object?.kind === 'Deployment')
    .flatMap((object) => object?.spec?.template?.spec?.containers ?? [])
    .map((container) => container.resources?.limits?.memory);
  const [, amount, unit = ''] = /^(\d+)(Ki|Mi|Gi)$/.exec(limits[0] ?? '') ?? [];
  const factor = MIB[unit];
  if (limits.length !== 1 || amount === undefined || factor === undefined)
    throw new Error(`${path} sets the memory limits "${limits.join('", "')}"; expected one, such as 512Mi`);
  return Number(amount) * factor;
}

interface Manifest {
  kind?: string;
  spec?: {
    template?: { spec?: { containers?: { resources?: { limits?: { memory?: string } } }[] } };
  };
}

/** Current resident memory and its peak since the last reading, in MiB. Empty on platforms that cannot measure it. */
export type ComponentMemory = Partial<Record<MeasuredComponent, { rssMiB: number; peakMiB: number }>>;

/** Reads the memory usage of both components and resets their peaks. */
export async function readMemoryUsage({ pids }: Endpoints): Promise<ComponentMemory> {
  if (!canMeasureUsage) return {};
  const memory: ComponentMemory = {};
  for (const component of COMPONENTS) {
    const pid = pids[component];
    if (pid === null) throw new Error(`the ${component} is not running`);
    const usage = await readProcessUsage(pid);
    if (usage === undefined) throw new Error(`the ${component} (process ${pid}) has exited`);
    memory[component] = { rssMiB: usage.rssMiB, peakMiB: usage.peakMiB };
    await resetPeak(pid);
  }
  return memory;
}

export const formatMemory = (memory: ComponentMemory): string =>
  Object.entries(memory)
    .map(
      ([component, { rssMiB, peakMiB }]) =>
        `${component} ${rssMiB.toFixed(0)} (peak ${peakMiB.toFixed(0)}) MiB`,
    )
    .join(', ');
