import { BRIDGE } from '../../../crd-bridge/config.js';
import { GATEWAY } from '../../../components/migration/gateway/config.js';
import { HUB_AGENT } from '../../../components/migration/hub-agent/config.js';
import { describeOperatorProgram } from '../../../components/task-flow/kit/config.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { environmentVariablesFor, type OptionTable } from '../../../runtime/options/option.js';
import { SERVER } from '../../../components/terraform/server/config.js';
import { WORKER } from '../../../worker/config.js';

const COMPONENTS: Record<string, { options: OptionTable; prefix?: string }> = {
  bridge: BRIDGE,
  worker: WORKER,
  server: SERVER,
  gateway: GATEWAY,
  'hub-agent': HUB_AGENT,
  operator: describeOperatorProgram(oceanbase),
};

/** The flags and environment variables of every long-running component, hidden and deprecated ones included. */
export function listSettings(): string[] {
  return Object.entries(COMPONENTS).flatMap(([component, { options, prefix }]) =>
    Object.entries(options).flatMap(([name, option]) => [
      `setting ${component} --${name}`,
      ...environmentVariablesFor(name, option, prefix).flatMap((variable) => [
        `setting ${component} ${variable}`,
        `variable ${variable}`,
      ]),
    ]),
  );
}
