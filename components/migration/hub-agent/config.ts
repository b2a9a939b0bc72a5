import { TRANSPORTS } from '../../../api/migration/hub-link.js';
import { EVENT_TRANSPORT_OPTIONS } from '../shared/events/settings.js';
import {
  group,
  optional,
  setting,
  type OptionValues,
  type ComponentDefinition,
} from '../../../runtime/options/option.js';
import { GLOBAL_HUB_OPTIONS, REMOTE_COMPONENT_PROBES } from '../shared/options.js';
import { INSTALLATION } from '../../../runtime/options/shared.js';
import { oneOf, text } from '../../../runtime/options/types.js';

const OPTIONS = {
  ...group('The hub', {
    hub: optional(
      { ...text, placeholder: 'name' },
      { description: "name of this hub's ManagedCluster on the global hub" },
    ),
    kubeconfig: INSTALLATION.kubeconfig,
    namespace: optional(
      { ...text, placeholder: 'name' },
      {
        description: "namespace of the agent's key and of the Placements that migrations refer to",
        otherwise: "the pod's namespace",
      },
    ),
    transport: setting(oneOf(...TRANSPORTS), 'native', {
      description: 'native: receive tasks from Temporal; kafka, http: receive CloudEvents',
    }),
  }),
  ...GLOBAL_HUB_OPTIONS,
  ...EVENT_TRANSPORT_OPTIONS,
  ...REMOTE_COMPONENT_PROBES,
};

const REQUIRED = {
  native: ['hub', 'global', 'voucher-keys'],
  kafka: ['hub', 'kafka-config'],
  http: ['hub', 'http-config'],
} as const;

/** The agent's option values, by option name. */
export type HubAgentConfig = OptionValues<typeof OPTIONS>;

export const HUB_AGENT: ComponentDefinition<typeof OPTIONS> = {
  name: 'hub-agent',
  summary: 'Runs migration steps on one hub. Configure Temporal with the standard TEMPORAL_* variables.',
  options: OPTIONS,
  check: (values) =>
    REQUIRED[values.transport]
      .filter((name) => values[name] === undefined)
      .map((name) => `--${name} is required with --transport ${values.transport}`),
};
