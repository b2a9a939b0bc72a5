/** The faults that can be injected into the hub and its clusters. `env.reset()` clears all of them. */
import type { Stand, TestSite } from '../../placement/support/stand.js';

export const FAULTS = {
  bridge: (stand) => stand.kill('bridge'),
  worker: (stand) => stand.kill('worker'),
  Temporal: (stand) => stand.kill('temporal'),
  'hub API': (stand) => stand.kill('apiserver'),
  'hub etcd': (stand) => stand.kill('etcd'),
  'cluster API': (_, site) => site.kill('apiserver'),
  agents: (_, site) => site.kill('agents'),
  S3: (_, site) => site.kill('s3'),
  partition: (_, site) => site.knobs({ partition: true, storagePartition: true }),
  'stale views': (_, site) => site.knobs({ viewDead: true }),
  'bad views': (_, site) => site.knobs({ viewMalformed: 'otherKind' }),
} satisfies Record<string, (stand: Stand, site: TestSite) => Promise<void>>;

export type FaultName = keyof typeof FAULTS;
export const FAULT_NAMES = Object.keys(FAULTS) as FaultName[];
