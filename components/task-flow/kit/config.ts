/** What can be set on an operator. */
import type { Operator } from '../../../api/task-flow/operator.js';
import { durationIn, WEBHOOK } from '../../../crd-bridge/config.js';
import { installationName } from '../../../crd-bridge/task-flow/review.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues, Program } from '../../../runtime/options/option.js';
import { INSTALLATION, KEYS, probes } from '../../../runtime/options/shared.js';
import { count, oneOf, text } from '../../../runtime/options/types.js';

const PROBES = probes('none');

const OPTIONS = {
  kubeconfig: INSTALLATION.kubeconfig,
  namespace: INSTALLATION.namespace,
  ...group('Flows', {
    only: optional(oneOf('bridge', 'worker'), {
      means: 'run one half, so that each can have an account of its own',
      otherwise: 'both',
    }),
    concurrency: setting(count(), '64', { means: 'tasks that run at once; as many looks run beside them' }),
    sweep: setting(durationIn({ min: 0 }), '30s', {
      means: 'time between two looks at all idle objects; 0s: never',
    }),
    backoff: setting(durationIn(), '1s', {
      means: 'wait before the first retry of a flow; it doubles up to 10m',
    }),
    'take-up-wait': setting(durationIn({ min: 0 }), '20s', {
      means: 'how long a workflow that replaces another waits before its first task',
    }),
    silence: setting(durationIn(), '2m', {
      means: 'time between two checks that the workflow of an object still runs',
    }),
    'lease-namespace': optional(text, {
      means: 'namespace of the Lease of the operator that this one replaces',
      otherwise: 'its usual one',
    }),
    'unsealed-steering': setting(oneOf('Stop', 'All'), 'Stop', {
      means: 'what a signal alone may do: cancel a flow, or also retry, skip and reset',
    }),
  }),
  ...WEBHOOK,
  'encryption-keys': KEYS['encryption-keys'],
  'health-host': PROBES['health-host'],
  'health-port': PROBES['health-port'],
  'log-level': PROBES['log-level'],
};

export type OperatorConfig = OptionValues<typeof OPTIONS>;

/** An operator as a program. */
export function programOf(operator: Operator): Program<typeof OPTIONS> {
  const name = installationName(operator);
  const service = `${name}:443`;
  return {
    name,
    summary: `Looks after ${operator.definitions.map(({ kind }) => kind.kind).join(', ')}.`,
    options: {
      ...OPTIONS,
      'webhook-service': { ...OPTIONS['webhook-service'], absent: service, absentText: service },
    },
  };
}
