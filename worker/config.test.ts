import { describe, expect, it } from 'vitest';
import { readOptions } from '../runtime/options/read-options.js';
import { WORKER } from './config.js';

type Env = Record<string, string>;
const read = (env: Env, argv: string[] = []) => {
  const result = readOptions(WORKER, argv, env);
  if (result.kind !== 'values') throw new Error(JSON.stringify(result));
  return result.values;
};
const problem = (env: Env): string => {
  const result = readOptions(WORKER, [], env);
  return result.kind === 'invalid' ? result.problems.join('\n') : result.kind;
};

describe('worker options', () => {
  it('have safe defaults: no controller identity, no loopback egress, and a shutdown grace period', () => {
    expect(read({})).toMatchObject({
      'controller-identity': false,
      'egress-allow-loopback': false,
      'egress-allow': [],
      'egress-deny': [],
      'shutdown-grace-seconds': 30,
      'health-host': '127.0.0.1',
      'pin-runs': false,
    });
    expect(read({})['health-port']).toBeUndefined();
  });

  it('can be set by environment variables or flags', () => {
    const env = { DROVER_EGRESS_ALLOW: 'gslb.example.com, 10.0.0.0/8,', DROVER_CONTROLLER_IDENTITY: '1' };
    expect(read(env, ['--shutdown-grace-seconds', '5', '--max-waits=7'])).toMatchObject({
      'egress-allow': ['gslb.example.com', '10.0.0.0/8'],
      'controller-identity': true,
      'shutdown-grace-seconds': 5,
      'max-waits': 7,
    });
  });

  it("take the console's URL as an origin, and reject one that links cannot be appended to", () => {
    expect(read({ DROVER_CONSOLE_URL: 'https://DR.example.com:443/' })['console-url']).toBe(
      'https://dr.example.com',
    );
    for (const url of [
      'dr.example.com',
      'ftp://dr.example.com',
      'https://dr.example.com/ui',
      'https://ann:secret@dr.example.com',
    ])
      expect(problem({ DROVER_CONSOLE_URL: url }), url).toContain('an http or https URL without a path');
  });

  it('list the endpoints that actions must never reach, and report an invalid one', () => {
    expect(
      read({
        DROVER_EGRESS_NEVER: 'drover-webhook.drover-system:443, [::1]:8234,',
        DROVER_TEMPORAL_UI: 'https://temporal.example.com',
      }),
    ).toMatchObject({
      'egress-never': [
        { host: 'drover-webhook.drover-system', port: 443 },
        { host: '::1', port: 8234 },
      ],
      'temporal-ui': { host: 'temporal.example.com', port: 443 },
    });
    const empty = read({ DROVER_EGRESS_NEVER: '', DROVER_TEMPORAL_UI: '' });
    expect(empty['egress-never']).toEqual([]);
    expect(empty['temporal-ui']).toBeUndefined();
    expect(problem({ DROVER_EGRESS_NEVER: 'temporal:7233,codec' })).toMatch(
      /DROVER_EGRESS_NEVER=.*"codec": expected HOST:PORT/,
    );
  });

  it('take the build ID from DROVER_BUILD_ID or from the Temporal worker controller', () => {
    expect(read({})['build-id']).toBeUndefined();
    const given = { TEMPORAL_WORKER_BUILD_ID: 'v2', TEMPORAL_DEPLOYMENT_NAME: 'ns/workers' };
    expect(read(given)).toMatchObject({ 'build-id': 'v2', 'deployment-name': 'ns/workers' });
    expect(read({ ...given, DROVER_BUILD_ID: '' })).toMatchObject({ 'build-id': 'v2' });
    expect(read({ ...given, DROVER_BUILD_ID: 'blue' })).toMatchObject({ 'build-id': 'blue' });
    expect(problem({ DROVER_BUILD_ID: 'a b' })).toMatch(/DROVER_BUILD_ID="a b".*expected at most 63/);
  });

  it('reject duplicate ports', () => {
    expect(problem({ DROVER_METRICS_PORT: '9000', DROVER_PROFILE_PORT: '9000' })).toContain(
      '--metrics-port and --profile-port are both 9000',
    );
  });

  it('allow engines to run only with a state server and a work directory [T2.5]', () => {
    expect(read({})).toMatchObject({ 'iac-local-execution': false, 'iac-pass-env': [] });
    expect(problem({ DROVER_IAC_LOCAL_EXECUTION: 'true' })).toContain('need --iac-server-url');
    expect(problem({ DROVER_IAC_SERVER_URL: 'https://s' })).toContain('must be set together');
    const server = { DROVER_IAC_SERVER_URL: 'https://s', DROVER_IAC_SERVER_TOKEN: 't' };
    const host = { ...server, DROVER_IAC_WORK_DIR: 'w' };
    expect(problem({ ...host, DROVER_IAC_POOL: 'north' })).toContain('--iac-pool and --iac-cluster');
    const agent = { ...host, DROVER_IAC_POOL: 'north', DROVER_IAC_CLUSTER: '1a2b3c4d' };
    expect(read(agent)).toMatchObject({ 'iac-pool': 'north' });
    expect(problem({ ...agent, DROVER_IAC_LOCAL_EXECUTION: 'true' })).toContain('mutually exclusive');
  });

  it('limit concurrency', () => {
    expect(problem({ DROVER_MAX_ACTIVITIES: '10001' })).toContain('from 1 to 10000');
    expect(read({ DROVER_MAX_ACTIVITIES: '' })).toMatchObject({ 'max-activities': 200 });
  });
});
