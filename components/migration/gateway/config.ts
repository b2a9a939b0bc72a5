import { EVENT_TRANSPORT_OPTIONS } from '../shared/events/settings.js';
import {
  group,
  setting,
  type OptionValues,
  type ComponentDefinition,
} from '../../../runtime/options/option.js';
import { INSTALLATION } from '../../../runtime/options/shared.js';
import { GLOBAL_HUB_OPTIONS, REMOTE_COMPONENT_PROBES } from '../shared/options.js';
import { onOff } from '../../../runtime/options/types.js';

const OPTIONS = {
  kubeconfig: INSTALLATION.kubeconfig,
  namespace: INSTALLATION.namespace,
  ...GLOBAL_HUB_OPTIONS,
  ...EVENT_TRANSPORT_OPTIONS,
  ...group('CloudEvents', {
    'trust-shared-status-topic': setting(onOff, 'false', {
      description:
        'also read the status topic that hubs share, although any hub can impersonate another there',
    }),
  }),
  ...REMOTE_COMPONENT_PROBES,
};

/** The gateway's option values, by option name. */
export type GatewayConfig = OptionValues<typeof OPTIONS>;

export const GATEWAY: ComponentDefinition<typeof OPTIONS> = {
  name: 'gateway',
  summary:
    'Connects migrations to agents that use CloudEvents. Configure Temporal with the standard TEMPORAL_* variables.',
  options: OPTIONS,
  check: (values) => [
    ...(['global', 'voucher-keys'] as const)
      .filter((name) => values[name] === undefined)
      .map((name) => `--${name} is required`),
    ...((values['kafka-config'] ?? values['http-config']) === undefined
      ? ['--kafka-config or --http-config is required']
      : []),
  ],
};
