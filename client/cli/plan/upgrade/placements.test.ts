import { expect, it } from 'vitest';
import { RAMEN_ANNOTATIONS } from '../../../../api/placement/names.js';
import { assessUpgrade } from './assess.js';
import { listPlacementFeaturesInUse, listPlacementWorkflowOwners } from './placements.js';

const control = (name: string) => ({
  metadata: { namespace: 'shop', name },
  spec: { placementRef: { name } },
});
const work = (name: string, volSync: object) => ({
  metadata: { name: `${name}-shop-vrg-mw` },
  spec: {
    workload: {
      manifests: [
        {
          kind: 'VolumeReplicationGroup',
          metadata: { name },
          spec: { replicationState: 'secondary', volSync },
        },
      ],
    },
  },
});
const OBJECTS: Record<string, object[]> = {
  DRPlacementControl: ['plain', 'files', 'old'].map(control),
  ManifestWork: [work('plain', {}), work('files', { rdSpec: [{ protectedPVC: { name: 'data' } }] })],
  PlacementRule: [
    { metadata: { namespace: 'shop', name: 'old', annotations: { [RAMEN_ANNOTATIONS.drpcName]: 'old' } } },
    { metadata: { namespace: 'shop', name: 'plain' } },
  ],
};

it('refuses a downgrade while a placement uses VolSync or a PlacementRule [P25.2]', async () => {
  const list = ({ kind }: { kind: string }) => Promise.resolve({ items: OBJECTS[kind] });
  const placements = await listPlacementFeaturesInUse({ list } as never);
  expect(placements).toEqual([
    'placement shop/files uses VolSync',
    'placement shop/old uses a PlacementRule',
  ]);
  const programs = [{ version: '0.2.1' }] as never;
  const assess = (version: string) =>
    assessUpgrade({ target: { version }, kept: [], programs, definitions: [], runs: [], placements })
      .obstacles;
  expect(assess('0.1.0')).toMatchObject([
    { reason: 'placements', what: expect.stringContaining(placements.join(', ')) },
  ]);
  expect(assess('0.2.0')).toEqual([]);
});

it('refuses a downgrade to 0.2.0 while a placement or DRCluster has a workflow [P25.2]', async () => {
  const epoch = JSON.stringify({ epoch: 1, workflowId: 'x/uid/1', firstRunId: 'run' });
  const managed = {
    metadata: { name: 'a', uid: 'uid', annotations: { 'dr.bkbcs.tencent.com/workflow': epoch } },
  };
  const list = () => Promise.resolve({ items: [managed, control('of-ramen')] });
  const placementWorkflows = await listPlacementWorkflowOwners({ list } as never);
  expect(placementWorkflows).toEqual(['DRPlacementControl a', 'DRCluster a']);
  const state = {
    kept: [],
    programs: [{ version: '0.3.0' }] as never,
    definitions: [],
    runs: [],
    placementWorkflows,
  };
  expect(assessUpgrade({ ...state, target: { version: '0.2.0' } }).obstacles).toMatchObject([
    { reason: 'waits' },
  ]);
  const upgraded = { ...state, programs: [{ version: '0.4.0' }] as never };
  expect(assessUpgrade({ ...upgraded, target: { version: '0.3.0' } }).obstacles).toMatchObject([
    { reason: 'turns' },
  ]);
});
