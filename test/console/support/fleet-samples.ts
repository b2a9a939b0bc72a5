/** A site that is lost, with applications before and during their move. */
import { buildMoveDefinitions } from '../../../api/plan/application/plans.js';
import { sampleApplication, sampleMove, whileSilent } from '../../../api/plan/testing/sample-applications.js';
import {
  at,
  sampleAction,
  sampleApproval,
  sampleCondition,
  sampleStage,
} from '../../../api/plan/testing/sample-runs.js';
import { pathOf } from './samples.js';

const CONTESTED = {
  reason: 'Contested',
  subject: 'flux-system/Kustomization/search',
  site: 'site-b',
  message:
    'site-b: flux-system/Kustomization/search declares Deployment/web /spec/replicas, and would undo a move',
  lines: 'spec:\n  ignore:\n    - target: { kind: Deployment }\n      paths: [/spec/replicas]',
};

export function createFleetSamples() {
  const moving = (name: string, running: boolean) =>
    sampleApplication(name, {
      ...whileSilent(),
      move: { execution: `${name}-to-site-b-k7d2m`, startTime: at(250), running, unfinished: !running },
      conditions: [
        sampleCondition(
          'Ready',
          running ? 'Unknown' : 'False',
          running ? 'Moving' : 'MoveUnfinished',
          'a move has stopped halfway',
        ),
      ],
    });
  const [billing, wiki] = [moving('billing', true), moving('wiki', false)];
  const checkout = sampleApplication(
    'checkout',
    {
      ...whileSilent(),
      activeSite: 'site-b',
      sites: [whileSilent().sites[0], { name: 'site-b', state: 'Running', since: at(270) }],
      data: undefined,
    },
    280,
  );
  const search = sampleApplication('search', whileSilent(CONTESTED));
  const approval = {
    ...sampleApproval(),
    message: 'Move the data from site-a to site-b, and then approve: StatefulSet/db.',
  };
  const asking = sampleAction('data-is-moved', 255, 255, {
    type: 'Approval',
    phase: 'Running',
    completionTime: undefined,
    outputs: { approval },
  });
  const start = (more = {}) =>
    sampleStage('start', [
      sampleAction('start-workloads', 255, 270, { type: 'Workloads', effect: 'Done', ...more }),
    ]);
  const recovered = sampleMove(checkout, {
    phase: 'Succeeded',
    completionTime: at(270),
    stageStatuses: [start()],
  });
  const { plans, workflows } = buildMoveDefinitions(search);
  return {
    search,
    recovered,
    objects: [
      sampleApplication('shop', whileSilent()),
      // Its last survey was before the loss.
      sampleApplication('mail', {}, 200),
      ...[search, billing, wiki, checkout, recovered],
      sampleMove(billing, {
        phase: 'Running',
        waitingFor: 'Approval',
        stageStatuses: [sampleStage('data', [asking], { phase: 'Running' })],
      }),
      sampleMove(wiki, {
        phase: 'Failed',
        completionTime: at(270),
        stageStatuses: [
          start({ phase: 'Failed', message: 'not ready: Deployment/web (0 of 3 pods are ready)' }),
        ],
      }),
      ...[...plans, ...workflows].map((one) => ({
        ...one,
        metadata: { ...one.metadata, uid: `uid-${one.metadata.name}` },
      })),
    ],
  };
}

const TEAMS = ['billing', 'catalog', 'checkout', 'mail', 'orders', 'search', 'shop', 'wiki'];

export const createLostSite = (length: number) =>
  Array.from({ length }, (_, index) =>
    sampleApplication(
      `${TEAMS[index % TEAMS.length]}-${index + 1}`,
      index === 5 ? whileSilent(CONTESTED) : whileSilent(),
    ),
  );

export const listFleetPages = ({ search, recovered } = createFleetSamples()): Record<string, string> => ({
  sites: '/',
  group: '/moves/site-a',
  application: pathOf(search),
  'application-inventory': pathOf(search, 'inventory'),
  emergency: pathOf(recovered),
});
