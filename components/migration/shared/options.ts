/** Options shared by the hub agent and the gateway. */
import { readFileSync } from 'node:fs';
import { group, optional } from '../../../runtime/options/option.js';
import { KEYS, probeOptions } from '../../../runtime/options/shared.js';
import { matching, path } from '../../../runtime/options/types.js';

const { 'metrics-exemplars': _exemplars, 'profile-port': _profiles, ...plainProbes } = probeOptions('none');

export const REMOTE_COMPONENT_PROBES = group('Probes, metrics and log', plainProbes);

/** Identifies the global hub whose Temporal tasks the component handles. */
export const GLOBAL_HUB_OPTIONS = group('The global hub', {
  global: optional(matching('id', 'eight hexadecimal digits', /^[0-9a-f]{8}$/), {
    description: 'ID of the global hub, as printed by "drover migration agents key"',
  }),
  'voucher-keys': optional(path, {
    description: "file with the global hub's public keys, separated by spaces; reread for each task",
    see: 'hub-migration/overview.md',
  }),
  'encryption-keys': KEYS['encryption-keys'],
});

/** Reads the current keys from the `--voucher-keys` file, so that key rotation needs no restart. */
export const readPublicKeys = (file: string | undefined): string[] =>
  file === undefined ? [] : readFileSync(file, 'utf8').split(/\s+/).filter(Boolean);
