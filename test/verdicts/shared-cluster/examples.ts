/** Histories that every run plays, so that each rule meets the situations that it is meant for. */
import type { Change, Command, History } from './histories.js';

const failover = { do: 'run', plan: 'failover' } as const;
const change = (what: Change): Command => ({ do: 'change', what });

export const EXAMPLES: Record<string, History> = {
  'a release during the failover': { steps: ['point'], commands: [failover, change('release')] },
  'a retired API version': { steps: ['writer'], commands: [failover, change('retiredVersion')] },
  'retention after a second attempt': {
    steps: ['stop'],
    commands: [{ ...failover, fault: 'refusal' }, failover, { do: 'retention' }],
  },
  'a repair between two attempts': {
    steps: ['stop'],
    commands: [{ ...failover, fault: 'refusal' }, change('repair'), failover],
  },
  'a second failover after a failback that left an object': {
    steps: ['store'],
    commands: [failover, { do: 'run', plan: 'failback' }, failover],
  },
  'a deleted owner and its dependent': { steps: ['owner'], commands: [failover] },
  'a deleted claim': { steps: ['claim'], commands: [failover] },

  'GitOps before the health check': {
    steps: [],
    gateBefore: 'up',
    commands: [{ ...failover, during: 'gitOpsOfNew' }],
  },
  'GitOps after the health check': { steps: [], commands: [{ ...failover, during: 'gitOpsOfNew' }] },
  'GitOps during a second attempt': {
    steps: [],
    commands: [
      { ...failover, fault: 'refusal' },
      { ...failover, during: 'gitOpsOfNew' },
    ],
  },
  'a webhook that lowers replicas': { steps: [], commands: [change('capWebhook'), failover] },
  'an Apply on a terminating object': { steps: ['entry'], commands: [change('slowFinalizer'), failover] },
  'a skipped health check': {
    steps: [],
    onFailure: 'Pause',
    commands: [{ ...failover, fault: 'podQuota', skips: true }],
  },

  "another team's claim": { steps: ['standby'], commands: [failover, change('tenant')] },
  "another plan's objects": {
    steps: ['standby'],
    commands: [failover, { do: 'run', plan: 'pay' }, { do: 'revert', of: 'shop' }],
  },

  'claims and an edit without consent': {
    steps: ['ledger', 'standby', 'disk', 'store'],
    commands: [failover, change('note')],
  },
  'claims and an edit with consent': {
    steps: ['standby', 'disk'],
    consents: true,
    commands: [failover, change('note')],
  },
  'the claim of a first attempt, with consent': {
    steps: ['disk'],
    consents: true,
    commands: [{ ...failover, fault: 'refusal' }, failover],
  },
  'claims in a rollback': {
    steps: ['ledger', 'disk', 'store'],
    onFailure: 'Rollback',
    commands: [{ ...failover, fault: 'refusal' }],
  },

  'a drill that holds': { steps: [], commands: [{ do: 'drill', plan: 'rehearsal', holds: true }, failover] },
  'a drill with a rollback': {
    steps: [],
    hasCustomRollback: true,
    commands: [failover, { do: 'drill', plan: 'rehearsal' }],
  },

  'a Wait for a Secret': { steps: [], commands: [{ ...failover, fault: 'wrongSecret' }] },
  'a conflict with a database URL': { steps: ['route'], commands: [failover, change('edit')] },
  'an expired token': { steps: [], commands: [{ ...failover, fault: 'expiredToken' }] },

  'a rerun of StatefulSets': { steps: ['ledger', 'store'], commands: [failover, failover] },
  'a forward failback': { steps: ['stop', 'route'], commands: [failover, { do: 'run', plan: 'failback' }] },
};
