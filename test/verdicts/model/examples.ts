/** Cases that every run plays, so that the rules on consent apply whatever the seed is. */
import type { Case, Stage } from './cases.js';

type Step = Stage['steps'][number];

const step = (more: Partial<Step> = {}): Step => ({
  kind: 'request',
  needs: 0,
  when: 'always',
  answers: [],
  undo: 'works',
  isTolerated: false,
  existsBefore: true,
  ...more,
});
const stage = (steps: Step[]): Stage => ({
  steps,
  order: 'list',
  failurePolicy: 'FailFast',
  items: ['x'],
  rollbackHooks: 'none',
});
const plan = (steps: Step[], more: Partial<Case> = {}): Case => ({
  stages: [stage(steps)],
  nested: stage([step({ undo: 'none' })]),
  onFailure: 'Stop',
  failurePolicy: 'Stop',
  recoveredAfter: undefined,
  runMode: 'Planned',
  drill: 'none',
  drillZone: 'test',
  drillDefault: 'Run',
  decisions: [],
  approvals: [],
  repeatsRequests: false,
  accident: 'none',
  undoUnknown: false,
  continuations: [],
  passesTicket: false,
  route: 'url',
  hasFinally: false,
  consent: 'oneByOne',
  ...more,
});

const [fence, promotion] = [step({ kind: 'write' }), step({ undo: 'none' })];

export const EXAMPLES: Record<string, Case> = {
  'two promotions, of which one is nested': plan([fence, promotion, step({ kind: 'nested' })]),
  'a rollback that meets a promotion': plan([step(), promotion, step(), step({ answers: ['refused'] })], {
    onFailure: 'Rollback',
  }),
  'a marked step, and a promotion that was refused': plan([
    fence,
    step({ undo: 'marked' }),
    { ...promotion, answers: ['refused'] },
  ]),
  'a promotion by the second attempt': plan([fence, step({ answers: ['slow'] }), promotion], {
    accident: 'preempt',
  }),
  'a nested promotion that the backup does not know': plan(
    [step({ answers: ['slow'] }), step({ kind: 'nested' })],
    {
      accident: 'restore',
      undoUnknown: true,
    },
  ),
  'a target that stays silent': plan([step({ kind: 'dead', isTolerated: true }), fence], {
    runMode: 'Emergency',
  }),
};
