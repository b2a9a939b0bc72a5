import { describe, expect, it } from 'vitest';
import { listBlockedEndpoints } from './network/blocked-endpoints.js';
import { buildConsoleFlags, updateConsoleState } from './console.js';
import type { LocalOperator } from './options.js';
import { dataPaths } from './data/paths.js';
import type { LocalState, ProcessRecord } from './data/state.js';

const paths = dataPaths('/data');
const COMMAND = { command: 'node', args: [] };
const buildState = (more: Partial<LocalState> = {}): LocalState => ({
  version: 1,
  mode: { ephemeral: false, cluster: 'embedded', temporal: 'embedded' },
  ports: { console: 20_001, consoleHealth: 20_002, server: 20_003, temporalUi: 20_004 },
  processes: {},
  ...more,
});

describe('the local console', () => {
  it('listens on loopback, and knows the state server and the Temporal Web UI [O10.1]', () => {
    expect(buildConsoleFlags(buildState(), { paths, hasServer: true, env: {} })).toEqual(
      expect.arrayContaining([
        '--host=127.0.0.1',
        '--url=http://127.0.0.1:20001',
        '--iac-server-url=http://127.0.0.1:20003',
        '--iac-account=drover-system/drover-person',
        '--temporal-ui-url=http://127.0.0.1:20004',
      ]),
    );
  });

  it('links to no service that the environment does not run', () => {
    const state = buildState({ mode: { ephemeral: false, cluster: 'embedded', temporal: '127.0.0.1:7233' } });
    expect(buildConsoleFlags(state, { paths, hasServer: false, env: {} }).join()).not.toMatch(
      /iac-|temporal-ui/,
    );
  });

  it("keeps the groups of operators when up runs without them, and adds the user's", async () => {
    const crd = (name: string) => ({
      apiVersion: 'v1',
      kind: 'CustomResourceDefinition',
      metadata: { name },
    });
    const role = { apiVersion: 'v1', kind: 'ClusterRole', metadata: { name: 'cache.operator' } };
    const manifests = [crd('caches.cache.example.com'), crd('rescues.cache.example.com'), role];
    const operator: LocalOperator = { name: 'cache', program: COMMAND, manifests };
    const state = buildState();
    await updateConsoleState(state, { operator });
    await updateConsoleState(state, {});
    const env = { DROVER_CONSOLE_FLOW_GROUPS: 'db.example.com' };
    expect(buildConsoleFlags(state, { paths, hasServer: true, env })).toContain(
      '--flow-groups=cache.example.com,db.example.com',
    );
  });

  it('is forgotten if it has died and is no longer wanted', async () => {
    const dead = { pid: process.pid, identity: 'an earlier process' } as ProcessRecord;
    const state = buildState({ processes: { console: dead } });
    await updateConsoleState(state, { console: COMMAND });
    expect(state.processes).toEqual({ console: dead });
    await updateConsoleState(state, {});
    expect(state.processes).toEqual({});
  });

  it('cannot be reached by actions [SEC17]', () => {
    const { never } = listBlockedEndpoints({ ports: buildState().ports, temporal: '127.0.0.1:7233' });
    expect(never).toEqual(expect.arrayContaining(['127.0.0.1:20001', '127.0.0.1:20002']));
  });
});
