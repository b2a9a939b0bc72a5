/** The faults that can be injected into the hub and its clusters. `env.reset()` clears all of them. */
import type { PlacementTestEnv, TestSite } from '../../placement/support/environment.js';

export const PLACEMENT_FAULTS = {
  bridge: (env) => env.kill('bridge'),
  worker: (env) => env.kill('worker'),
  Temporal: (env) => env.kill('temporal'),
  'hub API': (env) => env.kill('apiserver'),
  'hub etcd': (env) => env.kill('etcd'),
  'cluster API': (_, site) => site.kill('apiserver'),
  agents: (_, site) => site.kill('agents'),
  S3: (_, site) => site.kill('s3'),
  partition: (_, site) => site.updateSettings({ partition: true, storagePartition: true }),
  'interrupted sync': (_, site) => site.updateSettings({ syncInterrupted: true }),
  'stale views': (_, site) => site.updateSettings({ viewDead: true }),
  'slow views': (_, site) => site.updateSettings({ viewDelay: 7000 }),
  'bad views': (_, site) => site.updateSettings({ viewMalformed: 'otherKind' }),
} satisfies Record<string, (env: PlacementTestEnv, site: TestSite) => Promise<void>>;

export type PlacementFaultName = keyof typeof PLACEMENT_FAULTS;
export const PLACEMENT_FAULT_NAMES = Object.keys(PLACEMENT_FAULTS) as PlacementFaultName[];
