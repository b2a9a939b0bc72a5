/** Options that hub agent and gateway share. */
import { readFileSync } from 'node:fs';
import { group, optional } from '../../../runtime/options/option.js';
import { KEYS, probes } from '../../../runtime/options/shared.js';
import { matching, path } from '../../../runtime/options/types.js';

const { 'metrics-exemplars': _exemplars, 'profile-port': _profiles, ...plainProbes } = probes('none');

/** Probes, metrics and the log. */
export const SATELLITE_PROBES = group('Probes, metrics and log', plainProbes);

/** Whose tasks the program takes from Temporal. */
export const GLOBAL_LINK = group('The global hub', {
  global: optional(matching('id', 'eight hexadecimal digits', /^[0-9a-f]{8}$/), {
    means: 'id of the global hub, as "drover migration agents key" prints it',
  }),
  'voucher-keys': optional(path, {
    means: 'file of its public keys, separated by spaces; read anew for each task',
    see: 'migration.md',
  }),
  'encryption-keys': KEYS['encryption-keys'],
});

/** The keys of `--voucher-keys` as they are now, so that a rotation needs no restart. */
export const readPublicKeys = (file: string | undefined): string[] =>
  file === undefined ? [] : readFileSync(file, 'utf8').split(/\s+/).filter(Boolean);
