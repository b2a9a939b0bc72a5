/** The bridge's settings for the alarm endpoint. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues } from '../../../runtime/options/option.js';
import { host, path, port } from '../../../runtime/options/types.js';

export const ALARMS = group('Alarm endpoint', {
  'alarm-port': optional(port, {
    description:
      "port at which triggers receive Alertmanager's webhook; requires --alarm-cert and --alarm-key",
    otherwise: 'no alarms',
    see: 'plans/triggers.md',
  }),
  'alarm-host': setting(host, '127.0.0.1', {
    description: 'bind address of the alarm endpoint; use :: in a pod',
  }),
  'alarm-cert': optional(path, { description: 'serving certificate file of the alarm endpoint' }),
  'alarm-key': optional(path, { description: 'private key file for --alarm-cert' }),
});

/** Returns the conflicts among these settings. */
export function checkAlarmOptions(values: OptionValues<typeof ALARMS>): string[] {
  const given = [values['alarm-port'], values['alarm-cert'], values['alarm-key']].filter(
    (value) => value !== undefined,
  );
  return given.length === 0 || given.length === 3
    ? []
    : ['--alarm-port, --alarm-cert and --alarm-key must be set together'];
}
