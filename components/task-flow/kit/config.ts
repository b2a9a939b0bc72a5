/** The settings of an operator. */
import type { Operator } from '../../../api/task-flow/operator.js';
import { durationIn, WEBHOOK } from '../../../crd-bridge/config.js';
import { operatorInstallationName } from '../../../crd-bridge/task-flow/review.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues, ComponentDefinition } from '../../../runtime/options/option.js';
import { INSTALLATION, KEYS, probeOptions } from '../../../runtime/options/shared.js';
import { count, oneOf, text } from '../../../runtime/options/types.js';

const PROBES = probeOptions('none');

const OPTIONS = {
  kubeconfig: INSTALLATION.kubeconfig,
  namespace: INSTALLATION.namespace,
  ...group('Flows', {
    only: optional(oneOf('bridge', 'worker'), {
      description: 'run only one component, so that each can have its own ServiceAccount',
      otherwise: 'both',
    }),
    concurrency: setting(count(), '64', {
      description:
        'maximum number of concurrent tasks; the same number of read-only checks can run in addition',
    }),
    sweep: setting(durationIn({ insteadOfZero: 0 }), '30s', {
      description: 'interval between checks of all idle objects; 0s disables them',
    }),
    backoff: setting(durationIn(), '1s', {
      description: 'delay before the first retry of a flow; doubles up to 10m',
    }),
    'take-up-wait': setting(durationIn({ insteadOfZero: 0 }), '20s', {
      description: 'how long a workflow that replaces another waits before its first task',
    }),
    silence: setting(durationIn(), '2m', {
      description: "interval between checks that an object's workflow is still running",
    }),
    'lease-namespace': optional(text, {
      description: 'namespace of the Lease of the operator that this one replaces',
      otherwise: "the operator's default",
    }),
    'unsealed-steering': setting(oneOf('Stop', 'All'), 'Stop', {
      description:
        'what a Temporal signal without a rescue object may do: cancel a flow (Stop), or also retry, skip and reset (All)',
    }),
  }),
  ...WEBHOOK,
  'encryption-keys': KEYS['encryption-keys'],
  'health-host': PROBES['health-host'],
  'health-port': PROBES['health-port'],
  'log-level': PROBES['log-level'],
};

export type OperatorConfig = OptionValues<typeof OPTIONS>;

/** Describes the operator's command line: its name, summary and options. */
export function describeOperatorProgram(operator: Operator): ComponentDefinition<typeof OPTIONS> {
  const name = operatorInstallationName(operator);
  const service = `${name}:443`;
  return {
    name,
    summary: `Manages ${operator.definitions.map(({ kind }) => kind.kind).join(', ')}.`,
    options: {
      ...OPTIONS,
      'webhook-service': { ...OPTIONS['webhook-service'], absent: service, absentText: service },
    },
  };
}
