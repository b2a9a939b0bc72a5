import { MIRROR_DEBOUNCE_MS, type BridgeConfig } from '../config.js';
import type { IacSettings } from './types.js';

/** Reads the Terraform settings from the bridge's flags. */
export function readIacSettings(config: BridgeConfig): IacSettings {
  const account = config['default-service-account'];
  const globalNamespace = config['iac-global-namespace'];
  return {
    ...(globalNamespace !== undefined && { globalNamespace }),
    ...(account !== undefined && { defaultServiceAccount: account }),
    controllerIdentity: config['controller-identity'],
    authorization: config.authorization,
    isVerified: config['webhook-port'] !== undefined,
    allowUnverified: config['unverified-approvals'],
    killAfterMs: config['iac-kill-after'],
    hostSilenceMs: config['iac-host-silence'],
    mirror: { debounceMs: MIRROR_DEBOUNCE_MS, intervalMs: config['mirror-interval'] },
  };
}
