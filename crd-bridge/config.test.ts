import { describe, expect, it } from 'vitest';
import { readOptions } from '../runtime/options/read-options.js';
import { BRIDGE } from './config.js';

type Env = Record<string, string>;
const read = (argv: string[], env: Env = {}) => {
  const result = readOptions(BRIDGE, argv, env);
  if (result.kind !== 'values') throw new Error(JSON.stringify(result));
  return result.values;
};
const optionErrors = (argv: string[], env: Env = {}): string => {
  const result = readOptions(BRIDGE, argv, env);
  return result.kind === 'invalid' ? result.problems.join('\n') : result.kind;
};

describe('bridge options', () => {
  it('have defaults that fail closed [S5.55]', () => {
    expect(read([])).toMatchObject({
      'controller-identity': false,
      'health-host': '127.0.0.1',
      'delete-wait': 120_000,
      'undo-step': 900_000,
      settle: 300_000,
      'stop-wait': 300_000,
      'orphan-confirm': 30_000,
      silence: 30_000,
      'task-wait': 30_000,
      'last-attempt': 10_000,
    });
  });

  it.each([
    ['silence', '0s', 1000, 'must be greater than zero; using 1s'],
    ['orphan-interval', '8760h', 576 * 3_600_000, 'using the maximum, 576h'],
    ['plan-wait', '8760h', 576 * 3_600_000, 'using the maximum, 576h'],
    ['undo-step', '0s', 576 * 3_600_000, 'must be greater than zero; using 576h'],
    ['webhook-certificate-life', '0s', 3_600_000, 'must be greater than zero; using 1h'],
    ['kubeconfig', '', undefined, 'ignored because it is empty'],
  ])('accept --%s=%s, as the first release did, with a warning', (name, given, value, warning) => {
    const result = readOptions(BRIDGE, [`--${name}=${given}`], {});
    expect(result).toMatchObject({ values: { [name]: value }, warnings: [expect.stringContaining(warning)] });
  });

  it('do not take the name of an object property for a boolean', () => {
    expect(optionErrors(['--controller-identity=constructor'])).toContain('expected true or false');
  });

  it('keep durations that are in range, and reject negative ones', () => {
    expect(optionErrors(['--silence=-1s'])).toContain('expected a duration');
    expect(readOptions(BRIDGE, ['--silence=576h', '--settle=1ms'], {})).toMatchObject({ warnings: [] });
    expect(read(['--plan-wait=0s', '--ttl-after-finished=8760h'])).toMatchObject({
      'plan-wait': 0,
      'ttl-after-finished': 8760 * 3_600_000,
    });
  });

  it('disable retention by default, and ignore empty retention variables', () => {
    const env = { DROVER_HISTORY_LIMIT: '', DROVER_TTL_AFTER_FINISHED: '' };
    for (const values of [read([]), read([], env)]) {
      expect(values['history-limit']).toBeUndefined();
      expect(values['ttl-after-finished']).toBeUndefined();
    }
    expect(read(['--history-limit=0', '--ttl-after-finished=24h'])).toMatchObject({
      'history-limit': 0,
      'ttl-after-finished': 86_400_000,
    });
    expect(optionErrors(['--history-limit=-1'])).toContain('an integer of at least 0');
    expect(optionErrors(['--ttl-after-finished=soon'])).toContain('a duration');
  });

  it('disable admission without a port, and accept certificate files only as a pair', () => {
    expect(read([])).toMatchObject({ 'webhook-register': true, 'webhook-certificate-life': 90 * 86_400_000 });
    expect(read([])['webhook-port']).toBeUndefined();
    const env = { DROVER_WEBHOOK_PORT: '9443', DROVER_WEBHOOK_REGISTER: 'false' };
    expect(read([], env)).toMatchObject({ 'webhook-port': 9443, 'webhook-register': false });
    expect(optionErrors(['--webhook-cert=a'])).toContain('webhook-key');
    expect(optionErrors(['--webhook-url=http://x'])).toContain('https');
    expect(optionErrors(['--webhook-service=a/b'])).toContain('NAME:PORT');
  });

  it('require distinct ports, except that probes and metrics may share one', () => {
    expect(optionErrors(['--webhook-port=9443', '--profile-port=9443'])).toBe(
      '--profile-port and --webhook-port are both 9443: use a different port for each',
    );
    expect(optionErrors(['--health-port=8081', '--metrics-port=8081'])).toBe('values');
    expect(optionErrors(['--health-port=0', '--profile-port=0'])).toBe('values');
  });

  it('require encryption keys for the codec endpoint', () => {
    expect(optionErrors(['--codec-port=8088'])).toContain('--encryption-keys');
    expect(optionErrors(['--codec-port=8088'], { DROVER_ENCRYPTION_KEYS: '' })).toContain(
      'DROVER_ENCRYPTION_KEYS=""',
    );
    expect(
      read(['--codec-port=8088', '--encryption-keys=/keys', '--codec-origins=https://a, https://b']),
    ).toMatchObject({
      'codec-origins': ['https://a', 'https://b'],
    });
  });

  it('check for the previous controller unless the check is disabled', () => {
    expect(read([])['previous-controller']).toEqual(['drplan-controller']);
    expect(read([], { DROVER_PREVIOUS_CONTROLLER: '' })['previous-controller']).toEqual([]);
    expect(read(['--previous-controller='])['previous-controller']).toEqual([]);
  });
});
